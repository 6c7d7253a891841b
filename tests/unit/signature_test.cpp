// Keys, signatures and their encodings (chaos/base/signature), and the HDR histogram.
//
// The ECDSA and Ed25519 values were made with the `openssl` command, and the BIP 340 values are
// test vector 0 of that BIP.
#include <catch2/catch.hpp>

#include <algorithm>
#include <limits>
#include <string>
#include <vector>

#include "chaos/base/signature/containers.h"
#include "chaos/base/signature/ecdsa_form.h"
#include "chaos/base/signature/encodings.h"
#include "chaos/base/signature/key_forms.h"
#include "chaos/base/signature/read_signature.h"
#include "chaos/base/signature/signature_json.h"
#include "chaos/base/signature/test_digest.h"
#include "chaos/base/stats/histogram.h"
#include "chaos/base/stats/quantile.h"
#include "chaos/experiment/prng.h"
#include "chaos/workload/client/service_json.h"
#include "common/base/base64.h"
#include "common/base/strings.h"
#include "common/bitcoin/address.h"
#include "common/crypto/ecdsa.h"
#include "common/crypto/hash.h"

using namespace roulette;
using namespace roulette::chaos::base::signature;

namespace {

// Of `openssl dgst -sha256 -sign` over test_message("run:1"). Each s is high, and each r begins
// with a zero digit.
struct EcdsaVector {
  Scheme scheme;
  std::string spki_base64, point, der, r, s, r_decimal, s_decimal;
};
const std::vector<EcdsaVector> kEcdsa{
    {Scheme::EcdsaSecp256k1,
     "MFYwEAYHKoZIzj0CAQYFK4EEAAoDQgAEdd5vLyK8sw23B318BDFcaTG84SVIF9NcwmIWiByDBTgNNlwAMDsB1O+a"
     "kpvj9jwtPJZDMKTz6NTlViWwRtmOoA==",
     "0475de6f2f22bcb30db7077d7c04315c6931bce1254817d35cc26216881c8305380d365c00303b01d4ef9a92"
     "9be3f63c2d3c964330a4f3e8d4e55625b046d98ea0",
     "304502200b9283e249b8c9422f9a1ad47dee6266b5e69f0c02ab8f483ffd02cc5c1af0d5022100e8f1711997"
     "821280438b6f5d9c854959f41548ef32ec84892791224d0650a890",
     "0b9283e249b8c9422f9a1ad47dee6266b5e69f0c02ab8f483ffd02cc5c1af0d5",
     "e8f1711997821280438b6f5d9c854959f41548ef32ec84892791224d0650a890",
     "5234311235356764635570732399041519337553311793819947950969045135796580577493",
     "105363171601220911408589838476629289420168099105063946131433616923474653128848"},
    {Scheme::EcdsaP256,
     "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEEeNO03WeBy8CtNqdnMV6h8FyOwhQ/TLSBWBeUBx6lBJDsfN2CPM3"
     "c6UlxyBzoc+XhqzxQsM/GDR4C2Oq55Oicw==",
     "0411e34ed3759e072f02b4da9d9cc57a87c1723b0850fd32d205605e501c7a941243b1f37608f33773a525c7"
     "2073a1cf9786acf142c33f1834780b63aae793a273",
     "304502200086a496106675114790ada6ff5b9bfd354209221c8112c2bed06eff0d1ef6b4022100e51ad67919"
     "0c3fdf6de0fa6842df320436b48a08b19a47f9ca2b4807f2357315",
     "0086a496106675114790ada6ff5b9bfd354209221c8112c2bed06eff0d1ef6b4",
     "e51ad679190c3fdf6de0fa6842df320436b48a08b19a47f9ca2b4807f2357315",
     "237893438800322378346556275133743371825178087685817652908426635658575935156",
     "103627060587761847280908914053552071732032788448077500593120156290426321859349"},
};

std::string base64_of(const std::string& hex) {
  return encode_base64(from_hex(hex).value_or(Bytes{}));
}

std::string base64url_of(const std::string& hex) {
  std::string text = base64_of(hex);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  std::erase(text, '=');
  return text;
}

std::string pem_of(const std::string& base64) {
  const std::size_t half = base64.size() / 2;
  return "-----BEGIN PUBLIC KEY-----\n" + base64.substr(0, half) + "\r\n" + base64.substr(half) +
         "\n-----END PUBLIC KEY-----\n";
}

VerifyingKey key_of(Scheme scheme, const std::string& text) {
  Result<VerifyingKey> key = VerifyingKey::parse(scheme, text);
  INFO(text);
  REQUIRE(key.ok());
  return *key;
}

// In every text encoding, `hex` is read as `expected`, which is valid only for `digest`.
void check_reading(const VerifyingKey& key, const Hash32& digest, const std::string& hex,
                   const std::string& expected) {
  for (const std::string& text :
       {hex, "0x" + hex + "\n", base64_of(hex), base64url_of(hex), "vault:v12:" + base64_of(hex)}) {
    INFO(text);
    const Signature found = read_signature(key, digest, text).value_or(Signature{});
    CHECK(to_hex(found) == expected);
    CHECK(key.verifies(digest, found));
    const Hash32 other = test_digest("another");
    const std::optional<Signature> wrong = read_signature(key, other, text);
    REQUIRE(wrong.has_value());
    CHECK_FALSE(key.verifies(other, wrong.value_or(Signature{})));
  }
}

}  // namespace

