// One cluster under the tool, in a run's folder: supervisor, cluster and victims, wired to each
// other.
//
// Invariant: destroying a ClusterSession leaves no process.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "chaos/cluster/target/cluster.h"
#include "chaos/cluster/target/cluster_victims.h"
#include "chaos/cluster/target/supervisor.h"
#include "chaos/engine/folder/run_folder.h"
#include "common/runtime/http_server.h"
#include "common/runtime/process.h"

namespace roulette::chaos::cluster {

class ClusterSession {
 public:
  // Everything that can be missing but the folder is found here, before anything is made or
  // started (ErrorKind::Preflight).
  [[nodiscard]] static Result<Binaries> preflight(const ClusterPlan& plan,
                                                  const BinaryOptions& options);

  // In a new folder of its own.
  [[nodiscard]] static Result<std::unique_ptr<ClusterSession>> create(const std::string& runs_dir,
                                                                      const std::string& label);
  // `in` outlives it.
  explicit ClusterSession(engine::RunFolder& in);

  // Writes the cluster's files; starts nothing.
  [[nodiscard]] Status prepare(const ClusterPlan& plan, std::uint64_t coins,
                               const Binaries& binaries);

 private:
  std::unique_ptr<engine::RunFolder> own_folder_;

 public:
  engine::RunFolder& folder;
  runtime::EventLoop& loop;
  runtime::EventLog& log;
  const std::string& run_dir;

  // Called for every process exit, in addition to the watcher of the victims.
  std::function<void(ProcessName, const ExitFacts&)> on_exit;

  // Destroyed in reverse: the supervisor (which ends all processes) before the log and the loop.
  std::unique_ptr<Supervisor> supervisor;
  std::unique_ptr<Cluster> cluster;
  std::unique_ptr<ClusterVictims> victims;  // once prepared

 private:
  explicit ClusterSession(std::unique_ptr<engine::RunFolder> own);
  // The supervisor's figures, and work/prometheus-targets.json: where each process has its own.
  [[nodiscard]] Status serve_metrics();
  std::unique_ptr<runtime::HttpServer> metrics_server_;
};

}  // namespace roulette::chaos::cluster
