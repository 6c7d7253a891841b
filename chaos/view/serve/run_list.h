// The runs of one folder, newest first: what each was, whether it still runs, and its verdict.
//
// Invariant: a run is reached by an id that was listed, never by a path that somebody sent. What a
// finished run's records say is read again only if its verdict has changed. Links are not followed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>

#include "chaos/view/serve/watched_run.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {

// As the tool names them: 20261127T012821Z-node-fallback-83ab.
[[nodiscard]] bool is_run_name(const std::string& name);

class RunList {
 public:
  explicit RunList(std::filesystem::path runs_dir) : dir_(std::move(runs_dir)) {}

  // Looks at the folder again.
  [[nodiscard]] Status refresh();
  [[nodiscard]] ordered_json as_json() const;
  // The same, made again only after a change: open pages ask every other second.
  [[nodiscard]] const std::string& as_text();
  [[nodiscard]] std::optional<std::filesystem::path> find(const std::string& id) const;

 private:
  struct Listed {
    RunState state = RunState::Live;
    ordered_json facts;
    std::string verdict_stamp;
  };
  std::filesystem::path dir_;
  std::map<std::string, Listed, std::greater<>> runs_;
  std::size_t left_out_ = 0;
  std::string text_;  // empty after a change
};

}  // namespace roulette::chaos::view::serve
