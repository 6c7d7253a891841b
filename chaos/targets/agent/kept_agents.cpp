// See kept_agents.h.
#include "chaos/targets/agent/kept_agents.h"

#include <map>
#include <utility>

#include <unistd.h>

namespace roulette::chaos::targets::agent {
namespace {

struct Shelf {
  pid_t owner = ::getpid();
  int keepings = 0;
  std::map<std::string, KeptAgent> agents;
};

// Not destroyed at exit: a forked child must leave its parent's agents alone.
Shelf* shelf = nullptr;

}  // namespace

Keeping::Keeping() {
  if (!keeps_agents()) shelf = new Shelf;
  ++shelf->keepings;
}

Keeping::~Keeping() {
  if (keeps_agents() && --shelf->keepings == 0) delete std::exchange(shelf, nullptr);
}

bool keeps_agents() {
  return shelf != nullptr && shelf->owner == ::getpid();
}

void keep_agent(const std::string& key, KeptAgent agent) {
  if (!keeps_agents() || !agent.link->undo_all()) return;
  agent.link->move_to(nullptr);
  shelf->agents.try_emplace(key, std::move(agent));
}

std::optional<KeptAgent> take_agent(const std::string& key, runtime::EventLoop& loop) {
  if (!keeps_agents()) return std::nullopt;
  const auto kept = shelf->agents.extract(key);
  if (!kept || !kept.mapped().link->undo_all()) return std::nullopt;
  kept.mapped().link->move_to(&loop);
  return std::move(kept.mapped());
}

}  // namespace roulette::chaos::targets::agent
