// slow-cpu: the victim may run for only a share of the time, so it does its work late.
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/targets/victim_capabilities.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kCpuPercent[] = "cpu_percent";
constexpr char kSeenStoppedUs[] = "stopped_us";
constexpr std::uint32_t kLeastSlowMs = 500, kMostSlowMs = 600'000, kMostCpuPercent = 90;

class SlowCpu final : public FaultKind {
 public:
  SlowCpu()
      : FaultKind({.name = "slow-cpu",
                   .summary = "Let the part run for only `cpu_percent` of every 100 ms.",
                   .proof = "The kernel reported it stopped for at least half of the other time.",
                   .verb = "Slow down",
                   .noun = "slowdown",
                   .in_timeline = "is slowed",
                   .effect = FaultEffect::Slows,
                   .targets = {FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Continue},
                   .parameters = {{.name = kForMs, .least = kLeastSlowMs, .most = kMostSlowMs},
                                  {.name = kCpuPercent,
                                   .least = 1,
                                   .most = kMostCpuPercent,
                                   .unit = ParameterUnit::Count,
                                   .meaning = "The share of the time in which the part may run. "
                                              "Each thread gets at most that much of one core."}},
                   .slows_cpu = true}) {}

  void inject(Injection& run) const override {
    auto* victims = run.victims.as<targets::Starves>();
    if (victims == nullptr) return run.give_up("it applies only to a part");
    if (const int refused = run.begin_workload_fault(); refused != 0) return run.sent(refused);
    const Status begun = victims->slow_down(run.victim, run.facts.parameters.at(kCpuPercent));
    if (!begun) {
      run.end_workload_fault();
      return run.give_up(begun.error().message);
    }
    run.sent(0);
    run.undo_after(milliseconds(run.facts.parameters.at(kForMs)), [&run, victims] {
      run.facts.restarted_us = run.now().us;
      run.log("restarted");
      if (const Result<Duration> stopped = victims->end_slowing(run.victim))
        run.facts.seen.numbers[kSeenStoppedUs] = stopped->us;
      else
        run.doubt(stopped.error().message);
      run.finish();
    });
  }

  void serves(Injection& /*run*/) const override {}

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const FaultParameters& given = facts.parameters;
    const auto stopped = facts.seen.numbers.find(kSeenStoppedUs);
    if (!given.contains(kForMs) || !given.contains(kCpuPercent) ||
        stopped == facts.seen.numbers.end())
      return ProofDefect{"not-slowed"};
    const std::int64_t length_us = milliseconds(given.at(kForMs)).us;
    if (!facts.restarted_us || *facts.restarted_us - facts.sent_us < length_us)
      return ProofDefect{"fault-too-short"};
    const std::int64_t due_us = length_us / 100 * (100 - std::int64_t{given.at(kCpuPercent)});
    if (stopped->second < due_us / 2) return ProofDefect{"not-slowed"};
    return std::nullopt;
  }
};

constexpr judge::Wording kSlowCpuWording[] = {
    {"not-slowed", "its target was not seen to be stopped for long enough",
     "Check that no other fault hits the part meanwhile, and that the way to its host is fast."}};

}  // namespace

void register_slow_cpu(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<SlowCpu>(), kSlowCpuWording);
}

}  // namespace roulette::chaos::fault
