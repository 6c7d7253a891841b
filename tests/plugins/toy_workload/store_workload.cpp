// A workload that chaos/ does not know: writes to a key-value store, which are read back at the
// end. docs/internals/contributing.md goes through this file.
//
// Invariant: every write has a name of its own, so a read has exactly one right answer.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "chaos/engine/workload_runner.h"
#include "chaos/experiment/read_key.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/judge/request_checkers.h"
#include "chaos/judge/run_judge.h"
#include "chaos/workload/client/request_workload.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/service_client.h"
#include "tests/plugins/toy_workload/schema.json.h"

namespace roulette::chaos::workload::store {
namespace {

// ---- the experiment file: `system.store` ----

struct StorePlan final : experiment::SystemWorkload {
  experiment::ClientPlan client;
  std::string value_at = "/value";  // a JSON pointer into the response to a read

  const experiment::ClientPlan& client_plan() const override { return client; }
};

std::shared_ptr<experiment::SystemWorkload> read_store(const json& system) {
  auto plan = std::make_shared<StorePlan>();
  const Placeholders placeholders{{"id", "action", "name", "value"}};
  plan->client = experiment::read_client_plan(
      system.at("store"),
      {.name = "write", .placeholders = placeholders, .harmless_to_repeat = true});
  experiment::read_key(system.at("store"), "value_at", plan->value_at);
  return plan;
}

// ---- the run ----

constexpr std::size_t kMostReadsInFlight = 64;

class StoreWorkload final : public RequestWorkload {
 public:
  explicit StoreWorkload(const WorkloadContext& context)
      : RequestWorkload(context),
        value_at_(experiment::workload_plan<StorePlan>(context.experiment).value_at) {}

  RecordFields next(std::uint64_t number, experiment::Prng& prng) override {
    return {{"action", "write"},
            {"name", std::to_string(prng.next())},
            {"value", "number " + std::to_string(number)}};
  }

 private:
  RecordFields accepted(const Operation& operation, const Reply& reply) override {
    if (std::get<std::string>(operation.payload.at("action")) == "write") {
      unread_.push_back(std::get<std::string>(operation.payload.at("name")));
      return {};
    }
    const json* found = value_at(reply.result, value_at_);
    if (found == nullptr || !found->is_string()) return {};
    return {{"found", quote(found->get<std::string>())}};
  }

  bool finish_checks() override {
    for (; reading_ < kMostReadsInFlight && !unread_.empty(); unread_.pop_front()) {
      ++reading_;
      send_check({{"action", "read"}, {"name", unread_.front()}, {"value", ""}},
                 [this, name = unread_.front()](bool is_accepted) {
                   --reading_;
                   if (!is_accepted) unread_.push_back(name);
                 });
    }
    return reading_ == 0;
  }

  const std::string value_at_;
  std::deque<std::string> unread_;  // names
  std::size_t reading_ = 0;
};

// ---- the verdict ----

void check_writes_kept(const judge::RequestRecords& records, judge::Findings& findings) {
  std::int64_t last_fault_us = 0;
  for (const judge::FaultRecord& fault : records.faults) {
    if (fault.fired) last_fault_us = std::max(last_fault_us, fault.sent_us);
  }
  std::map<std::string, const judge::RecordedRequest*> writes;  // by name: the first accepted one
  std::set<std::string> read_after_faults;
  for (const judge::RecordedRequest& request : records.requests) {
    if (!request.accepted()) continue;
    const std::string name = records.value(request, "name");
    if (records.value(request, "action") == "write") {
      writes.emplace(name, &request);
      continue;
    }
    const auto write = writes.find(name);
    if (write == writes.end() || request.invoked_us < write->second->answered_us) continue;
    if (request.invoked_us > last_fault_us) read_after_faults.insert(name);
    findings.checked();
    const std::string found = records.value(request, "found");
    if (records.value(*write->second, "value") == found) continue;
    findings.violation(
        write->second->answer_at,
        {"write-lost",
         {{"name", name}, {"found", found}, {"read", records.ref(request.answer_at)}}});
  }
  // An earlier read does not show that the write has outlasted the faults.
  if (read_after_faults.size() < writes.size()) findings.inconclusive({"writes-not-read"});
}

constexpr judge::Wording kStoreWording[] = {
    {"write-lost", "the write to {name} was acknowledged, but is not read back ({read})[: {found}]",
     "Acknowledge a write only after it is on disk."},
    {"writes-not-read", "not every acknowledged write was read after the last fault",
     "Read the store's log to see why it did not answer."}};

judge::CheckerList store_checkers(const experiment::Experiment& experiment) {
  return judge::request_checkers(
      experiment,
      {.payload_fields = {"action", "name", "value"},
       .result_fields = {"found"},
       .invariants = {{"writes-kept", "Every acknowledged write was read back.",
                       check_writes_kept}},
       .description = "The run writes values under new names, and reads each back at its end.",
       .not_claimed = {"No name was written twice, and none was read during a fault."}});
}

// ---- the registration ----

void register_store(experiment::Registry& registry) {
  registry.add("store", experiment::WorkloadKind{.service = "key-value store",
                                                 .operation = "write",
                                                 .schema = embedded::kStoreSchema,
                                                 .read = read_store});
  registry.add("store", engine::WorkloadRunner{.make = make_request_workload<StoreWorkload>});
  registry.add("store", judge::RunJudge{store_checkers, kStoreWording});
}

const experiment::PlugIn kStorePlugIn(register_store);

}  // namespace
}  // namespace roulette::chaos::workload::store
