// See verdict_text.h.
#include "chaos/engine/strategy/verdict_text.h"

#include <algorithm>
#include <cinttypes>
#include <iostream>
#include <span>
#include <vector>

#include "chaos/base/text/cleanup.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/base/text/words.h"
#include "chaos/base/text/wrapped_text.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::engine {
namespace {

class VerdictLines {
 public:
  VerdictLines(std::optional<std::size_t> columns, std::string run_dir)
      : columns_(columns), run_dir_(std::move(run_dir)) {}

  // A row of a table or a command to copy, which must stay in one piece.
  void row(const std::string& line) { text_ += line + "\n"; }
  void sentence(const std::string& line, std::size_t indent = 0) {
    after(std::string(indent, ' '), line);
  }
  // Further lines of `line` begin below its first word.
  void after(const std::string& head, const std::string& masked_line) {
    const std::string line = unmasked(judge::with_short_keys(masked_line), run_dir_);
    if (!columns_) return row(head + line);
    text_ += head + wrapped_text("", line, head.size(), *columns_).substr(head.size());
  }
  void list(const std::string& heading, std::span<const std::string> lines) {
    if (!lines.empty() && !heading.empty()) row(heading);
    for (const std::string& line : lines) sentence(line, 2);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::optional<std::size_t> columns_;
  std::string run_dir_, text_;
};

bool is_in_a_reason(const judge::Verdict& verdict, const std::string& text) {
  return std::ranges::any_of(verdict.reasons, [&](const std::string& reason) {
    return reason.find(text) != std::string::npos;
  });
}

void add_invariants(const judge::Verdict& verdict, VerdictLines& out) {
  out.row("invariants");
  for (const judge::InvariantResult& invariant : verdict.invariants) {
    out.row(formatted("  %-28s %-13s %8" PRIu64 " checked", invariant.id.c_str(),
                      judge::status_name(invariant.status), invariant.checked));
    if (!invariant.note.empty() && !is_in_a_reason(verdict, invariant.note))
      out.sentence(invariant.note, 6);
    for (const std::string& violation : invariant.violations) {
      if (!is_in_a_reason(verdict, violation)) out.sentence(violation, 6);
    }
  }
}

void add_latency(const std::string& what, const judge::Quantiles& baseline,
                 const judge::Quantiles& disturbed, VerdictLines& out) {
  const auto figures = [](const judge::Quantiles& q) {
    return formatted("p50 %-9s p99 %-9s (n %" PRIu64 ")", milliseconds_text(q.p50).c_str(),
                     milliseconds_text(q.p99).c_str(), q.n);
  };
  out.row(formatted("  %-28s %s   under faults: %s", what.c_str(), figures(baseline).c_str(),
                    figures(disturbed).c_str()));
  if (const std::string line = judge::unanswered_line(baseline, disturbed); !line.empty())
    out.sentence(line, 4);
}

void add_figures(const judge::Verdict& v, VerdictLines& out) {
  out.row(formatted("faults   %" PRIu64 " scheduled, %" PRIu64 " fired, %" PRIu64 " proven, at %s",
                    v.faults_requested, v.faults_fired, v.faults_proven,
                    counted(v.strength.points_tested.size(), "point").c_str()));
  out.sentence(formatted("%ss %" PRIu64 " requested, %" PRIu64 " acknowledged, %" PRIu64
                         " %s, %" PRIu64 " rejected, %" PRIu64 " indeterminate",
                         v.labels.operation.c_str(), v.load_requested, v.load_acknowledged,
                         v.load_settled, judge::completed_word(v), v.load_rejected,
                         v.load_indeterminate));
  if (!v.labels.signing_latency.empty())
    add_latency(v.labels.signing_latency, v.signing_undisturbed, v.signing_disturbed, out);
  add_latency(v.labels.operation_latency, v.withdrawal_undisturbed, v.withdrawal_disturbed, out);
  for (const auto& [role, q] : judge::process_recoveries(v)) {
    out.row(formatted("  recovery of %-16s p50 %-9s max %s (n %" PRIu64 ")", role.c_str(),
                      milliseconds_text(q.p50).c_str(), milliseconds_text(q.max).c_str(), q.n));
  }
  out.list("", judge::outage_lines(v));
  out.list("objectives", judge::objective_lines(v));
  out.list("coverage (rules " + std::to_string(judge::kCurrentRules) + ")",
           judge::coverage_lines(v));
}

// Of the first operation that went wrong, if there is one.
void add_timeline(const judge::Verdict& verdict, VerdictLines& out) {
  if (verdict.stories.empty()) return;
  const judge::ViolationTimeline& timeline = verdict.stories.front();
  out.row("\n" + timeline.subject);
  out.sentence(timeline.title, 2);
  const std::int64_t began = timeline.steps.empty() ? 0 : timeline.steps.front().t_us.value_or(0);
  std::size_t width = 0;
  for (const judge::TimelineStep& step : timeline.steps)
    width = std::max(width, step.who.size() + 1);
  for (const judge::TimelineStep& step : timeline.steps) {
    const std::string when =
        step.t_us ? formatted("%+.3f s", static_cast<double>(*step.t_us - began) / 1e6) : "";
    out.after(formatted("  %10s  %-*s ", when.c_str(), static_cast<int>(width), step.who.c_str()),
              step.what + step.aside);
  }
  if (verdict.stories.size() > 1)
    out.sentence("and " + std::to_string(verdict.stories.size() - 1) +
                     " more: `roulette report` shows each timeline",
                 2);
}

void add_waivers(const judge::Verdict& verdict, VerdictLines& out) {
  std::vector<std::string> waived;
  for (const judge::Claim& claim : verdict.claims) {
    if (claim.state() == judge::ClaimState::Waived) waived.push_back(claim.id);
  }
  if (!waived.empty()) out.after("not shown: ", joined(waived, ", "));
}

void add_unchecked_nonces(const judge::Verdict& verdict, VerdictLines& out) {
  for (const char* id : {"nonce-unique", "member-nonces-unique"}) {
    const judge::Claim* claim = judge::find_claim(verdict.claims, id);
    if (claim == nullptr || claim->waivers.empty()) continue;
    return out.sentence("Nonce reuse, which can reveal a key, is not ruled out: " +
                        judge::text_of(claim->waivers.front()) + ".");
  }
}

void add_closing(const judge::Verdict& v, const std::string& run_dir, const std::string& program,
                 VerdictLines& out) {
  const std::string tool = shell_word(program);
  out.row("\nrecords: " + run_dir);
  if (v.verdict == judge::VerdictKind::Pass) {
    out.row("next: " + tool + " report " + shell_word(run_dir));
    add_waivers(v, out);
  } else {
    out.row("next: " + tool + " explain " + shell_word(run_dir));
    out.row("repeat: " + tool + " run " + shell_word(run_dir + "/experiment.yaml") + " --seed " +
            std::to_string(v.seed) + " --keep");
  }
  out.row("");
  for (const std::string& line : judge::other_result_lines(v)) out.sentence(line);
  out.sentence(v.summary + ".");
  const std::string remedy = judge::remedy_line(v);
  if (v.verdict == judge::VerdictKind::Pass) add_unchecked_nonces(v, out);
  if (v.verdict == judge::VerdictKind::Fail && !remedy.empty()) out.sentence(remedy);
  out.sentence(v.headline);
  if (v.verdict == judge::VerdictKind::Inconclusive && !remedy.empty()) out.sentence(remedy);
  out.row(judge::verdict_name(v.verdict));
}

}  // namespace

std::string milliseconds_text(double ms) {
  return formatted("%.*f ms", ms < 10 ? 2 : 0, ms);
}

VerdictText verdict_text(const judge::Verdict& verdict, const std::string& run_dir,
                         const std::string& program, std::optional<std::size_t> columns) {
  VerdictLines details(columns, run_dir), closing(columns, run_dir);
  details.row("");
  add_invariants(verdict, details);
  add_figures(verdict, details);
  // The summary may consist of the first reason.
  const bool summarised = !verdict.reasons.empty() && verdict.summary.ends_with(verdict.reasons[0]);
  std::vector<std::string> reasons = judge::abridged_reasons(verdict);
  std::erase(reasons, "");
  details.list(summarised ? "further reasons" : "reasons",
               std::span(reasons).subspan(summarised ? 1 : 0));
  add_timeline(verdict, details);
  add_closing(verdict, run_dir, program, closing);
  return {details.text(), closing.text()};
}

void print_verdict(const judge::Verdict& verdict, const std::string& run_dir,
                   const std::string& program) {
  const VerdictText text = verdict_text(verdict, run_dir, program, stderr_columns());
  std::cerr << text.details << text.closing << std::flush;
}

void print_final_verdict(const judge::Verdict& verdict, const std::string& run_dir,
                         const std::string& program) {
  const VerdictText text = verdict_text(verdict, run_dir, program, stderr_columns());
  std::cerr << text.details << std::flush;
  note_closing_lines(text.closing, judge::verdict_exit_code(verdict.verdict));
}

}  // namespace roulette::chaos::engine
