// `roulette mutants --live`: the daemons of this build with one bug on, run and judged as any run.
//
// Invariant: a bug is found when the run's verdict is `fail` and the invariant that its row names
// is among those that failed; a control is green when the verdict is `pass`. Each run has a process
// of its own, which is killed when it takes too long, and its children with it. The bug is on in
// the daemons alone: they get it through their environment (common/runtime/planted_bug.h), the tool
// and its checkers are clean. What fires is the row's cell, an experiment in `--cells`.
#include "chaos/cluster/sweep/mutants.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "chaos/cluster/judge/history.h"
#include "chaos/engine/strategy/one_run.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"
#include "common/runtime/planted_bug.h"

namespace roulette::chaos::cluster {
namespace {

using mutants::Mutant;
using runtime::monotonic_s;
namespace fs = std::filesystem;

constexpr double kAnswerWithinS = 400;  // a run that hangs ends here
// A cell's faults wait for passes of a point and for each other, which takes longer on a busy
// machine; its load ends by the clock. So the load goes on until the last fault is over.
// A bug gets less: a process that it ends keeps later faults from firing at all.
constexpr std::uint32_t kControlOvertimeSeconds = 60, kBugOvertimeSeconds = 15;
// What a bug has lost by then is lost. A control gets the time of any run.
constexpr std::uint32_t kHealSeconds = 10;
constexpr std::size_t kShownPerInvariant = 2;  // of each invariant

struct LiveRow {
  const Mutant* mutant = nullptr;
  // {verdict, seconds, run_dir, diverged, reasons[], failed[{id, violations[]}]} or {broke}
  json end;

