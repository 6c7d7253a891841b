// Keccak-256, the file's `real_messages`, and the reading of a driver's message.
#include <catch2/catch.hpp>

#include "chaos/base/signature/keccak.h"
#include "chaos/workload/signing/messages/driver_message.h"

namespace roulette::chaos::workload::signing {
namespace {

const std::string kOwnKey = "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798";
const std::string kCosignerKey =
    "02f9308a019258c31049344f85f89d5229b531c845836f99b08601f113bce036f9";

// `changes` are keys of `signing`; null removes one.
experiment::SystemPlan message_signer(const json& changes = json::object()) {
  json system = json::parse(R"({"parts": {"a": {"command": ["a"]}, "b": {"command": ["b"]}},
    "signing": {"scheme": "ecdsa-secp256k1", "protocol": "single", "driver": {"command": ["d"]},
      "quorum": {"parts": ["a", "b"], "threshold": 2},
      "real_messages": {"worthless": true, "hash": "keccak256"}}})");
  system["signing"]["test_key"] = kOwnKey;
  system["signing"].merge_patch(changes);
  return experiment::read_system(system);
}

}  // namespace

TEST_CASE("Keccak-256 gives the published hashes, also that of the example in EIP-155") {
  const auto hash = [](ByteSpan data) { return to_hex(signature::keccak256(data)); };
  CHECK(hash({}) == "c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470");
  CHECK(hash(as_bytes("abc")) ==
        "4e03657aea45a94fc7d47ba826c8d667c0d1e6e33a64a036ec44f58fa12d6c45");
  CHECK(hash(Bytes(136)) == "3a5912a7c5faa06ee4fe906253e339467a9ce87d533c65be3c15cb231cdb25f9");
  CHECK(hash(Bytes(200, 0xa3)) ==
        "3a57666b048777f2c953dc4456f45a2588e1cb6f2da760122d530ac2ce607d4a");
  CHECK(hash(from_hex("ec098504a817c800825208943535353535353535353535353535353535353535880de0b6b3"
                      "a764000080018080")
                 .value_or(Bytes{})) ==
        "daf5a779ae972f972197303d7b574746c7ef83eadac0f2791ad23db92e4c8e53");
}

TEST_CASE("real messages need their opt-in, a driver, the place of a slot and distinct keys") {
  CHECK_FALSE(experiment::defect_of(message_signer()).has_value());
  CHECK(signing_plan(message_signer()).client.operation.name == "sign_message");
  const auto cosigners = [](const std::string& list) {
    return R"("real_messages": {"cosigner_keys": [")" + list + "\"]}";
  };
  const std::string slot = R"("real_messages": {"slot": {"after_hex": "1", "encoding": "rlp"}})";
  const std::vector<std::pair<std::string, const char*>> refused{
      {R"("real_messages": {"worthless": null})", "Add `worthless: true`"},
      {R"("real_messages": {"worthless": false})", "Add `worthless: true`"},
      {R"("real_messages": {"hash": "none"})", "only ed25519"},
      {R"("driver": null, "request": {"url": "http://a/{digest_hex}"})", "only a driver"},
      {R"("conflicting_slots": true)", "`slot` is missing"},
      {slot, "requests have no slot"},
      {slot + R"(, "first_slot": 1)", "even number of hex digits"},
      {cosigners(kOwnKey), "given twice"},
      {cosigners("02"), "not a valid"},
      {cosigners(kCosignerKey + "\", \"" + kCosignerKey), "one key for each part"},
      {cosigners(kCosignerKey) + R"(, "protocol": "frost")", "`protocol: single`"},
      {cosigners(kCosignerKey) + R"(, "form": {"recovery_id": 0})", "not checked for a multisig"}};
  for (const auto& [changes, why] : refused) {
    const auto [pointer, text] =
        experiment::defect_of(message_signer(json::parse("{" + changes + "}")))
            .value_or(PlanDefect{});
    CHECK_THAT(text, Catch::Contains(why));
  }
}

TEST_CASE("a driver's message is read only within its limits") {
  const experiment::SystemPlan system = message_signer();
  const AnswerCheck check(test_key_of(signing_plan(system)).value(), signing_plan(system));
  const std::string given(128, '1'), longest(2 * kMostMessageBytes, 'a');
  const auto read = [&](const json& changes) {
    json result{{"signature", given}, {"message_hex", "0xAB"}};
    result.merge_patch(changes);
    return read_driver_message(check, result);
  };
  CHECK(read(json::object()).message.bytes == "ab");
  CHECK(read({{"inner_hex", json::array({"01", "02"})}}).message.inner == "01,02");
  CHECK(read({{"message_hex", longest}}).signature == given);
  const std::vector<json> defective{
      {{"message_hex", nullptr}},
      {{"message_hex", 12}},
      {{"message_hex", "abc"}},
      {{"message_hex", longest + "aa"}},
      {{"message_hex", longest}, {"inner_hex", json::array({"01"})}},
      {{"inner_hex", std::vector<std::string>(kMostInnerMessages + 1, "01")}},
      {{"inner_hex", "01"}},
      {{"signature", nullptr}},
      {{"cosignatures", json::array({given})}}};
  for (const json& changes : defective) {
    const SigningResult result = read(changes);
    CHECK((result.signature.empty() && result.undecodable.has_value()));
  }
  CHECK(read_driver_message(check, json()).undecodable.has_value());
}

}  // namespace roulette::chaos::workload::signing
