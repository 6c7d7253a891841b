// The agent's end. What it does for a run is divided into services.
//
// Invariant: a service's destructor undoes all that the service did. It runs when the lease ends,
// or between two runs. The loop then goes on, so nothing that the service posted may still use it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets::agent {

class Session {
 public:
  [[nodiscard]] virtual runtime::EventLoop& loop() = 0;
  // To Link::listen(). Any thread.
  virtual void emit(const std::string& topic, const json& event) = 0;
  // A private folder that is removed when the agent exits.
  [[nodiscard]] virtual const std::string& folder() const = 0;
  // The words that start the `nft` program here; an error with the remedy if there is none.
  [[nodiscard]] virtual Result<std::vector<std::string>> nft() const = 0;

 protected:
  ~Session() = default;
};

class Service {
 public:
  using Reply = std::function<void(Result<json>)>;
  virtual ~Service() = default;
  // On the loop. `reply` is called once, now or later. A JSON exception becomes an error reply.
  virtual void handle(const std::string& operation, const json& arguments, const Reply& reply) = 0;
};

// The registry's entry for a service that a kind of target brings, under the service's name.
struct ServiceKind {
  std::unique_ptr<Service> (*make)(Session&) = nullptr;
};

// By name. Each is made when it is first called.
using Services = std::map<std::string, std::function<std::unique_ptr<Service>(Session&)>>;

// Serves standard input and output until the lease ends.
[[nodiscard]] Status serve(const Services& services);

}  // namespace roulette::chaos::targets::agent
