// A program of ours that the server started: a run, a preview, a bundle.
//
// Invariant: only it is signalled, through its pidfd, and it does not outlive the server: what
// destroys it kills and reaps it. What it says goes to a file. An order to end is SIGINT, as
// Ctrl-C.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/process/spawner.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::view::serve {

class Program {
 public:
  // `ended` gets the exit code, 128 + n after signal n, and may destroy the program.
  [[nodiscard]] static Result<std::unique_ptr<Program>> start(runtime::EventLoop& loop,
                                                              Spawner& spawner,
                                                              const std::vector<std::string>& argv,
                                                              const std::filesystem::path& output,
                                                              std::function<void(int code)> ended);
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  void interrupt() const;
  // SIGKILL if it is still there then.
  void end_within(Duration limit);

 private:
  Program(runtime::EventLoop& loop, int pidfd, std::function<void(int)> ended);
  void reap();

  runtime::EventLoop& loop_;
  int pidfd_;
  std::function<void(int)> ended_;
  std::unique_ptr<runtime::ReadWatch> watch_;
  runtime::Timer limit_;
};

// The end of what it said, cut at a line; control characters are left out.
[[nodiscard]] std::string last_words(const std::filesystem::path& output, std::size_t most);

}  // namespace roulette::chaos::view::serve
