// In the agent: pings addresses from one network namespace. Their kernels answer, so nothing has to
// listen there, and the system under test sees nothing of it.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/targets/system/network/network_side.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets {

class EchoProbe {
 public:
  using RoundTrips = std::map<std::string, std::int64_t>;  // the shortest in us, by address
  struct Request {
    std::vector<std::string> addresses;
    Duration wait;
    std::uint32_t answers = 1;  // it ends early when every address has answered this often
  };

  // `done` is called once, from the loop, with the addresses that answered.
  EchoProbe(runtime::EventLoop& loop, Request request, std::function<void(RoundTrips)> done);
  [[nodiscard]] Status start(int network);
  [[nodiscard]] bool is_done() const { return !done_; }

 private:
  void send_round();
  void receive(bool v6);
  void finish();

  runtime::EventLoop& loop_;
  Request request_;
  std::function<void(RoundTrips)> done_;
  Instant began_;  // tells its answers from those of other probes
  std::uint32_t sequence_ = 0;
  std::vector<std::uint32_t> answered_;
  RoundTrips round_trips_;
  std::array<runtime::Descriptor, 2> sockets_;  // IPv4, IPv6
  std::vector<std::unique_ptr<runtime::ReadWatch>> watches_;
  runtime::Timer next_round_;
};

}  // namespace roulette::chaos::targets
