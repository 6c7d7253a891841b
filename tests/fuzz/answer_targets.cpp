// What signers, time-stamping authorities, services and name servers answer: see targets.h.
//
// Seeds are signed here without randomness, so test_fuzz tries the same inputs in every run. The
// functions that sign them assert that they are accepted.
#include <algorithm>
#include <array>
#include <initializer_list>

#include "chaos/base/attestation/key_file.h"
#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/attestation/time_token.h"
#include "chaos/base/request/web_address.h"
#include "chaos/base/signature/certificates.h"
#include "chaos/base/signature/containers.h"
#include "chaos/base/signature/ecdsa_form.h"
#include "chaos/base/signature/encodings.h"
#include "chaos/base/signature/read_signature.h"
#include "chaos/base/signature/signature_json.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/cluster/sim/soft_ecdsa.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "chaos/targets/system/process/restarter.h"
#include "chaos/workload/client/response_error.h"
#include "chaos/workload/client/service_json.h"
#include "common/base/assert.h"
#include "common/base/base64.h"
#include "common/base/utf8.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/base58.h"
#include "common/crypto/hash.h"
#include "common/crypto/schnorr.h"
#include "common/wire/ceremony_codec.h"
#include "tests/fuzz/targets.h"

namespace roulette::fuzz {
namespace {

namespace signature = chaos::signature;
using signature::Scheme;

constexpr Hash32 kSeedSecret{7};
constexpr Hash32 kSeedDigest = [] {
  Hash32 out{};
  out.back() = 1;
  return out;
}();

std::function<std::vector<Bytes>()> texts(std::initializer_list<std::string_view> all) {
  std::vector<Bytes> out;
  for (const std::string_view text : all) out.push_back(bytes_of(text));
  return [out] { return out; };
}

Bytes hex(std::string_view digits) {
  return from_hex(digits).value();
}

Bytes concatenated(std::initializer_list<ByteSpan> parts) {
  Bytes out;
  for (const ByteSpan part : parts) append(out, part);
  return out;
}

template <class Value>
bool is_among(const Value& value, const std::vector<Value>& all) {
  return std::ranges::find(all, value) != all.end();
}

// ---- containers and encodings ----

void take_container(ByteSpan in) {
  (void)signature::pem_blocks(text_of(in));
  const auto blocks = signature::pem_blocks(signature::pem_text("A LABEL", in));
  ROULETTE_ASSERT(blocks.size() == 1 && blocks[0].label == "A LABEL" &&
                  blocks[0].content == Bytes(in.begin(), in.end()));

  ByteSpan rest = in;
  if (const auto content = signature::take_der(rest, signature::kDerSequence))
    ROULETTE_ASSERT(content->data() + content->size() == rest.data() &&
                    rest.data() + rest.size() == in.data() + in.size());
  else
    ROULETTE_ASSERT(rest.size() == in.size());

  const Bytes element = signature::der_element(signature::kDerOctetString, in);
  rest = element;
  const auto again = signature::take_der(rest, signature::kDerOctetString);
  ROULETTE_ASSERT(again && rest.empty() && std::ranges::equal(*again, in));
}

// The input is read as a text, and its beginning is also written in three encodings and read back.
void take_encoding(ByteSpan in) {
  const std::size_t readings = signature::byte_readings(text_of(in)).size() +
                               signature::uncommon_byte_readings(text_of(in)).size() +
                               signature::number_readings(text_of(in)).size();
  ROULETTE_ASSERT(readings == 0 || in.size() <= signature::kLongestEncodedText);
  if (in.empty()) return;
  const Bytes value = concatenated({in.first(std::min(in.size(), Hash32().size()))});
  ROULETTE_ASSERT(is_among(value, signature::byte_readings(to_hex(value))));
  ROULETTE_ASSERT(is_among(value, signature::byte_readings(encode_base64(value))));
  ROULETTE_ASSERT(
      is_among(value, signature::uncommon_byte_readings(bitcoin::encode_base58(value))));
  ROULETTE_ASSERT(
      is_among(signature::as_32_bytes(value).value(), signature::number_readings(to_hex(value))));
}

// ---- certificates and time stamps ----

constexpr std::uint8_t kDerSet = 0x31, kDerText = 0x0c, kDerUtcTime = 0x17, kDerTime = 0x18;
constexpr std::uint8_t kDerField0 = 0xa0, kDerField3 = 0xa3;
constexpr std::string_view kDerOne = "020101";
constexpr std::string_view kEcdsaWithSha256 = "300a06082a8648ce3d040302";
constexpr std::string_view kSha256Algorithm = "300b0609608648016503040201";
constexpr std::string_view kStampedAt = "20270101000000Z";
constexpr std::int64_t kStampedAtUnixS = 1'798'761'600;

Bytes der(std::uint8_t tag, std::initializer_list<ByteSpan> parts) {
  return signature::der_element(tag, concatenated(parts));
}

Bytes der_sequence(std::initializer_list<ByteSpan> parts) {
  return der(signature::kDerSequence, parts);
}

Bytes der_octets(ByteSpan content) {
  return signature::der_element(signature::kDerOctetString, content);
}

Bytes der_bits(ByteSpan content) {
  return der(signature::kDerBitString, {hex("00"), content});
}

const chaos::cluster::sim::SoftEcdsa& ecdsa_key() {
  static const chaos::cluster::sim::SoftEcdsa key(kSeedSecret);
  return key;
}

// RFC 5480, 2: an elliptic curve key on secp256k1.
Bytes ecdsa_key_info() {
  return der_sequence({hex("301006072a8648ce3d020106052b8104000a"), der_bits(ecdsa_key().key())});
}

Bytes authority_name() {
  const Bytes common_name = der_sequence({hex("0603550403"), der(kDerText, {as_bytes("fuzz")})});
  return der_sequence({der(kDerSet, {common_name})});
}

// RFC 5280, 4.1. It is self-signed, and only for time stamps (RFC 3161, 2.3).
Bytes authority_certificate() {
  const Bytes version = hex("a003020102"), name = authority_name();
  const Bytes validity = der_sequence({der(kDerUtcTime, {as_bytes("260101000000Z")}),
                                       der(kDerUtcTime, {as_bytes("360101000000Z")})});
  const Bytes critical_usage = der_sequence(
      {hex("0603551d25"), hex("0101ff"), der_octets(der_sequence({hex("06082b06010505070308")}))});
  const Bytes body =
      der_sequence({version, hex(kDerOne), hex(kEcdsaWithSha256), name, validity, name,
                    ecdsa_key_info(), der(kDerField3, {der_sequence({critical_usage})})});
  return der_sequence(
      {body, hex(kEcdsaWithSha256), der_bits(ecdsa_key().der(crypto::sha256(body)))});
}

const std::string& authority_pem() {
  static const std::string pem = signature::pem_text("CERTIFICATE", authority_certificate());
  return pem;
}

// RFC 5652, 5.3, with the attributes contentType, messageDigest and signingCertificateV2.
Bytes signer_info(ByteSpan content_type, ByteSpan content) {
  const auto attribute = [](std::string_view type, ByteSpan value) {
    return der_sequence({hex(type), der(kDerSet, {value})});
  };
  const Bytes certificate_id = der_sequence({der_octets(crypto::sha256(authority_certificate()))});
  const Bytes attributes = concatenated(
      {attribute("06092a864886f70d010903", content_type),
       attribute("06092a864886f70d010904", der_octets(crypto::sha256(content))),
       attribute("060b2a864886f70d010910022f", der_sequence({der_sequence({certificate_id})}))});
  return der_sequence({hex(kDerOne), der_sequence({authority_name(), hex(kDerOne)}),
                       hex(kSha256Algorithm), der(kDerField0, {attributes}), hex(kEcdsaWithSha256),
                       der_octets(ecdsa_key().der(crypto::sha256(der(kDerSet, {attributes}))))});
}

// RFC 3161, 2.4.2: a TSTInfo of kSeedDigest, inside SignedData (RFC 5652, 5.1).
Bytes stamp_token() {
  const Bytes signed_data_type = hex("06092a864886f70d010702"), version = hex("020103");
  const Bytes facts_type = hex("060b2a864886f70d0109100104"), policy = hex("06022a03");
  const Bytes facts = der_sequence({hex(kDerOne), policy,
                                    der_sequence({hex(kSha256Algorithm), der_octets(kSeedDigest)}),
                                    hex(kDerOne), der(kDerTime, {as_bytes(kStampedAt)})});
  const Bytes signed_data = der_sequence(
      {version, der(kDerSet, {hex(kSha256Algorithm)}),
       der_sequence({facts_type, der(kDerField0, {der_octets(facts)})}),
       der(kDerField0, {authority_certificate()}), der(kDerSet, {signer_info(facts_type, facts)})});
  return der_sequence({signed_data_type, der(kDerField0, {signed_data})});
}

std::vector<Bytes> certificate_seeds() {
  const Bytes certificate = authority_certificate(), no_settings = der_sequence({});
  const std::string trusted =
      signature::pem_text("TRUSTED CERTIFICATE", concatenated({certificate, no_settings}));
  std::vector<Bytes> out{certificate, stamp_token(), bytes_of(authority_pem() + "text\n" + trusted),
                         bytes_of(encode_base64(certificate))};
  for (const Bytes& file : out)
    ROULETTE_ASSERT(signature::certificates_as_pem(file).value().starts_with(authority_pem()));
  return out;
}

void take_certificates(ByteSpan in) {
  const auto pem = signature::certificates_as_pem(in);
  if (pem) ROULETTE_ASSERT(signature::certificates_as_pem(as_bytes(*pem)).value() == *pem);
}

Result<chaos::TimeStamp> checked_stamp(ByteSpan in) {
  return chaos::check_time_token(chaos::as_time_stamp_response(in), kSeedDigest, authority_pem(),
                                 "the seed");
}

std::vector<Bytes> stamp_seeds() {
  const Bytes token = stamp_token(), granted = hex("3003020100");
  std::vector<Bytes> out{der_sequence({granted, token}),
                         concatenated({hex("3080"), granted, token, hex("0000")}),
                         bytes_of(signature::pem_text("PKCS7", token))};
  for (const Bytes& response : out) ROULETTE_ASSERT(checked_stamp(response).ok());
  const Bytes rejected = hex("020102"), bad_algorithm = hex("03020780");
  out.push_back(der_sequence(
      {der_sequence({rejected, der_sequence({der(kDerText, {as_bytes("no")})}), bad_algorithm})}));
  ROULETTE_ASSERT(chaos::time_stamp_refusal(text_of(out.back())).has_value());
  return out;
}

// The fuzzer cannot sign, so a token that is accepted has the time of the seeds.
void take_stamp(ByteSpan in) {
  const auto stamp = checked_stamp(in);
  if (stamp) ROULETTE_ASSERT(stamp->at == kStampedAt && stamp->unix_s == kStampedAtUnixS);
}

// ---- keys and signatures: the first byte of an input chooses the scheme ----

struct SignedDigest {
  signature::VerifyingKey key;
  signature::Signature valid;
};

chaos::OperatorKey ed25519_key() {
  return chaos::OperatorKey::from_seed(Secret<32>(kSeedSecret)).value();
}

const SignedDigest& signed_with(Scheme scheme) {
  static const std::array all = [] {
    const auto key = [](Scheme of, ByteSpan bytes) {
      return signature::VerifyingKey::parse(of, to_hex(bytes)).value();
    };
    // Where the secret key and the nonce are 1, r is x of the generator, and s is r + the digest.
    const Bytes x = hex("6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296");
    signature::Signature p256 = to_array<64>(concatenated({x, x})).value();
    ++p256.back();
    return std::array{
        SignedDigest{key(Scheme::Bip340, ecdsa_key().key()),
                     crypto::schnorr_sign(Secret<32>(kSeedSecret), kSeedDigest, {}).value()},
        SignedDigest{key(Scheme::EcdsaSecp256k1, ecdsa_key().key()), ecdsa_key().sign(kSeedDigest)},
        SignedDigest{key(Scheme::EcdsaP256, concatenated({hex("03"), x})), p256},
        SignedDigest{key(Scheme::Ed25519, ed25519_key().public_key()),
                     ed25519_key().sign(kSeedDigest).value()}};
  }();
  return all.at(static_cast<std::size_t>(scheme));
}

Scheme scheme_of_input(ByteSpan in) {
  return static_cast<Scheme>(in.front() % (static_cast<int>(Scheme::Ed25519) + 1));
}

Bytes input_for(Scheme scheme, const std::string& text) {
  return bytes_of(static_cast<char>(scheme) + text);
}

Result<signature::VerifyingKey> key_in(ByteSpan in) {
  return signature::VerifyingKey::parse(scheme_of_input(in), text_of(in.subspan(1)));
}

std::vector<Bytes> signer_key_seeds() {
  const auto key = [](Scheme scheme) { return signed_with(scheme).key.bytes(); };
  const Bytes ed25519 = key(Scheme::Ed25519), taproot_script = hex("5120");
  const Bytes ssh_blob =
      concatenated({hex("0000000b"), as_bytes("ssh-ed25519"), hex("00000020"), ed25519});
  const Bytes xpub = concatenated({hex("0488b21e"), ByteArray<41>{}, ecdsa_key().key()});
  const Hash32 checksum = crypto::sha256d(xpub);
  std::vector<Bytes> out{
      input_for(Scheme::Bip340,
                bitcoin::address_from_script(concatenated({taproot_script, key(Scheme::Bip340)}))
                    .value()),
      input_for(Scheme::EcdsaSecp256k1, signature::pem_text("PUBLIC KEY", ecdsa_key_info())),
      input_for(Scheme::EcdsaSecp256k1, authority_pem()),
      input_for(Scheme::EcdsaSecp256k1,
                bitcoin::encode_base58(concatenated({xpub, ByteSpan(checksum).first(4)}))),
      input_for(Scheme::EcdsaSecp256k1, "eb5ae98721" + to_hex(ecdsa_key().key())),  // Amino
      input_for(Scheme::EcdsaP256, to_hex(der_octets(key(Scheme::EcdsaP256)))),
      input_for(Scheme::Ed25519, "ssh-ed25519 " + encode_base64(ssh_blob) + " fuzz"),
      input_for(Scheme::Ed25519, R"({"key":{"kty":"OKP","x":")" + encode_base64(ed25519) + "\"}}")};
  for (const Bytes& input : out)
    ROULETTE_ASSERT(key_in(input).value().bytes() == key(scheme_of_input(input)));
  return out;
}

void take_signer_key(ByteSpan in) {
  if (in.empty()) return;
  const auto key = key_in(in);
  if (!key) return;
  const auto again = signature::VerifyingKey::parse(key->scheme(), to_hex(key->bytes()));
  ROULETTE_ASSERT(again.ok() && again->bytes() == key->bytes());
}

// "R|S" stands for a signature that is given as two values.
std::optional<signature::Signature> signature_in(ByteSpan in) {
  const signature::VerifyingKey& key = signed_with(scheme_of_input(in)).key;
  const std::string_view text = text_of(in.subspan(1));
  const std::size_t bar = text.find('|');
  if (bar == std::string_view::npos) return signature::read_signature(key, kSeedDigest, text);
  return signature::read_signature(key, kSeedDigest, text.substr(0, bar), text.substr(bar + 1));
}

std::vector<Bytes> signature_seeds() {
  const auto valid = [](Scheme scheme) { return ByteSpan(signed_with(scheme).valid); };
  const std::string ecdsa = to_hex(valid(Scheme::EcdsaSecp256k1));
  std::vector<Bytes> out{
      input_for(Scheme::Bip340, "02" + to_hex(valid(Scheme::Bip340))),
      input_for(Scheme::EcdsaSecp256k1, "vault:v1:" + encode_base64(ecdsa_key().der(kSeedDigest))),
      input_for(Scheme::EcdsaSecp256k1, "0x" + ecdsa + "0135"),  // with a chain's id in v
      input_for(Scheme::EcdsaSecp256k1, "0x" + ecdsa.substr(0, 64) + "|" + ecdsa.substr(64)),
      input_for(Scheme::EcdsaP256, to_hex(der_octets(valid(Scheme::EcdsaP256)))),
      input_for(Scheme::Ed25519, "ed25519:" + bitcoin::encode_base58(valid(Scheme::Ed25519)))};
  for (const Bytes& input : out) {
    const SignedDigest& made = signed_with(scheme_of_input(input));
    ROULETTE_ASSERT(signature_in(input) == made.valid &&
                    made.key.verifies(kSeedDigest, made.valid));
  }
  return out;
}

void take_signature(ByteSpan in) {
  const auto found = in.empty() ? std::nullopt : signature_in(in);
  if (!found) return;
  const SignedDigest& made = signed_with(scheme_of_input(in));
  ROULETTE_ASSERT(signature::recovery_id_beside(*found, text_of(in.subspan(1))).value_or(0) >= 0);
  // Anybody can derive other ECDSA signatures, and 64 bytes may also be one in DER.
  if (signature::is_ecdsa(made.key.scheme())) return;
  ROULETTE_ASSERT(made.key.verifies(kSeedDigest, *found) == (*found == made.valid));
  ROULETTE_ASSERT(signature::read_signature(made.key, kSeedDigest, to_hex(*found)) == found);
}

void take_signature_json(ByteSpan in) {
  const json value = chaos::workload::parse_service_json(text_of(in));
  const json plain = chaos::parse_shallow<json>(text_of(in));
  ROULETTE_ASSERT(plain.is_discarded() || (!value.is_discarded() && value.size() == plain.size()));
  if (value.is_discarded()) return;
  (void)chaos::workload::id_text(value);
  (void)signature::text_of_number(value);
  (void)signature::texts_of_pair(value);
  if (const json* id = signature::recovery_id_member(value))
    ROULETTE_ASSERT(signature::recovery_id_of(*id).value_or(0) >= 0);
}

// ---- the operator's envelope and key ----

std::vector<Bytes> dsse_seeds() {
  const chaos::OperatorKey key = ed25519_key();
  const std::string signed_text = chaos::pre_authentication(chaos::kStatementType, "{}");
  const Bytes vouched = concatenated({key.sign(as_bytes(signed_text)).value()});
  const std::string text = chaos::seal({"{}", {{chaos::fingerprint(key.public_key()), vouched}}});
  ROULETTE_ASSERT(chaos::open_envelope(text).ok());
  return {bytes_of(text)};
}

void take_dsse(ByteSpan in) {
  if (const auto opened = chaos::open_envelope(text_of(in)))
    ROULETTE_ASSERT(chaos::seal(*opened) == text_of(in));
  const chaos::Envelope around{std::string(text_of(in)), {{"key", concatenated({in})}}};
  const chaos::Envelope again = chaos::open_envelope(chaos::seal(around)).value();
  ROULETTE_ASSERT(again.payload == around.payload && again.signatures.size() == 1 &&
                  again.signatures[0].signature == around.signatures[0].signature);
}

std::vector<Bytes> key_file_seeds() {
  const chaos::PublicKey key = ed25519_key().public_key();
  const std::string shown = chaos::fingerprint(key) + "\n" + chaos::public_key_pem(key).value();
  Bytes utf16 = hex("fffe");
  for (const std::uint8_t character : as_bytes(shown)) append(utf16, ByteArray<2>{character, 0});
  std::vector<Bytes> out{bytes_of(shown), utf16,
                         der_sequence({hex("300506032b6570"), der_bits(key)})};
  for (const Bytes& file : out) ROULETTE_ASSERT(chaos::public_key_of_file(file).value() == key);
  return out;
}

void take_key_file(ByteSpan in) {
  const auto key = chaos::public_key_of_file(in);
  if (!key || !key->has_value()) return;
  const std::string pem = chaos::public_key_pem(**key).value();
  ROULETTE_ASSERT(chaos::public_key_of_file(as_bytes(pem)).value() == *key);
}

// ---- services, container engines and name servers ----

void take_error_body(ByteSpan in) {
  const std::string line =
      chaos::workload::error_text({.status = 500, .body = std::string(text_of(in))}, {"Sesame99"});
  ROULETTE_ASSERT(chaos::unmasked(line).find("Sesame99") == std::string::npos);
  ROULETTE_ASSERT(!line.empty() && line.size() <= chaos::kMaxQuotedBytes);
  ROULETTE_ASSERT(first_not_utf8(line) == line.size());
  ROULETTE_ASSERT(std::ranges::none_of(as_bytes(line), [](std::uint8_t c) { return c < ' '; }));
}

void take_web_address(ByteSpan in) {
  const auto address = chaos::parse_web_address(text_of(in));
  if (!address) return;
  const bool is_ipv6 = address->host.find(':') != std::string::npos;
  const auto again =
      chaos::parse_web_address((address->tls ? "https://" : "http://") +
                               (is_ipv6 ? "[" + address->host + "]" : address->host) + ":" +
                               std::to_string(address->port) + address->rest);
  ROULETTE_ASSERT(again.ok() && again->same_server(*address) && again->rest == address->rest);
}

std::string engine_frame(ByteSpan content) {
  std::string out("\1\0\0\0", 4);
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(content.size() >> shift);
  return out.append(text_of(content));
}

std::vector<Bytes> engine_output_seeds() {
  return {bytes_of(engine_frame(as_bytes("one\n")) + engine_frame(as_bytes("two\n")))};
}

void take_engine_output(ByteSpan in) {
  using chaos::targets::without_stream_frames;
  ROULETTE_ASSERT(without_stream_frames(std::string(text_of(in))).size() <= in.size());
  ROULETTE_ASSERT(without_stream_frames(engine_frame(in)) == text_of(in));
}

std::optional<chaos::targets::DnsAnswer> answer_for_db(ByteSpan in) {
  using chaos::targets::DnsType;
  return chaos::targets::dns_answer(chaos::targets::dns_query(7, "db", DnsType::A).value(),
                                    text_of(in));
}

// RFC 1035, 4.1.
std::vector<Bytes> dns_seeds() {
  const Bytes header = hex("000781800001000300000000"), question = hex("0264620000010001");
  const Bytes alias = hex("c00c00050001000000050003017800");
  const Bytes four = hex("017800000100010000000500040a000009");
  const Bytes six = hex("017800001c0001000000050010fd000000000000000000000000000009");
  const Bytes response = concatenated({header, question, alias, four, six});
  ROULETTE_ASSERT(answer_for_db(response).value().addresses.size() == 2);
  return {response};
}

void take_dns_answer(ByteSpan in) {
  const auto answer = answer_for_db(in);
  if (!answer) return;
  ROULETTE_ASSERT(answer->is_definite || answer->addresses.empty());
  ROULETTE_ASSERT(!is_among(std::string(), answer->addresses));
}

void take_resolver_file(ByteSpan in) {
  const auto settings = chaos::targets::read_resolv_conf(text_of(in));
  ROULETTE_ASSERT(!settings.servers.empty());
  ROULETTE_ASSERT(is_among(std::string("db"), chaos::targets::names_to_ask(settings, "db")));
  for (const std::string& address : chaos::targets::addresses_in_hosts(text_of(in), "db"))
    (void)chaos::targets::is_routed_address(address);
}

// ---- the messages of a key ceremony ----

std::vector<Bytes> ceremony_seeds() {
  namespace ceremony = wire::ceremony;
  const auto to_member = [](const ceremony::ToMember& message) {
    return ceremony::encode(1, message);
  };
  const auto to_coordinator = [](const ceremony::ToCoordinator& message) {
    return ceremony::encode(1, message);
  };
  const Bytes body = bytes_of("body");
  const std::vector<crypto::frost::PubNonce> nonces(2);
  const std::vector<crypto::Signature> signatures(1);
  ceremony::Refusal refusal;
  refusal.failure.what = "why";
  refusal.failure.participant = 1;
  return {to_member(ceremony::Begin{{SignerId(0), SignerId(2)}}),
          to_member(ceremony::Certificate{body, kSeedDigest}),
          to_member(ceremony::Trial{1, nonces}),
          to_member(ceremony::Establish{signatures, signatures}),
          to_coordinator(ceremony::Holding{kSeedDigest, body, true}),
          to_coordinator(refusal),
          to_coordinator(ceremony::Keeping{{}, nonces}),
          to_coordinator(ceremony::TrialShare{})};
}

// Protobuf spells a value in many ways, so only our own spelling must survive.
void take_ceremony_message(ByteSpan in) {
  const auto survives = [in](const auto& decode) {
    const auto first = decode(in);
    if (!first) return true;
    const Bytes ours = wire::ceremony::encode(first->round, first->message);
    const auto again = decode(ours);
    return again && wire::ceremony::encode(again->round, again->message) == ours;
  };
  ROULETTE_ASSERT(survives(wire::ceremony::decode_to_member));
  ROULETTE_ASSERT(survives(wire::ceremony::decode_to_coordinator));
}

}  // namespace

