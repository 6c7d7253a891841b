// fill-disk: the file system of the victim's data has no free space for a time.
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/targets/victim_capabilities.h"

namespace roulette::chaos::fault {
namespace {

constexpr char kSeenFilledBytes[] = "filled_bytes";
constexpr std::uint32_t kMostFullMs = 600'000;

class FillDisk final : public FaultKind {
 public:
  FillDisk()
      : FaultKind({.name = "fill-disk",
                   .summary = "Take all free space of the file system that holds the part's data.",
                   .proof = "A write to it failed for lack of space.",
                   .verb = "Fill the disk of",
                   .noun = "full disk",
                   .in_timeline = "has a full disk",
                   .effect = FaultEffect::Disables,
                   .targets = {FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Continue},
                   .parameters = {{.name = kForMs, .least = 1, .most = kMostFullMs}},
                   .fills_disk = true}) {}

  void inject(Injection& run) const override {
    auto* victims = run.victims.as<targets::Starves>();
    if (victims == nullptr) return run.give_up("it applies only to a part");
    if (const int refused = run.begin_workload_fault(); refused != 0) return run.sent(refused);
    run.sent(0);  // the part's writes may fail before the last of ours does
    const Result<std::uint64_t> filled = victims->fill_disk(run.victim);
    if (!filled) {
      run.doubt(filled.error().message);
      return run.finish();
    }
    run.facts.seen.numbers[kSeenFilledBytes] = static_cast<std::int64_t>(*filled);
    run.undo_after(milliseconds(run.facts.parameters.at(kForMs)), [&run, victims] {
      run.facts.restarted_us = run.now().us;
      run.log("restarted");
      if (const Status freed = victims->free_disk(run.victim); !freed) {
        run.facts.seen.numbers.erase(kSeenFilledBytes);
        run.doubt(freed.error().message);
      }
      run.finish();
    });
  }

  void serves(Injection& /*run*/) const override {}

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (!facts.seen.numbers.contains(kSeenFilledBytes) || !facts.parameters.contains(kForMs))
      return ProofDefect{"disk-not-filled"};
    if (!facts.restarted_us ||
        *facts.restarted_us - facts.sent_us < milliseconds(facts.parameters.at(kForMs)).us)
      return ProofDefect{"fault-too-short"};
    return std::nullopt;
  }
};

constexpr judge::Wording kFillDiskWording[] = {
    {"disk-not-filled", "the disk of its target was not seen to be filled and freed",
     "Check that the part runs at that time, and that `data.dir` is a file system of its own."}};

}  // namespace

void register_fill_disk(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<FillDisk>(), kFillDiskWording);
}

}  // namespace roulette::chaos::fault
