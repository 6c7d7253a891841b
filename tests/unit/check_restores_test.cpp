// A signer that lost everything: what shows that it is back, and what gives it away.
#include <catch2/catch.hpp>

#include "chaos/cluster/judge/restores.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kRestoredBack = 1000;

std::vector<std::string> heads(const std::string& of, std::size_t count) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < count; ++i) out.push_back(of + std::to_string(i));
  return out;
}

// Two of three sign. signer-1 was killed and lost everything; it is back at kBack with share epoch
// 2, and in one signature since.
struct Drilled {
  History history;

  Drilled() {
    editable_plan(history.experiment).signers = 3;
    editable_plan(history.experiment).threshold = 2;
    for (const char* file : {"events.ndjson", "state/ledger-0.ndjson", "state/signer-0.ndjson",
                             "state/signer-1.ndjson", "state/signer-2.ndjson"})
      history.sources.push_back({file, true, {}, 0});
    judge::FaultRecord fault;
    fault.fault_id = 1;
    fault.role = "signer";
    fault.victim = "signer-1";
    fault.point = "signer.process.at_time";
    fault.signal = "SIGKILL";
    fault.recover = "renewed";
    fault.fired = fault.proven = fault.has_proof = true;
    fault.send_result = 0;
    fault.wtermsig = 9;
    fault.restarted_us = 500;
    fault.ready_us = kRestoredBack;
    history.faults = {fault};
    for (std::uint16_t i = 0; i < 3; ++i) {
      Journal journal;
      journal.signer = "signer-" + std::to_string(i);
      journal.source = static_cast<std::uint16_t>(2 + i);
      journal.heads = scratch::stored(heads(journal.signer + " ", 9));
      history.journals.push_back(journal);
      history.shares.push_back({journal.signer, {{1, 1}, {5, 2}}, false, 0});
    }
    history.shares[1] = {"signer-1", {{1, 2}}, true, 1};
    Replica replica;
    replica.name = "ledger-0";
    replica.source = 1;
    replica.state = LedgerState{{}, 1, "", true, "", 1};
    LedgerCommand made;
    made.command = "signed";
    made.outcome = "applied";
    made.journals = {reported_head(1, 4, 2), reported_head(2, 7, 2)};
    replica.entries = {{{}, 1, "", {made}}};
    history.replicas = {replica};
  }
  [[nodiscard]] JournalHead reported_head(std::size_t signer, std::uint64_t length,
                                          std::uint64_t epoch) const {
    return {history.journals[signer].signer, history.journals[signer].heads[length - 1], length,
            epoch};
  }
  [[nodiscard]] judge::Reasons weighed() const {
    judge::Reasons out;
    weigh_restores(history, out);
    return out;
  }
  void fails(const judge::Finding& why) const {
    const judge::Reasons reasons = weighed();
    REQUIRE_FALSE(reasons.fail.empty());
    CHECK(judge::test::is_finding(reasons.fail.front(), why));
  }
};

TEST_CASE("a signer is back when a payment is signed with its new share") {
  const Drilled run;
  CHECK(run.weighed().fail.empty());
  CHECK(run.weighed().inconclusive.empty());
  CHECK(describe_restores(run.history) == "; signer-1 lost everything and signed 1 payment since");
}

TEST_CASE("a signer that never came back, or with what it had, fails its drill") {
  Drilled run;
  SECTION("never") {
    run.history.faults[0].ready_us.reset();
    run.history.faults[0].stays_away = "no quorum";
    run.fails({"renewed-never-back", {{"signer", "signer-1"}, {"why", "no quorum"}}});
  }
  SECTION("an old journal") {
    run.history.shares[1].founded = false;
    run.fails("renewed-journal-not-derived");
  }
  SECTION("an old share") {
    run.history.shares[1].epochs = {{1, 1}};
    run.fails({"renewed-with-old-epoch", {{"epoch", 1}}});
  }
  SECTION("a share that does not fit: it was asked, and is in no signature") {
    run.history.replicas[0].entries[0].commands[0].journals.erase(
        run.history.replicas[0].entries[0].commands[0].journals.begin());
    SessionOpened session;
    session.t_us = kRestoredBack + 1;
    session.signers = {"signer-1", "signer-2"};
    run.history.events.opened = {session};
    run.fails("renewed-does-not-sign");
  }
}

TEST_CASE("a head that the new journal does not have shows no signature of it") {
  Drilled run;
  run.history.replicas[0].entries[0].commands[0].journals[0].head = "before 3";
  CHECK(run.weighed().fail.empty());
  REQUIRE(run.weighed().inconclusive.size() == 1);
  CHECK(run.weighed().inconclusive[0].code == "renewed-not-asked");
}

TEST_CASE("old shares that sign, or stay behind, after the return fail the drill") {
  Drilled run;
  SECTION("a signer that did not go over") {
    run.history.shares[2].epochs = {{1, 1}};
    run.fails({"signer-kept-old-epoch", {{"signer", "signer-2"}, {"epoch", 2}}});
  }
  SECTION("a share from before") {
    ShareEvent share;
    share.signer = "signer-0";
    share.journal_length = 4;
    share.t_us = kRestoredBack - 1;
    run.history.events.released = {share};
    CHECK(run.weighed().fail.empty());
    run.history.events.released[0].t_us = kRestoredBack;
    run.fails({"signed-with-old-epoch",
               {{"signer", "signer-0"}, {"old_epoch", 1}, {"renewed", "signer-1"}, {"epoch", 2}}});
  }
}

TEST_CASE("a drill that was broken off, or did not fire, is no failure of the signer") {
  Drilled broken_off;
  broken_off.history.faults[0].ready_us.reset();
  broken_off.history.interrupted = true;
  CHECK(broken_off.weighed().fail.empty());
  Drilled not_fired;
  not_fired.history.faults[0].ready_us.reset();
  not_fired.history.faults[0].fired = false;
  CHECK(not_fired.weighed().fail.empty());
}

TEST_CASE("between two share epochs nobody signs with the other one's signers") {
  Drilled run;
  run.history.gone_over = {{{}, "signer-0", 2}, {{}, "coordinator-0", 3}};
  run.history.gone_over[0].t_us = 10;
  run.history.gone_over[1].t_us = 20;
  CHECK(epoch_at(run.history, "signer-0", 9) == 0);
  CHECK(epoch_at(run.history, "signer-0", 10) == 2);
  CHECK(epoch_at(run.history, "coordinator-0", 30) == 3);
  CHECK(epoch_at(run.history, "signer-1", 30) == 0);
}

}  // namespace
}  // namespace roulette::chaos::cluster
