// See programs.h.
#include "chaos/explore/programs.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <vector>

#include <unistd.h>

#include "chaos/base/process/program_answer.h"
#include "common/base/bytes.h"
#include "common/crypto/hash.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostNeighbours = 2000;  // entries of a script's folder that are looked at
constexpr std::size_t kChunkBytes = 1 << 16;

bool is_source(const fs::path& path) {
  static constexpr std::array<std::string_view, 10> kEndings{".py",  ".js", ".mjs", ".cjs", ".ts",
                                                             ".jar", ".rb", ".sh",  ".php", ".dll"};
  return std::ranges::count(kEndings, path.extension().string()) > 0;
}

// A word of a command may be a script for a shell, with quotes and a variable at a path's start.
std::vector<fs::path> paths_in(const std::string& word) {
  std::vector<fs::path> out{word};
  std::istringstream script(word);
  for (std::string part; script >> part;) {
    std::erase_if(part,
                  [](char c) { return std::string_view("\"'{};").find(c) != std::string::npos; });
    if (part.starts_with("$")) {
      const std::size_t end = std::min(part.find('/'), part.size());
      part.replace(0, end, runtime::environment_value(part.substr(1, end - 1)).value_or(""));
    }
    out.emplace_back(part);
  }
  return out;
}

// Data files are named on command lines too, and change with every run.
void add_program(const fs::path& path, std::set<fs::path>& files) {
  std::error_code error;
  if (!fs::is_regular_file(path, error)) return;
  if (is_source(path) || ::access(path.c_str(), X_OK) == 0) files.insert(path);
  if (!is_source(path)) return;
  std::size_t seen = 0;
  for (fs::directory_iterator i(fs::absolute(path, error).parent_path(), error), end;
       !error && i != end && ++seen <= kMostNeighbours; i.increment(error)) {
    if (is_source(i->path()) && fs::is_regular_file(i->path(), error)) files.insert(i->path());
  }
}

std::vector<std::string> words_of(const experiment::PartPlan& part) {
  std::vector<std::string> out = part.target.start_words;
  if (const auto found = out.empty() ? std::nullopt : program_on_path(out.front()))
    out.push_back(*found);
  out.push_back(part.target.program);
  const int pid = part.target.stated_pid ? part.target.stated_pid() : 0;
  if (pid == 0) return out;
  std::ifstream running("/proc/" + std::to_string(pid) + "/cmdline");
  for (std::string word; std::getline(running, word, '\0');) out.push_back(word);
  return out;
}

}  // namespace

std::string programs_digest(const experiment::SystemPlan& system) {
  std::set<fs::path> files;
  for (const experiment::PartPlan& part : system.parts) {
    for (const std::string& word : words_of(part)) {
      for (const fs::path& path : paths_in(word)) add_program(path, files);
    }
  }
  crypto::Sha256 digest;
  std::string chunk(kChunkBytes, '\0');
  for (const fs::path& path : files) {
    digest.update(as_bytes(path.filename().string())).update_u8(0);
    std::ifstream file(path, std::ios::binary);
    while (file.read(chunk.data(), kChunkBytes), file.gcount() > 0)
      digest.update(as_bytes(chunk).first(static_cast<std::size_t>(file.gcount())));
  }
  return to_hex(digest.finish());
}

}  // namespace roulette::chaos::explore