TEST_CASE("a test digest is a tagged hash, and the plain SHA-256 of its message") {
  CHECK(to_hex(test_digest("run:1")) ==
        "a112a304fff30e0b47af9726f74e0612ba7494ea85c9eb7b06bb60353c50ad7a");
  CHECK(crypto::sha256(test_message("run:1")) == test_digest("run:1"));
}

TEST_CASE("ECDSA keys and signatures are read in every usual encoding, also with a high s") {
  const EcdsaVector v = GENERATE(from_range(kEcdsa));
  const Hash32 digest = test_digest("run:1");
  const VerifyingKey key = key_of(v.scheme, pem_of(v.spki_base64));
  const std::string compressed = to_hex(key.bytes());
  CHECK(compressed.substr(2) == v.point.substr(2, 64));
  for (const std::string& text :
       {v.spki_base64, v.point, "0x" + v.point.substr(2), compressed, base64url_of(compressed)})
    CHECK(key_of(v.scheme, text).bytes() == key.bytes());
  const std::string compact = v.r + v.s;
  for (const std::string& hex : {compact, v.der, v.der + "01", compact + "1b", compact + "00",
                                 "1f" + compact, "01" + compact})
    check_reading(key, digest, hex, compact);
  for (const auto& [r, s] :
       std::vector<std::pair<std::string, std::string>>{{v.r, v.s},
                                                        {"0x" + v.r.substr(1), "0x" + v.s},
                                                        {v.r_decimal, v.s_decimal},
                                                        {"03" + v.r, "00" + v.s},
                                                        {base64_of(v.r), base64url_of(v.s)}}) {
    INFO(r);
    CHECK(to_hex(read_signature(key, digest, r, s).value_or(Signature{})) == compact);
  }
  CHECK_FALSE(key.verifies(digest, Signature{}));
  Signature out_of_range{};
  out_of_range.fill(0xff);
  CHECK_FALSE(key.verifies(digest, out_of_range));
  CHECK_FALSE(read_signature(key, digest, v.der + "0101"));
  CHECK_FALSE(read_signature(key, digest, "", v.s));
}

