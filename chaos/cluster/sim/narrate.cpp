// Marks and words of a trace's lines.
//
// Invariant: an effect of a machine has no mark; everything that the host did to one has.
#include "chaos/cluster/sim/narrate.h"

#include <algorithm>
#include <string_view>

#include "chaos/cluster/sim/process_table.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster::sim {
namespace {

// The words of machines' effects and of engines at their ordinary work.
constexpr std::string_view kOrdinary[] = {"order", "persist", "send",   "close",  "reply",
                                          "broadcast", "call", "record", "append", "read",
                                          "write", "answer",  "mined",  "appended", "delete"};
struct Mark {
  std::string_view what;
  const char* mark;
};
constexpr Mark kMarks[] = {{"boot", "↑"},    {"down", "✖"},   {"killed", "✖"}, {"stopping", "↓"},
                           {"paused", "‖"},  {"resumed", "▶"}, {"cut", "✂"},    {"log lost", "⊘"}};

}  // namespace

const char* fault_mark(const TraceLine& line) {
  for (const Mark& known : kMarks) {
    if (known.what == line.what) return known.mark;
  }
  const bool ordinary = std::find(std::begin(kOrdinary), std::end(kOrdinary), line.what) !=
                        std::end(kOrdinary);
  return ordinary ? "" : "!";
}

bool worth_telling(const TraceLine& line) {
  return !Place{line.who.role, line.what, line.subject}.chatter();
}

std::string narrate(const TraceLine& line) {
  const char* mark = fault_mark(line);
  std::string text = formatted("%10.3f ms  %-14s %s %s", static_cast<double>(line.at.us) / 1000,
                               line.who.text().c_str(), *mark == '\0' ? " " : mark, line.what);
  if (*line.subject != '\0') text += std::string(" ") + line.subject;
  return text + " #" + std::to_string(line.number);
}

}  // namespace roulette::chaos::cluster::sim
