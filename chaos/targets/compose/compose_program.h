// The Compose program: `docker compose`, `docker-compose` or `podman compose`, version 2 or later.
// It alone reads Compose files, so anchors, variables, `.env` and includes mean what they always
// do.
//
// Invariant: it always gets the engine and the project's name from us, and ends with this process.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::compose {

class ComposeProgram {
 public:
  // `engine` is the path of a socket. Preflight, with the remedy, if there is no such program.
  [[nodiscard]] static Result<ComposeProgram> find(const std::string& engine);

  [[nodiscard]] std::vector<std::string> words(const std::string& project,
                                               const std::vector<std::string>& arguments) const;
  // Writes its output to `log`, and calls `meanwhile` about once a second.
  [[nodiscard]] Status run(const std::string& project, const std::vector<std::string>& arguments,
                           const std::filesystem::path& log, Duration limit,
                           const std::function<void()>& meanwhile) const;
  // The files as one resolved model, in which "$$" stands for a dollar sign. It asks no engine.
  [[nodiscard]] Result<json> model(const std::string& project,
                                   const std::vector<std::string>& files,
                                   const std::vector<std::string>& profiles) const;

 private:
  std::vector<std::string> words_;
};

}  // namespace roulette::chaos::targets::compose
