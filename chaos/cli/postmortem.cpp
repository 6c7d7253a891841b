// `roulette postmortem RUN`: post-mortem and runbook of a failed run, as drafts.
#include <filesystem>
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/evidence/programme/postmortem.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct PostmortemOptions {
  std::string run_dir, out_dir = ".";
};

// Drafts are edited: one that is there is never written over, and the run's folder, which `clean`
// may delete, is no place for them.
Result<int> postmortem_command(const PostmortemOptions& options) {
  const std::string run_dir = fs::path(options.run_dir).lexically_normal().string();
  const auto incident = evidence::programme::read_incident(run_dir);
  if (!incident) return incident.error();
  const fs::path folder = options.out_dir;
  const std::pair<fs::path, std::string> drafts[] = {
      {folder / (incident->run + "-postmortem.md"), postmortem_markdown(*incident)},
      {folder / (incident->run + "-runbook.md"), runbook_markdown(*incident)}};
  std::error_code error;
  if (!fs::is_directory(folder, error))
    return Error{ErrorKind::Usage, "--out " + folder.string() + ": no such folder"};
  for (const auto& [path, text] : drafts) {
    if (fs::exists(path, error))
      return Error{ErrorKind::Usage, path.string() +
                                         " already exists and may have been edited: "
                                         "move it, or name another --out"};
  }
  for (const auto& [path, text] : drafts) {
    const Status written =
        runtime::write_file_durably(path, as_bytes(std::string_view(text)), 0644);
    if (!written) return written.error();
    std::cout << path.string() << "\n";
  }
  return kExitPass;
}

const Registration kPostmortemCommand(Task::Results, "postmortem", [](Command& c) {
  c.summary = "Draft a post-mortem and a runbook for a failed run, in Markdown";
  c.example = "roulette postmortem runs/RUN --out incidents";
  c.exit_codes = "2 also means that the run did not fail.";
  auto& o = c.runs(postmortem_command);
  c.text("RUN", o.run_dir, "Run folder").required();
  c.text("--out FOLDER", o.out_dir, "Write the drafts into this existing folder");
});

}  // namespace
}  // namespace roulette::chaos::cli
