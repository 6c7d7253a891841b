// See compose_file.h.
#include "chaos/targets/compose/compose_file.h"

#include <filesystem>

#include "chaos/base/text/words.h"
#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/compose_program.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr char kExperimentKey[] = "x-roulette";
constexpr char kNoEngine[] = "/dev/null";  // the file is only read

}  // namespace

std::optional<int> line_of_top_key(const std::string& text, const std::string& key) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  int number = 0;
  for (const std::string& line :
       split_at(text.substr(text.starts_with(kMark) ? kMark.size() : 0), '\n')) {
    ++number;
    for (const char* quote : {"", "\"", "'"}) {
      if (line.starts_with(quote + key + quote + ":")) return number;
    }
  }
  if (text.find(key) == std::string::npos) return std::nullopt;
  const auto whole = experiment::parse_yaml_input(text, "");  // JSON indents its keys
  if (whole && whole->lines.contains("/" + key)) return whole->lines.at("/" + key);
  return std::nullopt;
}

std::vector<std::string> with_override_file(const std::string& path) {
  const std::filesystem::path given(path);
  const std::string stem = given.stem();
  if (stem != "compose" && stem != "docker-compose") return {path};
  for (const char* name : {"compose.override.yml", "compose.override.yaml",
                           "docker-compose.override.yml", "docker-compose.override.yaml"}) {
    const std::filesystem::path beside = given.parent_path() / name;
    if (std::error_code error; std::filesystem::exists(beside, error)) return {path, beside};
  }
  return {path};
}

Result<std::optional<experiment::YamlDocument>> experiment_in_compose_file(
    const std::string& path, const std::string& text) {
  const std::optional<int> line = line_of_top_key(text, kExperimentKey);
  if (!line && !line_of_top_key(text, "services") && !line_of_top_key(text, "include"))
    return std::optional<experiment::YamlDocument>();
  const std::vector<std::string> files = with_override_file(path);
  const Result<ComposeProgram> program = ComposeProgram::find(kNoEngine);
  const Result<json> model = program ? program->model("roulette", files, {}) : program.error();
  if (!model) return model.error();
  experiment::YamlDocument out{model->value(kExperimentKey, json()), {{"", line.value_or(1)}}, {}};
  if (!out.tree.is_object())
    return experiment::error_at(path, line.value_or(1),
                                "say how to ask for a payment or a signature: add `x-roulette:` "
                                "with `payment` or `signing` (docs/guides/compose.md)");
  unescape_dollars(out.tree);
  json& stack = out.tree[kComposeKey];
  if (stack.is_null()) stack = json::object();
  if (stack.is_object() && !stack.contains("project")) stack.emplace("file", files);
  return std::optional(std::move(out));
}

}  // namespace roulette::chaos::targets::compose
