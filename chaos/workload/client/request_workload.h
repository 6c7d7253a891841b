// The base of a workload whose operations end with their response. It sends them through the plan's
// client, and records the taps' messages. chaos/judge/request_checkers.h reads what it leaves.
//
// Invariant: faults are allowed only after the service has accepted an operation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/record/record_writer.h"
#include "chaos/targets/system/fault_observer.h"
#include "chaos/workload/client/recovery_watch.h"
#include "chaos/workload/workload.h"

namespace roulette::chaos::workload {

class ServiceClient;
struct Reply;

// A workload implements Generator::next(). The payload's values fill the request's placeholders.
class RequestWorkload : public Workload,
                        public Generator,
                        private Client,
                        private targets::FaultObserver {
 public:
  explicit RequestWorkload(const WorkloadContext& context);
  ~RequestWorkload() override;

  Status start(const targets::Say& say) override;
  Status first_operation(ExtraOperations& extra, const targets::Say& say,
                         const std::function<bool()>& cancelled) override;
  void begin() override;
  Generator& generator() override { return *this; }
  Client& client() override { return *this; }
  Lifetime lifetime() const override { return Lifetime::Immediate; }
  std::uint64_t seed() const override { return seed_; }
  std::optional<std::string> hopeless(bool rejecting) override;
  Outcomes outcomes() override { return outcomes_; }
  bool needs_more_load() override;
  WorkloadLabels labels() const override;
  void ask_complete(std::function<void(Result<bool>)> done) override;
  Status export_records(const targets::Say& say) override;

 protected:
  // The service has accepted a request. Returns what the history keeps of the reply.
  [[nodiscard]] virtual RecordFields accepted(const Operation& /*operation*/,
                                              const Reply& /*reply*/) {
    return {};
  }
  // Called again and again once the load is over, until it returns true. It may send checks.
  [[nodiscard]] virtual bool finish_checks() { return true; }

  // Sends one request that is not part of the load, and is not retried.
  void send_check(RecordFields payload, std::function<void(bool is_accepted)> done);
  // A text of a reply, made fit for a record: see ServiceClient::quote().
  [[nodiscard]] std::string quote(const std::string& text) const;

 private:
  RecordFields repeated(std::uint64_t /*number*/, const RecordFields& payload) override {
    return payload;
  }
  RecordFields conflicting(const RecordFields& payload) override;

  const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t endpoint, const Operation& operation, Answered done) override;
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) override;

  std::string why_no_faults() const override { return "the service accepted no operation"; }
  void recovered() override;
  void record(const record::TapMessage& message) override;

  void send_extra(const char* purpose, RecordFields payload, Answered done);

  runtime::EventLoop& loop_;
  targets::SystemSubject& system_;
  const std::string run_dir_;
  const std::uint64_t seed_;
  const std::vector<std::string> endpoints_;
  record::RecordWriter taps_;
  Status taps_created_;
  std::unique_ptr<ServiceClient> service_;  // once it has started
  ExtraOperations* extra_ = nullptr;
  std::size_t extras_sent_ = 0;
  std::map<std::string, Instant> first_sent_;  // by key; only in a sequence
  Outcomes outcomes_;
  RecoveryWatch recovery_;
  bool exported_ = false;
};

// For engine::WorkloadRunner::make.
template <class Derived>
[[nodiscard]] Result<std::unique_ptr<Workload>> make_request_workload(
    const WorkloadContext& context) {
  return std::unique_ptr<Workload>(std::make_unique<Derived>(context));
}

}  // namespace roulette::chaos::workload
