// Progress lines and the closing words of a run: see progress.h.
#include "chaos/engine/strategy/progress.h"

#include <algorithm>
#include <cinttypes>
#include <cmath>
#include <cstdio>
#include <iostream>

#include <sys/ioctl.h>
#include <unistd.h>

#include "chaos/base/text/shell_word.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/record/run_files.h"
#include "common/base/strings.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::engine {
namespace {

constexpr double kBetweenProgressLines_s = 10;

std::string milliseconds_text(double ms) {
  return formatted("%.*f ms", ms < 10 ? 2 : 0, ms);
}

// A pass can be judged again by anybody; what is no pass is looked at, and can be drawn again.
std::string next_command(const judge::Verdict& v, const std::string& run_dir,
                         const std::string& program) {
  const std::string judge = shell_word(program) + " judge " + shell_word(run_dir);
  if (v.verdict == judge::VerdictKind::Pass) return judge + " (judges these records again)";
  return "each reason names its record, and docs/audit/verdict.md explains the checks. To repeat "
         "this schedule: " +
         shell_word(program) + " run " + shell_word(run_dir + "/experiment.yaml") + " --seed " +
         std::to_string(v.seed) + " --keep";
}

void print_latency(const std::string& what, const judge::Quantiles& quiet,
                   const judge::Quantiles& killed) {
  const auto figures = [](const judge::Quantiles& q) {
    return formatted("p50 %-9s p99 %-9s (n %" PRIu64 ")", milliseconds_text(q.p50).c_str(),
                     milliseconds_text(q.p99).c_str(), q.n);
  };
  std::fprintf(stderr, "  %-28s %s   under faults: %s\n", what.c_str(), figures(quiet).c_str(),
               figures(killed).c_str());
  if (const std::string line = judge::unanswered_line(quiet, killed); !line.empty())
    std::fprintf(stderr, "    %s\n", line.c_str());
}

void print_lines(const std::string& heading, const std::vector<std::string>& lines) {
  if (!lines.empty()) std::cerr << heading;
  for (const std::string& line : lines) std::cerr << "  " + line + "\n";
}

// The timeline of the first operation that went wrong, if there is one.
void print_stories(const judge::Verdict& verdict) {
  if (verdict.stories.empty()) return;
  const judge::ViolationTimeline& story = verdict.stories.front();
  std::fprintf(stderr, "\n\n%s\n  %s\n", story.subject.c_str(), story.title.c_str());
  const std::int64_t began = story.steps.empty() ? 0 : story.steps.front().t_us.value_or(0);
  std::size_t width = 0;
  for (const judge::TimelineStep& step : story.steps) width = std::max(width, step.who.size() + 1);
  for (const judge::TimelineStep& step : story.steps) {
    const std::string when =
        step.t_us ? formatted("%+.3f s", static_cast<double>(*step.t_us - began) / 1e6) : "";
    std::fprintf(stderr, "  %10s  %-*s %s\n", when.c_str(), static_cast<int>(width),
                 step.who.c_str(), step.what.c_str());
  }
  if (!story.remedy.empty()) std::fprintf(stderr, "  To fix it: %s", story.remedy.c_str());
  if (verdict.stories.size() > 1)
    std::fprintf(stderr, "\n  and %zu more: `roulette report` shows each timeline",
                 verdict.stories.size() - 1);
}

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
  winsize size{};
  const bool known = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1;
  const std::string shown = known ? text_.substr(0, size.ws_col - 1u) : text_;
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
  say(std::string(record::kRunFolderLine) + run_dir);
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
  line_.progress(formatted("%s%6s  %5.1f/s  %s %" PRIu64 " (%" PRIu64 " open)  "
                           "%s  %s up %u/%u (quorum %u)  p99 %s  %s%s left",
                           alarmed_ ? "ALARM " : "",
                           duration_text(facts.elapsed_s).c_str(), rate, facts.accepted,
                           facts.load.acknowledged, facts.load.open, faults.c_str(),
                           standing.who.c_str(), standing.up, standing.all, standing.needed,
                           milliseconds_text(facts.load.p99_ms).c_str(),
                           facts.turn ? "at most " : "",
                           duration_text(duration_s_ - facts.elapsed_s).c_str()));
}

void print_verdict(const judge::Verdict& v, const std::string& run_dir,
                   const std::string& program) {
  std::fprintf(stderr, "\n%s.\n\ninvariants\n", v.summary.c_str());
  for (const judge::InvariantResult& invariant : v.invariants) {
    std::fprintf(stderr, "  %-28s %-13s %8" PRIu64 " checked%s%s\n", invariant.id.c_str(),
                 judge::status_name(invariant.status), invariant.checked,
                 invariant.note.empty() ? "" : "   ", invariant.note.c_str());
    for (const std::string& violation : invariant.violations)
      std::fprintf(stderr, "      %s\n", violation.c_str());
  }
  std::cerr << "faults   " << v.faults_requested << " scheduled, " << v.faults_fired << " fired, "
            << v.faults_proven << " proven, at " << counted(v.faults_by_point.size(), "point")
            << "\n" << v.labels.operation << "s " << v.load_requested << " requested, "
            << v.load_acknowledged << " acknowledged, " << v.load_settled << " "
            << judge::completed_word(v) << ", " << v.load_rejected << " rejected, "
            << v.load_indeterminate << " indeterminate\n";
  if (!v.labels.signing_latency.empty())
    print_latency(v.labels.signing_latency, v.signing_undisturbed, v.signing_disturbed);
  print_latency(v.labels.operation_latency, v.withdrawal_undisturbed, v.withdrawal_disturbed);
  for (const auto& [role, q] : judge::process_recoveries(v)) {
    std::fprintf(stderr, "  recovery of %-16s p50 %-9s max %s (n %" PRIu64 ")\n", role.c_str(),
                 milliseconds_text(q.p50).c_str(), milliseconds_text(q.max).c_str(), q.n);
  }
  print_lines("", judge::outage_lines(v));
  print_lines("objectives\n", judge::objective_lines(v));
  print_lines("coverage (rules " + std::to_string(v.rules) + ")\n", judge::coverage_lines(v));
  std::fprintf(stderr, "\n%s\n%s", v.headline.c_str(), judge::verdict_name(v.verdict));
  for (const std::string& reason : v.reasons) std::fprintf(stderr, "\n  %s", reason.c_str());
  for (const std::string& id : judge::not_applicable(v))
    std::fprintf(stderr, "\n  not tested: %s", id.c_str());
  for (const std::string& line : judge::other_result_lines(v))
    std::fprintf(stderr, "\n%s", line.c_str());
  print_stories(v);
  std::fprintf(stderr,
               "\nrecords: %s (verdict.json, events.ndjson, faults.ndjson, %s)\n",
               run_dir.c_str(), v.labels.record_folders.c_str());
  std::fprintf(stderr, "next: %s\n", next_command(v, run_dir, program).c_str());
}

}  // namespace roulette::chaos::engine
