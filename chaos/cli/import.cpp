// `roulette import`: converts another chaos tool's file into an experiment.
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cli/import/imported_draft.h"
#include "chaos/cli/init.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
namespace {

struct ImportOptions {
  std::string file, out = "experiment.yaml";
  bool partly = false;
  ImportCluster cluster;
};

int import_command(const ImportOptions& options) {
  const Result<SystemDraft> draft =
      import_draft(options.file, options.partly, options.cluster, std::cerr);
  if (!draft) return report_error(draft.error());
  return write_draft(options.out, system_file(*draft),
                     counted(draft->faults.size(), "fault") + " for " +
                         counted(draft->parts.size(), "part") +
                         "; edit it to describe the payment request");
}

const Registration kImportCommand(Task::Write, "import", [](Command& c) {
  c.summary = "Convert a Chaos Toolkit, Pumba, Chaos Mesh or Litmus file to an experiment";
  c.example = "roulette import pod-kill.yaml --out payout.yaml";
  c.exit_codes = "64 also means that a field cannot be converted.";
  auto& o = c.runs(import_command);
  c.text("FILE", o.file, "Experiment, manifest, or script of Pumba commands").required();
  c.text("--out FILE", o.out, "Create this experiment file; it must not exist");
  c.toggle("--partly", o.partly, "Skip the steps that cannot be converted");
  c.text("--context NAME", o.cluster.context, "Map pods to pods of this Kubernetes context")
      .by_default("containers on this machine");
  c.text("--namespace NAME", o.cluster.name_space, "Use this namespace where the file names none");
  c.number("--replicas N", o.cluster.replicas, "Assume that a selector matches this many pods", 1,
           100)
      .by_default("not known");
});

}  // namespace
}  // namespace roulette::chaos::cli
