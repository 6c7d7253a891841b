// The steps of an operation, worked out from records that are written by hand here.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/words.h"
#include "chaos/explore/cell_drafts.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/explore/plan.h"
#include "chaos/view/exploration/diagram.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::explore {
namespace {

using Catch::Matchers::Contains;
using Lines = std::vector<std::string>;

Observation read_back(const Observation& observation) {
  Exploration written;
  written.observation = observation;
  return parse_exploration(exploration_json(written), "explore.json").value().observation;
}

constexpr const char* kFile = R"(
title: Payouts
description: A test.
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain: {rpc: "http://127.0.0.1:18443", cookie: cookie}
      parts:
        api: {command: [api]}
      taps:
        node: {listen: "127.0.0.1:18500", to: "127.0.0.1:18443"}
        db: {listen: "127.0.0.1:5433", to: "127.0.0.1:5432", points: {claim: {contains: SKIP}}}
      payment:
        request:
          url: "http://127.0.0.1:8080/"
          body: {id: "{id}", to: "{address}", btc: "{amount_btc}"}
    workload: {clients: 1, rate_per_s: 0, duration_s: 20}
)";

// The records of a run. Each pass takes a millisecond.
class ObservedRun {
 public:
  ObservedRun() { std::filesystem::create_directory(folder_ / "state"); }

  void wait(int ms) { now_us += ms * 1000; }
  void add(const char* record, json fields) {
    wait(1);
    fields.update({{"record", record}, {"t_us", now_us}});
    lines_.push_back(fields.dump());
  }
  void message(const std::string& tap, const std::string& names, bool answer,
               const json& more = json::object()) {
    json fields{{"tap", tap},          {"names", split_at(names, ',')},
                {"answer", answer},    {"aliases", json::array()},
                {"link", 1},           {"txid", ""},
                {"broadcasts", false}, {"sender", "api"}};
    fields.update(more);
    add("message", fields);
  }
  void exchange(const std::string& tap, const std::string& names,
                const json& more = json::object()) {
    message(tap, names, false, more);
    message(tap, names, true, more);
  }
  void broadcast() {
    message("node", "submit", false, {{"broadcasts", true}});
    message("node", "submit", true);
  }
  void fsync(const std::string& path, const std::string& part = "api") {
    add("call", {{"part", part}, {"call", "fsync"}, {"thread", 1}, {"paths", {path}}});
  }
  void send(int port, int received, bool tapped = false) {
    add("call", {{"part", "api"},
                 {"call", "send"},
                 {"thread", 1},
                 {"port", port},
                 {"ports", {port, 40000}},
                 {"serves", port == 8080},
                 {"client", port == 8080},
                 {"tapped", tapped},
                 {"received", received}});
  }
  void period(const char* record, const std::function<void()>& body) {
    const std::int64_t from_us = now_us;
    wait(1);
    body();
    json fields = std::exchange(marks, json::object());
    fields["from_us"] = from_us;
    add(record, fields);
  }

  // Four operations between two idle periods, in which `poll` runs ten times.
  Result<Observation> observe(
      const std::function<void(int)>& operation, const std::function<void()>& poll = [] {}) {
    const auto idle = [&] {
      for (int i = 0; i < 10; ++i) {
        poll();
        wait(200);
      }
    };
    period("idle", idle);
    for (int n = 0; n < 4; ++n) period("operation", [&] { operation(n); });
    period("idle", idle);
    add("end", json::object());
    lines_.insert(lines_.begin(), R"({"format":"roulette-observed","version":1})");
    write("state/observed.ndjson", lines_);
    const experiment::Experiment file = experiment::parse_experiment(text, "file").value();
    return read_observation(folder_.path(), file, shape.value_or(workload_cells(file).operation));
  }
  void write(const std::string& name, const Lines& lines) const {
    std::ofstream file(folder_ / name);
    for (const std::string& line : lines) file << line << "\n";
  }
  [[nodiscard]] std::string path() const { return folder_.path(); }

