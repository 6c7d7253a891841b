// Finds a program that is not ours, such as bitcoind, and asks it for its version.
//
// Invariant: a program that a flag names is taken only if it says that it is that program.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

// Gets the first line that a program prints for --version.
using RecognisesProgram = bool (*)(const std::string& version);

// Its words: with a loader and a library path in front where it needs them. `configured` is the
// value of the flag --PROGRAM. Without one it is looked for beside this executable, in
// deps_folders() and on PATH. Preflight, with the remedy.
[[nodiscard]] Result<std::vector<std::string>> find_outside_program(const std::string& program,
                                                                    const std::string& configured,
                                                                    RecognisesProgram recognises);
// The first line of `words --version`; empty if it cannot be run.
[[nodiscard]] std::string version_line(std::vector<std::string> words);

[[nodiscard]] bool is_executable_file(const std::filesystem::path& path);
[[nodiscard]] Error program_not_found(const std::string& program, const std::string& remedy);

}  // namespace roulette::chaos::inline base
