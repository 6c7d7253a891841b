// The faults `upgrade` and `downgrade`: a stop as by SIGTERM, and a start of the other build.
//
// Invariants: no signal is sent unless the part's next start is that of the other build. A change
// of image is proven only by the digests that the engine or the kubelet has reported.
#include <algorithm>
#include <memory>
#include <set>

#include "chaos/base/text/quoted_output.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"
#include "chaos/targets/victim_capabilities.h"

namespace roulette::chaos::fault::procedure {
namespace {

constexpr Duration kImageLook = milliseconds(200);

std::set<std::string> victim_images(const Injection& run) {
  const auto* switcher = run.victims.as<targets::SwitchesImages>();
  return switcher == nullptr ? std::set<std::string>{} : switcher->images(run.victim);
}

// A new image that never becomes ready has been tried all the same.
void await_other_image(Injection& run) {
  if (run.over) return;
  std::set<std::string> others = victim_images(run);
  for (const std::string& image : run.facts.seen.list(kSeenImagesBefore)) others.erase(image);
  if (others.empty()) return run.after(kImageLook, [&run] { await_other_image(run); });
  run.facts.seen.lists[kSeenImagesAfter].assign(others.begin(), others.end());
}

void note_images(Injection& run, const char* name) {
  const std::set<std::string> images = victim_images(run);
  run.facts.seen.lists[name].assign(images.begin(), images.end());
}

void switch_image(Injection& run, const std::string& image) {
  auto* switcher = run.victims.as<targets::SwitchesImages>();
  if (switcher == nullptr || !switcher->lacks_image(run.victim, image))
    return run.give_up(run.victim.name + " runs that build already");
  note_images(run, kSeenImagesBefore);
  run.sent(switcher->replace_image(run.victim, image));
  await_other_image(run);
}

bool shows_other_images(const Seen& seen) {
  const Words before = seen.list(kSeenImagesBefore), after = seen.list(kSeenImagesAfter);
  return !before.empty() && !after.empty() &&
         std::ranges::find_first_of(after, before) == after.end();
}

class SwitchBuild final : public FaultKind {
 public:
  SwitchBuild(const char* its_name, const char* its_summary, const char* its_verb,
              const char* timeline)
      : FaultKind({.name = its_name,
                   .summary = its_summary,
                   .proof =
                       "The part was gone, and the record has the command of its next start, or "
                       "the digests of two different images that it ran.",
                   .verb = its_verb,
                   .noun = its_name,
                   .in_timeline = timeline,
                   .effect = FaultEffect::Stops,
                   .targets = {FaultTarget::Part},
                   .recoveries = {targets::RecoverHow::Restart},
                   .one_by_one = true,
                   .switches_build = true}) {}

  void inject(Injection& run) const override {
    if (run.system == nullptr || !maintenance_of(*run.system).upgrades.contains(run.victim.name))
      return run.give_up("this run has no other build of it");
    const auto& [upgraded, image] = maintenance_of(*run.system).upgrades.at(run.victim.name);
    const bool forward = name == kUpgrade;
    if (!image.empty()) return switch_image(run, forward ? image : "");
    auto* builds = run.victims.as<targets::SwitchesBuilds>();
    if (builds == nullptr) return run.give_up(run.victim.name + " cannot be upgraded");
    const Words original;
    const Status switched = builds->switch_build(run.victim, forward ? upgraded : original);
    if (!switched) return run.give_up(switched.error().message);
    const auto part =
        std::ranges::find(run.system->parts, run.victim.name, &experiment::PartPlan::name);
    run.facts.seen.texts[kSeenCommand] =
        quoted_command(forward ? upgraded : part->target.start_words);
    find_fault("SIGTERM")->inject(run);
    if (run.facts.send_result != 0)
      run.report("restart_failed", builds->switch_build(run.victim, forward ? original : upgraded));
  }

  void serves(Injection& run) const override {
    FaultKind::serves(run);
    if (!run.over) return;
    if (run.facts.seen.lists.contains(kSeenImagesBefore)) return note_images(run, kSeenImagesAfter);
    auto* builds = run.victims.as<targets::SwitchesBuilds>();
    if (builds == nullptr) return;
    builds->identify(run.victim, [&run](std::vector<std::string> software) {
      if (!software.empty()) run.facts.seen.lists[kSeenSoftware] = std::move(software);
    });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (!facts.seen.texts.contains(kSeenCommand) && !shows_other_images(facts.seen))
      return ProofDefect{facts.seen.lists.contains(kSeenImagesBefore) ? "image-not-changed"
                                                                      : "no-proof"};
    return not_gone(facts);
  }
};

}  // namespace

void register_upgrade_faults(experiment::Registry& registry) {
  add_fault(registry, std::make_shared<SwitchBuild>(
                          kUpgrade, "Stop each part in turn, and start its `upgrade`.", "Upgrade",
                          "is stopped for an upgrade"));
  add_fault(registry, std::make_shared<SwitchBuild>(
                          kDowngrade, "Stop each upgraded part in turn, and start its old build.",
                          "Roll back", "is stopped for a downgrade"));
}

}  // namespace roulette::chaos::fault::procedure
