// A signer whose disk was put back is kept from signing, in the middle of a story, and no other.
#include "tests/sim/sim_check.h"

namespace roulette::chaos::cluster::sim {
namespace {

StoryOptions with_records_taken(std::uint16_t signer, std::uint32_t kept, Duration at) {
  StoryOptions options;
  options.bound = seconds(30);
  Fault fault;
  fault.kind = FaultKind::RollBack;
  fault.at = at;
  fault.a = {Role::Signer, signer};
  fault.amount = kept;
  options.faults = {fault};
  return options;
}

}  // namespace

TEST_CASE("a signer that is put back after its share was applied is quarantined, others pay on") {
  std::size_t quarantined = 0;
  std::size_t missing = 0;
  for (std::uint16_t signer = 0; signer < Shape{}.signers; ++signer) {
    // 500 ms in, the first withdrawals are signed; the third waits for their change.
    for (const std::uint32_t kept : {0, 1, 2}) {
      const Outcome outcome = require_green(with_records_taken(signer, kept, milliseconds(500)));
      const JournalRecord& journal = outcome.records.journals[signer];
      if (journal.taken.empty() || !journal.quarantined) continue;
      ++quarantined;
      missing += journal.records.size() <= 1 ? 1 : 0;
      // What it lost forbids nothing any more, so it must not have signed since: its journal ends
      // where it was put back to, but for a first record of its own.
      CHECK(journal.records.size() <= std::max<std::size_t>(kept, 1));
    }
  }
  CHECK(quarantined >= 5);
  CHECK(missing >= 3);
}

TEST_CASE("two signers that are put back are out, and the remaining quorum pays") {
  StoryOptions options = with_records_taken(0, 1, milliseconds(500));
  options.faults.push_back(with_records_taken(1, 1, milliseconds(700)).faults.front());
  const Outcome outcome = require_green(options);
  CHECK((outcome.records.journals[0].quarantined || outcome.records.journals[1].quarantined));
}

TEST_CASE("the judge tells a quarantine that is wrong from one that is missing") {
  const Outcome calm = require_green(StoryOptions{});
  Records missed = calm.records;
  for (JournalRecord& journal : missed.journals) {
    if (journal.records.size() < 2) continue;
    journal.taken.push_back(journal.records.back());
    journal.records.pop_back();
  }
  Records wrong = calm.records;
  for (JournalRecord& journal : wrong.journals) journal.quarantined = true;
  for (const Records& tampered : {missed, wrong}) {
    bool found = false;
    for (const Violation& violation : judge(tampered))
      found |= violation.id == "journal-quarantine";
    CHECK(found);
  }
}

// Seeds 17209 and 1005486, shrunk: the loss became known late, and by then the present journal was
// the longer one, whose head the ledger keeps.
TEST_CASE("a quarantine stands when a longer journal replaced the head that showed the loss") {
  Records late = require_green(StoryOptions{}).records;
  std::size_t whole = 0;
  for (JournalRecord& journal : late.journals) {
    if (journal.records.size() < 2) continue;
    journal.quarantined = true;
    journal.taken.push_back(journal.records.back());
    ++whole;
  }
  REQUIRE(whole > 0);
  const std::vector<Violation> found = judge(late);
  CHECK(std::none_of(found.begin(), found.end(), [](const Violation& violation) {
    return violation.id == "journal-quarantine";
  }));
  const char* const shrunk[] = {
      "seed 17209\nsigners 6\nthreshold 5\ncoordinators 3\nhop 4502..4782\nover_budget 1\n"
      "payments 2\n"
      "fault strike_place down=401000 a=coordinator-1 blow=pause place=48 deeds=1\n"
      "fault strike_place a=coordinator-0 place=5\n"
      "fault strike_place a=signer-0\n"
      "fault partition at=917494 group=etcd-0\n"
      "fault no_leader at=488193 down=300000\n"
      "fault strike at=305116 a=signer-0\n"
      "fault wipe at=325023 a=signer-1\n",
      "seed 1005486\nscheme stand-in\nsigners 7\nthreshold 6\nhop 4373..4514\n"
      "engine 9836..18606\nnode 6592..8657\nlate_per_mille 17\nover_budget 1\npayments 16\n"
      "think 48553..65306\n"
      "fault strike_place down=444000 a=ledger-1 blow=stop place=12 deeds=1\n"
      "fault strike_place a=coordinator-1 blow=stop place=73\n"
      "fault strike at=68702 down=356000 a=coordinator-0\n"
      "fault roll_back at=445720 a=signer-0\n",
      // Seed 521130: it ended while the second look at a signer's journal was under way.
      "seed 521130\nsigners 7\nthreshold 6\ncoordinators 1\nhop 3237..3768\ndisk 5290..9671\n"
      "engine 8593..13446\nnode 1587..2680\nlate_per_mille 19\nblock_interval 181000\n"
      "snapshot_interval 24\nduplicate_per_mille 300\nthink 83550..85794\n"
      "fault strike_place down=335000 a=signer-6 blow=stop\n"
      "fault roll_back at=817467 down=235000 a=signer-0 amount=4\n",
      // Seed 19890: a founded journal is lost before anything was signed in it; a coordinator lies.
      "seed 19890\nsigners 3\nthreshold 2\ncoordinators 1\nledgers 1\nnonce_pool 6\n"
      "hop 2768..4935\ndisk 1651..4810\nengine 14073..14087\nnode 1370..3479\n"
      "block_interval 238000\nflush_every 5\nunknown_per_mille 36\nsnapshot_interval 24\n"
      "snapshot_chunk_bytes 2048\narchive_after 4\nclients_sign 1\npace 2\n"
      "duplicate_per_mille 300\nconflict_per_mille 300\nwait 500000\nthink 8539..13367\n"
      "safety 2635860\n"
      "fault strike_place down=2000 a=signer-1 blow=pause place=11 deeds=1\n"
      "fault strike_place down=451000 a=signer-2 blow=pause place=31 after=1\n"
      "fault strike_place down=397000 a=signer-0 blow=stop place=11 after=1 deeds=1\n"
      "fault strike_place down=331000 a=signer-1 place=15 after=1 deeds=1\n"
      "fault strike_place down=227000 a=signer-1 blow=pause place=15 deeds=1\n"
      "fault strike at=1529932 down=359000 a=ledger-0 blow=pause\n"
      "fault lag_log at=70967 down=82000 a=ledger-0 amount=283\n"
      "fault lag_log at=418537 down=359000 a=ledger-0 amount=136\n"
      "fault wipe at=1274662 down=158000 a=signer-1\n"
      "fault wipe at=75281 down=163000 a=signer-1\n"
      "fault kill_node at=91531 down=64000\n"
      "fault lose_replies at=94948 down=213000 a=coordinator-0 amount=500\n"
      "fault alter_replica at=1637860 down=998000 a=ledger-0\n"
      "fault strike at=898669 down=265000 a=signer-1 blow=pause\n"
      "fault trim at=1107135 down=338000\n"
      "fault reprovision at=381281 down=90000 blow=stop\n"
      "fault bad_coordinator at=1693563 down=843000 a=coordinator-0 amount=22\n"};
  for (const char* text : shrunk) (void)require_green_text(text);
}

}  // namespace roulette::chaos::cluster::sim
