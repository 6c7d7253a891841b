// `roulette judge`: a finished run judged again from its folder.
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include "chaos/cli/command.h"
#include "chaos/engine/strategy/verdict_text.h"
#include "chaos/judge/judged_run.h"
#include "chaos/judge/run_journal.h"
#include "chaos/judge/stated_verdict.h"

namespace roulette::chaos::cli {
namespace {

struct JudgeOptions {
  std::string run_dir;
  bool json = false, without_signature = false;
};

Result<judge::Verdict> judge_unsigned(const std::string& run_dir) {
  Result<judge::JudgedRun> judged = judge::judge_folder_again(run_dir);
  if (!judged) return judged.error();
  return std::move(judged->verdict);
}

Result<int> judge_command(const JudgeOptions& options) {
  const std::string run_dir = std::filesystem::path(options.run_dir).lexically_normal().string();
  const Result<judge::Verdict> verdict =
      options.without_signature ? judge_unsigned(run_dir) : judge::judge_finished(run_dir);
  if (!verdict) return verdict.error();
  const std::string text = judge::verdict_json(*verdict);
  if (options.json) std::cout << text << std::flush;
  engine::print_final_verdict(*verdict, run_dir, program_name());
  std::ostringstream recorded;
  if (std::ifstream file(run_dir + "/verdict.json", std::ios::binary); file)
    recorded << file.rdbuf();
  const judge::Match match = judge::compare_stated(recorded.str(), *verdict).match;
  if (match != judge::Match::Identical && match != judge::Match::OlderRules)
    std::cerr << "note: " << run_dir << "/verdict.json is missing or differs from this verdict\n";
  return judge::verdict_exit_code(verdict->verdict);
}

const Registration kJudgeCommand(Task::Results, "judge", [](Command& c) {
  c.summary = "Derive the verdict of a finished run again from its records";
  c.details =
      "For a run of an older release, the worse of its recorded and its current result counts.";
  c.example = "roulette judge runs/RUN";
  auto& o = c.runs(judge_command);
  c.text("RUN", o.run_dir, "Run folder").required();
  c.toggle("--json", o.json, "Print the result as JSON");
  c.toggle("--without-signature", o.without_signature,
           "Let records that you edited on purpose pass without identity.dsse.json");
});

}  // namespace
}  // namespace roulette::chaos::cli
