// `system.procedures`, and `upgrade` of the parts.
//
// Invariant: in a file without a defect, every fault of this folder has the command or the image
// that it needs.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/experiment/section_kind.h"

namespace roulette::chaos::fault::procedure {

// The kinds of fault.
inline constexpr char kRun[] = "procedure";
inline constexpr char kUndo[] = "undo-procedure";
inline constexpr char kInterrupt[] = "interrupt-procedure";
inline constexpr char kUpgrade[] = "upgrade";
inline constexpr char kDowngrade[] = "downgrade";

inline constexpr char kTargetKey[] = "procedure";

// In FaultFacts::seen.
inline constexpr char kSeenCommand[] = "command";
inline constexpr char kSeenOutput[] = "output";      // of the last program that failed
inline constexpr char kSeenSoftware[] = "software";  // see SwitchesBuilds::identify()
// In place of `command` and `software`: the digests that the part's containers ran.
inline constexpr char kSeenImagesBefore[] = "images_before", kSeenImagesAfter[] = "images_after";

using Words = std::vector<std::string>;

struct ProcedurePlan {
  Words command, check, undo;
  bool undoes_failure = false;
  bool repeatable = false;  // it does its whole work each time
  std::uint32_t timeout_ms = 60'000, attempts = 3, retry_after_ms = 1000;
  std::vector<std::string> removes;
  bool reshares = false;  // also if it removes members
};

// One of the two.
struct UpgradePlan {
  Words command;
  std::string image;
};

struct MaintenancePlan final : experiment::SectionPlan {
  std::map<std::string, ProcedurePlan> procedures;
  std::map<std::string, UpgradePlan> upgrades;  // by part

  // Of a fault's victim; null if there is none.
  [[nodiscard]] const ProcedurePlan* procedure_of(const std::string& victim) const;

  [[nodiscard]] std::vector<experiment::SectionCommand> commands() const override;
  void describe(std::map<std::string, std::string>& locations) const override;
  void add_needs(experiment::PartPlan& part) const override;
  void add_terms(const experiment::SystemPlan& system, json& terms) const override;
};

// An empty one if the file has neither key.
[[nodiscard]] const MaintenancePlan& maintenance_of(const experiment::SystemPlan& system);
// "procedure reshare", of a fault's victim.
[[nodiscard]] std::string title_of(const std::string& victim);
// Whether it is a probe that leaves too few members.
[[nodiscard]] bool probes_threshold(const std::string& probe);

[[nodiscard]] experiment::SectionKind maintenance_section();

}  // namespace roulette::chaos::fault::procedure
