// `roulette sim`: many seeds through the simulated cluster, and what they add up to.
//
// Invariant: `pass` needs schedules that ran, faults that fired and, in a sweep large enough to
// expect them, every required probe; the sums do not depend on --jobs. What one seed means stands
// in chaos/cluster/sim, how a failed one is made smaller in shrunk.h.
#include "chaos/cluster/sweep/sweep.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <iostream>
#include <map>
#include <set>

#include <unistd.h>

#include "chaos/cluster/sim/ceremony_world.h"
#include "chaos/cluster/sim/seed_run.h"
#include "chaos/cluster/sweep/shrunk.h"
#include "chaos/engine/strategy/progress.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::cluster {
namespace {

using runtime::monotonic_s;

constexpr std::size_t kShownViolations = 10;
constexpr std::size_t kShrunkKinds = 3;

sim::Schedule drawn(const ScheduleSweepOptions& options, std::uint64_t seed) {
  return sim::draw_schedule(seed, *sim::scheme_named(options.scheme));
}

class SimSweep {
 public:
  explicit SimSweep(const ScheduleSweepOptions& options)
      : options_(options), tally_(options.seed), terminal_(isatty(STDERR_FILENO) == 1) {}

  Status run() {
    began_s_ = monotonic_s();
    FanOutHooks hooks;
    hooks.work = [this](std::uint64_t piece) { return work(options_.seed + piece); };
    hooks.done = [this](std::uint64_t piece, const std::string& text) { done(piece, text); };
    hooks.broke = [this](std::uint64_t piece, const std::string& why) {
      tally_.broke(options_.seed + piece, {kProcessEnded, why});
      tell_failed();
    };
    hooks.go_on = [this] {
      show();
      return !interrupted() && !options_.out_of_time(monotonic_s() - began_s_);
    };
    (void)interrupted();
    const auto ran = fan_out({options_.wanted(), options_.processes(), 120}, hooks);
    took_s_ = monotonic_s() - began_s_;
    if (terminal_) std::fprintf(stderr, "\r\033[K");
    if (!ran) return ran.error();
    if (!bad_record_.empty()) return Error{ErrorKind::Internal, bad_record_};
    return {};
  }

  // The first schedule of each kind of violation, made small.
  Status shrink_failures() {
    std::set<std::string> kinds;
    for (const sim::Tally::Failed& failed : tally_.failed) {
      const std::string& id = failed.violations.front().id;
      if (id == sim::kDeterminism || kinds.size() >= kShrunkKinds) continue;
      if (!kinds.insert(id).second) continue;
      const auto shrunk = shrink_to_file(drawn(options_, failed.seed), options_.scheme, id,
                                         options_.out_dir, {});
      if (!shrunk) return shrunk.error();
      if (!shrunk->fails_again) {
        std::fprintf(stderr,
                     "seed %" PRIu64 ": did not fail again when run alone, so it was not shrunk\n",
                     failed.seed);
        continue;
      }
      std::fprintf(stderr, "seed %" PRIu64 ": shrunk from %zu to %zu faults (runs: %zu)%s: %s\n",
                   failed.seed, shrunk->faults_before, shrunk->file.schedule.faults.size(),
                   shrunk->runs, shrunk->minimal ? "" : " (not minimal: out of time)",
                   shrunk->path.c_str());
      if (replay_.empty()) replay_ = "roulette replay " + shrunk->path;
    }
    return {};
  }

  [[nodiscard]] int conclude() {
    const auto wanted = options_.minutes ? std::nullopt : std::optional(options_.wanted());
    const auto [word, reasons] =
        sim::judge_sweep(tally_, wanted, interrupted(), *sim::scheme_named(options_.scheme));
    using Word = sim::SweepVerdict::Word;
    const int code =
        word == Word::Pass ? kExitPass : word == Word::Fail ? kExitFail : kExitInconclusive;
    print(code, reasons);
    if (options_.json) std::cout << as_json(code, reasons).dump() << std::endl;
    return code;
  }

 private:
  [[nodiscard]] std::string work(std::uint64_t seed) const {
    const sim::Schedule schedule = drawn(options_, seed);
    sim::SeedRecord record = sim::record_of(schedule, sim::run_schedule(schedule));
    if (options_.check_determinism) {
      const sim::Schedule again = drawn(options_, seed);
      sim::compare_runs(record, sim::record_of(again, sim::run_schedule(again)));
    }
    return sim::encode_record(record);
  }

  void done(std::uint64_t piece, const std::string& text) {
    const auto record = sim::decode_record(text);
    if (!record || record->seed != options_.seed + piece) {
      bad_record_ = record ? "a record of another seed" : record.error().message;
      return;
    }
    tally_.add(*record);
    tell_failed();
  }

