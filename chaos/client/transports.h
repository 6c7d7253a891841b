// The implementations of ServiceClient, and what they share. Others call open_client().
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "chaos/client/service_client.h"

namespace roulette::system {

// Of plans that check_client() accepted.
[[nodiscard]] std::unique_ptr<ServiceClient> open_http_steps(runtime::EventLoop& loop,
                                                             const chaos::ClientPlan& plan,
                                                             ClientOptions options);
[[nodiscard]] Result<std::unique_ptr<ServiceClient>> open_driver(runtime::EventLoop& loop,
                                                                 const chaos::ClientPlan& plan,
                                                                 const ClientOptions& options);

// Discarded where the text is not JSON or is nested deeper than kMaxResultDepth.
[[nodiscard]] nlohmann::json parse_shallow(std::string_view text);

}  // namespace roulette::system
