// Making a bundle: see bundle.h.
#include "chaos/evidence/bundle.h"

#include "chaos/evidence/bundle_files.h"
#include "chaos/evidence/bundle_writer.h"
#include "chaos/evidence/seal.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/stated_verdict.h"

namespace roulette::chaos::evidence {
namespace {

Status settle_page(RunFiles& files, const std::string& run_dir, const Derived& derived,
                   const Packing& packing) {
  const std::string& model = derived.report;
  // The page of an earlier release shows that release's views.
  const bool of_older_release = derived.verdict.older.has_value();
  const bool wanted = of_older_release || !files.has(kReportFile);
  if (wanted && packing.make_page && packing.make_page(model)) {
    if (Status read = files.add_from(run_dir, kReportFile); !read) return read;
  }
  if (!files.has(kReportFile) || shows_model(files.text(kReportFile), model)) return {};
  if (!of_older_release)
    return Error{
        ErrorKind::Preflight,
        run_dir + "/report.html does not match the records: create it again with "
                  "`roulette report`"};
  files.remove(kReportFile);  // that release's page, which could not be made again
  return {};
}

}  // namespace

Result<SealedRun> seal_run(const std::string& run_dir, const OperatorKey& key,
                           const Packing& packing) {
  Result<RunFiles> files = RunFiles::read(run_dir);
  if (!files) return files.error();
  Result<Derived> derived = derive(*files, run_dir);
  if (!derived) return derived.error();
  const judge::Match match =
      judge::compare_stated(files->text("verdict.json"), derived->verdict).match;
  const bool is_older = match == judge::Match::OlderRules;
  if (is_older ? judge::has_changed_records(derived->verdict) : match != judge::Match::Identical)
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
  if (const Status shown = settle_page(*files, run_dir, *derived, packing); !shown)
    return shown.error();
  files->add(kChainsFile, std::move(derived->chains));
  files->add(kReportModelFile, std::move(derived->report));
  for (auto& [name, view] : derived->views) files->add_large(name, std::move(view));
  const TestResults results = test_results(judge::read_stated(files->text("verdict.json")).value());
  if (const Status sealed = add_seal(*files, results, key, packing); !sealed) return sealed.error();
  return SealedRun{std::move(*files), std::move(derived->verdict)};
}

Result<Bundle> make_bundle(const std::string& run_dir, const OperatorKey& key,
                           const std::string& time_stamp) {
  auto run = seal_run(run_dir, key, {.time_stamp = [&](std::string_view) { return time_stamp; }});
  if (!run) return run.error();
  Bundle out{run->files.run(), "", run->files.count(), std::move(run->verdict)};
  const Status written =
      stream_archive(run->files, false, [&](std::string_view piece) { out.archive += piece; });
  if (!written) return written.error();
  return out;
}

Result<Bundle> write_bundle(const std::string& run_dir, const std::filesystem::path& file,
                            const OperatorKey& key, const Packing& packing) {
  auto run = seal_run(run_dir, key, packing);
  if (!run) return run.error();
  if (const Status saved = save_archive(run->files, file, packing.compress); !saved)
    return saved.error();
  return Bundle{run->files.run(), "", run->files.count(), std::move(run->verdict)};
}

bool has_bundle_suffix(const std::filesystem::path& file) {
  return file.extension() == ".tgz" ||
         (file.extension() == ".gz" ? file.stem() : file).extension() == ".tar";
}

}  // namespace roulette::chaos::evidence
