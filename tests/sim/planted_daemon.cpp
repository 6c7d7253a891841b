// The entry of the test suite's daemons with planted bugs, in front of each daemon's own main().
//
// Invariant: such a daemon never serves without a planted bug and never reports a release's
// version, so it cannot pass for a released program. It may export what it has recorded.
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "common/base/mutants.h"
#include "common/base/result.h"
#include "common/runtime/planted_bug.h"

// The linker's --wrap=main gives both their names.
extern "C" int __real_main(int argc, char** argv);  // NOLINT(*-reserved-identifier)

extern "C" int __wrap_main(int argc, char** argv) {  // NOLINT(*-reserved-identifier)
  using namespace roulette;
  const std::string_view first = argc > 1 ? argv[1] : "";
  if (first == "--version") return std::puts("test build with planted bugs, not a release") < 0;
  const std::string bug = runtime::planted_bug_wanted();
  if ((bug.empty() && first != "export") || !mutants::select(bug)) {
    std::fprintf(stderr, "%s: this test build runs only with the name of a planted bug in %s\n",
                 argv[0], runtime::kPlantedBugVariable);
    return exit_code(ErrorKind::Usage);
  }
  // The rest of the runtime is the release's, which refuses to start with the variable set.
  if (::unsetenv(runtime::kPlantedBugVariable) != 0) return exit_code(ErrorKind::Internal);
  return __real_main(argc, argv);
}
