// Writes bundles of the hand-made runs for tests that are no C++:
//   small_bundle FOLDER    makes pass.tar, fail.tar and open.tar there, and prints the fingerprint
//
// Invariant: fail.tar is the same run, but one withdrawal is paid twice and a client was told so by
// nobody: an authentic bundle of a failed run. open.tar was interrupted: inconclusive. token.tar
// and taken.tar passed like pass.tar, with a token that refused and a journal that was rolled back,
// and have the records of these. system.tar passed on somebody's own payout service; in twice.tar
// it paid somebody twice; governed.tar is system.tar under a governance folder's rules. All are
// signed by the key named "operator".
#include <cstdio>

#include "chaos/evidence/bundle.h"
#include "tests/unit/finished_run.h"
#include "tests/unit/governed_folder.h"
#include "tests/unit/system_run.h"

namespace {

using roulette::chaos::judge::test::Finished;
using roulette::chaos::judge::test::Run;
using roulette::test::SystemRun;

int bundle_of(const std::string& run, const std::string& folder, const std::string& name) {
  const auto bundle =
      roulette::chaos::evidence::make_bundle(run, roulette::chaos::judge::test::key_of("operator"));
  if (!bundle) {
    std::fprintf(stderr, "%s: %s\n", name.c_str(), bundle.error().message.c_str());
    return 1;
  }
  roulette::chaos::judge::test::put(folder, name, bundle->archive);
  return 0;
}

int write(const std::string& folder, const std::string& name, Run run) {
  const Finished finished(std::move(run));
  finished.sign_as_cluster();
  return bundle_of(finished.folder, folder, name);
}

}  // namespace

int main(int count, char** words) {
  if (count != 2) return 64;
  Run twice;
  twice.blocks[8] = {twice.spend_spare(twice.paid[0].script, twice.paid[0].amount_sat)};
  Run stopped;
  stopped.facts.interrupted = true;
  stopped.facts.interruption = "by a signal";
  Run taken;
  taken.take_journal(1, 18'000);
  int failed = 0;
  for (const auto& [name, run] : {std::pair{"pass.tar", Run()}, std::pair{"fail.tar", twice},
                                  std::pair{"open.tar", stopped}, std::pair{"taken.tar", taken},
                                  std::pair{"token.tar", Run({false, "hsm"})}})
    failed += write(words[1], name, run);
  const SystemRun careful, careless(SystemRun::Service::Careless);
  failed += bundle_of(careful.path(), words[1], "system.tar");
  failed += bundle_of(careless.path(), words[1], "twice.tar");
  const roulette::chaos::evidence::govern::test::GovernedFolder rules;
  careful.write("audit.ndjson", rules.allowed(careful.experiment, careful.path()));
  careful.close();
  failed += bundle_of(careful.path(), words[1], "governed.tar");
  const auto key = roulette::chaos::judge::test::key_of("operator").public_key();
  std::puts(roulette::chaos::fingerprint(key).c_str());
  return failed == 0 ? 0 : 1;
}