  std::optional<OperationShape> shape;  // instead of that of payments
  std::string text = kFile;
  std::int64_t now_us = 1'000'000;
  json marks = json::object();  // of the present period

 private:
  runtime::test::TemporaryFolder folder_;
  Lines lines_;
};

// "POINT #OCCURRENCE after ANCHOR !", for the points that contain `part`.
Lines described(const std::vector<Step>& steps, const std::string& part = "") {
  Lines lines;
  for (const Step& step : steps) {
    if (step.point.find(part) == std::string::npos) continue;
    lines.push_back(
        step.point + (step.occurrence > 1 ? " #" + std::to_string(step.occurrence) : "") +
        (step.after.empty() ? "" : " after " + step.after) + (step.irreversible ? " !" : ""));
  }
  return lines;
}

TEST_CASE("a repeated step is selected by the nearest step that an operation passes once") {
  ObservedRun run;
  const auto seen = run.observe([&](int) {
    run.exchange("db", "commit");
    run.fsync("/data/books.sqlite3-wal");
    run.exchange("db", "commit");
    run.exchange("db", "commit");
    run.send(18500, 0, true);
    run.broadcast();
  });
  const std::string sync = "api.fsync(books.sqlite3-wal)";
  CHECK(described(seen.value().steps) ==
        Lines{"db.commit.request.before", "db.commit.answer.before", sync + ".before",
              sync + ".after", "db.commit.request.before after " + sync + ".before",
              "db.commit.answer.before after " + sync + ".before",
              "db.commit.request.before #2 after " + sync + ".before",
              "db.commit.answer.before #2 after " + sync + ".before",
              "node.submit.request.before !", "node.submit.answer.before !"});
  CHECK(seen->background.empty());
}

TEST_CASE("a commit of an operation is a step although a polling worker commits too") {
  ObservedRun run;
  const auto poll = [&] {
    run.exchange("db", "select.jobs");
    run.exchange("db", "commit");
  };
  const auto seen = run.observe(
      [&](int n) {
        for (int i = 0; i <= n; ++i) {
          run.wait(200);
          poll();
        }
        run.broadcast();
        run.exchange("db", "update.jobs");
        run.wait(n == 2 ? 120 : 0);  // the machine stalls
        run.exchange("db", "commit");
      },
      poll);
  CHECK(described(seen.value().steps, ".answer") ==
        Lines{"node.submit.answer.before !", "db.update.jobs.answer.before",
              "db.commit.answer.before after db.update.jobs.answer.before"});
  CHECK(described(seen->background, ".answer") ==
        Lines{"db.select.jobs.answer.before", "db.commit.answer.before"});
  CHECK(seen->longest_gap_ms >= 200);
}

TEST_CASE("a heartbeat and its fsync are not steps, however often they fall into an operation") {
  ObservedRun run;
  const json to_db{{"receiver", "postgres"}};
  const auto write = [&](const std::string& name) {
    run.message("db", name, false, to_db);
    run.fsync("/db/wal/0001", "postgres");
    run.message("db", name, true, to_db);
  };
  const auto heartbeats = [&](int count) {
    for (int i = 0; i < count; ++i) {
      run.wait(60);
      write("update.lease");
    }
  };
  const auto seen = run.observe(
      [&](int n) {
        heartbeats(3 + n);
        write("insert.jobs");
        if (n == 1) write("update.lease");  // prompt by chance
        heartbeats(5);
        run.broadcast();
        heartbeats(2);
      },
      [&] { write("update.lease"); });
  const std::string after = " after db.insert.jobs.request.before";
  CHECK(described(seen.value().steps) ==
        Lines{"db.insert.jobs.request.before", "postgres.fsync(wal/*).before" + after,
              "postgres.fsync(wal/*).after" + after, "db.insert.jobs.answer.before",
              "node.submit.request.before !", "node.submit.answer.before !"});
}