  [[nodiscard]] bool control() const { return mutant->control(); }
  [[nodiscard]] std::string verdict() const { return end.value("verdict", std::string("none")); }
  [[nodiscard]] std::vector<std::string> failed() const {
    std::vector<std::string> ids;
    for (const json& one : end.value("failed", json::array())) ids.push_back(one.at("id"));
    return ids;
  }
  // A signer that says why it never serves is found before it is asked for anything.
  [[nodiscard]] bool never_started() const {
    const std::string said = "(" + std::string(mutant->live_must_fail) + ")";
    return end.value("broke", std::string()).find(said) != std::string::npos;
  }
  // A replica that finds itself diverged ends. Before its first checkpoint it exports no state,
  // and then the run fails by that exit while the invariant stays inconclusive.
  [[nodiscard]] bool stopped_itself() const { return end.value("diverged", false); }
  [[nodiscard]] const char* judged() const {
    if (control()) return verdict() == "pass" ? "green" : "NOT GREEN";
    if (never_started()) return "found";
    if (verdict() != "fail") return "SURVIVED";
    if (stopped_itself()) return "found";
    const auto ids = failed();
    const bool named = std::find(ids.begin(), ids.end(), mutant->live_must_fail) != ids.end();
    return named ? "found" : "WRONG CHECK";
  }
  [[nodiscard]] bool good() const {
    const std::string word = judged();
    return word == "found" || word == "green";
  }
};

// In a child of its own.
std::string run_with_bug(const Mutant& mutant, const MutantOptions& options) {
  if (::setenv(runtime::kPlantedBugVariable, std::string(mutant.name).c_str(), 1) != 0)
    return json{{"broke", "this bug cannot be enabled in a live run"}}.dump();
  engine::RunOptions run;
  run.runs_dir = (fs::path(options.runs_dir) / mutant.name).string();
  run.subject_flags = options.subject_flags;
  if (!mutant.control()) run.heal_s = kHealSeconds;
  run.overtime_s = mutant.control() ? kControlOvertimeSeconds : kBugOvertimeSeconds;
  const fs::path cell = fs::path(options.cells_dir) / (std::string(mutant.live_cell) + ".yaml");
  const double began_s = monotonic_s();
  const Result<experiment::Experiment> experiment = engine::experiment_of(cell.string(), run);
  if (!experiment) return json{{"broke", experiment.error().message}}.dump();
  const Result<engine::RunEnd> end = engine::run_experiment(*experiment, run);
  if (!end) return json{{"broke", end.error().message}}.dump();
  json out{{"verdict", judge::verdict_name(end->verdict.verdict)},
           {"seconds", monotonic_s() - began_s},
           {"run_dir", end->run_dir},
           {"reasons", end->verdict.reasons},
           {"failed", json::array()}};
  if (mutant.live_must_fail == "ledger-replicas-agree") {
    const auto history = load_history(end->run_dir, *experiment);
    if (!history) return json{{"broke", history.error().message}}.dump();
    out["diverged"] = !history->events.diverged.empty();
  }
  for (const judge::InvariantResult& invariant : end->verdict.invariants) {
    if (invariant.status == judge::InvariantStatus::Fail)
      out["failed"].push_back({{"id", invariant.id}, {"violations", invariant.violations}});
  }
  return out.dump();
}

Result<LiveRow> hunt_on_cluster(const Mutant& mutant, const MutantOptions& options) {
  const auto ran =
      isolated([&] { return run_with_bug(mutant, options); }, kAnswerWithinS);
  if (!ran) return ran.error();
  LiveRow row;
  row.mutant = &mutant;
  row.end = ran->broke.empty() ? json::parse(ran->result, nullptr, false)
                               : json{{"broke", ran->broke}};
  if (!row.end.is_object()) row.end = json{{"broke", "no readable result"}};
  return row;
}

void print_live_row(const LiveRow& row, std::FILE* to) {
  const std::string ids = joined(row.failed(), " ");
  std::fprintf(to, "%-26s %-12s %8.1f  %-22s %s\n", std::string(row.mutant->name).c_str(),
               row.judged(), row.end.value("seconds", 0.0),
               std::string(row.mutant->live_cell).c_str(),
               !ids.empty()           ? ids.c_str()
               : row.never_started()  ? "it refused to start and reported why"
               : row.stopped_itself() ? "a replica exited and reported that it diverged"
                                      : "nothing");
  if (row.good()) return;
  if (!row.control())
    std::fprintf(to, "    expected: %s\n", std::string(row.mutant->live_must_fail).c_str());
  if (row.end.contains("broke"))
    std::fprintf(to, "    %s\n", row.end.at("broke").get<std::string>().c_str());
  std::size_t shown = 0;
  for (const json& reason : row.end.value("reasons", json::array())) {
    if (shown++ < kShownPerInvariant)
      std::fprintf(to, "    %s\n", reason.get<std::string>().c_str());
  }
  if (row.end.contains("run_dir"))
    std::fprintf(to, "    records: %s\n", row.end.at("run_dir").get<std::string>().c_str());
}

json live_row_json(const LiveRow& row) {
  json out = row.end;
  out["mutant"] = row.mutant->name;
  out["cell"] = row.mutant->live_cell;
  out["must_fail"] = row.mutant->live_must_fail;
  out["control"] = row.control();
  out["judged"] = row.judged();
  return out;
}

}  // namespace

int hunt_live(const MutantOptions& options, const std::vector<const Mutant*>& wanted) {
  std::FILE* const to = options.json ? stderr : stdout;
  (void)interrupted();
  std::fprintf(to, "%-26s %-12s %8s  %-22s %s\n", "planted bug", "judged", "seconds", "cell",
               "what failed");
  std::fflush(to);
  std::vector<LiveRow> rows;
  for (const Mutant* mutant : wanted) {
    if (interrupted()) break;
    if (mutant->live_cell.empty()) continue;
    auto row = hunt_on_cluster(*mutant, options);
    if (!row) return report_error(row.error());
    print_live_row(*row, to);
    std::fflush(to);
    rows.push_back(std::move(row).value());
  }
  std::size_t bugs = 0, good = 0;
  json list = json::array();
  for (const LiveRow& row : rows) {
    bugs += row.control() ? 0 : 1;
    good += row.good() ? 1 : 0;
    list.push_back(live_row_json(row));
  }
  const int code = interrupted() || rows.empty() ? kExitInconclusive
                   : good == rows.size()         ? kExitPass
                                                 : kExitFail;
  std::fprintf(to, "%zu bugs and %zu controls on real processes, %zu as expected: %s\n", bugs,
               rows.size() - bugs, good, verdict_word(code));
  if (options.json)
    std::cout << json{{"mutants", list}, {"pass", code == kExitPass}}.dump() << std::endl;
  return code;
}

}  // namespace roulette::chaos::cluster
