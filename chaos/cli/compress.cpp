// `roulette compress`: replaces the records of finished runs with gzip files.
#include <iostream>

#include "chaos/base/files/record_file.h"
#include "chaos/cli/command.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
namespace {

struct CompressOptions {
  std::vector<std::string> run_dirs;
};

Result<int> compress_command(const CompressOptions& options) {
  int code = kExitPass;
  for (const std::string& run_dir : options.run_dirs) {
    const Result<files::Sizes> sizes = files::compress_records(run_dir);
    if (!sizes)
      code = report_error(sizes.error());
    else if (sizes->files == 0)
      std::cout << run_dir << ": nothing to compress\n";
    else
      std::cout << run_dir << ": compressed " << counted(sizes->files, "record") << " from "
                << sizes->plain_bytes << " to " << sizes->compressed_bytes << " bytes\n";
  }
  return code;
}

const Registration kCompressCommand(Task::Results, "compress", [](Command& c) {
  c.summary = "Compress the records of finished runs with gzip";
  c.details =
      "NAME.ndjson becomes NAME.ndjson.gz. The verdict and the bundle stay the same, and every "
      "command reads both forms. `gzip -d` reverses it.";
  c.example = "roulette compress runs/RUN";
  auto& o = c.runs(compress_command);
  c.text("RUN", o.run_dirs, "Folder of a finished run").required();
});

}  // namespace
}  // namespace roulette::chaos::cli
