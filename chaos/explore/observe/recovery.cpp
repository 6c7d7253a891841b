// The messages that a restarted part's recovery passed: see read_recovery() in observation.h.
#include <algorithm>
#include <limits>
#include <optional>
#include <set>

#include <nlohmann/json.hpp>

#include "chaos/base/text/words.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::explore {
namespace {

using nlohmann::json;

struct RecoveryWindow {
  std::int64_t from_us = std::numeric_limits<std::int64_t>::max();
  std::int64_t ready_us = 0, passed_us = 0;
  std::int64_t until_us = std::numeric_limits<std::int64_t>::max();
};

Result<RecoveryWindow> recovery_window(const std::string& run_dir, std::size_t rule) {
  RecoveryWindow window;
  const Status faults = for_each_line(run_dir + "/faults.ndjson", [&](const json& line) {
    const json restarted = line.value("restarted_us", json());
    const json ready = line.value("ready_us", json());
    if (line.value("rule", json()) != rule || restarted.is_null() || ready.is_null()) return;
    window.from_us = std::min(window.from_us, restarted.get<std::int64_t>());
    window.ready_us = std::max(window.ready_us, ready.get<std::int64_t>());
    if (const json passed = line.value("passed_us", json()); !passed.is_null())
      window.passed_us = std::max(window.passed_us, passed.get<std::int64_t>());
  });
  if (!faults) return faults.error();
  const Status history = for_each_line(run_dir + "/history.ndjson", [&](const json& line) {
    if (line.value("intent", "") != "new") return;
    const auto at_us = line.at("t_us").get<std::int64_t>();
    if (at_us >= window.ready_us) window.until_us = std::min(window.until_us, at_us);
  });
  if (!history) return history.error();
  // A service that is ready at once recovers while it serves the next operation.
  window.until_us = std::max(window.until_us, window.passed_us);
  return window;
}

std::optional<Pass> pass_of(const json& line) {
  if (line.value("record", "") != "message" || line.value("failed", false)) return std::nullopt;
  Pass pass;
  pass.kind = line.at("answer").get<bool>() ? StepKind::Answer : StepKind::Request;
  line.at("t_us").get_to(pass.at_us);
  line.at("tap").get_to(pass.via);
  pass.sender = line.value("sender", "");
  pass.names = split_at(line.at("method").get<std::string>(), ',');
  pass.irreversible = line.contains("txid") || line.contains("transactions");
  return pass.names.empty() ? std::nullopt : std::optional(pass);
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
  const Status read =
      for_each_line(run_dir + "/" + record::kTapsRecord.path, [&](const json& line) {
        const std::optional<Pass> pass = pass_of(line);
        if (pass && pass->at_us >= window->from_us && pass->at_us < window->until_us)
          passes.push_back(*pass);
      });
  if (!read) return read.error();
  std::ranges::stable_sort(passes, {}, &Pass::at_us);
  name_passes(passes, experiment->system->taps);
  std::vector<Step> steps;
  std::set<std::string> seen;
  for (const Pass& pass : passes) {
    if (steps.size() == kMostSteps || !seen.insert(pass.point).second) continue;
    Step& step = steps.emplace_back();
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
