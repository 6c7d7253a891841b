// Runs a program and returns what it wrote: `systemctl show`, a readiness probe, a preflight check.
//
// Invariant: it is called by its words, never through a shell. A program that exceeds a limit is
// killed with its children before the call returns. Blocks; any thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMaxProgramAnswer = 64 * 1024;

struct ProgramOutput {
  std::string text = {};     // what it wrote, also when it failed
  std::string failure = {};  // why it did not start, or the limit that it exceeded
  int wait_status = 0;       // see waitpid(2)
  [[nodiscard]] bool succeeded() const { return failure.empty() && wait_status == 0; }
  [[nodiscard]] std::string first_line() const {
    return text.substr(0, text.find_first_of("\r\n"));
  }
};
enum class Stderr : std::uint8_t { Keep, Discard };
[[nodiscard]] ProgramOutput program_output(std::vector<std::string> words, Duration limit,
                                           Stderr errors);

// Its standard output and error, once it has exited with 0. Else Preflight, with its last line.
[[nodiscard]] Result<std::string> program_answer(const std::vector<std::string>& words,
                                                 Duration limit);

// `words > file`, without limits, for our own programs. On failure FILE.stderr stays, and the error
// (Preflight) is its last line.
[[nodiscard]] Status run_into(const std::vector<std::string>& words,
                              const std::filesystem::path& file);
// The last line that is not empty, or "no reason given". Secrets are not hidden.
[[nodiscard]] std::string last_error_line(const std::filesystem::path& file);

// The first executable file of this name on PATH.
[[nodiscard]] std::optional<std::filesystem::path> program_on_path(const std::string& name);
// The file that `program` would run: itself where it has a slash, else the first on PATH. Preflight
// where there is none, or its interpreter (#!) is missing. Runs nothing.
[[nodiscard]] Result<std::string> find_program(const std::string& program);

// "exited with status 3", "was killed by signal 9"; of what waitpid(2) reports.
[[nodiscard]] std::string exit_in_words(int wait_status);

}  // namespace roulette::chaos::inline base
