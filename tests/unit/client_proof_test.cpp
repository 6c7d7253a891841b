// A fault of a client counts only if the client's history shows it, for a key that the fault names.
#include "chaos/judge/client_proof.h"

#include <vector>

#include <catch2/catch.hpp>

#include "chaos/fault/duplicate_pace.h"
#include "chaos/fault/operation_control.h"
#include "tests/unit/expected_finding.h"

using namespace roulette;
using chaos::judge::ClientRequest;
using chaos::judge::test::is_finding;

namespace {

ClientRequest accepted(const char* intent, std::int64_t at_ms, const char* key = "a") {
  ClientRequest out;
  out.key = std::string(key);
  out.intent = std::string(intent);
  out.invoked_us = at_ms * 1000;
  out.answered_us = out.invoked_us + 50'000;
  out.answered = true;
  out.status = 200;
  out.outcome = std::string("accepted");
  return out;
}

// Of a fault that lasts from 5 s to 6 s and names the key "a".
std::optional<chaos::judge::Finding> defect_of(
    const char* signal, const std::vector<ClientRequest>& sent,
    const std::optional<chaos::judge::Finding>& of_others = {}) {
  chaos::scratch::Stored<ClientRequest> history;
  for (const ClientRequest& request : sent) history.push_back(request);
  chaos::judge::FaultRecord fault;
  fault.signal = signal;
  fault.sent_us = 5'000'000;
  fault.ready_us = 6'000'000;
  fault.parameters["for_ms"] = 2'000;
  fault.seen.lists[chaos::fault::kSeenKeys] = {"a"};
  chaos::judge::CheckerList list;
  list.prove = [&](const chaos::judge::FaultRecord&) { return of_others; };
  chaos::judge::prove_client_faults(list, history);
  return list.prove(fault);
}

}  // namespace

TEST_CASE("a duplicate is proven by two overlapping copies that were answered during the fault") {
  const ClientRequest first = accepted("new", 5'100), copy = accepted("duplicate", 5'110);
  CHECK_FALSE(defect_of("duplicate", {first, copy}).has_value());
  CHECK(is_finding(defect_of("duplicate", {first, copy}, "no-proof"), "no-proof"));
  const auto unproven = [](const std::vector<ClientRequest>& sent) {
    return is_finding(defect_of("duplicate", sent), "copies-not-answered");
  };
  ClientRequest unanswered = copy;
  unanswered.answered = false;
  CHECK(unproven({first}));
  CHECK(unproven({first, unanswered}));
  CHECK(unproven({first, accepted("duplicate", 5'151)}));
  CHECK(unproven({accepted("new", 4'100), accepted("duplicate", 4'110)}));
  CHECK(unproven({accepted("new", 5'100, "b"), accepted("duplicate", 5'110, "b")}));
}

TEST_CASE("a duplicate waits for its third operation, and is not proven without it") {
  using chaos::fault::next_race_step;
  using chaos::fault::RaceStep;
  CHECK(next_race_step({0, 0, {}, {}, true}) == RaceStep::Start);
  CHECK(next_race_step({2, 0, seconds(20), seconds(19), true}) == RaceStep::Wait);
  CHECK(next_race_step({2, 0, seconds(20), seconds(19), false}) == RaceStep::Start);
  CHECK(next_race_step({2, 0, seconds(40), seconds(39), true}) == RaceStep::EndTooEarly);
  CHECK(next_race_step({3, 1, seconds(20), {}, true}) == RaceStep::Wait);
  CHECK(next_race_step({3, 0, seconds(20), {}, true}) == RaceStep::End);
  CHECK(next_race_step({6, 0, seconds(1), {}, false}) == RaceStep::End);
  CHECK(next_race_step({6, 6, seconds(15), seconds(8), false}) == RaceStep::End);
  // Only the third waits for the connections of slow answers.
  CHECK(next_race_step({1, 1, seconds(1), seconds(1), false}) == RaceStep::Start);
  CHECK(next_race_step({2, 2, seconds(2), seconds(1), false}) == RaceStep::Wait);
  CHECK(next_race_step({2, 2, seconds(6), seconds(5), false}) == RaceStep::Start);

  const chaos::fault::FaultKind& kind = *chaos::fault::find_fault("duplicate");
  chaos::fault::FaultFacts facts;
  facts.ready_us = 1;
  facts.seen.lists[chaos::fault::kSeenKeys] = {"a", "b"};
  CHECK_FALSE(kind.defect(facts, {}).has_value());  // as releases recorded it
  facts.seen.texts[chaos::fault::kSeenEndedBy] = "backlog";
  CHECK(std::string(kind.defect(facts, {}).value().code) == "copies-too-few");
}

TEST_CASE("a hold that was not overtaken is proven by an operation from its first half") {
  CHECK_FALSE(defect_of("overtake", {accepted("new", 5'100)}).has_value());
  for (const ClientRequest& other :
       {accepted("new", 4'999), accepted("new", 6'001), accepted("retry", 5'100)})
    CHECK(is_finding(defect_of("overtake", {other}), "no-later-operation"));
}

TEST_CASE("a late retry is proven by the service's answer to an order that it accepted long ago") {
  const ClientRequest order = accepted("new", 3'050), retry = accepted("retry", 5'100);
  CHECK_FALSE(defect_of("late-retry", {order, retry}).has_value());
  const auto unproven = [](const std::vector<ClientRequest>& sent) {
    return is_finding(defect_of("late-retry", sent), "late-retry-not-answered");
  };
  ClientRequest from_proxy = retry;
  from_proxy.status = 502;
  from_proxy.outcome = std::string("unknown");
  CHECK(unproven({order, from_proxy}));
  CHECK(unproven({accepted("new", 3'051), retry}));
  for (const char* not_the_order : {"poll", "resolve", "conflict"})
    CHECK(unproven({accepted(not_the_order, 3'050), retry}));
}
