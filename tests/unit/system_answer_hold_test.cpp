// When the run's miner waits for the node's answer to a broadcast.
#include <catch2/catch.hpp>

#include "chaos/workload/payments/answer_hold.h"

namespace roulette::chaos::workload::payments {
namespace {

struct WaitingMiner {
  void message(bool answer, const char* method = "sendrawtransaction",
               const char* fate = "passed") {
    hold.note({"node-rpc", method, answer, fate, 0, 0, 0, ""});
  }

  std::optional<std::uint64_t> answers_until_fault = 1;
  std::int64_t height = 101;
  bool deferred = false;
  runtime::EventLoop loop;
  AnswerHold hold{loop,
                  {[this](const record::TapMessage&) { return answers_until_fault; },
                   [this] { return height; }, [this](bool on) { deferred = on; }}};
};

TEST_CASE_METHOD(WaitingMiner, "no block is mined between a broadcast and the awaited answer") {
  message(false, "getblockcount");
  CHECK_FALSE(deferred);
  message(false);
  CHECK(deferred);
  SECTION("the answer comes") {
    message(true, "sendrawtransaction", "held");
    CHECK_FALSE(deferred);
  }
  SECTION("the request is lost") {
    message(false, "sendrawtransaction", "lost");
    CHECK_FALSE(deferred);
  }
  SECTION("a fault ends the connection") {
    hold.forget_requests();
    CHECK_FALSE(deferred);
  }
}

TEST_CASE_METHOD(WaitingMiner, "blocks are mined during broadcasts that no fault waits for") {
  answers_until_fault.reset();
  message(false);
  CHECK_FALSE(deferred);
  answers_until_fault = 3;
  message(false);
  CHECK_FALSE(deferred);
  message(false);
  CHECK(deferred);
}

TEST_CASE_METHOD(WaitingMiner, "a fault that lets every answer pass does not stop the chain") {
  message(false);
  for (std::uint32_t i = 0; i < kMostDeferredAnswers; ++i) {
    message(false);
    CHECK(deferred);
    message(true);
  }
  CHECK_FALSE(deferred);
  ++height;
  message(false);
  CHECK(deferred);
}

}  // namespace
}  // namespace roulette::chaos::workload::payments
