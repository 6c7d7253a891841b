// Shares that were lost and came back from backups: what proves it, and each lie about it.
#include <catch2/catch.hpp>

#include <utility>

#include "chaos/cluster/judge/restores.h"
#include "chaos/experiment/schedule.h"
#include "tests/unit/check_run.h"
#include "tests/unit/expected_finding.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kEnded = 1000, kGone = 1001, kRestored = 2000, kBack = 2500;

// Two signers, of which both sign, lost their shares at once; one payment was signed since.
struct Lost {
  History history;

  Lost() {
    editable_plan(history.experiment).signers = editable_plan(history.experiment).threshold = 2;
    for (const char* file : {"events.ndjson", "state/ledger-0.ndjson", "state/signer-0.ndjson",
                             "state/signer-1.ndjson"})
      history.sources.push_back({file, true, {}, 0});
    LedgerCommand made;
    made.command = "signed";
    made.outcome = "applied";
    made.txid = "paid";
    for (std::uint16_t i = 0; i < 2; ++i) {
      const std::string name = "signer-" + std::to_string(i);
      Journal journal;
      journal.signer = name;
      journal.source = static_cast<std::uint16_t>(2 + i);
      journal.heads = {"first", "before", name};
      made.journals.push_back({name, name, 3, 1});
      history.journals.push_back(journal);
      history.faults.push_back(fault_of(name));
      log_moment(name, "share_gone", kGone + i);
      log_moment(name, "share_restored", kRestored + i);
      ShareEvent share;
      share.signer = name;
      share.txid = "paid";
      share.journal_length = 3;
      share.t_us = kBack + 1;
      history.events.released.push_back(share);
    }
    Replica replica;
    replica.source = 1;
    replica.state = LedgerState{{}, 1, "", true, "", 1};
    replica.entries = {{{}, 1, "", {made}}};
    history.replicas = {replica};
  }

  static judge::FaultRecord fault_of(const std::string& victim) {
    judge::FaultRecord fault;
    fault.fault_id = 1;
    fault.role = "signer";
    fault.victim = victim;
    fault.point = "signer.process.at_time";
    fault.signal = "SIGKILL";
    fault.recover = "restored";
    fault.fired = fault.proven = fault.has_proof = true;
    fault.send_result = 0;
    fault.wtermsig = 9;
    fault.reaped_us = kEnded;
    fault.ready_us = kBack;
    return fault;
  }
  void log_moment(const std::string& name, const std::string& moment, std::int64_t t_us) {
    judge::FaultMoment logged;
    logged.t_us = t_us;
    logged.name = name;
    logged.moment = moment;
    logged.fault_id = 1;
    history.events.moments.push_back(logged);
  }
  judge::FaultMoment& logged_moment(std::size_t which) { return history.events.moments[which]; }
  LedgerCommand& payment() { return history.replicas[0].entries[0].commands[0]; }

  [[nodiscard]] judge::Reasons weighed() const {
    judge::Reasons out;
    weigh_lost_shares(history, out);
    return out;
  }
  // signer-0's proves nothing, and fails nobody by that alone.
  void unproven(const judge::Finding& why) const {
    CHECK(judge::test::is_finding(unrestored_share(history, history.faults[0]), why));
    CHECK(weighed().fail.empty());
    CHECK(describe_lost_shares(history).ends_with(", 1 SIGNS AGAIN"));
  }
  void fails(const judge::Finding& why) const {
    const judge::Reasons reasons = weighed();
    REQUIRE(reasons.fail.size() == 1);
    CHECK(judge::test::is_finding(reasons.fail.front(), why));
  }
};

// The first fault of the made run took signer-1's share, which it had again before it was back.
judge::test::Run run_with_lost_share() {
  judge::test::Run run;
  run.experiment.faults[0].recover.how = targets::RecoverHow::Restored;
  run.facts.schedule_hash = to_hex(experiment::draw_schedule(run.experiment).hash);
  run.line("faults.ndjson", {{"fault_id", 1}})["recover"] = "restored";
  const json who{{"fault_id", 1}, {"name", "signer-1"}};
  for (const auto& [moment, at_ms] :
       {std::pair{"share_gone", 12'600}, std::pair{"share_restored", 12'800}}) {
    json fields = who;
    fields["moment"] = moment;
    run.add_event(at_ms, "tool-0", "fault", fields);
  }
  return run;
}