std::vector<Target> answer_targets() {
  return {
      {"pem-der",
       texts({"a\n-----BEGIN A-----\\nZn-6\n eg\n-----END A-----\n", "\x30\x81\x03one\x04\x01!"}),
       take_container},
      {"encodings",
       texts({"0x04a1", "04:A1-\\x05", "[4, -95 161]", "secp256k1:2NEpo7", "1234567890123456789",
              "-----BEGIN A-----\nBKE=\n-----END A-----"}),
       take_encoding},
      {"certificates", certificate_seeds, take_certificates},
      {"time-stamp", stamp_seeds, take_stamp},
      {"signer-key", signer_key_seeds, take_signer_key},
      {"signature", signature_seeds, take_signature},
      {"signature-json",
       texts({R"({"big_r":{"affine_point":"02a1"},"s":123456789012345678901234567890,"v":"0x1b"})",
              R"([{"type":"Buffer","data":[4,-95]},{"0":1,"1":255},true])"}),
       take_signature_json},
      {"dsse", dsse_seeds, take_dsse},
      {"key-file", key_file_seeds, take_key_file},
      {"error-body",
       texts({R"({"errors":[{"code":-6,"message":"no funds at http://a:b@c, Sesame99 \u00e9"}]})",
              "<h1>502</h1>\r\n--password \"x\\\"y\" -u a:b Bearer 0123456789abcdefg"}),
       take_error_body},
      {"web-address", texts({"HTTPS://Node-1.example/a?b#c", "http://[fd00::9]:8200"}),
       take_web_address},
      {"engine-output", engine_output_seeds, take_engine_output},
      {"dns-answer", dns_seeds, take_dns_answer},
      {"resolver-file",
       texts({"nameserver 10.0.0.1 # a\nsearch a.test. .\noptions ndots:5\nfd00::9 web DB\n"}),
       take_resolver_file},
      {"ceremony", ceremony_seeds, take_ceremony_message},
  };
}

}  // namespace roulette::fuzz
