// See node_credentials.h.
#include "chaos/targets/kubernetes/node_credentials.h"

#include <utility>

#include "chaos/base/http/found_cookie.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr Duration kCredentialsInterval = milliseconds(100);

}  // namespace

NodeCredentials::NodeCredentials(runtime::EventLoop& loop, std::function<Container()> find)
    : loop_(loop), find_(std::move(find)), timer_(loop, [this] { ask(); }) {
  timer_.arm(loop.now());
}

NodeCredentials::~NodeCredentials() {
  set_found_cookie("");
}

Status NodeCredentials::known() const {
  if (!known_of_.empty() && known_of_ == find_().id) return {};
  return Error{ErrorKind::Preflight,
               "the node's credentials are not known (" + problem_ +
                   "): put user:password into a file, and name that as `chain.cookie`"};
}

void NodeCredentials::ask() {
  timer_.arm(loop_.now() + kCredentialsInterval);
  const Container now = find_();
  if (now.agent == nullptr || std::exchange(*asking_, true)) return;
  now.agent->call("container", "credentials", {{"id", now.id}},
                  [this, id = now.id, alive = std::weak_ptr(asking_)](const Result<json>& reply) {
                    if (alive.expired()) return;
                    *asking_ = false;
                    if (!reply) problem_ = reply.error().message;
                    if (!reply) return;
                    set_found_cookie(string_member(*reply, "credentials"));
                    known_of_ = id;
                  });
}

}  // namespace roulette::chaos::targets::kubernetes
