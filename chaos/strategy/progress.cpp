// Progress lines and the closing words of a run: see progress.h.
#include "chaos/strategy/progress.h"

#include <algorithm>
#include <cstdio>

#include <sys/ioctl.h>
#include <unistd.h>

#include "chaos/strategy/payment_story.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/text/shell_word.h"

namespace roulette::chaos {
namespace {

std::string milliseconds_text(double ms) {
  char text[32];
  std::snprintf(text, sizeof text, ms < 10 ? "%.2f ms" : "%.0f ms", ms);
  return text;
}

// A pass can be judged again by anybody; what is no pass is looked at, and can be drawn again.
std::string next_command(const check::Verdict& v, const std::string& run_dir,
                         const std::string& program) {
  const std::string judge = shell_word(program) + " judge " + shell_word(run_dir);
  if (v.verdict == check::VerdictKind::Pass) return judge + " (judges these records again)";
  return "each reason names its record, docs/INVARIANTS.md what was compared; the same schedule "
         "again: " +
         shell_word(program) + " run " + shell_word(run_dir + "/experiment.yaml") + " --seed " +
         std::to_string(v.seed) + " --keep";
}

void print_latency(const char* what, const check::Quantiles& quiet,
                   const check::Quantiles& killed) {
  std::fprintf(stderr,
               "  %-28s p50 %-9s p99 %-9s (n %llu)   under kills: p50 %-9s p99 %-9s (n %llu)\n",
               what, milliseconds_text(quiet.p50).c_str(), milliseconds_text(quiet.p99).c_str(),
               static_cast<unsigned long long>(quiet.n), milliseconds_text(killed.p50).c_str(),
               milliseconds_text(killed.p99).c_str(), static_cast<unsigned long long>(killed.n));
  if (const std::string line = check::unanswered_line(quiet, killed); !line.empty())
    std::fprintf(stderr, "    %s\n", line.c_str());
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

Progress::Progress(std::uint32_t duration_s, std::string run_dir) : duration_s_(duration_s) {
  std::fprintf(stderr, "run folder: %s\n", run_dir.c_str());
}

// What the line said of the load is over, or said anew within a second.
void Progress::line(const std::string& text) {
  line_.clear();
  line_.say(text);
}

void Progress::show(const LoadProgress& facts) {
  if (facts.elapsed_s - last_shown_s_ < 1.0 && last_shown_s_ >= 0) return;
  const double span = last_shown_s_ < 0 ? facts.elapsed_s : facts.elapsed_s - last_shown_s_;
  const double rate =
      span <= 0 ? 0 : static_cast<double>(facts.load.acknowledged - last_acknowledged_) / span;
  last_shown_s_ = facts.elapsed_s;
  last_acknowledged_ = facts.load.acknowledged;
  char text[200];
  std::snprintf(text, sizeof text,
                "%5.1f s  %5.1f/s  acknowledged %llu (%llu open)  faults %zu/%zu  %s up %u/%u "
                "(quorum %u)  p99 %s  %.0f s left",
                facts.elapsed_s, rate, static_cast<unsigned long long>(facts.load.acknowledged),
                static_cast<unsigned long long>(facts.load.open), facts.fired, facts.scheduled,
                facts.standing.who.c_str(), facts.standing.up, facts.standing.all,
                facts.standing.needed,
                milliseconds_text(facts.load.p99_ms).c_str(),
                std::max(0.0, duration_s_ - facts.elapsed_s));
  line_.terminal() ? line_.show(text) : line_.say(text);
}

void print_verdict(const check::Verdict& v, const std::string& run_dir,
                   const std::string& program) {
  std::fprintf(stderr, "\ninvariants\n");
  for (const check::InvariantResult& invariant : v.invariants) {
    std::fprintf(stderr, "  %-28s %-13s %8llu checked%s%s\n", invariant.id.c_str(),
                 check::status_name(invariant.status),
                 static_cast<unsigned long long>(invariant.checked),
                 invariant.note.empty() ? "" : "   ", invariant.note.c_str());
    for (const std::string& violation : invariant.violations)
      std::fprintf(stderr, "      %s\n", violation.c_str());
  }
  std::fprintf(stderr, "faults   %llu scheduled, %llu fired, %llu proven, at %zu points\n",
               static_cast<unsigned long long>(v.faults_requested),
               static_cast<unsigned long long>(v.faults_fired),
               static_cast<unsigned long long>(v.faults_proven), v.faults_by_point.size());
  std::fprintf(stderr,
               "payments %llu requested, %llu acknowledged, %llu settled, %llu rejected, %llu "
               "indeterminate\n",
               static_cast<unsigned long long>(v.load_requested),
               static_cast<unsigned long long>(v.load_acknowledged),
               static_cast<unsigned long long>(v.load_settled),
               static_cast<unsigned long long>(v.load_rejected),
               static_cast<unsigned long long>(v.load_indeterminate));
  if (!v.of_own_system)
    print_latency("request to signature", v.signing_undisturbed, v.signing_disturbed);
  print_latency(v.of_own_system ? "request to the service's yes" : "request to broadcast",
                v.withdrawal_undisturbed, v.withdrawal_disturbed);
  for (const auto& [role, q] : v.recovery_ms) {
    std::fprintf(stderr, "  %-28s p50 %-9s max %s (n %llu)\n", ("recovery of a " + role).c_str(),
                 milliseconds_text(q.p50).c_str(), milliseconds_text(q.max).c_str(),
                 static_cast<unsigned long long>(q.n));
  }
  for (const std::string& line : check::outage_lines(v))
    std::fprintf(stderr, "  %s\n", line.c_str());
  std::fprintf(stderr, "coverage (rules %u)\n", v.rules);
  for (const std::string& line : check::coverage_lines(v))
    std::fprintf(stderr, "  %s\n", line.c_str());
  std::fprintf(stderr, "\n%s\n%s", v.headline.c_str(), check::verdict_name(v.verdict));
  for (const std::string& reason : v.reasons) std::fprintf(stderr, "\n  %s", reason.c_str());
  for (const std::string& id : check::not_applicable(v))
    std::fprintf(stderr, "\n  did not apply: %s", id.c_str());
  for (const std::string& line : check::other_result_lines(v))
    std::fprintf(stderr, "\n%s", line.c_str());
  print_stories(v);
  std::fprintf(stderr,
               "\nrecords: %s (verdict.json, events.ndjson, faults.ndjson, state/%s)\n",
               run_dir.c_str(), v.of_own_system ? "" : ", logs/");
  std::fprintf(stderr, "next: %s\n", next_command(v, run_dir, program).c_str());
}

}  // namespace roulette::chaos
