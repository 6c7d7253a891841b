// The credentials of the Bitcoin node in a pod, which its agent reads from the node's own
// configuration or cookie (`pods.read_credentials`).
//
// Invariant: they go only into found_cookie(), and only while this object exists.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "chaos/targets/agent/link.h"

namespace roulette::chaos::targets::kubernetes {

class NodeCredentials {
 public:
  struct Container {
    agent::Link* agent = nullptr;  // null: none runs, or its node has no agent yet
    std::string id = {};
  };
  // `find` is called on the loop, ten times a second: the node writes a new cookie at each start.
  NodeCredentials(runtime::EventLoop& loop, std::function<Container()> find);
  ~NodeCredentials();
  NodeCredentials(const NodeCredentials&) = delete;
  NodeCredentials& operator=(const NodeCredentials&) = delete;

  // Whether those of the container that runs now are known.
  [[nodiscard]] Status known() const;
  // The last ones stay in use.
  void stop() { timer_.cancel(); }

 private:
  void ask();

  runtime::EventLoop& loop_;
  std::function<Container()> find_;
  runtime::Timer timer_;
  std::shared_ptr<bool> asking_ = std::make_shared<bool>(false);
  std::string known_of_, problem_ = "its agent has not read them yet";
};

}  // namespace roulette::chaos::targets::kubernetes
