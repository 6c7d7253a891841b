// One run's folder, read while it is written and after its end: its picture, and how far it is.
//
// Invariant: each look reads a bounded number of bytes, oldest records first, and writes nothing
// into the folder. A run is live only while its tool holds its lock; one without lock and verdict
// ended before its time, and is never shown as running.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/outline.h"
#include "chaos/record/growing_file.h"
#include "chaos/view/serve/run_picture.h"
#include "common/base/time.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {

enum class RunState : std::uint8_t { Live, Finished, Broken };  // Broken: ended without a verdict
[[nodiscard]] const char* run_state_name(RunState state);
[[nodiscard]] RunState state_of(const std::filesystem::path& run_dir);

// What a viewer has already.
struct ViewerState {
  std::uint64_t version = 0;      // of who is up
  std::int64_t series_width = 0;  // microseconds
};

class WatchedRun {
 public:
  explicit WatchedRun(std::filesystem::path run_dir);

  // Reads on. False when nothing more is there for now.
  bool look();
  [[nodiscard]] RunState state() const { return state_; }
  [[nodiscard]] bool caught_up() const { return caught_up_; }
  // Nothing of it will change any more.
  [[nodiscard]] bool done() const { return state_ != RunState::Live && caught_up_; }
  [[nodiscard]] const RunPicture& picture() const { return picture_; }

  [[nodiscard]] ViewerState everything_seen() const;
  // What changed since `seen`, by default all of it; `now` is CLOCK_MONOTONIC.
  [[nodiscard]] ordered_json as_json(Instant now, const ViewerState& seen = {}) const;

 private:
  struct Source {
    record::GrowingFile file;
    bool of_clients = false;
    std::int64_t reached_us = 0;
    bool at_end = false;
  };
  void find_sources();
  void add_source(const std::filesystem::path& path, bool of_clients);
  void read_plan();
  void read_stated_latency();
  Source* next_source();
  bool read_some(Source& source);
  [[nodiscard]] bool sees_broadcasts() const;
  [[nodiscard]] ordered_json facts_json(Instant now) const;
  [[nodiscard]] ordered_json plan_json() const;
  [[nodiscard]] ordered_json schedule_json(std::int64_t now_us) const;
  [[nodiscard]] ordered_json read_json() const;
  [[nodiscard]] ordered_json latency_json() const;
  [[nodiscard]] ordered_json stop_json() const;
  [[nodiscard]] ordered_json unjudged_screen_json() const;

  std::filesystem::path dir_;
  RunState state_ = RunState::Live;
  bool merged_ = false;  // its event logs are one file already
  bool caught_up_ = false;
  std::vector<Source> sources_;
  std::optional<std::uint64_t> searched_at_;  // the picture's version then
  std::string defect_;                        // of a record that cannot be read
  RunPicture picture_;
  experiment::Outline outline_;
  // `latency_ms.withdrawal` of verdict.json, once the run has one for the time until acceptance.
  ordered_json stated_latency_;
};

}  // namespace roulette::chaos::view::serve
