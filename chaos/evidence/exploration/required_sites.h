// Where every explore.json of version 1 to 5 must have cells, whichever planner wrote it.
// required_cells.h says of which kinds they are.
//
// The sites follow from the observation and the explored file. Each observed point has some, unless
// these two give a reason; no sentence of explore.json counts as one. From version 3 on, the
// observation has those reasons (Step::spared), and `verify` derives it again from the records.
//
// Invariant: this is part of the format, and shares no code with the planner. To add a site would
// refuse stored explorations, so that needs a new version.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::evidence {

struct RequiredSite {
  explore::Site site = explore::Site::Workload;
  explore::CellTarget victim = {};
  // A cell at one of these is enough. Null is any time.
  std::vector<const explore::Step*> steps = {nullptr};
  bool anywhere = false;  // so is a cell at any other step
};

class RequiredSites {
 public:
  struct Point {
    const explore::Step* step = nullptr;
    bool of_operations = false;    // some pass it, and it is not a poll
    bool is_idle = false;          // only an idle system passes it
    const char* excuse = nullptr;  // why it needs no cell at all
  };
  using List = std::vector<RequiredSite>;

  // The arguments must outlive it.
  RequiredSites(const explore::Observation& observation, const explore::Topology& topology,
                const explore::WorkloadCells& workload, std::uint64_t version);

  [[nodiscard]] List all() const;
  [[nodiscard]] List at_point(const Point& point) const;
  [[nodiscard]] const std::vector<Point>& points() const { return points_; }
  // Without its row, and without what only decides a rank. `step` may be null.
  [[nodiscard]] explore::FaultPlace place_of(const explore::Step* step) const;
  [[nodiscard]] bool can_be_hit(const std::vector<std::string>& parts) const;

  // Whether this site of a message needs a cell of a kind that only some messages get.
  [[nodiscard]] bool needs_error(const RequiredSite& site) const;
  [[nodiscard]] bool needs_provoked_error(const RequiredSite& site) const;
  [[nodiscard]] bool needs_rejection(const RequiredSite& site) const;
  [[nodiscard]] bool needs_overtaking(const RequiredSite& site) const;
  // Whether an operation has been carried out at this step, and the run can keep its sender down.
  [[nodiscard]] bool can_keep_down_after_effect(const explore::Step& step) const;
  // The part with which a rolling restart begins. Empty if none is required.
  [[nodiscard]] std::string first_of_rolling_restart() const;

  // Whether the rule hits the sender of an effect, so that the recovery needs second faults.
  [[nodiscard]] bool hits_sender_of_effect(const explore::CellRule& rule) const;
  // Whether this step of such a recovery is a site.
  [[nodiscard]] bool is_part_of_recovery(const explore::Step& step) const;
  // Of a step that only a fault provokes.
  [[nodiscard]] std::vector<explore::Site> at_provoked(const explore::Step& step) const;
  // Sentences: what a pass needs, and the observation does not show.
  [[nodiscard]] std::vector<std::string> not_observed() const;

 private:
  void find_points();
  void find_older_points();
  void find_effects();
  [[nodiscard]] const explore::Step* first_promise() const;
  [[nodiscard]] const explore::Step* answer_to_remote_sender() const;
  [[nodiscard]] List of_part(const explore::ExploredPart& part) const;
  [[nodiscard]] List of_bystander(const explore::ExploredPart& part) const;
  [[nodiscard]] List of_disk(const explore::ExploredPart& part) const;
  [[nodiscard]] List of_syncs(const std::string& part) const;
  [[nodiscard]] List of_tap(const std::string& tap) const;
  [[nodiscard]] List of_roles() const;
  [[nodiscard]] List of_network() const;
  [[nodiscard]] List of_workload() const;

  const explore::Observation& observation_;
  const explore::Topology& topology_;
  const explore::WorkloadCells& workload_;
  const bool is_folded_;
  std::vector<Point> points_;
  std::vector<const explore::Step*> irreversible_;
  std::vector<const explore::Step*> effects_;  // of those
};

}  // namespace roulette::chaos::evidence
