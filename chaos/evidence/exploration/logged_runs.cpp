// See logged_runs.h.
#include "chaos/evidence/exploration/logged_runs.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "chaos/evidence/exploration/contents.h"
#include "chaos/record/exploration_tags.h"
#include "common/base/json_text.h"

namespace roulette::chaos::evidence {
namespace {

std::string trial_label(const LoggedTrial& trial) {
  return "entry " + std::to_string(trial.entry) + " (" + trial.tags.back() + ", " +
         (trial.verdict.empty() ? "no verdict" : trial.verdict) + ")";
}

}  // namespace

std::vector<LoggedTrial> logged_trials(const govern::Reading& log, const std::string& id) {
  const auto fact = [&log](std::uint64_t entry, const char* name) {
    return entry == 0 ? "" : string_member(log.entries.at(entry - 1).facts, name);
  };
  const std::string of_exploration = record::exploration_tags(id, 0).front();
  std::vector<LoggedTrial> out;
  for (const auto& [entry, run] : log.state.runs()) {
    const json tags = log.entries.at(entry - 1).facts.value(govern::kTags, json());
    if (!tags.is_array() || tags.size() < 2 || tags.at(0) != json(of_exploration) ||
        !tags.at(1).is_string())
      continue;
    out.push_back({entry,
                   {of_exploration, tags.at(1).get<std::string>()},
                   fact(run.ended_entry, "folder"),
                   fact(run.judged_entry, "verdict"),
                   fact(run.judged_entry, "journal")});
  }
  return out;
}

std::vector<std::string> trials_left_out(const explore::Exploration& exploration,
                                         const std::vector<LoggedTrial>& logged,
                                         const std::map<std::size_t, std::string>& journals) {
  std::map<std::vector<std::string>, std::size_t> indexes;
  for (std::size_t i = 0; i < exploration.runs.size(); ++i)
    indexes.emplace(record::exploration_tags(exploration.id, i + 1), i);
  std::vector<std::string> out;
  std::set<std::size_t>
      matched;  // a later run with those tags is somebody's repetition of its file
  for (const LoggedTrial& trial : logged) {
    const auto listed = indexes.find(trial.tags);
    if (listed == indexes.end()) {
      out.push_back(trial_label(trial) + " is not among its runs");
      continue;
    }
    const std::size_t index = listed->second;
    const explore::RunEntry& run = exploration.runs[index];
    if (!has_verdict(run)) {
      if (trial.verdict == "fail") out.push_back(trial_label(trial) + " is listed as an error");
    } else if (matched.contains(index)) {
      continue;
    } else if (trial.folder != std::filesystem::path(run.folder).filename().string()) {
      out.push_back(trial_label(trial) + " was replaced by another run");
    } else {
      matched.insert(index);
      if (!trial.journal.empty() && journals.contains(index) && journals.at(index) != trial.journal)
        out.push_back(trial_label(trial) + " had other records");
    }
  }
  return out;
}

bool confirms_error(const explore::Exploration& exploration, const std::vector<LoggedTrial>& logged,
                    std::size_t index) {
  const std::vector<std::string> tags = record::exploration_tags(exploration.id, index + 1);
  const auto has_result = [&tags](const LoggedTrial& trial) {
    return trial.tags == tags && trial.verdict != govern::kNoVerdict;
  };
  return std::ranges::count(logged, tags, &LoggedTrial::tags) > 0 &&
         std::ranges::none_of(logged, has_result);
}

}  // namespace roulette::chaos::evidence
