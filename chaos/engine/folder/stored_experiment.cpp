// See stored_experiment.h.
#include "chaos/engine/folder/stored_experiment.h"

#include "chaos/base/text/masks.h"
#include "chaos/experiment/masked_file.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::engine {

Status store_experiment(const std::filesystem::path& folder, const std::string& text) {
  const std::string record = experiment::masked_file(text);
  Status done = runtime::write_file_durably(folder / "experiment.yaml", as_bytes(record), 0644);
  if (!done || with_masks_cut(record) == record) return done;
  const std::filesystem::path original = folder / experiment::kOriginalFile;
  done = runtime::create_folder_durably(original.parent_path());
  return done ? runtime::write_file_durably(original, as_bytes(text)) : done;
}

}  // namespace roulette::chaos::engine
