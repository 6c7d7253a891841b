// The official vectors of BIP 445 0.14.1. Deterministic signing is not implemented, so its file is
// not read.
//
// Invariant: every case of the other six files is run, the error cases by refusing for the stated
// reason. Each test counts its cases, and a section that it does not know fails it.
#include <map>
#include <utility>

#include "common/crypto/frost.h"
#include "tests/vectors/crypto_files.h"

using namespace roulette;
using namespace roulette::crypto;
using namespace roulette::crypto::test;
using roulette::json;

namespace {

// The reference's messages, and a piece of ours for the same cause.
const std::map<std::string, std::string> kReasons = {
    {"The signer's id is missing from the ids list.", "not in the signer set"},
    {"The ids list contains duplicate elements.", "occurs twice"},
    {"The signer's pubshare does not match its entry in the pubshares list.", "not the listed one"},
    {"The pubshare at index 1 is not a valid point.", "invalid public share at index 1"},
    {"The pubshare at index 2 is not a valid point.", "invalid public share at index 2"},
    {"The thresh_pk is not a valid point.", "invalid threshold public key"},
    {"The threshold public key must not be the point at infinity.", "interpolate to"},
    {"The id at index 0 must satisfy 0 <= id <= n - 1.", "is not below"},
    {"The provided key material is incorrect: the public shares do not match the threshold public "
     "key.",
     "do not interpolate to the threshold"},
    {"The provided key material is incorrect: the public shares do not lie on a single polynomial.",
     "is not on the group's polynomial"},
    {"The first half of secnonce is out of range.", "secret nonce is out of range"},
    {"The second half of secnonce is out of range.", "secret nonce is out of range"},
    {"The number of signers must satisfy t <= u <= n.", "number of signers must be between"},
    {"At least t pubshares must be present.", "number of signers must be between"},
    {"The number of participants must be n <= 128.", "participants must be between 1 and 128"},
    {"The threshold must be 1 <= t <= n.", "must be between 1 and"},
    {"The secshare is out of range.", "secret share is out of range"},
    {"The psigs and ids lists must have the same length.", "exactly one share"},
    {"The pubnonces list must not be empty.", "list of nonces is empty"},
    {"The tweak value is out of range.", "exceeds the group order"},
    {"The tweaked threshold public key must not be the point at infinity.",
     "takes the key to infinity"},
    {"The tweaks and is_xonly lists must have the same length.", "exactly one mode"},
};

template <std::size_t N>
std::vector<ByteArray<N>> pick(const json& list, const json& indices) {
  std::vector<ByteArray<N>> out;
  for (const auto& index : indices) out.push_back(hex_array<N>(list[index.get<std::size_t>()]));
  return out;
}

std::vector<SignerId> ids_of(const json& tc) {
  std::vector<SignerId> out;
  for (const auto& id : tc["ids"]) out.emplace_back(id.get<std::uint16_t>());
  return out;
}

Result<frost::TweakContext> key_of(const json& group, const json& tc) {
  std::vector<Bytes> values;
  std::vector<frost::TweakMode> modes;
  if (tc.contains("tweak_indices")) {
    for (const auto& index : tc["tweak_indices"]) {
      values.push_back(hex_bytes(group["tweaks"][index.get<std::size_t>()]));
    }
    for (const auto& xonly : tc["is_xonly"]) {
      modes.push_back(xonly.get<bool>() ? frost::TweakMode::XOnly : frost::TweakMode::Plain);
    }
  }
  const auto tweaks = frost::make_tweaks(values, modes);
  if (!tweaks) return tweaks.error();
  return frost::TweakContext::create(hex_array<33>(group["thresh_pk"]), *tweaks);
}

Result<frost::Quorum> quorum_of(const json& group, const json& tc) {
  const auto key = key_of(group, tc);
  if (!key) return key.error();
  // A signer here always knows the public shares, so a case without them gets the group's.
  const json& indices = tc[tc["pubshare_indices"].is_null() ? "ids" : "pubshare_indices"];
  const auto shares = pick<33>(group["pubshares"], indices);
  return frost::Quorum::create_listed(group["n"], group["t"], *key, ids_of(tc), shares);
}

// Items listed in the order of tc["ids"], put into the order of ascending ids.
template <class T>
std::vector<T> in_id_order(const std::vector<T>& items, const json& tc) {
  std::map<SignerId, T> sorted;
  const auto ids = ids_of(tc);
  for (std::size_t i = 0; i < items.size(); ++i) sorted.emplace(ids.at(i), items[i]);
  std::vector<T> out;
  for (const auto& [id, item] : sorted) out.push_back(item);
  return out;
}

frost::SecNonce nonce_of(const json& group, const json& tc) {
  const auto raw = hex_array<64>(group["secnonces"][tc["secnonce_index"].get<std::size_t>()]);
  return frost::SecNonce::from_bytes(Secret<64>(std::span<const std::uint8_t, 64>(raw)));
}

Result<frost::SecretShare> share_of(const json& group, const json& tc) {
  const auto raw = hex_array<32>(group["secshares"][tc["secshare_index"].get<std::size_t>()]);
  return frost::SecretShare::create(SignerId(tc["signer_id"].get<std::uint16_t>()),
                                    Secret<32>(std::span<const std::uint8_t, 32>(raw)));
}

void check_reason(const json& tc, const Error& error) {
  const std::string stated = tc["error"]["message"];
  REQUIRE(kReasons.count(stated) == 1);
  CHECK_THAT(error.message, Catch::Contains(kReasons.at(stated)));
}

// Signing must give the expected bytes by every way to open the session, and the share must verify.
void run_sign_valid(const json& group, const json& tc) {
  const auto quorum = quorum_of(group, tc).value();
  const Bytes message = hex_bytes(tc["msg"]);
  const auto aggregate = hex_array<66>(tc["aggnonce"]);
  const auto expected = hex_array<32>(tc["expected"]);
  const auto share = share_of(group, tc).value();

  const auto listed = pick<66>(group["pubnonces"], tc["pubnonce_indices"]);
  CHECK(std::get<frost::AggNonce>(frost::nonce_agg(listed).value()) == aggregate);
  const auto opened =
      frost::Session::open(quorum, in_id_order(listed, tc), message).value();
  const auto& session = std::get<frost::Session>(opened);
  CHECK(session.aggnonce() == aggregate);
  CHECK(frost::sign(nonce_of(group, tc), share, session).value() == expected);
  CHECK(frost::verify_share(session, share.id(), expected));

  const auto aggregated = frost::Session::open_aggregated(quorum, aggregate, message);
  CHECK(frost::sign(nonce_of(group, tc), share, std::get<frost::Session>(aggregated)).value() ==
        expected);

  // The whole group, checked at load, leads to the same share.
  const std::uint16_t n = group["n"];
  if (group["pubshares"].size() < n) return;  // the group of 128 lists only its two signers
  json first_n = json::array();
  for (std::uint16_t i = 0; i < n; ++i) first_n.push_back(i);
  const auto whole = frost::Group::create(n, group["t"], hex_array<33>(group["thresh_pk"]),
                                          pick<33>(group["pubshares"], first_n));
  const auto of_group = frost::Quorum::create(*whole, key_of(group, tc).value(), ids_of(tc));
  const auto again = frost::Session::open_aggregated(*of_group, aggregate, message);
  CHECK(frost::sign(nonce_of(group, tc), share, std::get<frost::Session>(again)).value() ==
        expected);
}

void run_sign_error(const json& group, const json& tc) {
  const auto quorum = quorum_of(group, tc);
  if (!quorum) return check_reason(tc, quorum.error());
  const auto aggregate = hex_array<66>(tc["aggnonce"]);
  const auto opened =
      frost::Session::open_aggregated(*quorum, aggregate, hex_bytes(tc["msg"]));
  if (const auto* bad = std::get_if<frost::InvalidAggNonce>(&opened)) {
    CHECK(tc["error"]["contrib"] == "aggnonce");
    CHECK(tc["error"]["signer_index"].is_null());  // the coordinator's
    CHECK(bad->proof == aggregate);
    return;
  }
  const auto share = share_of(group, tc);
  if (!share) return check_reason(tc, share.error());
  const auto made = frost::sign(nonce_of(group, tc), *share, std::get<frost::Session>(opened));
  REQUIRE_FALSE(made.ok());
  check_reason(tc, made.error());
}

void run_verify_fail(const json& group, const json& tc) {
  const auto quorum = quorum_of(group, tc).value();
  const auto nonces = in_id_order(pick<66>(group["pubnonces"], tc["pubnonce_indices"]), tc);
  const auto opened = frost::Session::open(quorum, nonces, hex_bytes(tc["msg"])).value();
  const auto signer = ids_of(tc).at(tc["signer_index"].get<std::size_t>());
  CHECK_FALSE(frost::verify_share(std::get<frost::Session>(opened), signer,
                                  hex_array<32>(tc["psig"])));
}

void run_verify_error(const json& group, const json& tc) {
  const auto quorum = quorum_of(group, tc);
  if (!quorum) return check_reason(tc, quorum.error());
  const auto nonces = in_id_order(pick<66>(group["pubnonces"], tc["pubnonce_indices"]), tc);
  const auto opened = frost::Session::open(*quorum, nonces, hex_bytes(tc["msg"])).value();
  REQUIRE(std::holds_alternative<frost::InvalidPubNonce>(opened));
  CHECK(tc["error"]["contrib"] == "pubnonce");
  const auto& bad = std::get<frost::InvalidPubNonce>(opened);
  CHECK(quorum->ids().at(bad.index) ==
        ids_of(tc).at(tc["error"]["signer_index"].get<std::size_t>()));
  CHECK(bad.proof == nonces[bad.index]);
}

frost::Session aggregated_session(const json& group, const json& tc) {
  return std::get<frost::Session>(frost::Session::open_aggregated(
      quorum_of(group, tc).value(), hex_array<66>(tc["aggnonce"]), hex_bytes(tc["msg"])));
}

std::vector<frost::PartialSig> shares_of(const json& tc) {
  std::vector<frost::PartialSig> out;
  for (const auto& share : tc["psigs"]) out.push_back(hex_array<32>(share));
  return in_id_order(out, tc);
}

void run_aggregate_valid(const json& group, const json& tc) {
  const auto session = aggregated_session(group, tc);
  const auto outcome = frost::aggregate(session, shares_of(tc)).value();
  REQUIRE(std::holds_alternative<Signature>(outcome));
  CHECK(std::get<Signature>(outcome) == hex_array<64>(tc["expected"]));
  CHECK(schnorr_verify(session.quorum().key().output_key(), session.message(),
                       std::get<Signature>(outcome)));
}

void run_aggregate_error(const json& group, const json& tc) {
  if (const auto quorum = quorum_of(group, tc); !quorum) return check_reason(tc, quorum.error());
  const auto session = aggregated_session(group, tc);
  const auto outcome = frost::aggregate(session, shares_of(tc));
  if (!outcome) return check_reason(tc, outcome.error());
  REQUIRE(std::holds_alternative<frost::BadShares>(*outcome));
  CHECK(tc["error"]["contrib"] == "psig");
  const auto& blamed = std::get<frost::BadShares>(*outcome).blamed;
  REQUIRE(blamed.size() == 1);
  CHECK(blamed[0].signer == ids_of(tc).at(tc["error"]["signer_index"].get<std::size_t>()));
}

void run_nonce_agg(const json& file, const json& tc) {
  const auto nonces = pick<66>(file["pubnonces"], tc["pubnonce_indices"]);
  const auto sum = frost::nonce_agg(nonces);
  if (!tc.contains("error")) {
    CHECK(std::get<frost::AggNonce>(sum.value()) == hex_array<66>(tc["expected"]));
    return;
  }
  if (!sum) return check_reason(tc, sum.error());
  const auto bad = std::get<frost::InvalidPubNonce>(*sum);
  CHECK(bad.index == tc["error"]["signer_index"].get<std::size_t>());
  CHECK(bad.proof == nonces[bad.index]);
}

void run_nonce_gen(const json& /*file*/, const json& tc) {
  const auto given = [&](const char* name) { return !tc[name].is_null(); };
  std::optional<frost::SecretShare> share;
  const Bytes message = given("msg") ? hex_bytes(tc["msg"]) : Bytes();
  const Bytes extra = given("extra_in") ? hex_bytes(tc["extra_in"]) : Bytes();
  frost::NonceInput input;
  if (given("secshare")) {
    share = frost::SecretShare::create({}, Secret<32>(hex_array<32>(tc["secshare"]))).value();
    input.share = &*share;
  }
  if (given("signer_id")) input.signer = SignerId(tc["signer_id"].get<std::uint16_t>());
  if (given("pubshare")) input.public_share = hex_array<33>(tc["pubshare"]);
  if (given("thresh_pk_xonly")) input.threshold_key = hex_array<32>(tc["thresh_pk_xonly"]);
  if (given("msg")) input.message = message;
  input.extra = extra;
  const auto nonce = frost::nonce_gen(Secret<32>(hex_array<32>(tc["rand"])), input).value();
  CHECK(to_hex(nonce.secret().span()) == to_hex(hex_bytes(tc["expected"].at(0))));
  CHECK(nonce.public_nonce() == hex_array<66>(tc["expected"].at(1)));
}

// A Group needs every public share. Where some are absent, the others are checked as a signer set.
Status check_threshold_info(const json& group, const json& tc) {
  std::vector<SignerId> ids;
  std::vector<frost::PubShare33> shares;
  std::uint16_t n = 0;
  for (const json& index : tc["pubshare_indices"]) {
    const SignerId id(n++);
    if (index.is_null()) continue;
    ids.push_back(id);
    shares.push_back(hex_array<33>(group["pubshares"][index.get<std::size_t>()]));
  }
  const auto key = hex_array<33>(tc["thresh_pk"]);
  if (shares.size() == n) {
    const auto whole = frost::Group::create(n, tc["t"], key, shares);
    return whole ? Status{} : whole.error();
  }
  const auto listed = frost::Quorum::create_listed(
      n, tc["t"], frost::TweakContext::create(key).value(), ids, shares);
  return listed ? Status{} : listed.error();
}

void run_threshold_info(const json& group, const json& tc) {
  const Status checked = check_threshold_info(group, tc);
  REQUIRE(checked.ok() == !tc.contains("error"));
  if (!checked) check_reason(tc, checked.error());
}

using Runner = void (*)(const json& group, const json& tc);

void run_file(const std::string& name, std::size_t cases,
              const std::map<std::string, Runner>& sections) {
  const auto file = json_vectors("bip445-0.14.1/" + name + "_vectors.json");
  if (!file) return;
  std::size_t ran = 0;
  const auto run_group = [&](const json& group) {
    for (const auto& [section, list] : group.items()) {
      if (!section.ends_with("_tests")) continue;
      for (const json& tc : list) {
        INFO("case " << tc["tc_id"] << ": " << tc["comment"].get<std::string>());
        sections.at(section)(group, tc);
        ++ran;
      }
    }
  };
  run_group(*file);
  if (file->contains("test_groups"))
    for (const json& group : (*file)["test_groups"]) run_group(group);
  CHECK(ran == cases);
}

}  // namespace

