// See live_page.h.
#include "chaos/cluster/live_page.h"

#include "chaos/cluster/judge/broadcast_outcome.h"
#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/cluster/plan/process_role.h"
#include "chaos/record/tolerant_reader.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::uint16_t kMaxLogsOfRole = 8;
constexpr std::size_t kMaxGroupJsonBytes = 1 << 20;

// The signers' logs are ten times as long, and say no more about where a payment is.
std::vector<std::filesystem::path> payment_logs() {
  std::vector<std::filesystem::path> out;
  for (const Role role : {Role::Coordinator, Role::Ledger}) {
    for (std::uint16_t i = 0; i < kMaxLogsOfRole; ++i)
      out.push_back(std::filesystem::path("work") / ProcessName{role, i}.text() / "events.ndjson");
  }
  return out;
}

view::serve::PaymentNews payment_news(std::string_view event, record::FieldReader& line) {
  if (event == "signed_applied") return view::serve::SignedPayment{line.text("withdrawal_id")};
  if (event == "broadcast_result" && node_has_transaction(line.text("outcome")))
    return view::serve::SignedPayment{line.text("withdrawal_id"), true};
  if (event != "block_applied") return {};
  return view::serve::AppliedBlock{line.integer("index"),
                                   static_cast<std::uint32_t>(line.integer("height")),
                                   static_cast<std::uint32_t>(line.integer("payments"))};
}

// A running coordinator that cannot serve lacks a quorum or a ledger, which are shown as away
// themselves. Its readiness changes many times a second.
bool coordinator_only_waits(const record::UpDownEvent& down) {
  return has_role(down.name, Role::Coordinator) && !down.halted();
}

// `roulette up` has no experiment and no clients. Its signers are in group.json; its other groups
// are as large as the processes that it starts.
experiment::Outline outline_of_up(const std::filesystem::path& run_dir) {
  experiment::Outline outline = experiment::outline_of(experiment_on({}));
  std::erase(outline.steps, "asked");
  std::erase(outline.steps, "accepted");
  const auto bytes = runtime::read_whole_file(run_dir / "work" / "group.json", kMaxGroupJsonBytes);
  const std::string text = bytes ? std::string(bytes->begin(), bytes->end()) : "";
  record::LineParser parser;
  record::FieldReader group = parser.parse(text);
  const auto signers = static_cast<std::uint32_t>(group.count("n"));
  const auto threshold = static_cast<std::uint32_t>(group.count("t"));
  if (!group.good()) outline.groups.clear();
  for (experiment::TargetGroup& one : outline.groups) {
    const bool is_quorum = one.name == outline.quorum;
    one.members = is_quorum ? signers : 0;
    if (is_quorum) one.needed = threshold;
  }
  return outline;
}

}  // namespace

view::serve::LiveSource cluster_live_source() {
  return {.logs = payment_logs(),
          .read_event = payment_news,
          .only_waits = coordinator_only_waits,
          .outline_of_folder = outline_of_up};
}

}  // namespace roulette::chaos::cluster