TEST_CASE("a confirmation poll keeps its first passes, and the write after it") {
  ObservedRun run;
  const auto seen = run.observe([&](int n) {
    run.broadcast();
    for (int i = 0; i < 5 + n; ++i) {
      run.wait(100);
      run.exchange("node", "look");
      run.exchange("db", "commit");
    }
    run.exchange("db", "update.jobs");
    run.exchange("db", "commit");
  });
  const std::string after = " after node.submit.answer.before";
  CHECK(described(seen.value().steps, "commit.answer") ==
        Lines{"db.commit.answer.before" + after, "db.commit.answer.before #2" + after,
              "db.commit.answer.before after db.update.jobs.answer.before"});
}

TEST_CASE("a step that races with a possible anchor is kept, with an earlier anchor") {
  ObservedRun run;
  const auto seen = run.observe([&](int n) {
    run.exchange("db", "insert.jobs");
    run.exchange("db", "commit");
    if (n % 2 == 0) run.broadcast();
    run.exchange("db", "commit");
    if (n % 2 == 1) run.broadcast();
  });
  CHECK(described(seen.value().steps, "commit.answer") ==
        Lines{"db.commit.answer.before after db.insert.jobs.answer.before",
              "db.commit.answer.before #2 after db.insert.jobs.answer.before"});
}

TEST_CASE("what the tool's own status questions cause is not a step") {
  ObservedRun run;
  const auto seen = run.observe([&](int n) {
    run.broadcast();
    run.send(8080, 10);                            // headers
    run.send(8080, 10);                            // body
    if (n < 2) run.exchange("db", "select.jobs");  // the load's own poll
    run.period("status", [&] {
      run.exchange("db", "select.jobs");
      run.send(8080, 20);
    });
  });
  const std::string after = " after node.submit.answer.before";
  CHECK(described(seen.value().steps) ==
        Lines{"node.submit.request.before !", "node.submit.answer.before !",
              "api.send(8080).before" + after, "api.send(8080).after #2" + after});
  CHECK(seen->background.empty());
  CHECK_THAT(seen->blind_spots.at(0), Contains("db.select.jobs.answer.before"));
}

TEST_CASE("without a tap, the broadcast is the send after which the node had the transaction") {
  ObservedRun run;
  int received = 0;
  const auto ask_node = [&] { run.send(18443, ++received); };
  const auto seen = run.observe(
      [&](int) {
        run.wait(300);
        ask_node();
        run.wait(10);
        ask_node();
        run.wait(10);
        run.marks = {{"absent_us", run.now_us - 5000}, {"seen_us", run.now_us}};
        ask_node();
      },
      ask_node);
  CHECK(described(seen.value().steps, ".before") == Lines{"api.send(18443).before",
                                                          "api.send(18443).before #2 !",
                                                          "api.send(18443).before #3"});
}

TEST_CASE("a message has the user's name, or else its most specific name that recurs") {
  ObservedRun run;
  const auto seen = run.observe([&](int n) {
    run.message("db", "select.jobs,claim", false);
    run.message("db", "insert.jobs,autocommit", true);
    run.message("node", "get,GET /tx/" + std::string(1, static_cast<char>('a' + n)), false);
    if (n == 1) run.message("db", "vacuum", false, {{"aliases", {"sql"}}});
  });
  CHECK(described(seen.value().steps) == Lines{"db.claim.request.before",
                                               "db.insert.jobs.answer.before",
                                               "node.get.request.before"});
  CHECK(described(seen->background) == Lines{"db.vacuum.request.before"});
  CHECK(seen->background.at(0).spared.kill == KillSpared::No);  // a rare write is tried too
}

TEST_CASE("a file pattern has no segment number and no random part") {
  CHECK(file_pattern("/db/pg_wal/000000010000000000000001") == "pg_wal/*");
  CHECK(file_pattern("/r/appendonly.aof.12.incr.aof") == "appendonly.aof.*.incr.aof");
  CHECK(file_pattern("/data/a (1)[x].json") == "a*x*.json");
  ObservedRun run;
  const Lines names{"tmpqwerty", "tmpasdfgh", "tmp12zz7k", "tmpzxcvbn"};
  const auto seen = run.observe(
      [&](int n) { run.fsync("/state/" + names.at(static_cast<std::size_t>(n)) + ".new"); });
  CHECK(described(seen.value().steps, ".before") == Lines{"api.fsync(state/*.new).before"});
}