TEST_CASE("BIP 445 sign_verify_vectors hold") {
  run_file("sign_verify", 109,
           {{"valid_tests", run_sign_valid},
            {"sign_error_tests", run_sign_error},
            {"verify_fail_tests", run_verify_fail},
            {"verify_error_tests", run_verify_error}});
}

TEST_CASE("BIP 445 sig_agg_vectors hold") {
  run_file("sig_agg", 32,
           {{"valid_tests", run_aggregate_valid}, {"error_tests", run_aggregate_error}});
}

TEST_CASE("BIP 445 tweak_vectors hold") {
  run_file("tweak", 36, {{"valid_tests", run_sign_valid}, {"error_tests", run_sign_error}});
}

TEST_CASE("BIP 445 nonce_agg_vectors hold") {
  run_file("nonce_agg", 7, {{"valid_tests", run_nonce_agg}, {"error_tests", run_nonce_agg}});
}

TEST_CASE("BIP 445 nonce_gen_vectors hold") {
  run_file("nonce_gen", 6, {{"valid_tests", run_nonce_gen}});
}

TEST_CASE("BIP 445 threshold_info_vectors hold") {
  run_file("threshold_info", 41,
           {{"valid_tests", run_threshold_info}, {"error_tests", run_threshold_info}});
}
