// The run's side of carried connections, from a client's SOCKS request until the agent has
// connected. The relay then has them.
//
// Invariant: a client sees success only when the agent has connected, so a request that was refused
// is known not to have been sent. Use it on the relay's thread, once that runs.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/http/carried_route.h"
#include "chaos/targets/system/carry/name_book.h"
#include "chaos/targets/system/carry/relay.h"

namespace roulette::chaos::targets {

class CarriedDials {
 public:
  struct Hooks {
    // An operation of the agent's service. False if there is no agent.
    std::function<bool(const char* operation, const json& arguments)> tell;
    std::function<void(const std::string& why)> own_failure;
  };
  // `listener` is on loopback, and its clients must know `password`.
  CarriedDials(Relay& relay, NameBook& names, Hooks hooks, runtime::Descriptor listener,
               std::string password);

  void turn();
  // The agent has connected, or has failed with this errno.
  void on_connected(Relay::Id id, int error);
  // The agent is lost.
  void fail_all();

 private:
  struct Dial {
    runtime::Descriptor client;
    SocksHandshake handshake;
    std::int64_t began_us = 0, tried_us = 0;
    std::size_t rotation = 0;
    std::set<std::string> tried = {};
    std::set<Relay::Id> pending = {};
    SocksReply failure = SocksReply::NoAddress;
  };
  using Dials = std::list<Dial>;
  void accept();
  void on_readable(Dials::iterator dial);
  void advance(Dials::iterator dial);
  [[nodiscard]] bool try_next_address(Dial& dial, std::vector<std::string> addresses);
  void refuse(Dials::iterator dial, SocksReply reply);
  void drop(Dials::iterator dial);

  Relay& relay_;
  NameBook& names_;
  Hooks hooks_;
  runtime::Descriptor listener_;
  std::string password_;
  std::size_t most_;
  bool accepts_ = false;
  Dials dials_;
  std::map<std::string, std::size_t> dials_by_host_;
  Relay::Id last_id_ = 0;
};

}  // namespace roulette::chaos::targets
