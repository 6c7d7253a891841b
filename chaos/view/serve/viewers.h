// The runs that have viewers: each is read while it is viewed, and its changes are sent to them.
//
// Invariants: a run without viewers costs nothing, and a run is read once for all its viewers. The
// server disconnects a viewer that reads too slowly, which then starts again with the complete
// picture. A death is sent at the next look (kLookInterval), all else every kNewsInterval.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/view/serve/watched_run.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"

namespace roulette::chaos::view::serve {

class Viewers {
 public:
  explicit Viewers(runtime::EventLoop& loop);

  // The picture as far as it is read; nothing while all places are taken by others' runs.
  [[nodiscard]] std::optional<ordered_json> picture(const std::filesystem::path& run_dir);
  // False while there is no place for one more viewer.
  [[nodiscard]] bool has_room(const std::filesystem::path& run_dir);
  void watch(const std::filesystem::path& run_dir, std::unique_ptr<runtime::LongAnswer> viewer);

 private:
  struct Watched {
    explicit Watched(const std::filesystem::path& dir) : run(dir) {}
    WatchedRun run;
    std::vector<std::unique_ptr<runtime::LongAnswer>> viewers;
    Instant asked, sent, sent_in_full;
    ViewerState sent_state;
  };
  Watched* watched(const std::filesystem::path& run_dir);
  bool make_room();
  void look();
  void send_news(Watched& one);
  [[nodiscard]] std::size_t viewers() const;

  runtime::EventLoop& loop_;
  runtime::Timer timer_;
  std::map<std::string, std::unique_ptr<Watched>> runs_;  // by folder
};

}  // namespace roulette::chaos::view::serve
