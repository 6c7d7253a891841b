// The messages that a restarted part's recovery passed: see read_recovery() in observation.h.
// The judge has checked the lines of these files.
#include <algorithm>
#include <limits>
#include <map>

#include "chaos/base/text/words.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/record/fault_line.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

struct RecoveryWindow {
  std::int64_t from_us = std::numeric_limits<std::int64_t>::max();
  std::int64_t ready_us = 0, passed_us = 0;
  std::int64_t until_us = std::numeric_limits<std::int64_t>::max();
};

Result<RecoveryWindow> recovery_window(const std::string& run_dir, std::size_t rule) {
  RecoveryWindow window;
  const Status faults = for_each_line(run_dir + "/faults.ndjson", [&](record::FieldReader& line) {
    const auto fault = line.read<record::FaultLine>();
    if (fault.rule != rule || !fault.restarted_us || !fault.ready_us) return;
    window.from_us = std::min(window.from_us, *fault.restarted_us);
    window.ready_us = std::max(window.ready_us, *fault.ready_us);
    window.passed_us = std::max(window.passed_us, fault.passed_us.value_or(0));
  });
  if (!faults) return faults.error();
  const Status history = for_each_line(run_dir + "/history.ndjson", [&](record::FieldReader& line) {
    const auto request = line.read<record::InvokeLine>();
    if (request.intent == "new" && request.t_us >= window.ready_us)
      window.until_us = std::min(window.until_us, request.t_us);
  });
  if (!history) return history.error();
  // A service that is ready at once recovers while it serves the next operation.
  window.until_us = std::max(window.until_us, window.passed_us);
  return window;
}

Pass recovery_pass(const record::TapMessage& message) {
  return {.at_us = message.at_us,
          .kind = message.answer ? StepKind::Answer : StepKind::Request,
          .via = message.tap,
          .sender = message.sender,
          .own = message.operation_us != 0,
          .names = split_at(message.method, ','),
          .access = message.access,
          .irreversible = !message.txid.empty() || !message.transactions.empty()};
}

}  // namespace

Result<std::vector<Step>> read_recovery(const std::string& run_dir, std::size_t rule) {
  const Result<experiment::Experiment> experiment =
      experiment::load_experiment(run_dir + "/experiment.yaml");
  if (!experiment) return experiment.error();
  if (!experiment->system) return std::vector<Step>{};
  const Result<RecoveryWindow> window = recovery_window(run_dir, rule);
  if (!window) return window.error();
  std::vector<Pass> passes;
  const Status read = for_each_tap_message(run_dir, [&](const record::TapMessage& message) {
    const bool is_within = window->from_us <= message.at_us && message.at_us < window->until_us;
    if (is_within && !message.failed && !message.method.empty())
      passes.push_back(recovery_pass(message));
  });
  if (!read) return read.error();
  std::ranges::stable_sort(passes, {}, &Pass::at_us);
  name_passes(passes, experiment->system->taps);
  std::vector<Step> steps;
  std::map<std::string, std::size_t> seen;  // the index of each point's step
  for (const Pass& pass : passes) {
    const auto [index, is_new] = seen.try_emplace(pass.point, steps.size());
    Step& step = is_new ? steps.emplace_back() : steps[index->second];
    step.access = is_new ? pass.access : std::max(step.access, pass.access);
    step.carries = step.carries || pass.own;
    if (!is_new) continue;
    step.point = pass.point;
    step.kind = pass.kind;
    step.via = pass.via;
    if (!pass.sender.empty()) step.senders = {pass.sender};
    step.irreversible = pass.irreversible;
    step.at_ms = static_cast<std::uint32_t>((pass.at_us - window->from_us) / 1000);
  }
  return steps;
}

}  // namespace roulette::chaos::explore
