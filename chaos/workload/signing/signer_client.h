// Sends signing requests through chaos/workload/client, and finds the signature in each response.
//
// Invariant: an answer is Accepted only if it has `signature` or `undecodable`. A valid signature
// counts even if the signer called the response an error, because the caller now holds it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/targets/system/session_log.h"
#include "chaos/workload/client/service_client.h"
#include "chaos/workload/operation.h"
#include "chaos/workload/signing/answer_check.h"
#include "chaos/workload/signing/digests.h"
#include "chaos/workload/signing/signing_lines.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

class SignerClient final : public Client {
 public:
  SignerClient(std::unique_ptr<ServiceClient> service, const SigningPlan& plan,
               signature::VerifyingKey key, targets::SessionLog* sessions = nullptr);

  [[nodiscard]] const std::vector<std::string>& endpoints() const override { return endpoints_; }
  void submit(std::size_t endpoint, const Operation& operation, Answered done) override;
  // Never called: a signature has no state to ask for.
  void query(std::size_t endpoint, const std::string& key, const std::string& id,
             Answered done) override;

  // As those of ServiceClient.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] bool broken() const { return service_->broken(); }

 private:
  [[nodiscard]] Answer answer_of(const Reply& reply, const SigningRequest& request);
  [[nodiscard]] SigningResult message_result_of(const Reply& reply, const SigningRequest& request);
  [[nodiscard]] SigningResult result_of(const Reply& reply, const SigningRequest& request);
  [[nodiscard]] std::optional<std::int64_t> recovery_id_in(const Reply& reply, const json& value,
                                                           const signature::Signature& found) const;
  [[nodiscard]] std::optional<std::string> commitments_in(const json& result);

  std::unique_ptr<ServiceClient> service_;
  std::vector<std::string> endpoints_;
  std::vector<json::json_pointer> pointers_;  // the signature, or r and s
  std::optional<json::json_pointer> recovery_id_at_;
  std::string pointers_text_;
  signature::VerifyingKey key_;
  AnswerCheck check_;
  targets::SessionLog* sessions_;
  bool has_driver_;
  std::string member_error_;  // the only part of an error that the judge reads
  bool bad_commitments_ = false;
};

}  // namespace roulette::chaos::workload::signing
