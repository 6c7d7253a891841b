// See time_token.h.
//
// A token is read as CMS (RFC 5652). OpenSSL's own TS_RESP reads it as PKCS #7, which has no
// RSASSA-PSS, no signer named by its key identifier and no attribute certificates.
#include "chaos/base/attestation/time_token.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ts.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "chaos/base/attestation/memory_bio.h"
#include "chaos/base/signature/certificates.h"
#include "chaos/base/signature/containers.h"
#include "chaos/base/text/secret_text.h"
#include "common/base/freed_by.h"
#include "common/base/saved_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::inline base {
namespace {

using StampToken = std::unique_ptr<CMS_ContentInfo, FreedBy<CMS_ContentInfo_free>>;
using StampStatus = std::unique_ptr<TS_STATUS_INFO, FreedBy<TS_STATUS_INFO_free>>;
using StampFacts = std::unique_ptr<TS_TST_INFO, FreedBy<TS_TST_INFO_free>>;
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using Store = std::unique_ptr<X509_STORE, FreedBy<X509_STORE_free>>;

void free_certificates(STACK_OF(X509) * all) {
  sk_X509_pop_free(all, X509_free);
}
using Certificates = std::unique_ptr<STACK_OF(X509), FreedBy<free_certificates>>;

// PKIFailureInfo (RFC 3161, 2.4.2), by the number of its bit.
constexpr std::array<std::pair<int, const char*>, 8> kStampFailures{{
    {TS_INFO_BAD_ALG, "unsupported algorithm"},
    {TS_INFO_BAD_REQUEST, "request not permitted or supported"},
    {TS_INFO_BAD_DATA_FORMAT, "wrong data format"},
    {TS_INFO_TIME_NOT_AVAILABLE, "its time source is not available"},
    {TS_INFO_UNACCEPTED_POLICY, "unsupported policy"},
    {TS_INFO_UNACCEPTED_EXTENSION, "unsupported extension"},
    {TS_INFO_ADD_INFO_NOT_AVAILABLE, "additional information is not available"},
    {TS_INFO_SYSTEM_FAILURE, "system failure"},
}};

Error wrong(const std::string& what) {
  ERR_clear_error();
  return Error{ErrorKind::Corrupt, what};
}

ByteSpan asn1_bytes(const ASN1_STRING* string) {
  if (string == nullptr) return {};
  return {ASN1_STRING_get0_data(string), static_cast<std::size_t>(ASN1_STRING_length(string))};
}

std::string asn1_text(const ASN1_STRING* string) {
  const ByteSpan bytes = asn1_bytes(string);
  return {bytes.begin(), bytes.end()};
}

// The status of a TimeStampResp, or null. `bytes` keeps what follows it: the token.
StampStatus take_stamp_status(ByteSpan& bytes) {
  constexpr std::array<std::uint8_t, 2> kIndefinite{signature::kDerSequence, 0x80}, kEnd{};
  if (bytes.size() >= 4 && std::ranges::equal(bytes.first(2), kIndefinite) &&
      std::ranges::equal(bytes.last(2), kEnd)) {  // BER, as a streaming encoder writes it
    bytes = bytes.subspan(2, bytes.size() - 4);
  } else {
    const std::optional<ByteSpan> content = signature::take_der(bytes, signature::kDerSequence);
    if (!content || !bytes.empty()) return nullptr;
    bytes = *content;
  }
  const unsigned char* next = bytes.data();
  StampStatus status(d2i_TS_STATUS_INFO(nullptr, &next, static_cast<long>(bytes.size())));
  if (status) bytes = bytes.subspan(static_cast<std::size_t>(next - bytes.data()));
  ERR_clear_error();
  return status;
}

// Null unless `bytes` is one token and nothing else.
StampToken parse_stamp_token(ByteSpan bytes) {
  const unsigned char* next = bytes.data();
  StampToken token(d2i_CMS_ContentInfo(nullptr, &next, static_cast<long>(bytes.size())));
  const bool is_token =
      token && next == bytes.data() + bytes.size() &&
      OBJ_obj2nid(CMS_get0_type(token.get())) == NID_pkcs7_signed &&
      OBJ_obj2nid(CMS_get0_eContentType(token.get())) == NID_id_smime_ct_TSTInfo &&
      sk_CMS_SignerInfo_num(CMS_get0_SignerInfos(token.get())) == 1;
  ERR_clear_error();
  return is_token ? std::move(token) : nullptr;
}

StampFacts stamp_facts(CMS_ContentInfo* token) {
  ASN1_OCTET_STRING* const* const content = CMS_get0_content(token);
  const ByteSpan der = asn1_bytes(content == nullptr ? nullptr : *content);
  const unsigned char* next = der.data();
  StampFacts facts(d2i_TS_TST_INFO(nullptr, &next, static_cast<long>(der.size())));
  return facts && TS_TST_INFO_get_version(facts.get()) == 1 ? std::move(facts) : nullptr;
}

Bytes digest_with(const EVP_MD* method, ByteSpan data) {
  Bytes out(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  const bool made = EVP_Digest(data.data(), data.size(), out.data(), &size, method, nullptr) == 1;
  out.resize(made ? size : 0);
  return out;
}

// Whether the first entry of a SigningCertificate attribute (RFC 2634, 5.4; RFC 5035, 3) is that of
// `signer`. Authorities list further ones that are not in the chain, such as attribute
// certificates.
bool names_certificate(ByteSpan attribute, const EVP_MD* method, X509* signer) {
  for (int depth = 0; depth < 3; ++depth)  // the attribute, its list, and the first entry
    attribute = signature::take_der(attribute, signature::kDerSequence).value_or(ByteSpan{});
  if (auto algorithm = signature::take_der(attribute, signature::kDerSequence)) {
    const unsigned char* next = algorithm->data();
    const std::unique_ptr<ASN1_OBJECT, FreedBy<ASN1_OBJECT_free>> name(
        d2i_ASN1_OBJECT(nullptr, &next, static_cast<long>(algorithm->size())));
    method = name ? EVP_get_digestbyobj(name.get()) : nullptr;
  }
  const std::optional<ByteSpan> stated = signature::take_der(attribute, signature::kDerOctetString);
  Bytes actual(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  return stated && method != nullptr && X509_digest(signer, method, actual.data(), &size) == 1 &&
         std::ranges::equal(*stated, ByteSpan(actual).first(size));
}

bool names_its_certificate(const CMS_SignerInfo* info, X509* signer) {
  const auto names_it = [&](int attribute, const EVP_MD* usual) {
    constexpr int kOnlyValue = -3;
    const void* const value =
        CMS_signed_get0_data_by_OBJ(info, OBJ_nid2obj(attribute), kOnlyValue, V_ASN1_SEQUENCE);
    return names_certificate(asn1_bytes(static_cast<const ASN1_STRING*>(value)), usual, signer);
  };
  return names_it(NID_id_smime_aa_signingCertificate, EVP_sha1()) ||
         names_it(NID_id_smime_aa_signingCertificateV2, EVP_sha256());
}

// Why a token whose signature is valid is not by this authority; empty if it is.
std::string why_not_trusted(CMS_ContentInfo* token, std::string_view authority,
                            std::time_t issued) {
  const Bio in = memory_bio(authority);
  const Store store(X509_STORE_new());
  while (const Certificate one{PEM_read_bio_X509_AUX(in.get(), nullptr, nullptr, nullptr)}) {
    if (!store || X509_STORE_add_cert(store.get(), one.get()) != 1) return "out of memory";
  }
  CMS_SignerInfo* const info = sk_CMS_SignerInfo_value(CMS_get0_SignerInfos(token), 0);
  X509* signer = nullptr;
  CMS_SignerInfo_get0_algs(info, nullptr, &signer, nullptr, nullptr);
  const Certificates included(CMS_get1_certs(token));
  const std::unique_ptr<X509_STORE_CTX, FreedBy<X509_STORE_CTX_free>> chain(X509_STORE_CTX_new());
  if (!chain || X509_STORE_CTX_init(chain.get(), store.get(), signer, included.get()) != 1 ||
      X509_STORE_CTX_set_purpose(chain.get(), X509_PURPOSE_TIMESTAMP_SIGN) != 1)
    return "out of memory";
  X509_STORE_CTX_set_time(chain.get(), 0, issued);  // evidence outlasts a certificate
  // Trusted lists name the authority's own certificate or its issuer, and seldom a root.
  X509_STORE_CTX_set_flags(chain.get(), X509_V_FLAG_PARTIAL_CHAIN);
  if (X509_verify_cert(chain.get()) != 1)
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(chain.get()));
  return names_its_certificate(info, signer) ? "" : "its signature does not name its certificate";
}

// By the certificate inside the token, whoever's that is: an edited time is found without a trusted
// authority, too.
Status check_own_signature(CMS_ContentInfo* token) {
  if (!Certificates(CMS_get1_certs(token)))
    return wrong("it does not include its certificate: request it with `openssl ts -query -cert`");
  if (CMS_verify(token, nullptr, nullptr, nullptr, nullptr,
                 CMS_NO_SIGNER_CERT_VERIFY | CMS_BINARY) == 1)
    return {};
  return wrong("its signature does not match its certificate");
}

// `digests`: of the subject, by the NID of each hash function that counts.
Result<TimeStamp> check_response(std::string_view response, const std::map<int, Bytes>& digests,
                                 std::string_view authority, const std::string& subject) {
  if (const auto refusal = time_stamp_refusal(response)) return wrong(*refusal);
  ByteSpan rest = as_bytes(response);
  const StampToken token = take_stamp_status(rest) ? parse_stamp_token(rest) : nullptr;
  const StampFacts facts = token ? stamp_facts(token.get()) : nullptr;
  if (!facts) return wrong("not an RFC 3161 response with a token");
  const ASN1_GENERALIZEDTIME* const time = TS_TST_INFO_get_time(facts.get());
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return wrong("its time is not valid");
  const std::time_t issued = ::timegm(&parts);
  TS_MSG_IMPRINT* const imprint = TS_TST_INFO_get_msg_imprint(facts.get());
  const ByteSpan stamped = asn1_bytes(TS_MSG_IMPRINT_get_msg(imprint));
  const ASN1_OBJECT* algorithm = nullptr;
  X509_ALGOR_get0(&algorithm, nullptr, nullptr, TS_MSG_IMPRINT_get_algo(imprint));
  const auto digest = digests.find(OBJ_obj2nid(algorithm));
  const std::string mismatch = "not a time stamp of " + subject;
  if (stamped.empty() || digest == digests.end())
    return wrong(mismatch + ": its hash function is not supported; request it with SHA-256");
  if (!std::ranges::equal(digest->second, stamped)) return wrong(mismatch);
  if (const Status valid = check_own_signature(token.get()); !valid) return valid.error();
  const std::string why = authority.empty() ? "" : why_not_trusted(token.get(), authority, issued);
  if (!why.empty()) return wrong(mismatch + " by the trusted authority: " + why);
  ERR_clear_error();
  return TimeStamp{asn1_text(time), !authority.empty(), issued};
}

}  // namespace

// RFC 3161, 2.4.1. It needs no nonce: a replayed response is still a true stamp of this digest.
std::string time_stamp_request(const Hash32& digest) {
  const std::string version = "020101", sha256 = "300d06096086480165030402010500";
  const std::string imprint = "3031" + sha256 + "0420" + to_hex(digest), cert_req = "0101ff";
  const Bytes der = from_hex("3039" + version + imprint + cert_req).value();
  return {der.begin(), der.end()};
}

std::string as_time_stamp_response(ByteSpan given) {
  Bytes bytes(given.begin(), given.end());
  if (!bytes.empty() && bytes.front() != signature::kDerSequence) {
    const std::string text = text_of_file(given);
    const std::vector<signature::PemBlock> blocks = signature::pem_blocks(text);
    const auto decoded = blocks.size() == 1 ? blocks[0].content : signature::from_any_base64(text);
    if (decoded && !decoded->empty()) bytes = *decoded;
  }
  if (parse_stamp_token(bytes)) {
    bytes.insert(bytes.begin(), {signature::kDerSequence, 3, V_ASN1_INTEGER, 1, TS_STATUS_GRANTED});
    bytes = signature::der_element(signature::kDerSequence, bytes);
  }
  return {bytes.begin(), bytes.end()};
}

std::optional<std::string> time_stamp_refusal(std::string_view response) {
  ByteSpan rest = as_bytes(response);
  const StampStatus status = take_stamp_status(rest);
  if (!status) return std::nullopt;
  const long code = ASN1_INTEGER_get(TS_STATUS_INFO_get0_status(status.get()));
  if (code == TS_STATUS_GRANTED || code == TS_STATUS_GRANTED_WITH_MODS) return std::nullopt;
  std::string out = code == TS_STATUS_REJECTION ? "the authority rejected the request"
                    : code == TS_STATUS_WAITING
                        ? "the authority has postponed the request"
                        : "the authority refused the request with status " + std::to_string(code);
  const ASN1_BIT_STRING* const failures = TS_STATUS_INFO_get0_failure_info(status.get());
  for (const auto& [bit, words] : kStampFailures) {
    if (ASN1_BIT_STRING_get_bit(failures, bit) == 1) out += " (" + std::string(words) + ")";
  }
  const STACK_OF(ASN1_UTF8STRING)* const lines = TS_STATUS_INFO_get0_text(status.get());
  std::string reason;
  for (int i = 0; i < sk_ASN1_UTF8STRING_num(lines); ++i)
    reason += (i == 0 ? "" : "; ") + asn1_text(sk_ASN1_UTF8STRING_value(lines, i));
  return reason.empty() ? out : out + ": " + quoted_line(reason);
}

Result<TimeStamp> check_time_token(std::string_view token, const Hash32& digest,
                                   std::string_view authority, const std::string& subject) {
  std::map<int, Bytes> digests;
  digests[NID_sha256] = Bytes(digest.begin(), digest.end());
  return check_response(token, digests, authority, subject);
}

Result<TimeStamp> check_time_stamp(std::string_view token, std::string_view envelope,
                                   std::string_view authority) {
  std::map<int, Bytes> digests;
  for (const EVP_MD* method : {EVP_sha256(), EVP_sha384(), EVP_sha512()})
    digests[EVP_MD_type(method)] = digest_with(method, as_bytes(envelope));
  return check_response(token, digests, authority, "this envelope");
}

Result<std::string> read_authority_certificates(const std::string& path) {
  const auto bytes = runtime::read_whole_file(path, signature::kMostCertificateFileBytes);
  if (!bytes) return Error{ErrorKind::Usage, bytes.error().message};
  const Result<std::string> pem = signature::certificates_as_pem(*bytes);
  if (pem) return pem;
  return pem.error().with_context(path + ": expected the certificate of a time-stamping authority");
}

}  // namespace roulette::chaos::inline base
