// See signer_client.h.
#include "chaos/workload/signing/signer_client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "chaos/base/signature/ecdsa_form.h"
#include "chaos/base/signature/read_signature.h"
#include "chaos/base/signature/signature_json.h"
#include "chaos/base/signature/test_digest.h"
#include "chaos/base/text/masks.h"
#include "chaos/workload/signing/digests.h"
#include "chaos/workload/signing/messages/driver_message.h"
#include "common/base/base64.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kMostSignatureBytes = 96;
constexpr std::size_t kMostCommitments = 200;  // two for each of the most members
constexpr std::size_t kMostCommitmentBytes = 130;

// Null if there is no such value, or if it is empty.
const json* value_at(const json& document, const json::json_pointer& pointer) {
  try {
    const json& value = document.at(pointer);
    // NOLINTNEXTLINE(readability-container-size-empty): a JSON string is never empty()
    return value.empty() || value == "" ? nullptr : &value;
  } catch (const json::exception&) {
    return nullptr;
  }
}

std::optional<signature::Signature> decode(const signature::VerifyingKey& key, const Hash32& digest,
                                           const std::vector<const json*>& values, bool is_json) {
  const json& first = *values.front();
  if (values.size() == 2)
    return signature::read_signature(key, digest, signature::text_of_number(first),
                                     signature::text_of_number(*values.back()));
  if (const auto pair = signature::texts_of_pair(first))
    return signature::read_signature(key, digest, pair->first, pair->second);
  const std::string text = signature::text_of_bytes(first);
  const auto found = signature::read_signature(key, digest, text);
  if (found || is_json || text.size() > kMostSignatureBytes) return found;
  // A binary body. Any text of the right length would fit, so it counts only if it is valid.
  const auto raw = signature::read_signature(key, digest, to_hex(as_bytes(text)));
  return raw && key.verifies(digest, *raw) ? raw : std::nullopt;
}

std::optional<std::int64_t> recovery_id_within(const json& value, const signature::Signature& found,
                                               bool is_json) {
  if (const json* member = signature::recovery_id_member(value))
    return signature::recovery_id_of(*member);
  const std::string text = signature::text_of_bytes(value);
  const auto id = signature::recovery_id_beside(found, text);
  if (id || is_json || text.size() > kMostSignatureBytes) return id;
  return signature::recovery_id_beside(found, to_hex(as_bytes(text)));  // a binary body
}

std::optional<std::string> joined_commitments(const json& list) {
  if (!list.is_array() || list.size() > kMostCommitments) return std::nullopt;
  std::vector<std::string> texts;
  for (const json& one : list) {
    const std::string text = signature::text_of_bytes(one);
    const std::optional<Bytes> bytes = from_hex(text.starts_with("0x") ? text.substr(2) : text);
    if (!bytes || bytes->empty() || bytes->size() > kMostCommitmentBytes) return std::nullopt;
    texts.push_back(to_hex(*bytes));
  }
  return joined(texts, ",");
}

ServiceCall call_of(const std::string& key, const SigningRequest& request) {
  const Bytes message = signature::test_message(request.preimage);
  ServiceCall call{key,
                   {{"digest_hex", to_hex(request.digest)},
                    {"digest_base64", encode_base64(request.digest)},
                    {"message_hex", to_hex(message)},
                    {"message_base64", encode_base64(message)}}};
  if (request.slot) call.values["slot"] = *request.slot;
  return call;
}

}  // namespace

SignerClient::SignerClient(std::unique_ptr<ServiceClient> service, const SigningPlan& plan,
                           signature::VerifyingKey key, targets::SessionLog* sessions)
    : service_(std::move(service)),
      endpoints_(experiment::endpoint_names(plan.client)),
      pointers_text_(joined(plan.signature_at, " and ",
                            [](const std::string& pointer) { return "\"" + pointer + "\""; })),
      key_(std::move(key)),
      check_(key_, plan),
      sessions_(sessions),
      has_driver_(plan.client.driver.has_value()),
      member_error_(plan.member_error) {
  for (const std::string& pointer : plan.signature_at) pointers_.emplace_back(pointer);
  if (plan.form && !plan.form->recovery_id_at.empty())
    recovery_id_at_.emplace(plan.form->recovery_id_at);
}

