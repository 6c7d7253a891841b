// See sequence_text.h.
#include "chaos/experiment/sequence_text.h"

#include <variant>

#include "chaos/experiment/system_faults.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {

std::string fault_sentence(const Experiment& experiment, const FaultInstance& instance) {
  const FaultRule& rule = experiment.faults.at(instance.rule);
  const auto* point = std::get_if<PointTrigger>(&rule.trigger);
  const std::string anchor = point != nullptr ? point->after : "";
  const std::string own = point != nullptr && point->own ? ", in a new operation's message" : "";
  const std::string among = is_found_late(rule.target.part) && !rule.target.parts.empty()
                                ? ", if that is " + joined(rule.target.parts, " or ")
                                : "";
  if (!experiment.sequence)
    return fault_sentence(instance) + (anchor.empty() ? "" : ", and only after " + anchor) + own +
           among;
  std::string out = fault_action(instance);
  if (!among.empty()) out += among + ",";
  if (point != nullptr) {
    out += " at pass " + std::to_string(instance.occurrence) + " of " + instance.point +
           (anchor.empty() ? "" : " after " + anchor) + own + (rule.during_recovery ? "," : "");
  }
  if (rule.during_recovery) return out + " during the recovery from the previous fault";
  return point != nullptr ? out : out + " in its turn";
}

std::size_t closing_rules(const Experiment& experiment) {
  return experiment.sequence ? experiment.sequence->closing : 0;
}

std::string sequence_sentence(const Experiment& experiment) {
  if (!experiment.sequence) return "";
  const std::size_t closing = closing_rules(experiment);
  return "The faults are tried in this order for up to " +
         std::to_string(experiment.workload.duration_s) +
         " s, each after the system has recovered and completed a new operation." +
         (closing > 0 ? " The last " + std::to_string(closing) + " may also come after that time."
                      : "");
}

}  // namespace roulette::chaos::experiment
