// `roulette matrix`: every cell of the kill matrix, on real clusters or in the simulator.
#pragma once

#include <memory>
#include <string>

#include "chaos/cluster/matrix/matrix.h"
#include "chaos/cluster/matrix/strategy/cell_grid.h"
#include "chaos/engine/strategy/one_run.h"

namespace roulette::chaos::cluster {

struct MatrixOptions : engine::RunOptions {
  bool live = false, simulated = false;  // exactly one
  bool pairs = false;                    // simulated: two strikes a story besides
  unsigned jobs = 0;                     // simulated; 0: one a core
  MatrixSelection selection;
  std::string out_dir;  // empty: a new folder in runs_dir
};
[[nodiscard]] Result<int> matrix_command(const MatrixOptions& options);

// Short scenarios in virtual time, spread over processes. They are not runs of the engine.
[[nodiscard]] Result<int> run_simulated_matrix(const MatrixOptions& options);

// For both kinds. The grid's folder is made once it is known that there is something to run.
[[nodiscard]] Error no_point_matches(const MatrixOptions& options);
[[nodiscard]] Result<std::unique_ptr<CellGrid>> make_matrix_grid(
    const MatrixOptions& options);

}  // namespace roulette::chaos::cluster
