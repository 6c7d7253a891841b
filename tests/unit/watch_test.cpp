// Alarms during a run: each violation raises its alarm, and its harmless neighbour raises none.
#include <catch2/catch.hpp>

#include "chaos/cluster/target/cluster_watch.h"
#include "chaos/record/line_check.h"
#include "chaos/record/recent_values.h"
#include "chaos/workload/signing/signing_watch.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/ed25519.h"
#include "common/runtime/event_log.h"

namespace roulette::chaos::record {
namespace {

using Fields = runtime::EventFields;

std::string alarms_of(const LineCheck& check, const Fields& line) {
  std::string kinds;
  check(line.object(), [&](const Alarm& alarm) { kinds += alarm.kind; });
  return kinds;
}

Fields share(const char* withdrawal, const char* txid, const char* session, const char* nonces) {
  return Fields()
      .add("event", "share_released")
      .add("withdrawal_id", withdrawal)
      .add("txid", txid)
      .add("session_digest", session)
      .add_json("nonces", nonces);
}

Bytes payee_script(std::uint8_t number) {
  Bytes script(22, number);
  script[0] = 0;
  script[1] = 20;
  return script;
}

// All pay their change to payee 0.
Fields broadcast(const char* id, std::uint32_t coin, std::uint8_t payee, bool is_signed = true) {
  bitcoin::Transaction tx;
  tx.inputs.push_back({{Hash32{1}, coin}, {}, 0, {}});
  if (is_signed) tx.inputs[0].witness = {Bytes(64)};
  tx.outputs = {{1000, payee_script(payee)}, {1000, payee_script(0)}};
  return Fields()
      .add("event", "broadcast")
      .add("withdrawal_id", id)
      .add("txid", id)
      .add_hex("hex", bitcoin::serialize(tx));
}

// NOLINTBEGIN(readability-container-size-empty): a failed comparison shows the value
TEST_CASE("a share raises an alarm for a used nonce or a second transaction, not for a retry") {
  const LineCheck check = cluster::cluster_check();
  CHECK(alarms_of(check, share("w1", "t1", "s1", R"(["a1","a2"])")) == "");
  CHECK(alarms_of(check, share("w1", "t1", "s1", R"(["a1","a2"])")) == "");
  CHECK(alarms_of(check, share("w1", "t1", "s2", "[]")) == "");
  CHECK(alarms_of(check, share("w1", "t1", "s3", R"(["a3","a2"])")) == "nonce-reused");
  CHECK(alarms_of(check, share("w2", "t2", "s4", R"(["a4","a4"])")) == "nonce-reused");
  CHECK(alarms_of(check, share("w1", "t3", "s5", "[]")) == "conflicting-signature");
}

TEST_CASE("a broadcast raises an alarm for a second payment, not for change or a repetition") {
  const LineCheck check = cluster::cluster_check();
  const std::string address = bitcoin::address_from_script(payee_script(1)).value();
  CHECK(alarms_of(check, Fields().add("type", "key").add("address", address)) == "");
  CHECK(alarms_of(check, broadcast("a", 1, 1)) == "");
  CHECK(alarms_of(check, broadcast("a", 1, 1)) == "");
  CHECK(alarms_of(check, broadcast("b", 2, 2)) == "");
  CHECK(alarms_of(check, broadcast("c", 3, 1)) == "wrong-payment");
  CHECK(alarms_of(check, broadcast("d", 2, 4)) == "conflicting-signature");
  CHECK(alarms_of(check, broadcast("e", 5, 5, false)) == "invalid-signature");
}

TEST_CASE("a blamed signer raises an alarm, and a signer that refuses raises none") {
  const LineCheck check = cluster::cluster_check();
  const auto logged = [&](const char* event) {
    return alarms_of(check, Fields().add("event", event).add("signer", "signer-1"));
  };
  CHECK(logged("signer_refused") == "");
  CHECK(logged("blamed") == "invalid-share");
}

TEST_CASE("two digests at one log index raise an alarm") {
  const LineCheck check = cluster::cluster_check();
  const auto logged = [&](const char* event, int index, const char* hash) {
    return alarms_of(check, Fields().add("event", event).add("index", index).add("digest", hash));
  };
  CHECK(logged("checkpoint", 64, "aa") == "");
  CHECK(logged("checkpoint", 128, "bb") == "");
  CHECK(logged("checkpoint", 64, "aa") == "");
  CHECK(logged("checkpoint", 64, "bb") == "replicas-diverged");
  CHECK(logged("diverged", 70, "") == "replicas-diverged");
}

TEST_CASE("a signer raises an alarm for a bad signature, a used commitment or a used slot") {
  const auto key = crypto::Ed25519Key::from_seed({});
  const LineCheck check = workload::signing::signing_check(
      signature::VerifyingKey::parse(signature::Scheme::Ed25519, to_hex(key->public_key()))
          .value());
  const auto answer = [&](Hash32 asked, Hash32 signs, int slot, const char* commitments,
                          const char* outcome = "accepted") {
    alarms_of(check, Fields().add("type", "invoke").add_hex("digest", asked).add("slot", slot));
    return alarms_of(check, Fields()
                                .add("type", "answer")
                                .add("told", outcome)
                                .add_hex("signature", key->sign(signs).value())
                                .add("commitments", commitments));
  };
  CHECK(answer({1}, {1}, 1, "a1,a2") == "");
  CHECK(answer({1}, {1}, 1, "a1,a2") == "");
  CHECK(answer({2}, {1}, 1, "", "refused") == "");
  CHECK(answer({2}, {1}, 2, "") == "invalid-signature");
  CHECK(answer({3}, {3}, 3, "a3,a2") == "nonce-reused");
  CHECK(answer({4}, {4}, 1, "") == "conflicting-signature");
}

TEST_CASE("the memory for alarms keeps its window and forgets what is older") {
  RecentValues values(10);
  for (int i = 0; i < 95; ++i) CHECK(values.agrees(std::to_string(i), "first"));
  for (int i = 85; i < 95; ++i) CHECK_FALSE(values.agrees(std::to_string(i), "second"));
  CHECK_FALSE(values.contains("74"));
}

}  // namespace
}  // namespace roulette::chaos::record
// NOLINTEND(readability-container-size-empty)