TEST_CASE("replicas are collected, and a call that only some operations make is background") {
  ObservedRun run;
  const auto seen = run.observe([&](int n) {
    const std::string replica = n % 2 == 0 ? "a" : "b";
    run.message("db", "insert.jobs", false, {{"sender", replica}, {"receiver", "postgres"}});
    run.fsync("/data/journal", replica);
  });
  REQUIRE(seen.value().steps.size() == 1);
  CHECK(seen->steps[0].senders == Lines{"a", "b"});
  CHECK(seen->steps[0].receivers == Lines{"postgres"});
  CHECK(described(seen->background, ".before") ==
        Lines{"a.fsync(journal).before", "b.fsync(journal).before"});
  CHECK(std::ranges::all_of(seen->background, &Step::some_operations));
}

TEST_CASE("every step is kept") {
  ObservedRun run;
  const auto seen = run.observe([&](int) {
    for (int i = 0; i < 150; ++i) run.exchange("db", "commit");
    run.broadcast();
  });
  CHECK(seen.value().steps.size() == 302);
  CHECK(seen->steps.back().irreversible);
  CHECK(seen->blind_spots.empty());
}

// ---- following and folding ----

json sql(const char* access, bool own = false, const char* sender = "api") {
  return {{"access", access}, {"own", own}, {"sender", sender}, {"receiver", "postgres"}};
}

Lines points_where(const Observation& seen, const std::function<bool(const Step&)>& test) {
  Lines out;
  for (const Step& step : seen.steps) {
    if (test(step)) out.push_back(step.point);
  }
  return out;
}

Lines killed_points(const Observation& seen) {
  return points_where(seen, [](const Step& step) { return step.spared.kill == KillSpared::No; });
}

TEST_CASE("a claim with the name of a poll is a hand-over, and is aimed at its own message") {
  ObservedRun run;
  const auto poll = [&] { run.exchange("db", "update.jobs", sql("writes")); };
  const auto seen = run.observe(
      [&](int n) {
        for (int i = 0; i <= n; ++i) {
          run.wait(200);
          poll();
        }
        run.wait(200);
        run.message("db", "update.jobs", false, sql("writes"));
        run.message("db", "update.jobs", true, sql("writes", true));
        run.wait(150);
        run.broadcast();
      },
      poll);
  const auto claim = std::ranges::find_if(seen.value().steps, &Step::own);
  REQUIRE(claim != seen->steps.end());
  CHECK(trigger_of(*claim) == CellTrigger{"db.update.jobs.answer.before", "", 1, true});
  CHECK((claim->hand_over && claim->spared.kill == KillSpared::No && !claim->spared.pause));
}

TEST_CASE("reads and the statements of an open transaction are one crash state") {
  ObservedRun run;
  const auto seen = run.observe([&](int) {
    run.exchange("db", "select.limits", sql("reads"));
    run.exchange("db", "begin", sql("reads-in-transaction"));
    run.exchange("db", "insert.jobs", sql("uncommitted", true));
    run.message("db", "commit", false, sql("commits", true));
    run.fsync("/db/wal/0001", "postgres");
    run.message("db", "commit", true, sql("commits", true));
    run.exchange("node", "listunspent");
    run.broadcast();
  });
  CHECK(killed_points(seen.value()) == Lines{"db.commit.request.before", "db.commit.answer.before",
                                             "node.submit.request.before",
                                             "node.submit.answer.before"});
  const auto is_paused = [](const Step& step) { return is_wait(step) && !step.spared.pause; };
  CHECK(points_where(*seen, is_paused) ==
        Lines{"db.select.limits.answer.before", "db.insert.jobs.answer.before",
              "db.commit.answer.before", "node.listunspent.answer.before",
              "node.submit.answer.before"});
  CHECK(read_back(*seen) == *seen);
}

