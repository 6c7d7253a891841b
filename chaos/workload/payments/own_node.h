// `chain.node`: a regtest node that the run starts, as an ordinary part behind an ordinary tap. The
// tap has the address that the service is configured with.
//
// Invariant: the chain is kept from run to run, because the service's data remembers it. A run is
// refused, before anything starts, if an earlier run's chain is gone or the folder has other data.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/base/request/request_template.h"
#include "chaos/experiment/system_plan.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::payments {

struct OwnNodePlan {
  std::string rpc;  // `chain.rpc`, as the service has it
  std::string cookie;
  std::string folder, wallet = "payouts";
  std::uint16_t port = 0;  // the node's own, behind the tap
  std::string user;        // may be empty
  HeaderValue password;

  // For the run's own calls, which must not pass the tap.
  [[nodiscard]] std::string direct_rpc() const;
};

// ---- the file ----
// The defaults of `chain` in a short file.
void complete_short_chain(json& system);
// Both of a `system` that has `chain.node`. The pointer starts at `system`.
[[nodiscard]] std::optional<PlanDefect> own_node_defect(const json& system);
[[nodiscard]] OwnNodePlan read_own_node(const json& system);
// Adds its part and its tap. The other parts that the run starts come after it.
void add_own_node(const OwnNodePlan& node, experiment::SystemPlan& system);

// ---- the run ----
// Why it cannot or must not be started. Changes nothing.
[[nodiscard]] Status check_own_node(const OwnNodePlan& node);
// The service has seen this chain.
[[nodiscard]] Status note_chain_in_use(const OwnNodePlan& node);

}  // namespace roulette::chaos::workload::payments
