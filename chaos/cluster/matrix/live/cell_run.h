// One cell of the matrix on a living cluster: provoke the point, strike at the hit, see what the
// others do, heal, leave no trace.
//
// Invariant: a cell is `exercised` only with the proof of its fault and the outcome its row
// expects; what it leaves behind (`clean` false) ends the cluster's life. The invariants of the
// money are judged afterwards, over the records of the whole life.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/cluster/matrix/live/cell_payments.h"
#include "chaos/cluster/matrix/live/matrix_cluster.h"
#include "chaos/cluster/matrix/matrix_report.h"

namespace roulette::chaos::cluster {

class CellRun final : public targets::PointWatcher {
 public:
  CellRun(MatrixCluster& cluster, const Cell& cell);
  ~CellRun();

  [[nodiscard]] record::CellResult execute();
  [[nodiscard]] bool clean() const { return clean_; }

 private:
  // Each returns why the cell cannot go on; nothing when it can.
  using Trouble = std::optional<std::string>;
  Trouble reach_point();
  Trouble measure_passes();
  Trouble provoke();
  Trouble grow_log();
  Trouble restart_one(Role role);
  Trouble disturb_one(Role role, const fault::Fault& fault, const targets::Recover& recover);
  Trouble ask_as_stranger();
  Trouble choose_victims();
  void strike();
  Trouble outcome();
  Trouble progress(Instant since, const std::string& when);
  Trouble refusal();
  [[nodiscard]] bool bring_back();  // the victims
  void leave_no_trace();
  void arm(const ProcessName& name, std::uint64_t remaining);
  void disarm_all();
  void hit(const targets::Victim& by, const targets::Hit& hit) override;
  void passed(const targets::Victim& by, std::uint32_t arm_id) override;
  [[nodiscard]] bool gone(const ProcessName& name) const;
  [[nodiscard]] bool held() const;
  void draw_others(std::vector<ProcessName> from, std::size_t count);
  void note(const char* moment);

  MatrixCluster& c_;
  Cell cell_;
  Supervisor& supervisor_;
  CellPayments payments_;
  std::uint32_t arm_id_ = 0, fault_id_ = 0;
  std::uint64_t remaining_ = 1;
  std::set<ProcessName> armed_;
  std::map<ProcessName, std::uint64_t> passes_;  // of a point that is armed to be counted
  std::optional<ProcessName> trigger_;
  std::optional<targets::Hit> hit_;
  std::vector<ProcessName> victims_;
  std::vector<std::size_t> outstanding_, fresh_;
  bool clean_ = true;
};

}  // namespace roulette::chaos::cluster
