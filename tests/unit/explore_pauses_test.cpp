// The pauses that must outlast a lease, the client's retries or a failover: when an exploration
// plans them, what it names if they show no takeover, and what `verify` requires.
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/experiment/footprint.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_drafts.h"
#include "common/base/strings.h"
#include "tests/unit/planned_exploration.h"

using namespace roulette;
using namespace roulette::chaos::explore;
using namespace roulette::chaos::explore::test;

TEST_CASE("a kill that stops all signing for longer than the pauses makes them longer") {
  Planned planned{Service(kSigners)};
  const FollowedRun run(planned, {kKillAtPayment});
  const std::int64_t signed_s = GENERATE(103, 115);
  for (const auto& [op, asked_s, at_s, outcome] :
       {std::tuple<int, int, std::int64_t, const char*>{1, 99, 101, "accepted"},
        {2, 101, 102, "accepted"},
        {3, 102, signed_s, "accepted"}}) {
    run.write("history.ndjson", {{"type", "invoke"},
                                 {"op", op},
                                 {"key", op < 3 ? "old" : "new"},
                                 {"t_us", seconds(asked_s).us}});
    run.write("history.ndjson",
              {{"type", "answer"}, {"op", op}, {"t_us", seconds(at_s).us}, {"told", outcome}});
  }
  const CellPlan plan = run.follow_ups();
  CHECK(plan.cells.empty() == (signed_s == 103));
  for (const Cell& cell : plan.cells) CHECK(duration_ms(cell.rules.front()) == 20'000);
}

TEST_CASE("pauses outlast the time for which a kill stalled an order, or there is no pass") {
  Planned planned{Service()};
  const FollowedRun run(planned, {"db.claim.answer.before/SIGKILL/sender"});
  const std::int64_t stalled_s = GENERATE(2, 30);
  run.write("history.ndjson", {{"intent", "new"}, {"key", "a"}, {"t_us", seconds(99).us}});
  run.write("state/payments.ndjson",
            {{"record", "arrival"}, {"key", "a"}, {"absent_us", seconds(100 + stalled_s).us}});
  const CellPlan plan = run.follow_ups();
  CHECK(plan.cells.empty() == (stalled_s == 2));
  if (plan.cells.empty()) return;
  CHECK(duration_ms(cell_of(plan, "db.claim.answer.before/SIGSTOP/sender/39000ms").rules.at(0)) ==
        39'000);
  planned.scope.most_pause_ms = planned.scope.pause_ms;
  CHECK(ids_in(run.follow_ups()) == Sentences{"(missing)/pauses that outlast a lease"});
  Search(planned.state, planned.service.workload).add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a pause before the acceptance outlasts two retries if a replica may take them") {
  Service service;
  const std::string shape = GENERATE("pays later", "replicas", "pays at once", "no retry");
  const std::string call = GENERATE("db.insert", "db.claim", "node.pay", "db.update");
  CAPTURE(shape, call);
  if (shape == "pays at once" || shape == "no retry") service.seen.accepted_ms = 1000;
  for (Step& step : service.seen.steps) {
    if (shape == "replicas") step.senders = {"api", "store"};
  }
  REQUIRE(service.workload.retry_timeout_ms == 10'000);
  if (shape == "no retry") service.workload.retry_timeout_ms = 0;
  Planned planned{service};
  const std::string id = call + ".answer.before/SIGSTOP/sender";
  const FollowedRun run(planned, {id});
  const bool is_repeated =
      shape == "pays at once" ? call != "db.update" : shape == "replicas" && call == "db.insert";
  if (GENERATE(false, true))
    planned.state.cells.at(cells_named(planned.state, {id}).at(0)).result.status =
        chaos::record::CellStatus::Suspected;
  const CellPlan plan = run.follow_ups();
  REQUIRE(lists(ids_in(plan), id + "/22000ms") == is_repeated);
  if (!is_repeated) return;
  planned.scope.most_pause_ms = 21'000;
  CHECK(lists(ids_in(run.follow_ups()), id + "/21000ms"));
  planned.scope.most_pause_ms = 20'999;
  CHECK(ids_in(run.follow_ups()) ==
        Sentences{"(missing)/pauses that outlast the client's retries"});
  planned.add(plan);
  CHECK(ids_in(run.follow_ups()) == kNoSentences);
}

TEST_CASE("a pause at a step of one replica outlasts two retries only before the payment") {
  Service service;
  service.seen.accepted_ms = 1000;
  Step& own = service.seen.background.emplace_back(step_of("db.lock", StepKind::Answer));
  own.some_operations = true;
  own.at_ms = GENERATE(5U, 900U);
  Planned planned{service};
  const FollowedRun run(planned, {kKillAtPayment});
  CHECK(lists(ids_in(run.follow_ups()),
              "db.lock.answer.before (at times)/SIGSTOP/sender/22000ms") == (own.at_ms == 5));
}

TEST_CASE("the retries of a pause follow the lease, and a takeover makes them needless") {
  Service service;
  service.seen.accepted_ms = 1000;
  Planned planned{service};
  const std::string id = "db.claim.answer.before/SIGSTOP/sender";
  const FollowedRun run(planned, {"db.claim.answer.before/SIGKILL/sender", id});
  run.write("history.ndjson", {{"intent", "new"}, {"key", "a"}, {"t_us", seconds(99).us}});
  run.write("state/payments.ndjson",
            {{"record", "arrival"}, {"key", "a"}, {"absent_us", seconds(105).us}});
  const std::string ended_by = GENERATE("limit", "takeover");
  run.write("faults.ndjson",
            {{"rule", 1}, {"fired", true}, {"proof", {{"seen", {{"ended_by", ended_by}}}}}});
  const Sentences ids = ids_in(run.follow_ups());
  CHECK(lists(ids, "node.pay.answer.before/SIGSTOP/sender/27000ms"));
  CHECK(lists(ids, id + "/27000ms") == (ended_by == "limit"));
}

namespace {

// A run with the longest pauses that `verify` requires at these calls.
struct RetriedPauses {
  RetriedPauses(Service service, const Sentences& calls, int for_s = 22)
      : planned(std::move(service)) {
    const CellPlan longer =
        FollowedRun(planned, {"db.claim.answer.before/SIGSTOP/sender"}).follow_ups();
    planned.state.runs.pop_back();
    planned.add(longer);
    run.emplace(planned, pauses_at(calls, for_s));
  }
  RetriedPauses(Planned its_plan, const Sentences& ids) : planned(std::move(its_plan)) {
    run.emplace(planned, ids);
  }
  // 0 s stands for the planned length.
  static Sentences pauses_at(const Sentences& calls, int for_s) {
    Sentences out;
    for (const std::string& call : calls)
      out.push_back(call + ".answer.before/SIGSTOP/sender" +
                    (for_s == 0 ? "" : "/" + std::to_string(for_s) + "000ms"));
    return out;
  }
  // The pause of this rule lasts from 100 s to 122 s, or as many hundreds later.
  void pause(std::int64_t rule, const char* ended_by = "limit") const {
    const json proof{{"sent_us", seconds(100 * rule + 100).us},
                     {"stopped", true},
                     {"seen", {{"ended_by", ended_by}}}};
    run->write("faults.ndjson", {{"rule", rule},
                                 {"fired", true},
                                 {"restarted_us", seconds(100 * rule + 122).us},
                                 {"proof", proof}});
  }
  // An empty `reply` stands for a timeout.
  void request(const std::string& key, const char* intent, std::int64_t from_s, std::int64_t to_s,
               const std::string& reply) {
    ++op;
    run->write("history.ndjson", {{"type", "invoke"},
                                  {"op", op},
                                  {"key", key},
                                  {"intent", intent},
                                  {"t_us", seconds(from_s).us}});
    json end{{"type", reply.empty() ? "no_answer" : "answer"}, {"op", op}};
    end["t_us"] = seconds(to_s).us;
    if (!reply.empty()) end["told"] = reply;
    run->write("history.ndjson", end);
  }
  void unanswered_pause(std::int64_t rule) {
    pause(rule);
    request("order " + std::to_string(rule), "new", 100 * rule + 99, 100 * rule + 123, "accepted");
  }
  [[nodiscard]] Exploration named() const {
    Exploration out = planned.state;
    REQUIRE(name_untried_takeovers(planned.service.file, planned.scope, planned.service.workload,
                                   run->folder.path(), out)
                .empty());
    return out;
  }

  Planned planned;
  std::optional<FollowedRun> run;
  std::uint64_t op = 0;
};

template <class Edit>
void edit_first_part(Service& service, const Edit& edit) {
  const auto system = std::make_shared<chaos::experiment::SystemPlan>(*service.file.system);
  edit(system->parts.front().target);
  service.file.system = system;
}

std::string replaced(std::string text, const std::string& old, const std::string& by) {
  return text.replace(text.find(old), old.size(), by);
}

Service slow_signers(const std::string& quorum, const std::string& called_port = "9",
                     const std::string& scope = "{}") {
  std::string text = replaced(kSigners + ("    explore: " + scope + "\n"),
                              "[api, store, third], threshold: 2", quorum);
  text = replaced(text, "outage_ms: 2000", "outage_ms: 19500");
  return Service(replaced(text, "127.0.0.1:3/", "127.0.0.1:" + called_port + "/").c_str());
}

bool mentions(const Sentences& sentences, const char* words) {
  return joined(sentences, "\n").find(words) != std::string::npos;
}
constexpr char kShortened[] = "pauses of a spare member or replica";

// It pays before it answers. `store` sends nothing and is not called, like a sticky standby.
Service with_idle_standby() {
  Service service;
  service.seen.accepted_ms = 1000;
  for (Step& step : service.seen.steps) std::erase(step.receivers, "store");
  return service;
}

}  // namespace

TEST_CASE("a pause in which no retry got a result is named, and repeated beyond a failover") {
  RetriedPauses pauses(with_idle_standby(), {"db.claim"});
  struct Request {
    const char* intent;
    std::int64_t from_s, to_s;
    const char* reply;
  };
  const Request stalled{"new", 99, 109, ""}, resumed{"retry", 119, 123, "accepted"};
  const auto [how, is_unanswered, requests] =
      GENERATE_COPY(table<std::string, bool, std::vector<Request>>(
          {{"accepted", false, {stalled, {"retry", 109, 110, "accepted"}}},
           {"refused", false, {stalled, {"retry", 109, 110, "refused"}, resumed}},
           {"takeover", false, {stalled, resumed}},
           {"given up before", false, {{"new", 80, 90, ""}}},
           {"begun later", false, {{"new", 101, 123, "accepted"}}},
           {"late retry", false, {stalled, {"retry", 109, 110, "accepted"}, resumed}},
           {"late retry of a duplicate",
            false,
            {{"new", 80, 81, "unknown"}, {"duplicate", 80, 81, "accepted"}, resumed}},
           {"retried duplicate",
            false,
            {stalled, {"duplicate", 99, 109, ""}, {"retry", 109, 110, "accepted"}}},
           {"slow beside a duplicate",
            true,
            {{"duplicate", 99, 109, ""}, {"new", 99, 101, "accepted"}}},
           {"timeouts", true, {stalled, resumed}},
           {"errors", true, {stalled, {"retry", 109, 110, "unknown"}, resumed}},
           {"poll", true, {stalled, {"poll", 99, 101, "accepted"}, resumed}},
           {"accepted duplicate", true, {stalled, {"duplicate", 99, 100, "accepted"}}},
           {"paused duplicate",
            true,
            {{"duplicate", 99, 109, ""}, {"new", 99, 100, "accepted"}}}}));
  CAPTURE(how);
  pauses.pause(0, how == "takeover" ? "takeover" : "limit");
  pauses.request("other", "new", 99, 100, "accepted");
  for (const Request& one : requests)
    pauses.request("a", one.intent, one.from_s, one.to_s, one.reply);
  CHECK(ids_in(pauses.run->follow_ups()) ==
        (is_unanswered ? RetriedPauses::pauses_at({"db.claim"}, 81) : kNoSentences));
  const Exploration named = pauses.named();
  CHECK(named.untried_takeovers ==
        (is_unanswered ? Sentences{"db.claim.answer.before"} : kNoSentences));
  CHECK(named.not_planned.size() ==
        pauses.planned.state.not_planned.size() + (is_unanswered ? 1 : 0));
}

TEST_CASE("a pause without a result is only named if no longer one is due") {
  const std::string why = GENERATE("database", "the file's length");
  CAPTURE(why);
  Service service = with_idle_standby();
  if (why == "database") service.seen.steps.front().receivers = {"store"};
  RetriedPauses pauses(service, {"db.claim"});
  pauses.unanswered_pause(0);
  if (why == "the file's length") pauses.planned.scope.takeover_pause_ms = 22'000;
  CHECK(ids_in(pauses.run->follow_ups()) == kNoSentences);
  CHECK(pauses.named().untried_takeovers.size() == 1);
}

TEST_CASE("the file, or else a replicated sender, calls for a pause beyond a failover") {
  Service service = with_idle_standby();
  service.seen.steps.front().receivers = {"store"};
  service.file.stop.emplace_back();
  const bool is_replicated = GENERATE(false, true);
  edit_first_part(service, [&](auto& target) { target.replicated = is_replicated; });
  RetriedPauses pauses(service, {"db.claim"});
  pauses.unanswered_pause(0);
  if (!is_replicated) pauses.planned.scope.takeover_pause_ms = 120'000;
  CHECK(ids_in(pauses.run->follow_ups()) ==
        RetriedPauses::pauses_at({"db.claim"}, is_replicated ? 81 : 120));
}

TEST_CASE("an approval that allows no pause beyond a failover prevents a pass") {
  RetriedPauses pauses(with_idle_standby(), {"db.claim"});
  pauses.unanswered_pause(0);
  pauses.planned.scope.most_pause_ms = 30'000;
  CHECK(ids_in(pauses.run->follow_ups()) == RetriedPauses::pauses_at({"db.claim"}, 30));
  pauses.planned.scope.most_pause_ms = 22'000;
  const CellPlan plan = pauses.run->follow_ups();
  REQUIRE(plan.cells.size() == 1);
  CHECK(prevents_a_pass(plan.cells.front()));
  CHECK(plan.cells.front().result.reason.find("explore.takeover_pause_ms") != std::string::npos);
}

TEST_CASE("a pause beyond a failover that the plan does not have prevents a pass") {
  RetriedPauses pauses(with_idle_standby(), {"db.claim"});
  pauses.unanswered_pause(0);
  for (Cell& cell : pauses.planned.state.cells) {
    if (cell.result.id.ends_with("/22000ms")) cell.rules.front().among = {"api"};
  }
  const CellPlan plan = pauses.run->follow_ups();
  REQUIRE(plan.cells.size() == 1);
  CHECK(prevents_a_pass(plan.cells.front()));
}

TEST_CASE("an approval covers the file's pause beyond a failover, and no other longer fault") {
  const auto kinds_of = [](const std::string& more) {
    const Service service((kPayouts + more).c_str());
    return footprint_of(service.file, chaos::experiment::explore_scope(service.file).value())
        .at("kinds");
  };
  json expected = kinds_of("");
  REQUIRE(expected.at("SIGSTOP") < 60'000);
  expected["SIGSTOP"] = 90'000;
  CHECK(kinds_of("    explore: {takeover_pause_ms: 90000}\n") == expected);
}

TEST_CASE("a pause that stops all signing is repeated if another part may take over") {
  const auto [quorum, called, for_s] = GENERATE(table<std::string, std::string, int>(
      {{"[api, store, third], threshold: 2", "9", 20},  // the file's `outage_ms`
       {"[api, store, third], threshold: 3", "9", 0},
       {"[store], threshold: 1", "9", 61},
       {"[store], threshold: 1", "5", 0},  // the client calls only the sender
       {"[store, third], threshold: 1", "9", 0}}));
  const auto [how, asked_s, signed_s] = GENERATE(table<std::string, int, int>(
      {{"takeover", 120, 121}, {"earlier", 99, 121}, {"at once", 101, 102}, {"after", 121, 123}}));
  CAPTURE(quorum, called, how);
  RetriedPauses pauses(slow_signers(quorum, called), {"db.claim"}, 0);
  pauses.pause(0);
  pauses.request("a", "new", asked_s, signed_s, "accepted");
  const bool is_due = for_s > 0 && how != "takeover";
  CHECK(ids_in(pauses.run->follow_ups()) ==
        (is_due ? RetriedPauses::pauses_at({"db.claim"}, for_s) : kNoSentences));
  CHECK(pauses.named().untried_takeovers.size() == (is_due ? 1 : 0));
}

TEST_CASE("a takeover from one part says nothing about another part's step with that trigger") {
  Service service = slow_signers("[store], threshold: 1");
  service.seen.steps.clear();
  for (const auto& [sender, other] : {std::pair("api", "third"), std::pair("third", "api")}) {
    service.add("db.claim");
    for (Step& step : std::span(service.seen.steps).last(2)) {
      step.senders = {sender};
      step.other_senders = {other};
    }
  }
  Planned planned{service};
  Sentences ids;
  for (const Cell& cell : planned.state.cells) {
    if (cell.result.id.ends_with("/SIGSTOP/sender")) ids.push_back(cell.result.id);
  }
  REQUIRE(ids.size() == 2);
  RetriedPauses pauses(std::move(planned), ids);
  pauses.pause(0);
  pauses.request("a", "new", 120, 121, "accepted");
  pauses.unanswered_pause(1);
  CHECK(ids_in(pauses.run->follow_ups()) == Sentences{ids.back() + "/61000ms"});
}

TEST_CASE("a signer's replicated part is paused beyond a failover, if its objective allows that") {
  const std::string others = "[store, third], threshold: 1";
  const auto [quorum, kind, stated_ms, for_ms] =
      GENERATE_COPY(table<std::string, std::string, std::uint32_t, std::uint32_t>(
          {{"[api], threshold: 1", "one pod", 0, 61'000},
           {"[api], threshold: 1", "two pods", 0, 61'000},
           {"[api], threshold: 1", "one pod", 90'000, 90'000},
           {others, "Compose", 0, 20'000},
           {others, "Compose", 12'000, 12'000},
           {others, "two pods", 0, 20'000},
           {others, "two pods", 90'000, 20'000},
           {others, "one pod", 0, 14'625},
           {others, "one pod", 90'000, 14'625}}));
  CAPTURE(quorum, kind, stated_ms);
  Service service = slow_signers(quorum);
  edit_first_part(service, [is_container = kind == "Compose"](auto& target) {
    target.replicated = true;
    target.is_container = is_container;
  });
  if (kind == "two pods") service.seen.with_spare_instance = {"api"};
  RetriedPauses pauses(service, {"db.claim"}, 0);
  pauses.planned.scope.takeover_pause_ms = stated_ms;
  pauses.pause(0);
  const CellPlan plan = pauses.run->follow_ups();
  REQUIRE(plan.cells.size() == 1);
  CHECK(duration_ms(plan.cells.front().rules.at(0)) == for_ms);
}

TEST_CASE("a spare instance's pause at any time outlasts the outage that the file allows") {
  const auto [quorum, with_spare, is_long] = GENERATE(table<std::string, std::string, bool>(
      {{"[api, third], threshold: 2", "store", true},
       {"[api, third], threshold: 2", "api", false},
       {"[api, store], threshold: 2", "store", false}}));  // the judge excuses a member
  CAPTURE(quorum, with_spare);
  Service service = slow_signers(quorum);
  service.seen.with_spare_instance = {with_spare};
  Planned planned{service};
  const std::size_t cell = cells_named(planned.state, {"(any time)/SIGSTOP/store"}).at(0);
  CellRule& pause = planned.state.cells.at(cell).rules.front();
  CHECK(duration_ms(pause) == (is_long ? 20'000 : planned.scope.pause_ms));
}

TEST_CASE("a pass names a spare's pause that is shortened, or that may have hit an idle replica") {
  const auto [quorum, with_spare] = GENERATE(
      table<std::string, Sentences>({{"[api, store], threshold: 1", {}},
                                     {"[third], threshold: 1", {"api"}},
                                     {"[third], threshold: 1", {"store"}}}));  // it sends nothing
  const bool is_shortened = GENERATE(false, true), may_be_idle = lists(with_spare, "store");
  CAPTURE(quorum, with_spare, is_shortened);
  Service service = slow_signers(quorum, "9", is_shortened ? "{takeover_pause_ms: 500}" : "{}");
  service.seen.with_spare_instance = with_spare;
  RetriedPauses pauses(Planned{service}, {});
  pauses.planned.state.runs.pop_back();
  const Exploration named = pauses.named();
  CHECK(named.untried_takeovers ==
        (is_shortened || may_be_idle ? Sentences{"(any time)"} : kNoSentences));
  CHECK(mentions(named.not_planned, kShortened) == is_shortened);
  CHECK(mentions(named.not_planned, "the active replica of store") == may_be_idle);
}

TEST_CASE("only a pause at a call that idle replicas do not make is sure to hit the active one") {
  const std::string how = GENERATE("alone", "shared", "no pause", "poll", "own despite a poll");
  CAPTURE(how);
  Service service = slow_signers("[third], threshold: 1");
  service.seen.with_spare_instance = {"api"};
  for (Step& step : service.seen.steps) {
    if (how == "shared") step.senders = {"api", "store"};
    step.spared.pause = how == "no pause";
    if (how.ends_with("poll")) service.seen.background.push_back(step);
    step.own = how == "own despite a poll";
  }
  CHECK(mentions(service.plan().not_planned, "the active replica of api") ==
        (how != "alone" && how != "own despite a poll"));
}

TEST_CASE("a spare member's pause at any time outlasts the outage that the file allows") {
  const auto [more, for_ms] = GENERATE(table<std::string, std::uint32_t>(
      {{"", 20'000}, {"    explore: {takeover_pause_ms: 15000}\n", 15'000}}));
  const std::string id = GENERATE("(any time)/SIGSTOP/store", "(any time)/SIGSTOP/(leader)");
  std::string text = replaced(kSigners + more, "outage_ms: 2000", "outage_ms: 19500");
  text = replaced(text, "      taps:", "      leader: {command: [who]}\n      taps:");
  Planned planned{Service(text.c_str())};
  CellRule& pause = planned.state.cells.at(cells_named(planned.state, {id}).at(0)).rules.front();
  CHECK(duration_ms(pause) == for_ms);
  CHECK(mentions(planned.state.not_planned, kShortened) == !more.empty());
  CHECK(footprint_of(planned.service.file, planned.scope).at("kinds").at("SIGSTOP") >= for_ms);
  CHECK(planned.claims(planned.state).check_cells() == kNoSentences);
}

TEST_CASE("a spare member's pause counts as shortened only if one is due and cannot be as long") {
  const auto [more, is_shortened] = GENERATE(table<std::string, bool>(
      {{"{}", true}, {"{skip: [SIGSTOP]}", false}, {"{parts: [third]}", false}}));
  std::string text = replaced(kSigners, "outage_ms: 2000", "outage_ms: 900000");
  text = replaced(text, "[api, store, third], threshold: 2", "[api, store], threshold: 1");
  const Service service((text + "    explore: " + more + "\n").c_str());
  CHECK(mentions(service.plan().not_planned, kShortened) == is_shortened);
}

TEST_CASE("the client calls a Compose service directly if it has one container") {
  const auto [service, host, is_direct] =
      GENERATE(table<std::string, std::string, bool>({{"api", "api", true},
                                                      {"api", "proxy", false},
                                                      {"{name: api, replicas: 2}", "api", false},
                                                      {"{name: api, replica: 1}", "api", false}}));
  CAPTURE(service, host);
  std::string text = replaced(kPayouts, "command: [payout-api]", "service: " + service);
  text = replaced(text, "      parts:", "      compose: {file: compose.yaml}\n      parts:");
  Service stack = with_idle_standby();
  stack.file = Service(replaced(text, "127.0.0.1:5/", host + ":5/").c_str()).file;
  stack.workload = workload_cells(stack.file);
  RetriedPauses pauses(stack, {"db.claim"});
  pauses.unanswered_pause(0);
  CHECK(pauses.run->follow_ups().cells.empty() == is_direct);
  CHECK(pauses.named().untried_takeovers.empty() == is_direct);
}

TEST_CASE("a service that pays later gets a pause beyond a failover if a part may be a standby") {
  const std::string other = GENERATE("idle", "checked", "checked by chance", "worker", "database",
                                     "not behind a balancer");
  CAPTURE(other);
  Service service = with_idle_standby();
  service.seen.accepted_ms = Service().seen.accepted_ms;
  if (other == "not behind a balancer") service.workload.part_of_all_requests = "api";
  if (other == "worker") service.seen.steps.back().senders = {"store"};
  if (other == "database") service.seen.steps.front().receivers = {"store"};
  if (other == "checked by chance") {
    Step& check = service.seen.steps.emplace_back(step_of("db.health", StepKind::Request));
    check.senders.clear();
    check.incidental = true;
  }
  if (other == "checked") {
    Step& check = service.seen.background.emplace_back(step_of("db.health", StepKind::Request));
    check.senders.clear();
  }
  RetriedPauses pauses(service, {"db.insert"}, 0);
  pauses.unanswered_pause(0);
  const bool may_be_standby = other != "database" && other != "not behind a balancer";
  CHECK(ids_in(pauses.run->follow_ups()) ==
        (may_be_standby ? RetriedPauses::pauses_at({"db.insert"}, 81) : kNoSentences));
  CHECK(pauses.named().untried_takeovers.size() == (other == "not behind a balancer" ? 0 : 1));
}

TEST_CASE("the client calls a part directly if no other part is probed at the requests' address") {
  const auto [api_port, store_port, request, part] =
      GENERATE(table<int, int, std::string, std::string>(
          {{5, 3, R"(url: "http://localhost:5/")", "api"},
           {5, 3, R"(url: "http://127.0.0.1:4/")", "store"},  // through a tap
           {6, 3, R"(url: "http://127.0.0.1:5/")", ""},
           {5, 5, R"(url: "http://127.0.0.1:5/")", ""},
           {5, 3, R"(url: "http://127.0.0.1:5/", unix_socket: /run/balancer)", ""},
           {5, 6, R"(urls: ["http://127.0.0.1:5/", "http://127.0.0.1:6/"])", ""}}));
  const auto probed = [](int port) {
    return formatted(R"([m], ready: {tcp: "127.0.0.1:%d"})", port);
  };
  std::string text = replaced(kPayouts, "[payout-api]", probed(api_port));
  text = replaced(text, "[payout-store]", probed(store_port));
  text = replaced(text, R"(url: "http://127.0.0.1:5/")", request);
  CHECK(Service(text.c_str()).workload.part_of_all_requests == part);
  CHECK(Service(on_host(text, true).c_str()).workload.part_of_all_requests.empty());
}

TEST_CASE("each point without a takeover gets one pause beyond a failover") {
  const Sentences calls{"db.insert", "db.claim", "node.pay"};
  RetriedPauses pauses(with_idle_standby(), calls);
  for (const std::int64_t rule : {0, 1, 2}) pauses.unanswered_pause(rule);
  const CellPlan first = pauses.run->follow_ups();
  REQUIRE(ids_in(first) == RetriedPauses::pauses_at(calls, 81));
  Search(pauses.planned.state, pauses.planned.service.workload).add(first);
  CHECK(ids_in(pauses.run->follow_ups()) == kNoSentences);
  pauses.planned.add({});
  for (const std::int64_t rule : {3, 4}) pauses.unanswered_pause(rule);
  pauses.pause(5);
  pauses.request("a", "new", 599, 609, "");
  pauses.request("a", "retry", 609, 610, "accepted");
  CHECK(ids_in(pauses.run->follow_ups()) == kNoSentences);
  CHECK(pauses.named().untried_takeovers ==
        Sentences{"db.claim.answer.before", "db.insert.answer.before"});
}
