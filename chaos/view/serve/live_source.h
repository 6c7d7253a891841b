// What the live page asks of the built-in system, whose processes write event logs of their own.
//
// Invariant: the page's server knows no process, event or file of that system by name. It asks in
// every run; in a run on the user's own system nothing matches.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "chaos/experiment/outline.h"
#include "chaos/experiment/registry.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/field_reader.h"

namespace roulette::chaos::view::serve {

// A payment is signed. Several processes may report it, and more than once.
struct SignedPayment {
  std::string id;
  bool sent = false;  // the node has it too
};

// Several processes may report one block, each with the same `index`.
struct AppliedBlock {
  std::int64_t index = 0;  // grows with each change of the chain; blocks may share one
  std::uint32_t height = 0, payments = 0;
};

using PaymentNews = std::variant<std::monostate, SignedPayment, AppliedBlock>;

struct LiveSource {
  // Within the run folder: the logs that read_event() needs. They need not exist.
  std::vector<std::filesystem::path> logs;
  PaymentNews (*read_event)(std::string_view event, record::FieldReader& line) = nullptr;
  // The process is down only because others are, so the page does not show it as away.
  bool (*only_waits)(const record::UpDownEvent& down) = nullptr;
  // For a folder without an experiment file. It has no groups while their sizes are unknown.
  experiment::Outline (*outline_of_folder)(const std::filesystem::path& run_dir) = nullptr;
};

// The only entry of its type in the registry.
[[nodiscard]] inline const LiveSource& live_source() {
  const auto sources = experiment::registry().all<LiveSource>();
  ROULETTE_ASSERT(sources.size() == 1);
  return *sources.front().second;
}

}  // namespace roulette::chaos::view::serve