TEST_CASE("a transaction with several writes loses its last one") {
  ObservedRun run;
  const auto seen = run.observe([&](int) {
    run.exchange("db", "insert.alone", sql("uncommitted", true));
    run.exchange("db", "commit", sql("commits", true));
    for (const char* name : {"insert.orders", "insert.entries", "insert.jobs"})
      run.exchange("db", name, sql("uncommitted", true));
    run.exchange("db", "select.limits", sql("reads-in-transaction"));
    run.exchange("db", "commit", sql("commits", true));
    run.broadcast();
  });
  const auto is_lost_write = [](const Step& step) {
    return step.kind == StepKind::Request && step.point.starts_with("db.insert") &&
           !step.spared.loss;
  };
  CHECK(points_where(seen.value(), is_lost_write) == Lines{"db.insert.jobs.request.before"});
}

TEST_CASE("a write to a file separates two crash states, although it is never synced") {
  ObservedRun run;
  const bool writes = GENERATE(false, true);
  const auto seen = run.observe([&](int) {
    run.exchange("db", "select.limits", sql("reads"));
    run.add("call", {{"part", "api"},
                     {"call", "send"},
                     {"thread", 1},
                     {"port", 5432},
                     {"ports", {5432, 40000}},
                     {"serves", false},
                     {"tapped", true},
                     {"follows_write", writes}});
    run.exchange("node", "listunspent");
    run.broadcast();
  });
  Lines expected{"node.submit.request.before", "node.submit.answer.before"};
  if (writes) expected.insert(expected.begin(), "node.listunspent.request.before");
  CHECK(killed_points(seen.value()) == expected);
  CHECK(read_back(*seen) == *seen);
}

TEST_CASE("a part is killed between its write to a file and the file's rename") {
  ObservedRun run;
  const bool writes = GENERATE(false, true);
  const auto seen = run.observe([&](int) {
    run.fsync("/data/log");
    run.add("call", {{"part", "api"},
                     {"call", "rename"},
                     {"thread", 1},
                     {"paths", {"/data/state.new", "/data/state"}},
                     {"follows_write", writes}});
    run.fsync("/data");
    run.broadcast();
  });
  const auto is_before_rename = [](const std::string& point) {
    return point.starts_with("api.rename") && point.ends_with(".before");
  };
  CHECK(std::ranges::any_of(killed_points(seen.value()), is_before_rename) == writes);
}

TEST_CASE("traffic that cannot be read is not folded") {
  ObservedRun run;
  const auto seen = run.observe([&](int) {
    for (int i = 0; i < 10; ++i) run.exchange("db", "tls.data");
    run.broadcast();
  });
  CHECK(points_where(seen.value(), [](const Step& step) {
          return step.spared == Spared{};
        }).size() == 22);
}

TEST_CASE("two parts that pass one point in every operation have a step each") {
  ObservedRun run;
  const auto seen = run.observe([&](int n) {
    for (const bool is_api : {n % 2 == 0, n % 2 == 1})
      run.message("db", "commit", true, sql("commits", false, is_api ? "api" : "worker"));
  });
  REQUIRE(seen.value().steps.size() == 2);
  for (const Step& step : seen->steps) {
    CHECK(step.senders.size() == 1);
    CHECK(step.other_senders == Lines{step.senders.at(0) == "api" ? "worker" : "api"});
  }
}

TEST_CASE("a call that spends is irreversible, also in the background") {
  ObservedRun run;
  const auto seen =
      run.observe([&](int) { run.broadcast(); }, [&] { run.exchange("node", "bumpfee"); });
  CHECK(described(seen.value().background) ==
        Lines{"node.bumpfee.request.before !", "node.bumpfee.answer.before !"});
}