  void tell_failed() {
    for (; told_ < std::min(tally_.failed.size(), kShownViolations); ++told_) {
      const sim::Tally::Failed& seed = tally_.failed[told_];
      for (const sim::Violation& violation : seed.violations) {
        std::fprintf(stderr, "%sseed %" PRIu64 ": %s: %s\n", terminal_ ? "\r\033[K" : "",
                     seed.seed, violation.id.c_str(), violation.text.c_str());
      }
    }
  }

  void show() {
    const double elapsed = monotonic_s() - began_s_;
    if (elapsed - shown_s_ < 1.0) return;
    shown_s_ = elapsed;
    const double rate = static_cast<double>(tally_.schedules) / elapsed;
    std::string left;
    if (options_.minutes) {
      left = duration_text(*options_.minutes * 60 - elapsed) + " left";
    } else if (rate > 0) {
      left =
          duration_text(static_cast<double>(options_.wanted() - tally_.schedules) / rate) + " left";
    }
    std::fprintf(stderr,
                 "%s%6.1f s  %" PRIu64 " schedules (%.0f/s)  %" PRIu64 " faults  %" PRIu64
                 " withdrawals  %zu failed  %s%s",
                 terminal_ ? "\r\033[K" : "", elapsed, tally_.schedules, rate, tally_.faults_fired,
                 tally_.withdrawals, tally_.failed.size(), left.c_str(), terminal_ ? "" : "\n");
    std::fflush(stderr);
  }

  void print(int code, const std::vector<std::string>& reasons) const {
    for (const auto& [probe, count] : tally_.probes) {
      std::fprintf(stderr, "  %-44s %10" PRIu64 "\n", probe.c_str(), count);
    }
    std::fprintf(stderr,
                 "%" PRIu64 " schedules from seed %" PRIu64 " (%s), %" PRIu64 " withdrawals, %"
                 PRIu64 " faults, %" PRIu64 " events in %.1f s with %u jobs: %.0f schedules/s\n",
                 tally_.schedules, options_.seed, options_.scheme.c_str(), tally_.withdrawals,
                 tally_.faults_fired, tally_.events, took_s_, options_.processes(),
                 static_cast<double>(tally_.schedules) / std::max(took_s_, 1e-9));
    std::fprintf(stderr, "trace_hash %s  unseed %s\n", hex64(tally_.trace_hash()).c_str(),
                 hex64(tally_.unseed()).c_str());
    const std::string why = (reasons.empty() ? "" : ": ") + joined(reasons, "; ");
    std::string next = "roulette sim --seed " +
                       std::to_string(options_.seed + tally_.schedules) + " --schedules " +
                       std::to_string(std::max<std::uint64_t>(tally_.schedules, 1));
    if (!tally_.failed.empty()) {
      const std::string seed = "roulette replay --seed " +
                               std::to_string(tally_.failed.front().seed);
      next = replay_.empty() ? seed : replay_;
    }
    std::fprintf(stderr, "%s%s  next: %s\n", verdict_word(code), why.c_str(), next.c_str());
  }

  [[nodiscard]] json as_json(int code, const std::vector<std::string>& reasons) const {
    json violations = json::array();
    for (const sim::Tally::Failed& failed : tally_.failed) {
      for (const sim::Violation& violation : failed.violations) {
        violations.push_back(
            {{"seed", failed.seed}, {"id", violation.id}, {"text", violation.text}});
      }
    }
    return {{"verdict", verdict_word(code)},
            {"reasons", reasons},
            {"seed", options_.seed},
            {"scheme", options_.scheme},
            {"jobs", options_.processes()},
            {"schedules", tally_.schedules},
            {"withdrawals", tally_.withdrawals},
            {"faults_fired", tally_.faults_fired},
            {"probes", tally_.probes},
            {"violations", std::move(violations)},
            {"unseed", hex64(tally_.unseed())},
            {"trace_hash", hex64(tally_.trace_hash())},
            {"determinism_checked", options_.check_determinism},
            {"seconds", took_s_},
            {"schedules_per_s", static_cast<double>(tally_.schedules) / std::max(took_s_, 1e-9)}};
  }

  const ScheduleSweepOptions& options_;
  sim::Tally tally_;
  bool terminal_;
  double began_s_ = 0;
  double took_s_ = 0;
  double shown_s_ = 0;
  std::string bad_record_;
  std::size_t told_ = 0;  // of the failed ones
  std::string replay_;  // the command that shows the first shrunk schedule
};

// ---- key ceremonies, under kills and Byzantine members (chaos/cluster/sim/ceremony_world.h) ----

constexpr std::uint64_t kEveryLieFrom = 1000;  // smaller sweeps may miss one by chance

json simulate_ceremony(std::uint64_t seed, bool told) {
  const sim::CeremonyPlan plan = sim::draw_ceremony(seed);
  sim::CeremonyWorld world(plan);
  if (told)
    world.log_line = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); };
  world.run();
  json violations = json::array();
  for (const sim::Violation& violation : world.violations())
    violations.push_back({{"seed", seed}, {"id", violation.id}, {"text", violation.text}});
  return {{"kills", world.kills},
          {"heard", world.heard},
          {"lie", static_cast<int>(plan.lie)},
          {"violations", std::move(violations)}};
}

