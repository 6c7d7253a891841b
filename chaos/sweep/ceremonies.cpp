// `roulette sim --ceremonies`: many groups that make their key, under kills and lies.
//
// Invariant: `pass` needs as many ceremonies as were asked for, kills that hit and every kind of
// lie; a single one is told line by line. What one means stands in chaos/sim/ceremony_world.h.
#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <iostream>
#include <map>

#include <nlohmann/json.hpp>

#include "chaos/sim/ceremony_world.h"
#include "chaos/sweep/sweep.h"
#include "common/runtime/clock.h"

namespace roulette::chaos {
namespace {

using nlohmann::json;
using runtime::monotonic_s;
using sim::CeremonyPlan;

constexpr std::uint64_t kEveryLieFrom = 1000;  // smaller sweeps may miss one by chance
constexpr std::size_t kShown = 10;

json work(std::uint64_t seed, bool told) {
  const CeremonyPlan plan = sim::draw_ceremony(seed);
  sim::CeremonyWorld world(plan);
  if (told)
    world.tell = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); };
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
  if (ran < wanted || ran == 0) return "fewer ceremonies than asked for";
  if (ran < kEveryLieFrom) return "";
  if (sum.kills == 0) return "no kill happened";
  if (sum.lies.size() <= static_cast<std::size_t>(CeremonyPlan::kLastLie))
    return "not every Byzantine behaviour occurred";
  return "";
}

}  // namespace

int sweep_ceremonies(const SweepOptions& options) {
  const double began_s = monotonic_s();
  const std::uint64_t wanted = options.wanted();
  Sum sum;
  const auto object = [&](json violation) {
    if (sum.violations.size() < kShown)
      std::fprintf(stderr, "seed %" PRIu64 ": %s: %s\n", violation["seed"].get<std::uint64_t>(),
                   violation["id"].get<std::string>().c_str(),
                   violation["text"].get<std::string>().c_str());
    sum.violations.push_back(std::move(violation));
  };
  FanOutHooks hooks;
  hooks.work = [&](std::uint64_t piece) { return work(options.seed + piece, wanted == 1).dump(); };
  hooks.done = [&](std::uint64_t, const std::string& text) {
    const json one = json::parse(text);
    sum.kills += one["kills"].get<std::uint64_t>();
    sum.heard += one["heard"].get<std::uint64_t>();
    ++sum.lies[one["lie"].get<int>()];
    for (const json& violation : one["violations"]) object(violation);
  };
  hooks.broke = [&](std::uint64_t piece, const std::string& why) {
    object({{"seed", options.seed + piece}, {"id", "process-ended"}, {"text", why}});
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

}  // namespace roulette::chaos
