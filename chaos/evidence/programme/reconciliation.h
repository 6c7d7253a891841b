// Compares a programme's bundles with the runs of its audit logs: who ran and approved each test,
// when it ran, and which runs have no bundle.
//
// Invariant: where a signature and programme.yaml disagree, the signature is shown and the
// difference is a finding.
#pragma once

#include <string>
#include <vector>

#include "chaos/evidence/programme/programme.h"

namespace roulette::chaos::evidence::programme {

class LogReconciliation {
 public:
  LogReconciliation(const ProgrammeFile& file, std::vector<LoggedRun> runs, Programme& out);

  // Sets the row's people, approval, `date_confirmed` and `counts`.
  void check_test(const EvidenceRun& run, TestRow& row);
  // Once all tests are in the programme.
  void finish();

 private:
  void disqualify(TestRow& row, Gravity gravity, const std::string& why);
  void check_against_log(const RunMark& mark, LoggedRun& logged, TestRow& row);
  bool check_date(const RunMark& mark, std::optional<std::int64_t> stamped_s, TestRow& row);
  void check_testers(const std::set<std::string>& signers, TestRow& row);
  [[nodiscard]] std::string person(const std::string& signer) const;
  void report_missing(const LoggedRun& run);
  void report_repeats();
  void state_limits();

  const ProgrammeFile& file_;
  std::vector<LoggedRun> runs_;
  std::set<std::string> logs_of_period_;
  Programme& out_;
};

}  // namespace roulette::chaos::evidence::programme
