// The floor under a withdrawal's wait: a commit of three etcd members with nothing beside them.
//
// Invariant: it prints and asserts no time, and runs only when it is named.
#include <algorithm>
#include <iostream>

#include "ledger/log/etcd_log.h"
#include "tests/live/etcd_cluster.h"

namespace roulette::ledger::test {

TEST_CASE("what a commit costs", "[.][measure]") {
  constexpr std::size_t kCommits = 300;
  EtcdCluster etcd(3, {"--unsafe-no-fsync=false"});
  runtime::EventLoop loop;
  EtcdLog::Options options;
  options.cluster = "c";
  options.members.push_back({"127.0.0.1", etcd.port(etcd.leader(loop))});
  EtcdLog log(loop, options);
  std::uint64_t applied = 0;
  log.subscribe({[&](std::uint64_t index, const auto&) { applied = index; },
                 [](const std::string& why) { WARN(why); }, [] {}, [](std::uint64_t) {}});
  for (const int pause_ms : {0, 20}) {
    std::vector<std::int64_t> us;
    while (us.size() < kCommits) {
      (void)loop.run_until([] { return false; }, milliseconds(pause_ms));
      const std::uint64_t next = applied + 1;
      const Instant asked = loop.now();
      log.propose({{{}, wire::Broadcast{}}}, [](ProposeOutcome) {});
      REQUIRE(loop.run_until([&] { return applied == next; }, kPatience));
      us.push_back((loop.now() - asked).us);
    }
    std::ranges::sort(us);
    std::cout << "behind a pause of " << pause_ms << " ms: p50 " << us[kCommits / 2] << " us\n";
  }
}

}  // namespace roulette::ledger::test