struct Sum {
  std::uint64_t kills = 0;
  std::uint64_t heard = 0;
  std::map<int, std::uint64_t> lies;  // by kind, none among them
  json violations = json::array();
};

std::string why_inconclusive(const Sum& sum, std::uint64_t ran, std::uint64_t wanted) {
  if (interrupted()) return "interrupted";
  if (ran < wanted || ran == 0) return "fewer ceremonies ran than requested";
  if (ran < kEveryLieFrom) return "";
  if (sum.kills == 0) return "no kill happened";
  if (sum.lies.size() <= static_cast<std::size_t>(sim::CeremonyPlan::kLastLie))
    return "not every Byzantine behaviour occurred";
  return "";
}

}  // namespace

std::string hex64(std::uint64_t number) {
  return formatted("%016" PRIx64, number);
}

Result<sim::SimScheme> simulated_scheme(const std::string& name) {
  if (const auto scheme = sim::scheme_named(name)) return *scheme;
  return Error{ErrorKind::Usage, "--scheme " + name + ": unknown; " + sim::scheme_list()};
}

int sweep_schedules(const ScheduleSweepOptions& options) {
  if (const auto known = simulated_scheme(options.scheme); !known)
    return report_error(known.error());
  SimSweep sweep(options);
  if (options.schedules == 1) {
    std::fprintf(stderr, "%s", sim::to_text(drawn(options, options.seed)).c_str());
  }
  if (const Status ran = sweep.run(); !ran) return report_error(ran.error());
  if (!options.no_shrink) {
    // A file that cannot be written takes nothing from the verdict.
    if (const Status shrunk = sweep.shrink_failures(); !shrunk) (void)report_error(shrunk.error());
  }
  return sweep.conclude();
}

// `pass` needs as many ceremonies as were asked for, kills that hit and every kind of lie.
// A single one is printed line by line.
int sweep_ceremonies(const SweepOptions& options) {
  const double began_s = monotonic_s();
  const std::uint64_t wanted = options.wanted();
  Sum sum;
  const auto object = [&](json violation) {
    if (sum.violations.size() < kShownViolations)
      std::fprintf(stderr, "seed %" PRIu64 ": %s: %s\n", violation["seed"].get<std::uint64_t>(),
                   violation["id"].get<std::string>().c_str(),
                   violation["text"].get<std::string>().c_str());
    sum.violations.push_back(std::move(violation));
  };
  FanOutHooks hooks;
  hooks.work = [&](std::uint64_t piece) {
    return simulate_ceremony(options.seed + piece, wanted == 1).dump();
  };
  hooks.done = [&](std::uint64_t, const std::string& text) {
    const json one = json::parse(text);
    sum.kills += one["kills"].get<std::uint64_t>();
    sum.heard += one["heard"].get<std::uint64_t>();
    ++sum.lies[one["lie"].get<int>()];
    for (const json& violation : one["violations"]) object(violation);
  };
  hooks.broke = [&](std::uint64_t piece, const std::string& why) {
    object({{"seed", options.seed + piece}, {"id", kProcessEnded}, {"text", why}});
  };
  hooks.go_on = [&] { return !interrupted() && !options.out_of_time(monotonic_s() - began_s); };
  (void)interrupted();
  const unsigned jobs = options.processes();
  const auto ran = fan_out({wanted, jobs, 120}, hooks);
  if (!ran) return report_error(ran.error());

  const std::string why = why_inconclusive(sum, *ran, options.minutes ? *ran : wanted);
  const int code = !sum.violations.empty() ? kExitFail
                   : why.empty()           ? kExitPass
                                           : kExitInconclusive;
  const char* verdict = verdict_word(code);
  std::fprintf(stderr,
               "%" PRIu64 " ceremonies from seed %" PRIu64 ", %" PRIu64 " kills, %" PRIu64
               " with a Byzantine member, %" PRIu64 " messages in %.1f s with %u jobs\n%s%s%s\n",
               *ran, options.seed, sum.kills, *ran - std::min(*ran, sum.lies[0]), sum.heard,
               monotonic_s() - began_s, jobs, verdict, why.empty() ? "" : ": ", why.c_str());
  if (!sum.violations.empty())
    std::fprintf(stderr, "next: roulette sim --ceremonies --schedules 1 --seed %" PRIu64 "\n",
                 sum.violations[0]["seed"].get<std::uint64_t>());
  if (options.json)
    std::cout << json{{"verdict", verdict},
                      {"reasons", why.empty() ? json::array() : json::array({why})},
                      {"seed", options.seed},
                      {"ceremonies", *ran},
                      {"kills", sum.kills},
                      {"messages", sum.heard},
                      {"violations", sum.violations},
                      {"seconds", monotonic_s() - began_s}}
                     .dump()
              << std::endl;
  return code;
}

}  // namespace roulette::chaos::cluster
