// Asks a cluster's coordinators for payments, over the API that every client uses
// (docs/cluster/api.md).
//
// Invariant: a request is signed wherever the cluster wants it; nothing is read but what a
// coordinator answers.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/cluster/target/cluster.h"
#include "chaos/workload/payer.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"

namespace roulette::chaos::cluster {

inline constexpr Duration kRequestDeadline = seconds(2);  // a paused coordinator answers nobody

class ApiPayer final : public workload::Client {
 public:
  ApiPayer(runtime::EventLoop& loop, const Cluster& cluster, Duration request_deadline);

  [[nodiscard]] const std::vector<std::string>& endpoints() const override { return endpoints_; }
  [[nodiscard]] workload::RecordFields identity() const override;
  void submit(std::size_t endpoint, const workload::Operation& operation, Answered done) override;
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) override;

 private:
  void call(std::size_t endpoint, runtime::HttpCall call, Answered done);

  std::string token_;
  std::shared_ptr<const RequestSigner> signer_;  // null where clients need not sign
  std::vector<std::string> endpoints_;
  Duration deadline_;
  std::vector<std::unique_ptr<runtime::HttpClient>> coordinators_;
};

}  // namespace roulette::chaos::cluster
