// See outside_program.h.
#include "chaos/base/process/outside_program.h"

#include <cctype>
#include <fstream>
#include <optional>
#include <utility>

#include <unistd.h>

#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "common/json/json.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr Duration kVersionLimit = seconds(60);

// A program of the manifest as argv prefix: through its own loader where it needs another libc.
std::optional<std::vector<std::string>> from_manifest(const fs::path& deps,
                                                      const std::string& program) {
  std::ifstream file(deps / "manifest.json");
  const json manifest = json::parse(file, nullptr, false);
  if (!manifest.is_object() || !manifest.contains("programs") ||
      !manifest["programs"].contains(program)) {
    return std::nullopt;
  }
  const json& entry = manifest["programs"][program];
  const fs::path path = deps / entry.value("path", "");
  if (!is_executable_file(path)) return std::nullopt;
  if (!entry.contains("loader")) return std::vector<std::string>{path.string()};
  return std::vector<std::string>{(deps / entry.value("loader", "")).string(), "--library-path",
                                  (deps / entry.value("library_path", "")).string(), path.string()};
}

// The first line of what it says when it is asked for its version, errors too.
std::string first_words(std::vector<std::string> argv) {
  argv.emplace_back("--version");
  std::string out = program_output(argv, seconds(10), Stderr::Keep).first_line();
  while (!out.empty() && std::isspace(static_cast<unsigned char>(out.back())) != 0) out.pop_back();
  return out;
}

// A program that a flag names: by its path, or by a name on PATH; one that another set-up unpacked
// needs the loader that lies beside it.
Result<std::vector<std::string>> named_program(const std::string& program,
                                               const std::string& configured,
                                               RecognisesProgram recognises) {
  const bool name = configured.find('/') == std::string::npos && !fs::exists(configured);
  const fs::path path =
      name ? program_on_path(configured).value_or(fs::path(configured)) : fs::path(configured);
  const std::string given = "'" + configured + "' (given by --" + program + ") ";
  if (!is_executable_file(path))
    return program_not_found(program, given + "is not an executable file");
  std::vector<std::string> plain{fs::absolute(path).lexically_normal().string()};
  const std::string words = first_words(plain);
  if (recognises(words)) return plain;
  for (fs::path above = fs::path(plain[0]).parent_path(); above.has_relative_path();
       above = above.parent_path()) {
    const auto loaded = from_manifest(above, program);
    if (loaded && loaded->back() == plain[0] && recognises(first_words(*loaded))) return *loaded;
  }
  return Error{ErrorKind::Preflight,
               given + "is not a working " + program + ": when asked for its version it " +
                   (words.empty() ? "prints nothing" : "prints '" + words + "'")};
}

}  // namespace

Result<std::vector<std::string>> find_outside_program(const std::string& program,
                                                      const std::string& configured,
                                                      RecognisesProgram recognises) {
  if (!configured.empty()) return named_program(program, configured, recognises);
  if (const fs::path beside = own_folder() / program; is_executable_file(beside))
    return std::vector<std::string>{beside.string()};
  for (const fs::path& deps : deps_folders())
    if (const auto found = from_manifest(deps, program)) return *found;
  if (const auto found = program_on_path(program)) return std::vector<std::string>{found->string()};
  return program_not_found(
      program, "`roulette setup` fetches it; or put it on PATH, or name it with --" + program);
}

std::string version_line(std::vector<std::string> words) {
  words.emplace_back("--version");
  const ProgramOutput output = program_output(std::move(words), kVersionLimit, Stderr::Discard);
  return output.succeeded() ? output.first_line() : "";
}

bool is_executable_file(const fs::path& path) {
  return ::access(path.c_str(), X_OK) == 0 && fs::is_regular_file(path);
}

Error program_not_found(const std::string& program, const std::string& remedy) {
  return Error{ErrorKind::Preflight, program + " was not found: " + remedy};
}

}  // namespace roulette::chaos::inline base
