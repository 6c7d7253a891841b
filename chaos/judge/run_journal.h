// journal.json: what the tool saw and no other record says, and a digest of every record it left,
// so that a finished run can be judged again.
//
// Invariant: judge_folder() never says more than the run's own verdict did: the plan as it ran
// (seed and duration included), interruptions and problems come from the journal, and a record that
// is missing, added or other than when the run ended makes the verdict inconclusive. It is no
// signature: whoever writes all files anew can write this one too.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chaos/judge/judged_run.h"

namespace roulette::chaos::judge {

// The text of journal.json for the records that stand in `run_dir` now. Times are Unix seconds.
struct RunSpan {
  std::int64_t start_s = 0, end_s = 0;
};
[[nodiscard]] Result<std::string> run_journal_json(const std::string& run_dir,
                                                   const experiment::Experiment& experiment,
                                                   const RunFacts& facts, const RunSpan& span);

// A finished run, judged by its records alone under today's rules. A folder without a journal that
// can be read, or whose experiment cannot, is ErrorKind::Preflight: there is nothing that a verdict
// could rest on.
[[nodiscard]] Result<Verdict> judge_folder(const std::string& run_dir);
// judge_folder_again() of a run that is over for good: the cluster signed its journal then, and
// records without that signature show nothing (rule no-false-pass).
[[nodiscard]] Result<Verdict> judge_finished(const std::string& run_dir);
// What judge_finished() adds to the verdict of judge_folder_again().
void require_signature(const std::string& run_dir, Verdict& verdict);
// Name within the run folder -> SHA-256 in hex.
using RecordDigests = std::map<std::string, std::string>;
// As judge_folder(), with records and details. `known`: files that the caller has hashed, and that
// it guards against changes.
[[nodiscard]] Result<JudgedRun> judge_folder_records(const std::string& run_dir,
                                                     const RecordDigests& known = {});
// The same, beside a verdict.json of older rules (`Verdict::older`). One of later rules is
// ErrorKind::Preflight.
[[nodiscard]] Result<JudgedRun> judge_folder_again(const std::string& run_dir,
                                                   const RecordDigests& known = {});

}  // namespace roulette::chaos::judge
