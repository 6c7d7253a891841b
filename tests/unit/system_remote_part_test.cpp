// A part whose control has no process on this machine, as a pod in a cluster would be.
#include <csignal>

#include <catch2/catch.hpp>

#include "chaos/targets/system/part.h"

using namespace roulette;
using namespace roulette::chaos::targets;

namespace {

constexpr Duration kTimeout = seconds(60);
constexpr Duration kAWhile = milliseconds(100);

// What the test changes is what the remote side reports.
struct Pod {
  std::string uid = "a";  // empty: there is none
  bool terminated = false;
  std::vector<int> signals;
  int launches = 0;
};

class PodControl final : public PartControl, public Launchable, public Restartable {
 public:
  explicit PodControl(Pod& pod) : pod_(pod) {}
  Result<Incarnation> find() override {
    if (pod_.uid.empty()) return Error{ErrorKind::Preflight, "there is no pod"};
    return Incarnation{pod_.uid, "pod " + pod_.uid};
  }
  Status check_signals() override { return {}; }
  Result<Incarnation> signal(int number) override {
    pod_.signals.push_back(number);
    return find();
  }
  std::string survivors() override { return pod_.terminated ? "" : "pod " + pod_.uid; }
  Status launch() override {
    ++pod_.launches;
    return {};
  }
  bool has_exited() const override { return false; }
  std::string launch_report() const override { return ""; }
  std::string start_by_hand() const override { return "kubectl apply -f payout.yaml"; }

 private:
  Pod& pod_;
};

struct RemotePart {
  static chaos::experiment::PartPlan plan() {
    chaos::experiment::PartPlan out;
    out.name = "payout";
    return out;
  }
  void kill() {
    REQUIRE(part.kill(SIGKILL, [this](const Status& status) { gone = status; }).ok());
  }
  void bring_back(Duration limit) {
    REQUIRE(part.bring_back(limit, [this](const Result<Incarnation>& now) { back = now; }).ok());
  }
  runtime::EventLoop loop;
  Pod pod;
  Part part{loop, plan(), std::make_unique<PodControl>(pod)};
  std::optional<Status> gone;
  std::optional<Result<Incarnation>> back;
};

}  // namespace

TEST_CASE_METHOD(RemotePart, "a part without a pid is killed, proven gone and restored") {
  REQUIRE(start_all(loop, {&part}, kTimeout, [] { return false; }).ok());
  CHECK(part.description().value() == "pod a");
  kill();
  CHECK(pod.signals == std::vector{SIGKILL});
  CHECK_FALSE(loop.run_until([&] { return gone.has_value(); }, kAWhile));  // no proof yet
  pod.terminated = true;
  REQUIRE(loop.run_until([&] { return gone.has_value(); }, kTimeout));
  CHECK(gone->ok());

  bring_back(kTimeout);
  CHECK_FALSE(loop.run_until([&] { return back.has_value(); }, kAWhile));  // still the old one
  pod.uid = "b";
  REQUIRE(loop.run_until([&] { return back.has_value(); }, kTimeout));
  CHECK(back->value().id == "b");
  CHECK(pod.launches == 1);
}

TEST_CASE_METHOD(RemotePart, "a part without a pid that stays away is reported with its remedy") {
  kill();
  pod.uid.clear();
  bring_back(kAWhile);
  REQUIRE(loop.run_until([&] { return back.has_value(); }, kTimeout));
  CHECK(back->error().message ==
        "payout has not come back: there is no pod; start it by hand: kubectl apply -f "
        "payout.yaml");
}

TEST_CASE_METHOD(RemotePart, "a part without a pid offers no local process and no pause") {
  CHECK(part.serves());
  CHECK_FALSE(part.local_process().has_value());
  CHECK(part.pause([](const Status&) {}).error().message == "part payout: it cannot be paused");
  CHECK(part.remove(PodRemoval::Evict, [](const Status&) {}).error().message ==
        "part payout: it has no pods");
  CHECK(pod.signals.empty());
}
