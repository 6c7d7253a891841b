// See requirement.h.
#include "chaos/evidence/govern/requirement.h"

#include <cstdlib>

#include "chaos/evidence/govern/audit_log.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/saved_text.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostConfigurationBytes = 64 << 10;

bool is_log_fingerprint(const std::string& text) {
  constexpr std::string_view kPrefix = "SHA256:";
  return text.starts_with(kPrefix) && text.size() == kPrefix.size() + 64 &&
         text.find_first_not_of("0123456789abcdef", kPrefix.size()) == std::string::npos;
}

Result<Requirement> read_machine_file(const fs::path& file) {
  std::error_code error;
  if (!fs::is_regular_file(file, error))
    return Error{ErrorKind::Io,
                 file.string() + ": " + (error ? error.message() : "not a regular file")};
  const auto bytes = runtime::read_whole_file(file, kMostConfigurationBytes);
  if (!bytes) return bytes.error();
  json document;
  auto lines = experiment::parse_yaml(text_of_file(*bytes), file.string(), document);
  if (!lines) return lines.error();
  Requirement out{file.string(), {}, {}};
  if (!document.is_object()) document = json::object();
  for (const auto& [key, value] : document.items()) {
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    std::string defect;
    if (key == "folder") {
      out.folder = text;
      if (!out.folder.is_absolute()) defect = "`folder` must be an absolute path";
    } else if (key == "fingerprint") {
      out.fingerprint = text;
      if (!is_log_fingerprint(text))
        defect = "`fingerprint` must be SHA256: and 64 hex digits, as `govern status` prints it";
    } else {
      defect = "unknown key '" + key + "'; the keys are `folder` and `fingerprint`";
    }
    if (!defect.empty()) return experiment::error_at(out.source, (*lines)["/" + key], defect);
  }
  if (out.folder.empty()) return experiment::error_at(out.source, 1, "`folder: /PATH` is missing");
  return out;
}

Status check_requirement(const Requirement& required, const std::string& folder) {
  const auto refuse = [&](const std::string& what) {
    return Error{ErrorKind::Preflight, required.source + " requires " + what};
  };
  std::error_code error;
  if (!required.folder.empty() && required.folder != folder &&
      !fs::equivalent(required.folder, folder, error))
    return refuse("the governance folder " + required.folder.string() + ", not " + folder +
                  ": leave out --govern and ROULETTE_GOVERN");
  const auto text = log_text(folder);
  if (!text) return refuse("governance, but " + text.error().message);
  if (required.fingerprint.empty()) return {};
  const std::string found = read_log(*text).fingerprint();
  if (found == required.fingerprint) return {};
  return refuse("the audit log " + required.fingerprint + ", but " + folder + " holds " +
                (found.empty() ? "a damaged one" : found));
}

}  // namespace

Result<std::vector<Requirement>> read_requirements(const fs::path& directory,
                                                   const fs::path& extra) {
  std::vector<fs::path> directories;
  std::error_code error;  // any other error than "not found" is reported when the file is read
  if (fs::symlink_status(directory, error).type() != fs::file_type::not_found)
    directories.push_back(directory);
  if (!extra.empty()) directories.push_back(extra);
  std::vector<Requirement> out;
  for (const fs::path& one : directories) {
    Result<Requirement> required = read_machine_file(one / kMachineFile);
    if (!required)
      return Error{ErrorKind::Preflight,
                   required.error().message +
                       ". No faults are injected on this machine until its governance "
                       "configuration is corrected (docs/audit/governance.md)"};
    out.push_back(std::move(required).value());
  }
  return out;
}

Result<std::vector<Requirement>> machine_requirements() {
  return read_requirements(kMachineDirectory,
                           runtime::environment_value(kExtraDirectoryVariable).value_or(""));
}

Result<std::optional<Requirement>> experiment_requirement(
    const experiment::Experiment& experiment) {
  json document;
  if (const auto lines = experiment::parse_yaml(experiment.text, experiment.path, document); !lines)
    return lines.error();
  const json& extension = document.at("extensions").at(0);
  if (!extension.contains("governance")) return std::optional<Requirement>();
  const std::string value = extension.at("governance").get<std::string>();
  return std::optional(Requirement{experiment.path, {}, value == "required" ? "" : value});
}

Result<std::optional<std::string>> folder_meeting(const std::vector<Requirement>& requirements,
                                                  std::optional<std::string> named) {
  for (const Requirement& required : requirements)
    if (!named && !required.folder.empty()) named = required.folder.string();
  for (const Requirement& required : requirements) {
    if (!named)
      return Error{ErrorKind::Preflight,
                   required.source +
                       " requires governance: name the governance folder with --govern FOLDER or "
                       "ROULETTE_GOVERN"};
    if (const Status met = check_requirement(required, *named); !met) return met.error();
  }
  return named;
}

}  // namespace roulette::chaos::evidence::govern
