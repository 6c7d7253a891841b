// See time_token.h.
#include "chaos/base/attestation/time_token.h"

#include <ctime>
#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs7.h>
#include <openssl/ts.h>
#include <openssl/x509.h>

#include "chaos/base/attestation/memory_bio.h"
#include "common/base/freed_by.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::inline base {
namespace {

using Response = std::unique_ptr<TS_RESP, FreedBy<TS_RESP_free>>;
using Context = std::unique_ptr<TS_VERIFY_CTX, FreedBy<TS_VERIFY_CTX_free>>;
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using Store = std::unique_ptr<X509_STORE, FreedBy<X509_STORE_free>>;

Error wrong(const std::string& what) {
  ERR_clear_error();
  return Error{ErrorKind::Corrupt, what};
}

// The one spelling of DER, and nothing behind it.
Response parse(std::string_view token) {
  const auto* at = reinterpret_cast<const unsigned char*>(token.data());
  const unsigned char* const end = at + token.size();
  Response response(d2i_TS_RESP(nullptr, &at, static_cast<long>(token.size())));
  if (!response || at != end) return nullptr;
  unsigned char* made = nullptr;
  const int size = i2d_TS_RESP(response.get(), &made);
  const bool same = size >= 0 && token == std::string_view(reinterpret_cast<char*>(made),
                                                           static_cast<std::size_t>(size));
  OPENSSL_free(made);
  return same ? std::move(response) : nullptr;
}

Result<Store> store_of(std::string_view authority) {
  const Bio in = memory_bio(authority);
  Store store(X509_STORE_new());
  bool any = false;
  while (const Certificate certificate{PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)})
    any = (store && X509_STORE_add_cert(store.get(), certificate.get()) == 1) || any;
  if (!any) return wrong("the --tsa file contains no PEM certificate");
  ERR_clear_error();
  return store;
}

// By the certificate inside the token, whoever's that is: an edited time is found without a trusted
// authority, too.
bool signed_by_its_own(TS_RESP* response) {
  PKCS7* const token = TS_RESP_get_token(response);
  return PKCS7_verify(token, nullptr, nullptr, nullptr, nullptr, PKCS7_NOVERIFY) == 1;
}

std::string time_of(TS_TST_INFO* info) {
  const ASN1_GENERALIZEDTIME* time = TS_TST_INFO_get_time(info);
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(time)),
          static_cast<std::size_t>(ASN1_STRING_length(time))};
}

}  // namespace

// RFC 3161, 2.4.1. It needs no nonce: a replayed response is still a true stamp of this digest.
std::string time_stamp_request(const Hash32& digest) {
  const std::string version = "020101", sha256 = "300d06096086480165030402010500";
  const std::string imprint = "3031" + sha256 + "0420" + to_hex(digest), cert_req = "0101ff";
  const Bytes der = from_hex("3039" + version + imprint + cert_req).value();
  return {der.begin(), der.end()};
}

Result<TimeStamp> check_time_token(std::string_view token, const Hash32& digest,
                                   std::string_view authority, const std::string& subject) {
  const Response response = parse(token);
  if (!response || TS_RESP_get_tst_info(response.get()) == nullptr)
    return wrong("not an RFC 3161 response with a token");
  TS_TST_INFO* const info = TS_RESP_get_tst_info(response.get());
  std::tm parts{};
  if (ASN1_TIME_to_tm(TS_TST_INFO_get_time(info), &parts) != 1)
    return wrong("its time is not valid");
  const std::time_t issued = ::timegm(&parts);
  const Context context(TS_VERIFY_CTX_new());
  unsigned flags = TS_VFY_VERSION | TS_VFY_IMPRINT;
  // The context takes what it is given and frees it.
  auto* imprint = static_cast<unsigned char*>(OPENSSL_memdup(digest.data(), digest.size()));
  TS_VERIFY_CTX_set_imprint(context.get(), imprint, static_cast<long>(digest.size()));
  if (!authority.empty()) {
    Result<Store> store = store_of(authority);
    if (!store) return store.error();
    // Evidence is read for longer than a certificate lasts.
    X509_VERIFY_PARAM_set_time(X509_STORE_get0_param(store->get()), issued);
    flags |= TS_VFY_SIGNATURE;
    TS_VERIFY_CTX_set_store(context.get(), store->release());
  }
  TS_VERIFY_CTX_set_flags(context.get(), static_cast<int>(flags));
  if (TS_RESP_verify_response(context.get(), response.get()) != 1)
    return wrong("not a time stamp of " + subject +
                 (authority.empty() ? "" : " by the trusted authority"));
  if (!signed_by_its_own(response.get()))
    return wrong("its signature does not match its certificate");
  ERR_clear_error();
  return TimeStamp{time_of(info), !authority.empty(), issued};
}

Result<TimeStamp> check_time_stamp(std::string_view token, std::string_view envelope,
                                   std::string_view authority) {
  return check_time_token(token, crypto::sha256(as_bytes(envelope)), authority, "this envelope");
}

Result<std::string> read_authority_certificates(const std::string& path) {
  const auto bytes = runtime::read_whole_file(path, kMostTokenBytes);
  if (!bytes) return Error{ErrorKind::Usage, bytes.error().message};
  std::string text(bytes->begin(), bytes->end());
  if (store_of(text) && text.find("PRIVATE KEY-----") == std::string::npos) return text;
  return Error{ErrorKind::Usage, path +
                                     ": expected the root certificate of the time-stamping "
                                     "authority in PEM format, without a private key"};
}

}  // namespace roulette::chaos::inline base
