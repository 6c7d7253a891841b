// `roulette mutants --live NAME...` for the test suite. It runs the daemons that lie beside it.
//
//   planted-hunt RUNS_DIR NAME...        from the top of the checkout
#include <string_view>
#include <vector>

#include "chaos/cluster/sweep/mutants.h"

int main(int argc, char** argv) {
  using namespace roulette;
  if (argc < 3) return chaos::report_error({ErrorKind::Usage, "planted-hunt RUNS_DIR NAME..."});
  chaos::cluster::MutantOptions options;
  options.runs_dir = argv[1];
  std::vector<const mutants::Mutant*> wanted;
  for (const std::string_view name : std::vector(argv + 2, argv + argc)) {
    const mutants::Mutant* mutant = mutants::find(name);
    // The sources of these two are linked as they are in the release.
    const bool absent = name == "synchronous-off" || name == "hsm-session-after-fork";
    if (mutant == nullptr || mutant->live_cell.empty() || absent)
      return chaos::report_error(
          {ErrorKind::Usage, std::string(name) + " is not a live bug of the suite's daemons"});
    wanted.push_back(mutant);
  }
  return chaos::cluster::hunt_live(options, wanted);
}