void SignerClient::submit(std::size_t endpoint, const Operation& operation, Answered done) {
  const SigningRequest request = request_of(operation.payload);
  ServiceCall call = call_of(operation.key, request);
  // They show the preimage, from which a driver could predict later digests and sign them early.
  if (check_.has_messages())
    std::erase_if(call.values, [](const auto& one) { return one.first.starts_with("message_"); });
  if (const std::optional<ChildKeys>& children = check_.children()) {
    const std::uint32_t index = child_index(request.digest, request.slot);
    call.values["index"] = std::int64_t{index};
    call.values["path"] = children->path(index);
    call.values["public_key"] = to_hex(children->key(index).bytes());
  }
  call.own_connection = operation.own_connection;
  if (sessions_ != nullptr)
    sessions_->note_request(
        operation.key, {to_hex(request.digest), to_hex(signature::test_message(request.preimage))});
  auto on_reply = [this, request, key = operation.key,
                   done = std::move(done)](const Result<Reply>& reply) {
    const Result<Answer> answer =
        reply ? Result<Answer>(answer_of(*reply, request)) : reply.error();
    if (sessions_ != nullptr)
      sessions_->note_outcome(
          key, {answer ? record::unflatten<SigningResult>(answer->result).signature : ""});
    done(answer);
  };
  service_->submit(endpoint, call, std::move(on_reply));
}

void SignerClient::query(std::size_t /*endpoint*/, const std::string& /*key*/,
                         const std::string& /*id*/, Answered /*done*/) {
  ROULETTE_ASSERT(!"the load does not query Immediate operations");
}

Answer SignerClient::answer_of(const Reply& reply, const SigningRequest& request) {
  SigningResult result =
      check_.has_messages() ? message_result_of(reply, request) : result_of(reply, request);
  const ReplyOutcome outcome = result.signature.empty() ? reply.outcome : ReplyOutcome::Accepted;
  const std::string problem = with_readable(reply.problem, member_error_);
  if (result.signature.empty()) result.job = reply.job;
  return {outcome,          reply.status, reply.handle, "", problem, record::flatten(result),
          reply.retry_after};
}

SigningResult SignerClient::message_result_of(const Reply& reply, const SigningRequest& request) {
  SigningResult result = read_driver_message(check_, reply.result);
  if (reply.outcome != ReplyOutcome::Accepted &&
      check_.defect(request.digest, request.slot, result.signature, result.message) !=
          AnswerDefect::None)
    return {};
  if (const auto found = array_from_hex<64>(result.signature)) {
    result.recovery_id = recovery_id_in(reply, reply.result.at("signature"), *found);
    result.commitments = commitments_in(reply.result);
  }
  return result;
}

SigningResult SignerClient::result_of(const Reply& reply, const SigningRequest& request) {
  SigningResult result;
  const bool succeeded = reply.outcome == ReplyOutcome::Accepted;
  std::vector<const json*> values;
  for (const json::json_pointer& pointer : pointers_)
    values.push_back(value_at(reply.result, pointer));
  if (std::ranges::count(values, nullptr) > 0) {
    if (succeeded) result.undecodable = "no value at " + pointers_text_;
    return result;
  }
  const Hash32& digest = request.digest;
  const signature::VerifyingKey key = check_.key_for(digest, request.slot);
  const std::optional<signature::Signature> found = decode(key, digest, values, reply.is_json);
  if (found && (succeeded || key.verifies(digest, *found))) {
    result.signature = to_hex(*found);
    result.recovery_id = recovery_id_in(reply, *values.front(), *found);
    if (has_driver_) result.commitments = commitments_in(reply.result);
  } else if (succeeded) {
    const json& value = *values.front();
    result.undecodable = value.is_string() ? masked(service_->quote(value.text()))
                                           : std::string("a JSON ") + value.type_name();
  }
  return result;
}

std::optional<std::int64_t> SignerClient::recovery_id_in(const Reply& reply, const json& value,
                                                         const signature::Signature& found) const {
  if (key_.scheme() != signature::Scheme::EcdsaSecp256k1) return std::nullopt;
  if (!recovery_id_at_) return recovery_id_within(value, found, reply.is_json);
  const json* const apart = value_at(reply.result, *recovery_id_at_);
  return apart == nullptr ? std::nullopt : signature::recovery_id_of(*apart);
}

std::optional<std::string> SignerClient::commitments_in(const json& result) {
  const json* list = value_at(result, json::json_pointer("/commitments"));
  if (list == nullptr) return std::nullopt;
  std::optional<std::string> text = joined_commitments(*list);
  if (!text) bad_commitments_ = true;
  return text;
}

std::string SignerClient::problem() const {
  std::string problem = service_->problem();
  if (!problem.empty() || !bad_commitments_) return problem;
  return "the driver returned `commitments` that are not a list of at most " +
         std::to_string(kMostCommitments) + " hex strings of at most " +
         std::to_string(kMostCommitmentBytes) + " bytes";
}

}  // namespace roulette::chaos::workload::signing
