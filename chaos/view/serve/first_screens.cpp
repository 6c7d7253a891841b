// See first_screens.h.
#include "chaos/view/serve/first_screens.h"

#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"

namespace roulette::chaos::view::serve {
namespace {

std::string alarm_sentence(const RunPicture& picture) {
  if (picture.alarm().empty()) return "";
  return "Alarm: " + html::with_amounts_in_btc(as_sentence(picture.alarm())) + " ";
}

std::string tried_sentence(const explore::Exploration& exploration) {
  const std::vector<record::CellResult> cells = planned_results(exploration);
  if (cells.empty()) return "No fault is planned yet.";
  const std::size_t tried = cells.size() - count_cells(cells, record::CellStatus::NotRun);
  return "Tried so far: " + std::to_string(tried) + " of " +
         counted(cells.size(), "planned fault") + ".";
}

}  // namespace

html::FirstScreen live_run_screen(const RunPicture& picture, const std::string& operation,
                                  bool is_read) {
  const std::string unread = "The records are still being read.";
  const std::string load = "So far: " + counted(picture.total(PaymentStep::Asked), operation) +
                           " requested, " + std::to_string(picture.total(PaymentStep::Accepted)) +
                           " accepted.";
  const std::string faults =
      counted(picture.injected().size(), "fault") + " injected so far, and not yet proven.";
  return {.tone = html::Tone::Open,
          .result = "running",
          .happened = alarm_sentence(picture) + (is_read ? load : unread),
          .strength = is_read ? faults : unread,
          .next = "Wait for the verdict. The records are judged when the run ends."};
}

html::FirstScreen broken_run_screen(const RunPicture& picture) {
  const std::string& why = picture.not_started();
  return {.tone = html::Tone::Open,
          .result = "no verdict",
          .happened = alarm_sentence(picture) +
                      (why.empty() ? "The run ended without a verdict."
                                   : "The run did not start: " + as_sentence(why)),
          .strength = "Nothing was proven.",
          .next = "Remove what ended it, then run the experiment again."};
}

html::FirstScreen open_exploration_screen(const explore::Exploration& exploration, bool is_live) {
  const std::string resume = "It is not running. `roulette explore` continues it.";
  if (explore::verdict_of(exploration) == judge::VerdictKind::Fail) {
    html::FirstScreen failed = exploration_first_screen(exploration);
    failed.next = (is_live ? "It is still running." : resume) + " " + failed.next;
    return failed;
  }
  return {.tone = html::Tone::Open,
          .result = is_live ? "running" : "stopped",
          .happened = "There is no verdict yet. " + tried_sentence(exploration),
          .strength = "That is known only at the end. " + effort_of(exploration),
          .next = is_live ? "Wait for the verdict. Ctrl-C in its terminal stops it." : resume};
}

}  // namespace roulette::chaos::view::serve
