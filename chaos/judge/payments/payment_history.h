// The payment workload's record (history.ndjson), and what it gives a verdict: latencies,
// availability, and the details that displays show of each payment.
//
// Invariant: nothing here knows which system was asked to pay. The system's list of checkers says
// what its replies mean (`PaymentProgress`).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chaos/judge/client_record.h"
#include "chaos/judge/judged_run.h"
#include "common/base/bytes.h"
#include "common/crypto/ed25519.h"
#include "common/json/json.h"

namespace roulette::chaos::judge {

struct RecordedKey {
  At at;
  std::int64_t t_us = 0;
  scratch::Text key, account, address;
  scratch::Text script;  // of the address, in hex
  std::int64_t amount_sat = 0;
  scratch::Text replaces;  // the key that its client gave up for this one: one order; else empty
};
// Who asked, where clients sign: what every request is checked against.
struct RequestingClient {
  At at;
  std::string name, cluster_id;
  crypto::Ed25519PublicKey public_key{};
};
struct RecordedOperation : ClientRequest {
  std::optional<std::int64_t> amount_sat;  // as sent
  scratch::Text address, account;          // as sent
  scratch::Text txid;                      // as answered
};

struct PaymentHistory : RunRecords {
  std::uint16_t client = 0;   // the source
  bool clients_sign = false;  // by the experiment; set it before read_client()
  // By key. Set it before read_client() if the payloads are record::ListedPayload. An address is
  // then any text, and every `amount_sat` is 0.
  std::optional<std::map<std::string, std::string>> listed_amounts;
  std::optional<RequestingClient> client_key;
  scratch::Stored<RecordedKey> keys;
  scratch::Stored<RecordedOperation> operations;  // in the order of their invokes
};
// `endpoints`: the names that a request may have been sent to.
void read_client(const std::string& run_dir, const std::set<std::string>& endpoints,
                 PaymentHistory& history);
// The first request of each payment, sorted by key.
struct FirstInvoke {
  scratch::Text key;
  std::int64_t intended_us = 0, invoked_us = 0;
};
[[nodiscard]] std::vector<FirstInvoke> first_invokes(const PaymentHistory& history);

// What one request returned to its client.
struct RecordedReply {
  bool promised = false, refused = false;
  bool unknown = false;  // no answer, or one that says neither yes nor no
  std::string state;     // of the payment, for display
};
struct PaymentProgress {
  std::function<RecordedReply(const RecordedOperation&)> reply;
  scratch::Index<scratch::Text, std::int64_t> done_us;  // by key: where its latency ends
  scratch::Set<scratch::Text> paid;  // keys known to be done, with or without a time
};
// When the clients stopped watching.
[[nodiscard]] std::int64_t unanswered_until(const PaymentHistory& history);
// Each payment from its intended start. One that is neither done nor refused is unanswered.
[[nodiscard]] std::vector<Wait> payment_waits(const PaymentHistory& history,
                                              const PaymentProgress& progress);
// The part of `Labels::report_json` that is the same for every system that pays.
[[nodiscard]] ordered_json payment_words();
// Adds "2 of 57 payments were <what>" to `Verdict::harm`, unless the count is 0.
void note_harm(std::uint64_t count, std::uint64_t payments, const std::string& what,
               Verdict& verdict);
void measure_payments(const PaymentHistory& history, const PaymentProgress& progress,
                      Verdict& verdict);
void describe_payments(const PaymentHistory& history, const PaymentProgress& progress,
                       Details& details);

}  // namespace roulette::chaos::judge
