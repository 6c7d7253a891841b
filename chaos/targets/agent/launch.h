// Starts an agent through a transport, after copying this program there if it is missing.
//
// Invariant: the other side needs only a POSIX shell and the tools of busybox. All that is copied
// goes into one private folder, which the shell and the agent both remove when they exit.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/targets/agent/link.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets::agent {

// The agent writes this line when it starts. JSON lines follow, once it has been greeted.
inline constexpr const char* kStartedLine = "@roulette started";
inline constexpr const char* kFolderPrefix = "roulette-agent.";

// The transport's local process, with an agent behind it.
class Launched {
 public:
  // Blocks. The error is Network if the transport did not connect, else Preflight.
  [[nodiscard]] static Result<std::unique_ptr<Launched>> start(const Transport& transport);
  // Closes the agent's input, waits up to kExitWait, and then kills the local process.
  ~Launched();
  Launched(const Launched&) = delete;
  Launched& operator=(const Launched&) = delete;

  [[nodiscard]] int socket() const { return socket_.get(); }
  [[nodiscard]] const std::string& folder() const { return folder_; }
  [[nodiscard]] bool copied() const { return copied_; }
  // The words that start the copy of `nft`; empty if none was made.
  [[nodiscard]] const std::vector<std::string>& nft() const { return nft_; }
  // " (the last lines of its standard error)", or nothing.
  [[nodiscard]] std::string complaint() const;
  // The destructor does not wait for an agent that cannot be reached.
  void abandon() { abandoned_ = true; }

 private:
  Launched() = default;
  [[nodiscard]] Status spawn_transport(const std::vector<std::string>& words);
  [[nodiscard]] Result<std::vector<std::string>> next_request();
  [[nodiscard]] Status upload(const std::string& path);
  [[nodiscard]] bool await(short events, Duration limit) const;

  pid_t pid_ = -1;
  runtime::Descriptor socket_, errors_;
  std::string folder_;
  std::vector<std::string> nft_;
  bool copied_ = false, abandoned_ = false;
};

}  // namespace roulette::chaos::targets::agent