// Three processes. The first queues a job, and only then stores the job's id.
void gateway_payout(ObservedRun& run, int scale) {
  const auto read = [&](const char* sender, int count) {
    for (int i = 0; i < count * scale; ++i)
      run.exchange("db", std::string("select.") + sender + std::to_string(i % 7),
                   sql("reads", false, sender));
  };
  const auto store = [&](const char* sender, const char* statement, int reads) {
    run.exchange("db", "begin", sql("reads-in-transaction", false, sender));
    for (int i = 0; i < reads; ++i)
      run.exchange("db", "select.accounts", sql("reads-in-transaction", false, sender));
    run.exchange("db", statement, sql("uncommitted", true, sender));
    run.exchange("db", "commit", sql("commits", true, sender));
  };
  read("api", 20);
  store("api", "insert.payouts", 1);
  run.exchange("queue", "rpush", {{"access", "writes"}, {"own", true}});
  run.exchange("db", "update.jobs", sql("writes", true));
  run.send(8080, 1);
  run.marks["answered_us"] = run.now_us;
  run.message("queue", "brpop", true, {{"access", "writes"}, {"own", true}, {"sender", "worker"}});
  for (int i = 0; i < 8 * scale; ++i) store("worker", "insert.ledger", 12);
  read("worker", 40);
  run.message("db", "select.payouts", true, sql("reads", true, "payer"));
  read("payer", 100);
  run.exchange("db", "update.payouts", sql("writes", true, "payer"));
  run.exchange("node", "sendrawtransaction", {{"sender", "payer"}, {"broadcasts", true}});
  run.exchange("db", "update.payouts", sql("writes", true, "payer"));
  read("payer", 62);
}

TEST_CASE("a gateway with hundreds of steps gets a small plan that kills it after it queues") {
  const int scale = GENERATE(1, 10);
  ObservedRun run;
  run.text.insert(run.text.find("      taps:"),
                  "        worker: {command: [w]}\n        payer: {command: [p]}\n"
                  "        postgres: {command: [d]}\n");
  run.text.insert(run.text.find("      payment:"),
                  "        queue: {listen: \"127.0.0.1:6380\", to: \"127.0.0.1:6379\"}\n");
  const Observation seen = run.observe([&](int) { gateway_payout(run, scale); }).value();
  CHECK(std::ssize(seen.steps) >= 680 * scale);
  const experiment::Experiment file = experiment::parse_experiment(run.text, "file").value();
  experiment::ExploreScope scope = experiment::explore_scope(file).value();
  // The limit below is for the other kinds.
  for (const char* kind :
       {"error-answer", "reject-broadcast", "overtake", "confirm", "rolling-restart"})
    std::erase(scope.kinds, kind);
  const std::vector<Cell> cells = plan_cells(file, scope, workload_cells(file), seen).cells;
  const auto queues = std::ranges::find(seen.steps, "queue.rpush.request.before", &Step::point);
  REQUIRE(queues != seen.steps.end());
  CHECK((queues->spared.loss && !queues->spared.change));  // it gets an error, and is overtaken
  CHECK(cells.size() <= 120);
  CHECK(std::ranges::none_of(cells, [](const Cell& cell) { return cell.rules.empty(); }));
  for (const std::string kind : {"SIGKILL", "SIGTERM"}) {
    const auto cell = std::ranges::find(cells, "queue.rpush.answer.before/" + kind + "/sender",
                                        [](const Cell& one) { return one.result.id; });
    REQUIRE(cell != cells.end());
    CHECK((cell->danger > kAtPromise) == (kind == "SIGKILL"));
    CHECK(cell->danger > kUnlikely);
  }
}

TEST_CASE("pods have a spare instance unless the run counted only those that one fault hits") {
  const auto [pods, count, has_spare] =
      GENERATE(table<std::string, int, bool>({{"selector: app=api", 2, true},
                                              {"selector: app=api", 1, false},
                                              {"selector: app=api", 0, true},
                                              {"selector: app=api, victims: 2", 2, false},
                                              {"pod: api-0", 0, false}}));
  CAPTURE(pods, count);
  ObservedRun run;
  run.text.insert(run.text.find("      taps:"), "        worker: {pods: {namespace: pay, " + pods +
                                                    "}}\n"
                                                    "      kubernetes: {context: test}\n");
  run.text += "    blast_radius: {pods: 2}\n";
  run.add("instances", {{"part", "worker"}, {"count", count}});
  const Observation seen = run.observe([&](int) { run.broadcast(); }).value();
  CHECK(seen.with_spare_instance == (has_spare ? Lines{"worker"} : Lines{}));
  CHECK(read_back(seen) == seen);
}

