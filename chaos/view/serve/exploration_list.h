// The explorations in the folder of runs, the most recently changed first, and the grid of each.
//
// Invariant: an exploration or one of its runs is found by comparing an id with the names in a
// folder, never by opening a path from a request. Links are not followed. An explore.json that
// cannot be read is listed with the reason and without a verdict.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/explore/record/exploration.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {

struct ListedExploration {
  std::filesystem::path folder;
  std::int64_t changed_ns = 0;  // Unix time of explore.json
  std::uint64_t inode = 0, bytes = 0;
  Result<explore::Exploration> record = Error{};
};

// Its row in the list, and with that its first screen, findings, grid, cells and runs.
[[nodiscard]] ordered_json exploration_row(const ListedExploration& listed);
[[nodiscard]] ordered_json exploration_page(const ListedExploration& listed);

class ExplorationList {
 public:
  explicit ExplorationList(std::filesystem::path runs_dir) : dir_(std::move(runs_dir)) {}

  // Reads each explore.json that has changed, until kMaxBytesPerLook are read.
  [[nodiscard]] Status refresh();
  [[nodiscard]] ordered_json as_json() const;
  [[nodiscard]] const ListedExploration* find(const std::string& id) const;
  // The folder of a run of any listed exploration.
  [[nodiscard]] std::optional<std::filesystem::path> find_run(const std::string& id) const;

 private:
  std::filesystem::path dir_;
  std::vector<ListedExploration> listed_;
  std::size_t left_out_ = 0;
};

}  // namespace roulette::chaos::view::serve
