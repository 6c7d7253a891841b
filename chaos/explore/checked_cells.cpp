// See checked_cells.h.
#include "chaos/explore/checked_cells.h"

#include <algorithm>
#include <span>
#include <string>
#include <variant>

#include <nlohmann/json.hpp>

#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using nlohmann::json;

// Without the name and line of a file that the user has not written.
std::string reason_of(const experiment::Experiment& explored, const Error& error) {
  const std::size_t end = error.message.find(": ", explored.path.size());
  return end == std::string::npos ? error.message : error.message.substr(end + 2);
}

std::string sentence_of(const Observation& observation, const experiment::FaultInstance& one,
                        const experiment::FaultRule& written) {
  if (!written.probe.empty()) return "Probe " + written.probe;
  std::string out = experiment::fault_action(one);
  if (!written.target.tap.empty()) out = "Inject " + written.fault.text();
  if (written.recover.how == targets::RecoverHow::RolledBack) out += " and roll its data back";
  if (written.recover.how == targets::RecoverHow::Wiped) out += " and wipe its data";
  const auto* trigger = std::get_if<experiment::PointTrigger>(&written.trigger);
  if (trigger != nullptr) {
    out += " at " + trigger->point;
    if (trigger->occurrence > 1) out += ", pass " + std::to_string(trigger->occurrence);
    if (!trigger->after.empty()) out += ", after " + trigger->after;
  }
  if (written.during_recovery) return out + ", during the recovery";
  if (trigger == nullptr || !experiment::is_found_late(written.target.part)) return out;
  const bool is_sender = written.target.part == experiment::kSender;
  for (const std::vector<Step>* steps : {&observation.steps, &observation.background}) {
    for (const Step& step : *steps) {
      if (step.point == trigger->point && step.after == trigger->after &&
          step.occurrence == trigger->occurrence)
        return out + (is_sender ? "; the observed sender was " : "; the observed receiver was ") +
               joined(is_sender ? step.senders : step.receivers, " or ");
    }
  }
  return out;
}

// Gives each cell its sentence, unless the file refuses one of them.
Status describe(const experiment::Experiment& explored, const Observation& observation,
                std::span<Cell> cells) {
  json faults = json::array();
  std::vector<Cell*> owners;
  for (Cell& cell : cells) {
    for (const json& one : json::parse(cell.faults)) {
      faults.push_back(one);
      owners.push_back(&cell);
    }
  }
  const Result<experiment::Experiment> derived = experiment::derived_experiment(
      explored, {{"faults", faults},
                 {"sequence", json::object()},
                 {"workload", {{"duration_s", 86'400}, {"undisturbed_s", 1}}}});
  if (!derived) return derived.error();
  for (const experiment::FaultInstance& one : experiment::draw_schedule(*derived).instances) {
    std::string& sentence = owners.at(one.rule)->sentence;
    sentence +=
        (sentence.empty() ? "" : ". ") + sentence_of(observation, one, derived->faults[one.rule]);
  }
  return {};
}

}  // namespace

std::vector<Cell> checked_cells(const experiment::Experiment& explored,
                                const Observation& observation, std::vector<Cell> cells) {
  std::vector<Cell> out;
  if (cells.size() > kMostCells / 2) {
    std::ranges::stable_sort(cells, std::ranges::greater{}, &Cell::danger);
    out.push_back(gap_cell(counted(cells.size() - kMostCells / 2, "cell"),
                           "the plan is too large. Narrow it with `explore`"));
    cells.resize(kMostCells / 2);
  }
  // All at once where that works, since reading a file is slow.
  std::vector<std::span<Cell>> pending{cells};
  while (!pending.empty()) {
    const std::span<Cell> some = pending.back();
    pending.pop_back();
    const Status valid = describe(explored, observation, some);
    if (valid) {
      out.insert(out.end(), some.begin(), some.end());
    } else if (some.size() == 1) {
      out.push_back(gap_cell(some.front().result.id, reason_of(explored, valid.error())));
    } else if (some.size() > 1) {
      pending.push_back(some.subspan(some.size() / 2));
      pending.push_back(some.first(some.size() / 2));
    }
  }
  return out;
}

}  // namespace roulette::chaos::explore