TEST_CASE("a recording that was cut short, or is malformed, gives no observation") {
  ObservedRun cut;
  CHECK_FALSE(cut.observe([&](int n) { cut.add(n == 3 ? "limit" : "other", json::object()); }));
  ObservedRun malformed;
  const auto seen = malformed.observe([&](int) { malformed.add("message", json::object()); });
  REQUIRE_FALSE(seen);
  CHECK_THAT(seen.error().message, Contains("observed.ndjson:3"));
}

TEST_CASE(
    "where the workload knows nothing else, the last messages before a response are its effect") {
  ObservedRun run;
  run.shape.emplace();
  const auto seen = run.observe([&](int) {
    run.exchange("db", "read");
    run.exchange("db", "write");
    run.marks["answered_us"] = run.now_us;
    run.exchange("db", "tidy");
  });
  Lines irreversible;
  for (const Step& step : seen.value().steps) {
    if (step.irreversible) irreversible.push_back(step.point);
  }
  CHECK(irreversible == Lines{"db.write.request.before", "db.write.answer.before"});
}

TEST_CASE("a recovery has each point once, from the restart to the next new operation") {
  const ObservedRun run;
  const auto at = [](int t_us, const char* method, bool answer, bool failed = false) {
    return json{{"record", "message"}, {"t_us", t_us},     {"tap", "node"},
                {"method", method},    {"answer", answer}, {"failed", failed}}
        .dump();
  };
  run.write("experiment.yaml", {kFile});
  run.write("faults.ndjson", {R"({"rule":0,"restarted_us":null,"ready_us":null})",
                              R"({"rule":1,"restarted_us":100,"ready_us":200})"});
  run.write("history.ndjson", {R"({"intent":"new","t_us":150})", R"({"intent":"retry","t_us":210})",
                               R"({"intent":"new","t_us":300})"});
  run.write("state/taps.ndjson",
            {at(90, "early", false), at(110, "look", false), at(120, "look", true, true),
             at(220, "look", false), at(230, "submit", true), at(310, "late", false)});
  CHECK(described(read_recovery(run.path(), 1).value()) ==
        Lines{"node.look.request.before", "node.submit.answer.before"});
  CHECK(read_recovery(run.path(), 0).value().empty());
}

TEST_CASE("an observation is drawn, and survives its JSON form") {
  ObservedRun run;
  const Observation seen = run.observe([&](int) {
                                run.fsync("/data/journal");
                                run.broadcast();
                                run.send(8080, 1);
                              })
                               .value();
  CHECK(view::diagram_text(seen) ==
        "          (client)    api         node\n"
        "    2 ms  |           *           |  api.fsync(journal) (hand-over)\n"
        "    3 ms  |           |==========>|  node.submit.request IRREVERSIBLE\n"
        "    4 ms  |           |<==========|  node.submit.answer IRREVERSIBLE\n"
        "    5 ms  |<----------|           |  api.send(8080) (hand-over)\n");
  CHECK_THAT(view::diagram_svg(seen), Contains(">node.submit.answer IRREVERSIBLE</text>"));
  CHECK(read_back(seen) == seen);
}

TEST_CASE("names stay text in a diagram, which is never wider than 100 columns") {
  const std::string name = "<b>\x1b[2J\n" + std::string(200, 'x');
  Observation seen;
  seen.blind_spots = {name + " " + name};
  for (int i = 0; i < 30; ++i) {
    Step& step = seen.steps.emplace_back();
    step.point = name + ".request.before";
    step.via = std::to_string(i) + name;
    step.irreversible = true;
  }
  const std::string text = view::diagram_text(seen);
  CHECK(text.find('\x1b') == std::string::npos);
  for (const std::string& line : split_at(text, '\n')) CHECK(line.size() <= 100);
  CHECK_THAT(view::diagram_svg(seen), !Contains("<b>") && Contains("&lt;b"));
}

}  // namespace
}  // namespace roulette::chaos::explore