TEST_CASE("shares are back when a payment is signed with them") {
  Lost run;
  for (const judge::FaultRecord& fault : run.history.faults)
    CHECK_FALSE(unrestored_share(run.history, fault));
  CHECK(run.weighed().fail.empty());
  CHECK(describe_lost_shares(run.history) ==
        "; 2 signers lost their shares at once and sign again");
  run.logged_moment(2).t_us = kRestored + 1;
  CHECK(describe_lost_shares(run.history) == "; 2 signers lost their shares and sign again");
  run.history.faults.pop_back();
  CHECK(describe_lost_shares(run.history) == "; signer-0 lost its share and signs again");
  run.history.faults[0].recover = "restart";
  run.history.events.moments.clear();
  CHECK_FALSE(unrestored_share(run.history, run.history.faults[0]));
  CHECK(describe_lost_shares(run.history).empty());
}

TEST_CASE("a loss or a return that the log does not tell proves nothing") {
  Lost run;
  SECTION("never gone") {
    run.logged_moment(0).fault_id = 2;
    run.unproven("share-loss-not-logged");
  }
  SECTION("gone while it lived") {
    run.logged_moment(0).t_us = kEnded - 1;
    run.unproven("share-loss-not-logged");
  }
  SECTION("another one came back") {
    run.logged_moment(1).name = "signer-1";
    run.unproven("share-restore-not-logged");
  }
  SECTION("restored before it was gone") {
    run.logged_moment(1).t_us = kGone - 1;
    run.unproven("share-restore-not-logged");
  }
  SECTION("restored when it served already") {
    run.logged_moment(1).t_us = kBack + 1;
    run.unproven("share-restore-not-logged");
  }
}

TEST_CASE("only a signature with a share that was released since shows that a signer signs") {
  Lost run;
  const judge::Finding none("restored-share-unused");
  SECTION("a share from before") {
    run.history.events.released[0].t_us = kEnded - 1;
    run.unproven(none);
  }
  SECTION("a share for another payment") {
    run.history.events.released[0].txid = "another";
    run.unproven(none);
  }
  SECTION("behind another record") {
    run.payment().journals[0].length = 2;
    run.unproven(none);
  }
  SECTION("of another journal") {
    run.payment().journals[0].head = "signer-1";
    run.unproven(none);
  }
  SECTION("one that the ledger refused") {
    run.payment().outcome = "refused";
    CHECK(judge::test::is_finding(unrestored_share(run.history, run.history.faults[0]), none));
  }
  SECTION("a journal that cannot be read") {
    run.history.sources[2].defects = {"torn"};
    run.unproven("restored-journal-unreadable");
  }
}

TEST_CASE("a signer that does not come back, or not to sign, fails the run") {
  Lost run;
  SECTION("away") {
    run.history.faults[0].ready_us.reset();
    run.history.faults[0].stays_away = "no backup";
    run.fails({"restored-never-back", {{"signer", "signer-0"}, {"why", "no backup"}}});
    run.history.interrupted = true;
    CHECK(run.weighed().fail.empty());
  }
  SECTION("asked in vain") {
    run.history.events.released.clear();
    run.history.faults.pop_back();
    SessionOpened session;
    session.t_us = kBack + 1;
    session.signers = {"signer-0", "signer-1"};
    run.history.events.opened = {session};
    run.fails("restored-does-not-sign");
  }
  SECTION("with a share that was gone") {
    run.history.events.released[0].t_us = kRestored - 1;
    run.fails({"signed-without-share", {{"signer", "signer-0"}}});
  }
}

TEST_CASE("a run in which a share came back passes, and with a lie about it does not") {
  judge::test::Run run = run_with_lost_share();
  SECTION("as it was") {
    const judge::Verdict verdict = run.judged();
    CHECK(verdict.reasons.empty());
    CHECK(verdict.headline.find("; signer-1 lost its share and signs again") != std::string::npos);
  }
  SECTION("it was never gone") {
    run.event({{"moment", "share_gone"}})["moment"] = "sent";
    CHECK(run.judged().verdict == judge::VerdictKind::Inconclusive);
  }
  SECTION("it came back when it served already") {
    run.event({{"moment", "share_restored"}})["t_us"] = run.event({{"moment", "sent"}})["t_us"];
    CHECK(run.judged().verdict == judge::VerdictKind::Inconclusive);
  }
  SECTION("its signer tells the loss itself") {
    run.event({{"moment", "share_gone"}})["process"] = "signer-1";
    CHECK(run.judged().verdict != judge::VerdictKind::Pass);
  }
}

}  // namespace
}  // namespace roulette::chaos::cluster
