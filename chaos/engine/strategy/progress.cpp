// See progress.h.
#include "chaos/engine/strategy/progress.h"

#include <cinttypes>
#include <cstdio>

#include <unistd.h>

#include "chaos/base/text/wrapped_text.h"
#include "chaos/engine/strategy/verdict_text.h"
#include "common/base/strings.h"
#include "common/base/version.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::engine {
namespace {

constexpr double kBetweenProgressLines_s = 10;

}  // namespace

StatusLine::StatusLine() : terminal_(isatty(STDERR_FILENO) == 1) {}

StatusLine::~StatusLine() {
  clear();
}

void StatusLine::clear() {
  if (terminal_ && !text_.empty()) std::fputs("\r\033[K", stderr);
  text_.clear();
}

// A line that wraps cannot be written over: its first half would stay, once a second.
void StatusLine::write() const {
  const std::optional<std::size_t> columns = stderr_columns();
  const std::string shown = columns ? text_.substr(0, *columns - 1) : text_;
  std::fprintf(stderr, "\r\033[K%s", shown.c_str());
  std::fflush(stderr);
}

void StatusLine::show(const std::string& text) {
  if (!terminal_) return;
  text_ = text;
  write();
}

void StatusLine::say(const std::string& text) {
  std::fprintf(stderr, terminal_ ? "\r\033[K%s\n" : "%s\n", text.c_str());
  if (terminal_ && !text_.empty()) write();
}

void StatusLine::progress(const std::string& text) {
  if (terminal_) return show(text);
  if (runtime::monotonic_s() < next_line_s_) return;
  next_line_s_ = runtime::monotonic_s() + kBetweenProgressLines_s;
  say(text);
}

void Progress::began(const experiment::Experiment& experiment, const std::string& run_dir) {
  duration_s_ = experiment.workload.duration_s;
  say("roulette " ROULETTE_VERSION);
  say("run folder: " + run_dir);
}

void Progress::phase(const std::string& name, const targets::Victims& victims) {
  if (on_phase_) on_phase_(name, victims);
}

// What the line said of the load is over, or said anew within a second.
void Progress::say(const std::string& line) {
  line_.clear();
  line_.say(line);
}

void Progress::alarm(const std::string& line) {
  alarmed_ = true;
  say(line);
}

void Progress::progress(const LoadProgress& facts) {
  if (facts.elapsed_s - last_shown_s_ < 1.0 && last_shown_s_ >= 0) return;
  const double span = last_shown_s_ < 0 ? facts.elapsed_s : facts.elapsed_s - last_shown_s_;
  const double rate =
      span <= 0 ? 0 : static_cast<double>(facts.load.acknowledged - last_acknowledged_) / span;
  last_shown_s_ = facts.elapsed_s;
  last_acknowledged_ = facts.load.acknowledged;
  const targets::QuorumStatus& standing = facts.quorum_status;
  const std::string faults = facts.turn ? formatted("fault %zu of %zu", *facts.turn, facts.turns)
                                        : formatted("faults %zu/%zu", facts.fired, facts.scheduled);
  const std::string quorum =
      standing.has_threshold ? formatted(" (quorum %u)", standing.needed) : "";
  line_.progress(formatted("%s%6s  %5.1f/s  %s %" PRIu64 " (%" PRIu64 " open)  "
                           "%s  %s up %u/%u%s  p99 %s  %s%s left",
                           alarmed_ ? "ALARM " : "",
                           duration_text(facts.elapsed_s).c_str(), rate, facts.accepted,
                           facts.load.acknowledged, facts.load.open, faults.c_str(),
                           standing.who.c_str(), standing.up, standing.all, quorum.c_str(),
                           milliseconds_text(facts.load.p99_ms).c_str(),
                           facts.turn ? "at most " : "",
                           duration_text(duration_s_ - facts.elapsed_s).c_str()));
}

}  // namespace roulette::chaos::engine
