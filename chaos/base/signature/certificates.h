// X.509 certificates as authorities publish them and as people save them.
//
// Invariant: a file is read whole or refused, so no certificate in it is left out silently.
#pragma once

#include <string>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::inline base::signature {

inline constexpr std::size_t kMostCertificateFileBytes = 1 << 20;

// Of one or more certificates or PKCS #7 bundles (.p7b), as DER, PEM or bare base64. The result has
// only certificates, in OpenSSL's PEM format. Usage if there is none, or one is damaged.
[[nodiscard]] Result<std::string> certificates_as_pem(ByteSpan content);

}  // namespace roulette::chaos::inline base::signature