TEST_CASE("a BIP 340 signature is read with a sighash byte, or with R as a compressed point") {
  const std::string x = "f9308a019258c31049344f85f89d5229b531c845836f99b08601f113bce036f9";
  const std::string valid =
      "e907831f80848d1069a5371b402410364bdf1c5f8307b0084c55f1ce2dca8215"
      "25f66a4a85ea8b71e482a74f382d2ce5ebeee8fdb2172f477df4900d310536c0";
  const VerifyingKey key = key_of(Scheme::Bip340, x);
  CHECK(key_of(Scheme::Bip340, "03" + x).bytes() == key.bytes());
  for (const std::string& hex : {valid, valid + "01", valid + "02", "02" + valid})
    check_reading(key, Hash32{}, hex, valid);
  for (const std::string& text : {std::string(), std::string("busy"), valid.substr(4),
                                  valid + "0101", std::string(100'000, 'a')})
    CHECK_FALSE(read_signature(key, Hash32{}, text));
}

TEST_CASE("an Ed25519 signature verifies with the digest as its message") {
  const VerifyingKey key = key_of(
      Scheme::Ed25519, pem_of("MCowBQYDK2VwAyEA5oUulNqoch9iBEESKHAJ/58ddibLyS1PMvecBNhY0f8="));
  CHECK(to_hex(key.bytes()) == "e6852e94daa8721f62044112287009ff9f1d7626cbc92d4f32f79c04d858d1ff");
  const std::string valid =
      "44bc3e0bab439e087d86969ed49da01d9a531d8f9604420d7069fd84d06a8d09"
      "60e33c188421d74edab4e6da01d5c1f622cf6a8371751ee3ab1170847e1d5b08";
  check_reading(key, test_digest("run:1"), valid, valid);
}

TEST_CASE("an ECDSA key is read as HSMs, key services and wallets print it") {
  const EcdsaVector v = GENERATE(from_range(kEcdsa));
  const Bytes key = key_of(v.scheme, v.point).bytes(), point = from_hex(v.point).value();
  const std::string x = v.point.substr(2, 64), y = v.point.substr(66);
  const json jwk{{"kty", "EC"}, {"x", base64url_of(x)}, {"y", base64_of("00" + y)}};
  const auto hex_byte = [](std::uint8_t byte) { return formatted("%02X", byte); };
  const auto signed_byte = [](std::uint8_t byte) {
    return std::to_string(static_cast<std::int8_t>(byte));
  };
  for (const std::string& text : std::vector<std::string>{
           "0441" + v.point, base64_of("0441" + v.point), "0421" + to_hex(key), "034200" + v.point,
           joined(point, ":", hex_byte), joined(point, "-", hex_byte), "\\x" + v.point,
           "[" + joined(point, ", ", signed_byte) + "]", jwk.dump(), json{{"key", jwk}}.dump(),
           "-----BEGIN PUBLIC KEY-----\\n" + v.spki_base64 + "\\n-----END PUBLIC KEY-----\\n",
           "ecdsa-sha2-nistp256 " + base64_of("000000016100000041" + v.point) + " ada@host",
           "4543533120000000" + x + y, "eb5ae98721" + to_hex(key)})
    CHECK(key_of(v.scheme, text).bytes() == key);
  json with_secret = jwk;
  with_secret["d"] = base64url_of(v.s);
  for (const std::string& text : {"0440" + v.point, "0441" + v.point + "00", with_secret.dump()})
    CHECK_FALSE(VerifyingKey::parse(v.scheme, text).ok());
}

TEST_CASE("a JWK coordinate that is not base64 is not read as zero") {
  for (const json& x : {json("not base64!"), json(""), json(7)})
    CHECK(wrapped_key_readings(json{{"kty", "OKP"}, {"x", x}}.dump()).empty());
}

TEST_CASE("a key is read from a certificate, base58, an xpub and a Taproot address") {
  const std::string ed25519 = "e6852e94daa8721f62044112287009ff9f1d7626cbc92d4f32f79c04d858d1ff";
  const std::string certificate =
      "MIHSMIGFAhQ1DkB7w6Tn2ioz5B7dxpjSlMdMfTAFBgMrZXAwDDEKMAgGA1UEAwwBYTAeFw0yNjEyMjkxNzA0NDBa"
      "Fw0yNzAxMjgxNzA0NDBaMAwxCjAIBgNVBAMMAWEwKjAFBgMrZXADIQDmhS6U2qhyH2IEQRIocAn/nx12JsvJLU8y"
      "95wE2FjR/zAFBgMrZXADQQBxWeeb+sZs22O65FvZB4KP+I147yot4YIh/ZIDuWbxuwUnyAhlCtFH0LI3lo/1zTSP"
      "u6+YfLLo6ezEnFzhvlIN";
  for (const std::string& text : std::vector<std::string>{
           certificate, pem_text("CERTIFICATE", decode_base64(certificate).value()),
           "0420" + ed25519, "GWrZKhvHP2QoTGBbTkC36zs5HCXLwMapCiDKPUsT6YQ6",
           "ed25519:GWrZKhvHP2QoTGBbTkC36zs5HCXLwMapCiDKPUsT6YQ6"})
    CHECK(to_hex(key_of(Scheme::Ed25519, text).bytes()) == ed25519);
  const std::string x = kEcdsa.front().point.substr(2, 64);
  std::string xpub =
      "xpub661MyMwAqRbcEYS8w7XLSVeEsBXy79zSzH1J8vCdxAZningWLdN3zgtU6QyDL8QUb7nNoiuaESwRxq1vatBY"
      "o6YPSVEMkdMcg3AkEEmg5LY";
  CHECK(to_hex(key_of(Scheme::EcdsaSecp256k1, xpub).bytes()) == "02" + x);
  xpub[20] = xpub[20] == 'a' ? 'b' : 'a';
  CHECK_FALSE(VerifyingKey::parse(Scheme::EcdsaSecp256k1, xpub).ok());
  const auto address = [&](const char* version) {
    return bitcoin::address_from_script(from_hex(version + ("20" + x)).value()).value();
  };
  CHECK(to_hex(key_of(Scheme::Bip340, address("51")).bytes()) == x);
  CHECK_FALSE(VerifyingKey::parse(Scheme::Bip340, address("00")).ok());  // the hash of a script
}

TEST_CASE("a signature is read as the JSON encoders of the usual languages write it") {
  const EcdsaVector v = GENERATE(from_range(kEcdsa));
  const VerifyingKey key = key_of(v.scheme, v.point);
  const Hash32 digest = test_digest("run:1");
  const auto read = [&](const std::string& text) {
    const json value = chaos::workload::parse_service_json(text);
    const auto pair = texts_of_pair(value);
    const auto found = pair ? read_signature(key, digest, pair->first, pair->second)
                            : read_signature(key, digest, text_of_bytes(value));
    return found ? to_hex(*found) : "";
  };
  const Bytes bytes = from_hex(v.der).value();
  json numbered = json::object(), java = json::array();
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    numbered[std::to_string(i)] = bytes[i];
    java.push_back(bytes[i] < 128 ? bytes[i] : bytes[i] - 256);
  }
  for (const std::string& text : std::vector<std::string>{
           R"({"R": )" + v.r_decimal + R"(, "S": )" + v.s_decimal + R"(, "V": 27})",
           "[" + v.r_decimal + "," + v.s_decimal + "]",
           json::array({"0x" + v.r, "0x" + v.s, 1}).dump(),
           json{{"big_r", {{"affine_point", "02" + v.r}}}, {"s", {{"scalar", v.s}}}}.dump(),
           json{{"type", "Buffer"}, {"data", java}}.dump(), numbered.dump(), java.dump(),
           json("0440" + v.r + v.s).dump(), json("\\x" + v.der).dump(),
           json(pem_text("SIGNATURE", bytes)).dump()}) {
    INFO(text);
    CHECK(read(text) == v.r + v.s);
  }
  CHECK(read(json(v.r + v.s + "0136").dump()).empty() == (v.scheme == Scheme::EcdsaP256));
  CHECK(read("[5.234311235356765e75," + v.s_decimal + "]").empty());  // it has lost its digits
  CHECK(read("[-" + v.r_decimal + "," + v.s_decimal + "]") != v.r + v.s);
}

TEST_CASE("an Ed25519 signature is read in base58, with its message, and with s as a number") {
  const VerifyingKey key =
      key_of(Scheme::Ed25519, "e6852e94daa8721f62044112287009ff9f1d7626cbc92d4f32f79c04d858d1ff");
  const Hash32 digest = test_digest("run:1");
  const std::string valid =
      "44bc3e0bab439e087d86969ed49da01d9a531d8f9604420d7069fd84d06a8d0960e33c188421d74edab4e6da"
      "01d5c1f622cf6a8371751ee3ab1170847e1d5b08";
  const std::string base58 =
      "2NhwZqeDFwdKAihFVjNBtYGBmz3Q6B1YQDgbKNLXMo6sjFqNQtcw7qvdm793FP5mzGGFWxeJPihnEnxT3NSvi6HV";
  const std::string s =
      "3779489433105626093063755831676641267071164255404048909429457988937177686880";
  CHECK(to_hex(read_signature(key, digest, base58).value()) == valid);
  CHECK(to_hex(read_signature(key, digest, valid + to_hex(digest)).value()) == valid);
  CHECK(to_hex(read_signature(key, digest, valid.substr(0, 64), s).value()) == valid);
  CHECK_FALSE(read_signature(key, digest, valid + to_hex(Hash32{})));
}

TEST_CASE("a key that is invalid, ambiguous or of another curve is refused without being quoted") {
  const EcdsaVector& k1 = kEcdsa.front();
  const auto [scheme, text] = GENERATE_COPY(table<Scheme, std::string>({
      {Scheme::EcdsaSecp256k1, k1.point.substr(2, 64)},  // x alone stands for two ECDSA keys
      {Scheme::EcdsaP256, pem_of(k1.spki_base64)},
      {Scheme::EcdsaP256, k1.point},
      {Scheme::Ed25519, pem_of(k1.spki_base64)},
      {Scheme::Ed25519, "01" + std::string(62, '0')},  // the neutral element
      {Scheme::Bip340, std::string(64, 'f')},
      {Scheme::Bip340, "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEI"},
  }));
  const Result<VerifyingKey> key = VerifyingKey::parse(scheme, text);
  REQUIRE_FALSE(key.ok());
  CHECK(key.error().kind == ErrorKind::Usage);
  CHECK(key.error().message.find(text.substr(text.size() - 16)) == std::string::npos);
}

TEST_CASE("a histogram's quantile is never below the true one, and less than 1/1024 above it") {
  chaos::experiment::Prng prng(1);
  chaos::stats::Histogram histogram;
  CHECK(histogram.quantile(0.99) == 0);
  std::vector<std::int64_t> values{0, std::numeric_limits<std::int64_t>::max()};
  for (int i = 0; i < 3000; ++i)
    values.push_back(static_cast<std::int64_t>(prng.below(std::uint64_t{2} << prng.below(40))));
  for (const std::int64_t value : values) histogram.record(value);
  for (int percent = 0; percent <= 100; ++percent) {
    const std::int64_t truth = chaos::stats::quantile(values, percent / 100.0);
    const std::int64_t excess = histogram.quantile(percent / 100.0) - truth;
    CHECK(excess >= 0);
    CHECK(excess <= (truth < 2048 ? 0 : truth / 1024));
  }
  std::uint64_t in_buckets = 0;
  for (const auto& [highest, count] : histogram.buckets()) in_buckets += count;
  CHECK(in_buckets == values.size());
  CHECK(histogram.count() == values.size());
  CHECK(histogram.min() == 0);
}

TEST_CASE("negating s makes it low, and flips the nonce point") {
  for (const EcdsaVector& vector : kEcdsa) {
    const Signature high = array_from_hex<64>(vector.r + vector.s).value_or(Signature{});
    CHECK(has_high_s(vector.scheme, high));
    if (vector.scheme != Scheme::EcdsaSecp256k1) continue;
    const Signature low = crypto::with_low_s(high).value_or(Signature{});
    CHECK_FALSE(has_high_s(vector.scheme, low));
    const VerifyingKey key = VerifyingKey::parse(vector.scheme, vector.point).value();
    CHECK(has_odd_nonce_point(key, test_digest("run:1"), high));
    CHECK_FALSE(has_odd_nonce_point(key, test_digest("run:1"), low));
  }
}

TEST_CASE("a recovery id is found in each of its places and spellings") {
  const std::string hex = kEcdsa.front().r + kEcdsa.front().s;
  const Signature signature = array_from_hex<64>(hex).value_or(Signature{});
  CHECK(recovery_id_beside(signature, "0x" + hex + "1c") == 28);
  CHECK(recovery_id_beside(signature, "1f" + hex) == 31);
  CHECK(recovery_id_beside(signature, hex + "0135") == 309);
  CHECK_FALSE(recovery_id_beside(signature, hex));
  CHECK_FALSE(recovery_id_beside(signature, kEcdsa.front().der + "01"));  // a sighash type
  for (const char* text : {R"({"r": 1, "s": 2, "v": 27})", R"({"recovery_id": "0x1b"})",
                           R"({"recId": "1b"})", R"([1, 2, "27"])"}) {
    const json value = json::parse(text);
    const json* const member = recovery_id_member(value);
    REQUIRE(member != nullptr);
    CHECK(recovery_id_of(*member) == 27);
  }
  CHECK_FALSE(recovery_id_of(json("none")));
  for (const std::int64_t even : {0, 27, 31, 37}) {
    CHECK((fits_nonce_point(even, false) && fits_nonce_point(even + 1, true)));
    CHECK_FALSE((fits_nonce_point(even, true) || fits_nonce_point(even + 1, false)));
  }
  CHECK_FALSE(fits_nonce_point(4, false));
}

TEST_CASE("a list of decimal bytes is read with white space around and within it") {
  const Bytes expected{4, 161};
  for (const char* text : {"[4, 161]", " [4 161]", "[4, -95]\n", "\t[\r\n  4,\r\n  161\r\n] "}) {
    CAPTURE(text);
    CHECK(std::ranges::count(uncommon_byte_readings(text), expected) == 1);
  }
}
