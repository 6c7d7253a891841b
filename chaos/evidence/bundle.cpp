// Making a bundle: see bundle.h.
#include "chaos/evidence/bundle.h"

#include "chaos/evidence/bundle_files.h"
#include "chaos/evidence/seal.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/stated_verdict.h"

namespace roulette::evidence {

Result<Bundle> make_bundle(const std::string& run_dir, const OperatorKey& key,
                           const std::string& time_stamp) {
  Result<RunFiles> files = RunFiles::read(run_dir);
  if (!files) return files.error();
  Result<Derived> derived = derive(*files, run_dir);
  if (!derived) return derived.error();
  if (!derived->written_secret.empty())
    return Error{
        ErrorKind::Preflight,
        run_dir + "/experiment.yaml, " + derived->written_secret +
            ". Every reader of the bundle would see it: remove it and run the experiment again"};
  const check::Match match =
      check::compare_stated(files->text("verdict.json"), derived->verdict).match;
  if (match != check::Match::Identical && match != check::Match::OlderWording)
    return Error{ErrorKind::Preflight,
                 run_dir +
                     ": verdict.json does not match the records (`roulette judge` prints their "
                     "verdict). A run that was changed afterwards cannot be bundled"};
  if (const Status status = check_cluster_signature(*files, *derived); !status)
    return Error{ErrorKind::Preflight,
                 run_dir + "/" + status.error().message + " (this run cannot be bundled)"};
  if (const auto audit = check_audit(*files, *derived); !audit.findings.empty())
    return Error{ErrorKind::Preflight, run_dir + "/" + audit.findings.front()};
  if (!derived->attached_defect.empty())
    return Error{ErrorKind::Preflight, run_dir + "/" + derived->attached_defect};
  const bool of_older_release = check::stated_wording(files->text("verdict.json")) < kViews;
  for (auto& [name, content] : derived->files) {
    if (name == kReportModelFile && files->has(kReportFile) &&
        !shows_model(files->text(kReportFile), content)) {
      if (!of_older_release)
        return Error{
            ErrorKind::Preflight,
            run_dir +
                "/report.html does not match the records: create it again with `roulette report`"};
      files->remove(kReportFile);  // that release's page, which could not be made again
    }
    files->add(name, std::move(content));
  }
  if (const Status sealed = add_seal(*files, {}, test_results(derived->verdict), key, time_stamp);
      !sealed)
    return sealed.error();
  Result<std::string> archive = write_ustar(files->archived_under_run());
  if (!archive) return archive.error();
  return Bundle{files->run(), std::move(archive).value(), files->archived().size(),
                std::move(derived->verdict)};
}

}  // namespace roulette::evidence
