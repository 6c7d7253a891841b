// The judge's plug-in point: a list of checkers for each workload and system under test.
//
// The judge calls `read` of every checker, in order, then proves the faults, then calls `check`.
// `read` gets records one line at a time (record_reader.h), and a list is made anew for each run,
// so a checker may keep as little state as it needs.
// Invariant: a checker can add to the claims of a verdict (claim.h), and never take from them. The
// schedule, fault proofs, floors and completeness of records are checked for every list
// (judge.cpp).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/claim_rule.h"
#include "chaos/judge/judged_run.h"

namespace roulette::chaos::judge {

// Collects what is found about one invariant. The judge makes a claim of its result.
class Findings {
 public:
  Findings(const RunRecords& records, std::string id) : records_(records) {
    result_.id = std::move(id);
  }

  // True when the source is whole; else the result can be no better than inconclusive.
  bool need(std::uint16_t source);
  // Something this invariant rests on could not be established.
  void inconclusive(const Finding& why);
  // Its claim is waived by `key` of the file. It is open without a key, or if it is required.
  void not_exercised(const Finding& why, std::string key = {});
  void checked(std::uint64_t more = 1) { result_.checked += more; }
  void violation(const At& at, Finding what);
  void violation(Finding what);
  void note(const Finding& what);
  [[nodiscard]] bool usable() const { return why_.empty(); }
  [[nodiscard]] bool failed() const { return result_.violation_count > 0; }
  // fail > inconclusive > not-exercised > pass; nothing checked is inconclusive.
  [[nodiscard]] InvariantResult result();

 private:
  const RunRecords& records_;
  InvariantResult result_;
  std::vector<Finding> why_;
  std::optional<Finding> not_exercised_;
};

// The claims that every verdict has. It lists its reasons in this order.
enum class Topic : std::uint8_t {
  Invariants,  // the operations: what leaves the workload's invariants in doubt
  Ending,
  Schedule,
  Faults,
  Floors,
  Objectives,
  Records,  // damage that no invariant met; its doubts are listed only if there is no other
  Folder,   // of a folder that is judged by its journal.json
};

[[nodiscard]] const char* claim_of(Topic topic);  // its id

// A verdict in the making. Its faults are already counted; checkers add claims and figures.
struct Assessment {
  const std::string& run_dir;
  const RunFacts& facts;
  Verdict& verdict;
  std::map<Topic, Reasons> reasons = {};
  std::string outcome = {};  // for the headline: "301 payments: none lost, none paid twice"
  std::optional<std::int64_t> watched_until_us = {};
  std::vector<Claim> stated = {};

  // Statements with one id add up. An invariant takes only notes here: its Findings decide it.
  void state(Claim claim) { add_claim(stated, std::move(claim)); }

  // These add to a topic's claim.
  void fail(Topic topic, Finding why) { reasons[topic].fail.push_back(std::move(why)); }
  void doubt(Topic topic, Finding why) { reasons[topic].inconclusive.push_back(std::move(why)); }
};

// Each step is optional.
struct Checker {
  std::function<void(const std::string& run_dir)> read = {};
  std::function<void(Assessment&)> check = {};
  std::function<void(Details&)> describe = {};  // only when a display asks
};

struct CheckerList {
  std::shared_ptr<RunRecords> records;  // that the checkers fill and read
  std::vector<Checker> checkers;
  // One of fault_proof.h, and whatever else this system's records must confirm.
  std::function<std::optional<Finding>(const FaultRecord&)> prove;
  std::string (*fault_noun)(const FaultRecord&) =
      nullptr;                        // of a proven one: "kill", "other fault"
  std::vector<std::string> required;  // invariants that must pass, not merely not fail
  // The components that take part in an operation. Unset: all that the run started.
  std::function<std::set<std::string>()> involved;
  const char* floor_code = "floor-settled";  // too few operations were completed
  Labels labels;
};

// Adds the claim of a rule to the verdict, and for an invariant its row.
void state_result(const RunRecords& records, const RuleResult& result, Assessment& out);

// A finding about a fault, with the arguments `fault`, `signal`, `victim` and `point`.
[[nodiscard]] Finding about(const FaultRecord& fault, const char* code);

// The list that is registered for this experiment (run_judge.h).
[[nodiscard]] CheckerList checkers_for(const experiment::Experiment& experiment);
[[nodiscard]] Result<JudgedRun> judge(const std::string& run_dir, CheckerList list,
                                      const RunFacts& facts);
// Why an invariant that is undecided leaves its claim open.
[[nodiscard]] Finding doubt_about(const InvariantResult& result);
// After all checkers: sets `Verdict::strength` and each fault's `hit_bystander`.
void measure_strength(const CheckerList& list, Assessment& out);
// Last: sets the verdict's claims, its result and its reasons.
void conclude(const CheckerList& list, Assessment& assessed);
// The recorded faults are those that file and seed draw: each once, as drawn, and no others.
void check_schedule(const RunRecords& records, Assessment& out);

}  // namespace roulette::chaos::judge
