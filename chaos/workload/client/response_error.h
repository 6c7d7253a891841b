// The error text in the HTTP response of a user's service, whatever its format.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "common/runtime/http_message.h"

namespace roulette::chaos::workload {

using Words = std::initializer_list<std::string_view>;
// "errorCode", "error_code" and "ErrorCode" are one name.
[[nodiscard]] bool is_one_of(std::string_view text, Words words);
// A mask (masks.h) for the server's own words; never empty.
[[nodiscard]] std::string error_text(const runtime::HttpResponse& response,
                                     const std::vector<std::string>& secrets);

}  // namespace roulette::chaos::workload
