// The post-mortem: see postmortem.h. The runbook is runbook.cpp's.
#include "chaos/evidence/programme/postmortem.h"

#include <ctime>
#include <filesystem>

#include "chaos/evidence/programme/markdown.h"
#include "chaos/evidence/programme/programme_file.h"
#include "chaos/judge/run_journal.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr std::size_t kMostMoments = 60;
constexpr std::size_t kMostReasons = 20;

std::string clock_text(const Incident& incident, std::int64_t t_us) {
  if (t_us == 0) return "";
  if (incident.wall_from_us == 0) return "+" + std::to_string(t_us / 1000) + " ms";
  const std::int64_t wall_us = incident.wall_from_us + t_us;
  const std::time_t seconds = wall_us / 1'000'000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  return formatted("%02d:%02d:%02d.%03d", parts.tm_hour, parts.tm_min, parts.tm_sec,
                   static_cast<int>(wall_us / 1000 % 1000));
}

std::string impact(const judge::Verdict& v) {
  const std::string available = formatted("%.1f %%", 100 * v.availability);
  std::string out = "| | |\n|---|---|\n| " + v.labels.operation + "s requested | " +
                    std::to_string(v.load_requested) + " |\n| " + judge::completed_word(v) + " | " +
                    std::to_string(v.load_settled) + " |\n| succeeded within 1 s | " + available +
                    " |\n";
  for (const auto& [role, q] : judge::process_recoveries(v)) {
    out += "| longest recovery of " + markdown_text(role) + " | " + judge::seconds_text(q.max) +
           " |\n";
  }
  out += "\n";
  for (const std::string& line : judge::objective_lines(v))
    out += "- " + markdown_text(line) + "\n";
  for (const std::string& line : judge::outage_lines(v)) out += "- " + markdown_text(line) + "\n";
  for (const std::string& line : judge::coverage_lines(v))
    out += "- coverage: " + markdown_text(line) + "\n";
  return out + "\nFill in: who would have noticed, and what it would have cost them.\n";
}

std::string timeline(const Incident& incident) {
  if (incident.timeline.empty())
    return "The violation concerns no single " + incident.verdict.labels.operation +
           ". The records of the whole run are in its folder.\n";
  std::string out = "Times are UTC.\n\n| time | actor | event | record |\n|---|---|---|---|\n";
  for (std::size_t i = 0; i < incident.timeline.size() && i < kMostMoments; ++i) {
    const Moment& moment = incident.timeline[i];
    out += "| " + clock_text(incident, moment.t_us) + " | " + markdown_text(moment.process) +
           " | " + markdown_text(moment.text) + " | " + markdown_text(moment.where) + " |\n";
  }
  if (incident.timeline.size() > kMostMoments)
    out += "\n" + std::to_string(incident.timeline.size() - kMostMoments) +
           " more steps are in `roulette explain --json`.\n";
  return out;
}

std::string reasons(const judge::Verdict& verdict) {
  std::string out;
  for (std::size_t i = 0; i < verdict.reasons.size() && i < kMostReasons; ++i)
    out += "- " + markdown_text(verdict.reasons[i]) + "\n";
  if (verdict.reasons.size() > kMostReasons)
    out += "- and " + std::to_string(verdict.reasons.size() - kMostReasons) + " more\n";
  return out;
}

std::string held(const judge::Verdict& verdict) {
  std::string out;
  for (const judge::InvariantResult& result : verdict.invariants) {
    if (result.status == judge::InvariantStatus::Pass)
      out += "- `" + result.id + "` held in " + counted(result.checked, "check") + "\n";
  }
  return out.empty() ? "Fill in: what limited the damage.\n" : out;
}

// For programme.yaml, which then asks for the retest.
std::string finding(const Incident& incident) {
  const std::string what = incident.verdict.stories.empty()
                               ? first_violation(incident.verdict)
                               : incident.verdict.stories.front().title;
  return "```\nfindings:\n  - id: F-1\n    service: \"\"\n    found_in: " +
         yaml_text(incident.run + ".tar") + "\n    what: " + yaml_text(what) +
         "\n    owner: \"\"\n    deadline: \"\"\n```\n";
}

}  // namespace

Result<Incident> read_incident(const std::string& run_dir) {
  const auto verdict = judge::judge_finished(run_dir);
  if (!verdict) return verdict.error();
  if (verdict->verdict != judge::VerdictKind::Fail)
    return Error{
        ErrorKind::Preflight,
        run_dir + ": its verdict is " + judge::verdict_name(verdict->verdict) +
            ", and only a failed run has a post-mortem. `roulette explain` gives the reasons"};
  Result<judge::JudgedRun> judged = judge::judge_folder_records(run_dir);
  if (!judged) return judged.error();
  Incident out;
  out.run = (std::filesystem::path(run_dir) / "").parent_path().filename().string();
  out.timeline = timeline_of(run_dir, *verdict);
  out.verdict = *verdict;
  for (const judge::Phase& phase : judged->records->log().phases) {
    if (phase.wall_us == 0) continue;
    out.wall_from_us = phase.wall_us - phase.t_us;
    out.start_s = phase.wall_us / 1'000'000;
    break;
  }
  out.experiment = judged->records->experiment;
  return out;
}

std::string postmortem_markdown(const Incident& incident) {
  const judge::Verdict& v = incident.verdict;
  std::string out = "# Post-mortem: " + markdown_text(incident.experiment.title) + "\n\n";
  out += "Draft, from the records of `" + incident.run + "`" +
         (incident.start_s == 0 ? "" : " of " + day_text(day_of(incident.start_s))) +
         ". This post-mortem is blameless: it asks what made the failure possible, not who.\n\n";
  out += "## Summary\n" + markdown_text(v.summary) + ".\n\n" + markdown_text(v.headline) +
         "\n\nFill in: in two sentences, for people who "
         "were not there.\n\n";
  out += "## Timeline\n" + timeline(incident) + "\n## Impact\n" + impact(v);
  out += "\n## What failed\n" + reasons(v);
  out += "\n## What made it possible\n";
  if (!v.stories.empty() && !v.stories.front().remedy.empty())
    out += "Likely remedy: " + markdown_text(v.stories.front().remedy) + "\n\n";
  out += "Fill in: which step let this through, what hid it, and why that was reasonable then.\n";
  out += "\n## What went well\n" + held(v);
  out +=
      "\n## Actions\n| action | owner | deadline | verified by |\n|---|---|---|---|\n| Fill in: "
      "fix the cause | | | the same experiment passes |\n| Fill in: notice it sooner | | | |\n\nTo "
      "track it, add this finding to programme.yaml, with an owner and a deadline:\n\n" +
      finding(incident);
  out += "\n## Reproduce it\n```\nroulette run experiment.yaml --seed " + std::to_string(v.seed) +
         "\n```\n`experiment.yaml` is in the run's folder.\n";
  return out;
}

}  // namespace roulette::chaos::evidence::programme
