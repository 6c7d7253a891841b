// Lets OpenSSL read a text in memory. The text must outlive the BIO.
#pragma once

#include <memory>
#include <string_view>

#include <openssl/bio.h>

#include "common/base/freed_by.h"

namespace roulette::chaos::inline base {

using Bio = std::unique_ptr<BIO, FreedBy<BIO_free_all>>;

[[nodiscard]] inline Bio memory_bio(std::string_view text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

}  // namespace roulette::chaos::inline base
