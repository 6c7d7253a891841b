// See test_digest.h.
#include "chaos/base/signature/test_digest.h"

#include "common/crypto/hash.h"

namespace roulette::chaos::inline base::signature {
namespace {

const crypto::Tag& digest_tag() {
  static const crypto::Tag tag(kTestDigestTag);
  return tag;
}

}  // namespace

Hash32 test_digest(std::string_view preimage) {
  return crypto::tagged_hash(digest_tag(), as_bytes(preimage));
}

Bytes test_message(std::string_view preimage) {
  Bytes message(digest_tag().prefix().begin(), digest_tag().prefix().end());
  roulette::append(message, as_bytes(preimage));
  return message;
}

}  // namespace roulette::chaos::inline base::signature
