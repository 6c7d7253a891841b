// See certificates.h.
#include "chaos/base/signature/certificates.h"

#include <algorithm>
#include <memory>
#include <string_view>

#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include "chaos/base/signature/containers.h"
#include "common/base/freed_by.h"
#include "common/base/saved_text.h"

namespace roulette::chaos::inline base::signature {
namespace {

// With OpenSSL's trust settings, if it has any: they may forbid a use.
std::string certificate_pem(X509* certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509_AUX(certificate, &der);
  if (size <= 0) return {};
  const bool has_settings = size != i2d_X509(certificate, nullptr);
  const std::string pem = pem_text(has_settings ? "TRUSTED CERTIFICATE" : "CERTIFICATE",
                                   {der, static_cast<std::size_t>(size)});
  OPENSSL_free(der);
  return pem;
}

// Of the certificate or bundle at `next`, which then points behind it. Empty if there is neither.
std::string take_certificates(const unsigned char*& next, long size, bool with_settings) {
  const unsigned char* const begin = next;
  const std::unique_ptr<X509, FreedBy<X509_free>> one(
      with_settings ? d2i_X509_AUX(nullptr, &next, size) : d2i_X509(nullptr, &next, size));
  if (one) return certificate_pem(one.get());
  next = begin;
  const std::unique_ptr<CMS_ContentInfo, FreedBy<CMS_ContentInfo_free>> bundle(
      d2i_CMS_ContentInfo(nullptr, &next, size));
  STACK_OF(X509)* const all = bundle ? CMS_get1_certs(bundle.get()) : nullptr;
  std::string out;
  for (int i = 0; i < sk_X509_num(all); ++i) out += certificate_pem(sk_X509_value(all, i));
  sk_X509_pop_free(all, X509_free);
  return out;
}

// Empty unless all of `der` is certificates and bundles.
std::string certificates_in_der(ByteSpan der, bool with_settings = false) {
  std::string out;
  const unsigned char* const end = der.data() + der.size();
  for (const unsigned char* next = der.data(); next != end;) {
    const std::string some = take_certificates(next, end - next, with_settings);
    ERR_clear_error();
    if (some.empty()) return {};
    out += some;
  }
  return out;
}

bool holds_certificates(std::string_view label) {
  return label.ends_with("CERTIFICATE") || label == "PKCS7" || label == "CMS" ||
         label == "PKCS #7 SIGNED DATA";
}

// pem_blocks() takes a block with a damaged BEGIN line for a comment, or for another kind of block.
Status check_begin_lines(std::string_view text) {
  constexpr std::string_view kEndMark = "-----END ";
  std::size_t from = 0;
  for (std::size_t at = 0; (at = text.find(kEndMark, from)) != std::string_view::npos;) {
    const std::string_view block = text.substr(from, at - from);
    from = at + kEndMark.size();
    const std::string_view label = text.substr(from, text.find_first_of("-\r\n", from) - from);
    if (!holds_certificates(label)) continue;
    if (block.find("-----BEGIN " + std::string(label) + "-----") != std::string_view::npos)
      continue;
    const auto line = std::ranges::count(text.substr(0, at), '\n') + 1;
    return Error{ErrorKind::Usage, "the certificate that ends in line " + std::to_string(line) +
                                       " has no valid BEGIN line: get the file again"};
  }
  return {};
}

}  // namespace

Result<std::string> certificates_as_pem(ByteSpan content) {
  std::string out = certificates_in_der(content);
  if (!out.empty()) return out;
  const std::string text = text_of_file(content);
  if (const Status begun = check_begin_lines(text); !begun) return begun.error();
  std::size_t number = 0;
  for (const PemBlock& block : pem_blocks(text)) {
    ++number;
    if (!holds_certificates(block.label)) continue;
    const std::string some =
        certificates_in_der(block.content.value_or(Bytes{}), block.label.starts_with("TRUSTED"));
    if (some.empty())
      return Error{ErrorKind::Usage, "PEM block " + std::to_string(number) +
                                         " is not a valid certificate: get the file again"};
    out += some;
  }
  if (number == 0) out = certificates_in_der(from_any_base64(text).value_or(Bytes{}));
  if (!out.empty()) return out;
  return Error{ErrorKind::Usage, "it has no certificate in PEM, DER or PKCS #7 format"};
}

}  // namespace roulette::chaos::inline base::signature
