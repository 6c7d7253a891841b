// A client for a service with a queue: an operation lasts until `status` says that its job ended.
//
// Invariants: nothing is sent again while its job is open, and a poll that fails ends no job.
// Besides the oldest and the newest, all jobs together are polled about 50 times a second at most.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "chaos/workload/client/job_states.h"
#include "chaos/workload/client/service_client.h"

namespace roulette::chaos::workload {

class JobClient final : public ServiceClient {
 public:
  // The plan has a `status`.
  JobClient(runtime::EventLoop& loop, const experiment::ClientPlan& plan,
            std::unique_ptr<ServiceClient> service);

  void submit(std::size_t endpoint, const ServiceCall& call, Replied done) override;
  void ask_status(std::size_t endpoint, const ServiceCall& call, Replied done) override {
    service_->ask_status(endpoint, call, std::move(done));
  }
  std::string problem() const override { return service_->problem(); }
  bool broken() const override { return service_->broken(); }
  std::string quote(const std::string& text) override { return service_->quote(text); }

  // Other than those that the service does not know.
  [[nodiscard]] bool has_open_jobs() const;
  // Ends each open job's operation with the state that was last seen.
  void stop_following();

 private:
  struct Job {
    ServiceCall call;  // with the saved values
    std::size_t accepted_at = 0, endpoint = 0;
    Instant since;
    Reply last;
    Replied done;
    std::unique_ptr<runtime::Timer> timer;
    bool is_due_early = false;  // it waits for a poll, which may be brought forward
  };
  [[nodiscard]] bool has_ended(Reply& reply) const;
  void poll_later(std::uint64_t number, Duration least);
  void poll(std::uint64_t number);
  void on_status(std::uint64_t number, const Result<Reply>& reply);

  runtime::EventLoop& loop_;
  const experiment::StatusTemplate status_;
  const std::size_t endpoints_;
  std::map<std::uint64_t, Job> jobs_;  // in the order of their acceptance
  std::uint64_t accepted_ = 0;
  std::unique_ptr<ServiceClient> service_;  // its callbacks end with it
};

}  // namespace roulette::chaos::workload
