// Agents that outlive a run, so that a series of runs starts each of them once.
//
// Invariants: an agent is kept only after it has undone all that it did for its run, and only
// while a Keeping of this process exists. It keeps its lease, so it ends with the process. Use
// this from one thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "chaos/targets/agent/link.h"

namespace roulette::chaos::targets::agent {

struct KeptAgent {
  std::shared_ptr<void> home;  // what it runs in, such as its pod; destroyed after the link
  std::unique_ptr<Link> link;
};

// They may be nested. The end of the outermost one ends the agents that are kept.
class Keeping {
 public:
  Keeping();
  ~Keeping();
  Keeping(const Keeping&) = delete;
  Keeping& operator=(const Keeping&) = delete;
};

// False in a child that was forked meanwhile: the links have no thread there.
[[nodiscard]] bool keeps_agents();
// `key` names all that a later run needs to be the same: the place, and the agent's privileges.
// Call it before the link's loop ends. An agent that cannot be kept ends. Blocks.
void keep_agent(const std::string& key, KeptAgent agent);
// Nothing if none is kept under this key, or if it no longer answers. Blocks.
[[nodiscard]] std::optional<KeptAgent> take_agent(const std::string& key, runtime::EventLoop& loop);

}  // namespace roulette::chaos::targets::agent
