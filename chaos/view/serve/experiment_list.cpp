// See experiment_list.h.
#include "chaos/view/serve/experiment_list.h"

#include "chaos/experiment/desktop_files.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/short_form.h"
#include "chaos/view/serve/limits.h"
#include "common/base/saved_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxExperimentBytes = 1 << 20;
constexpr std::string_view kForCompare = "compare-";  // `roulette compare` runs these

bool has_its_ending(const fs::path& path) {
  const std::string ending = path.extension().string();
  return ending == ".yaml" || ending == ".yml" || ending == ".json";
}

// Other YAML may lie beside the experiments.
bool looks_like_experiment(const std::string& text) {
  if (text.find("quorum-roulette") != std::string::npos) return true;
  json document;
  return experiment::parse_yaml(text, "", document) && experiment::is_short_form(document);
}

ExperimentFile read(const fs::path& path, bool shipped, fs::file_time_type changed) {
  ExperimentFile out{path, shipped, "", "", "", {}, 0, changed};
  const auto text = runtime::read_whole_file(path, kMaxExperimentBytes);
  if (!text) {
    out.defect = text.error().message;
    return out;
  }
  const std::string words = text_of_file(*text);
  if (!looks_like_experiment(words)) return out;
  const auto plan = experiment::parse_experiment_input(words, path.filename().string());
  if (!plan) {
    out.defect = plan.error().message;
    out.title = path.filename().string();
    return out;
  }
  out.title = plan->title.empty() ? path.filename().string() : plan->title;
  out.description = plan->description;
  out.tags = plan->tags;
  out.duration_s = plan->workload.duration_s;
  return out;
}

}  // namespace

void ExperimentList::refresh() {
  std::map<std::string, ExperimentFile> found;
  look_into(own_, "own/", false, found);
  if (shipped_) {
    look_into(*shipped_, "shipped/", true, found);
    look_into(*shipped_ / "payout", "shipped/payout/", true, found);
    look_into(*shipped_ / "signing", "shipped/signing/", true, found);
  }
  files_ = std::move(found);
}

void ExperimentList::look_into(const fs::path& folder, const std::string& prefix, bool shipped,
                               std::map<std::string, ExperimentFile>& found) {
  std::error_code failed;
  for (fs::directory_iterator at(folder, failed), end; !failed && at != end; at.increment(failed)) {
    std::error_code unused;
    const std::string name = at->path().filename().string();
    if (found.size() >= kMaxExperimentsListed || !at->is_regular_file(unused) ||
        !has_its_ending(at->path()) || name.starts_with(kForCompare) ||
        experiment::is_desktop_file(name))
      continue;
    const auto changed = at->last_write_time(unused);
    const auto known = files_.find(prefix + name);
    found[prefix + name] = known != files_.end() && known->second.changed == changed
                               ? known->second
                               : read(at->path(), shipped, changed);
  }
}

ordered_json ExperimentList::as_json() {
  refresh();
  ordered_json rows = ordered_json::array();
  for (const auto& [id, file] : files_) {
    if (file.title.empty() && file.defect.empty()) continue;
    rows.push_back({{"id", id},
                    {"file", file.path.filename().string()},
                    {"shipped", file.shipped},
                    {"title", file.title},
                    {"description", file.description},
                    {"tags", file.tags},
                    {"duration_s", file.duration_s},
                    {"defect", file.defect}});
  }
  return {{"experiments", std::move(rows)}, {"own_folder", own_.string()}};
}

const ExperimentFile* ExperimentList::find(const std::string& id) {
  refresh();
  const auto found = files_.find(id);
  return found == files_.end() || found->second.title.empty() ? nullptr : &found->second;
}

}  // namespace roulette::chaos::view::serve
