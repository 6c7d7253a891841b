// `roulette matrix`: the options of the command and its two kinds. See commands.h.
//
// Invariant: both kinds fill the same MatrixReport; files and exit code come from it alone.
#pragma once

#include "chaos/matrix/matrix_report.h"
#include "chaos/target/cluster/cluster.h"

namespace roulette::chaos {

struct MatrixOptions {
  bool live = false, simulated = false;  // exactly one
  bool pairs = false;                    // simulated: two strikes a story besides
  unsigned jobs = 0;                     // simulated; 0: one a core
  MatrixSelection selection;
  std::string runs_dir = "runs";
  std::string out_dir;  // empty: a new folder in runs_dir
  bool json = false;
  bool keep = false;
  BinaryOptions binaries;
};
[[nodiscard]] int matrix_command(const MatrixOptions& options);

// For the report; made once it is known that there is something to run. Preflight.
[[nodiscard]] Status make_matrix_folder(const std::string& folder);

// Runs the cells on real clusters, one after the other. An error before the first cluster is up
// ends the matrix; later ones are reasons of cells.
[[nodiscard]] Result<MatrixReport> run_live_matrix(const MatrixOptions& options,
                                                   const std::string& out_dir);

// Runs short stories in virtual time, spread over processes.
[[nodiscard]] Result<MatrixReport> run_simulated_matrix(const MatrixOptions& options,
                                                        const std::string& out_dir);

}  // namespace roulette::chaos
