// In the agent: one container, followed through its restarts and replacements by a thread of its
// own.
//
// Invariants: a signal goes only to the process that the run has named. The engine is asked to stop
// a container only to replace it, since no restart policy applies after that. A standby resumes
// whatever is stopped if the agent is killed.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "chaos/base/process/standby.h"
#include "chaos/targets/compose/container_facts.h"
#include "chaos/targets/compose/inside/container_probes.h"
#include "chaos/targets/compose/inside/container_supervisor.h"
#include "chaos/targets/compose/inside/start_counter.h"
#include "chaos/targets/system/data_volumes.h"
#include "chaos/targets/system/process/held_monitor.h"
#include "chaos/targets/system/process/restarter.h"

namespace roulette::chaos::targets::compose {

// Restarter::look(), repeated while a busy engine is too slow for it.
[[nodiscard]] Result<Kept> look_at(Restarter& restarter);

class KeptContainer {
 public:
  using Changed = std::function<void(const ContainerState&)>;  // on any thread
  [[nodiscard]] static Result<std::unique_ptr<KeptContainer>> open(const WatchedContainer& watched,
                                                                   Changed changed);
  ~KeptContainer();
  KeptContainer(const KeptContainer&) = delete;
  KeptContainer& operator=(const KeptContainer&) = delete;

  // An operation of container_supervisor.h.
  [[nodiscard]] Result<ContainerState> carry_out(const std::string& operation,
                                                 const json& arguments);
  [[nodiscard]] Result<json> on_volumes(const json& request);
  // From now on it has its own image, is resumed, and is started whenever it is down.
  void restore();
  [[nodiscard]] bool is_restored();
  [[nodiscard]] bool had_taps() const { return had_taps_; }

 private:
  KeptContainer(const WatchedContainer& watched, Changed changed);
  // All of these need the mutex.
  [[nodiscard]] Status act(const std::string& operation, const json& arguments);
  [[nodiscard]] Result<HeldProcess> hold_again() const;
  [[nodiscard]] Status send(int number);
  [[nodiscard]] Status stop();
  void go_on();
  [[nodiscard]] Status keep_down();
  void let_restart();
  [[nodiscard]] Status resume();
  [[nodiscard]] Status reconnect(const std::set<std::uint16_t>& ports);
  void replace(const std::string& image);
  [[nodiscard]] bool is_being_replaced() const { return next_image_ || replacing_.valid(); }
  void follow_replacement(Instant now);
  [[nodiscard]] Duration step(Instant now);
  void on_end(Instant now);
  void watch_for_start(Instant now);
  void ask_engine(Instant now);
  void adopt(HeldProcess process, Instant now);
  void read_details(Instant now);
  void publish();
  // On another thread. A container that has exited with 0 by itself may have been a job.
  enum class Start : std::uint8_t { No, UnlessCompleted, Yes, AtOnce };
  [[nodiscard]] Result<Kept> look_and_start(Start start, Duration down_for);

  const WatchedContainer watched_;
  const Changed changed_;
  // Of the container or its replacement. These two belong to `asking_` while that is valid.
  std::string id_;
  std::unique_ptr<Restarter> restarter_;
  int stop_signal_;
  std::mutex mutex_;
  ContainerState state_, published_;
  std::optional<HeldProcess> process_;
  runtime::Descriptor network_;  // keeps its number from being used again
  std::vector<HeldProcess> stopped_;
  std::unique_ptr<Standby> resumer_;
  std::unique_ptr<HeldMonitor> monitor_;  // while it is kept down
  std::optional<StartWatch> start_;       // while it is down
  DataVolumes volumes_;
  StartCounter starts_;
  Instant down_since_, next_question_, next_details_, addresses_until_, held_until_;
  std::optional<Instant> kill_at_;         // it is being restarted
  std::optional<std::string> next_image_;  // until `replacing_` is for it
  bool was_stopped_by_engine_ = false;     // so no policy starts it
  bool was_signalled_ = false, is_wanted_ = false, is_restoring_ = false, is_gone_ = false;
  bool holds_starts_ = false, had_taps_ = false, was_ended_by_run_ = false;
  std::atomic<bool> backed_off_ = false, has_completed_ = false;
  std::future<Result<Kept>> asking_;
  std::future<Result<ContainerFacts>> replacing_;  // never valid together with `asking_`
  std::jthread thread_;
};

}  // namespace roulette::chaos::targets::compose
