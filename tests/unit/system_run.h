// A small finished run on somebody's own payout service, made by hand: three payments, the service
// killed when the node had taken the second one's transaction; its client then asks again.
//
// Invariant: with a careful service it is judged as a pass, with a careless one that payment is
// made twice, in two transactions; its blocks are real. The folder holds all that the tool leaves
// there, and goes with the object.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/verdict.h"
#include "chaos/workload/payments/judge/payment_records.h"
#include "chaos/workload/payments/payment_plan.h"
#include "common/json/json.h"
#include "tests/unit/system_chain.h"

namespace roulette::test {

[[nodiscard]] std::string system_experiment();  // its text

class SystemRun {
 public:
  enum class Service : std::uint8_t { Careful, Careless };
  explicit SystemRun(Service service = Service::Careful);
  ~SystemRun();
  SystemRun(const SystemRun&) = delete;
  SystemRun& operator=(const SystemRun&) = delete;

  // Journal and verdict of what stands there now, as whoever rewrites records has to.
  void close() const;
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string read(const std::string& file) const;
  void write(const std::string& file, const std::string& text) const;
  // The first line of a file with all these fields, changed; one that is not there is asserted.
  void edit(const std::string& file, const json& wanted, const json& changed) const;
  // Without the journal, whose digests tell of each change.
  [[nodiscard]] chaos::judge::Verdict judged() const;

  // The plan of `experiment`, for a test to change.
  chaos::experiment::SystemPlan& changed_plan() {
    const auto plan = std::make_shared<chaos::experiment::SystemPlan>(*experiment.system);
    experiment.system = plan;
    return *plan;
  }
  chaos::workload::payments::PaymentPlan& changed_payment() {
    const auto plan = std::make_shared<chaos::workload::payments::PayoutPlan>(
        chaos::workload::payments::payout_plan(*experiment.system));
    changed_plan().workload = plan;
    return plan->payment;
  }

  chaos::experiment::Experiment experiment;
  chaos::judge::RunFacts facts;
  std::vector<chaos::workload::payments::Order> orders;  // paid before, at and after the kill
  std::vector<std::string> txids;  // by block; a careless service pays orders[1] again

 private:
  void record(Service service);
  void record_requests() const;
  void record_events() const;
  void lines(const std::string& file, const std::vector<json>& all) const;

  std::string path_;
};

}  // namespace roulette::test
