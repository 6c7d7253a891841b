// The text in a file that a person saved, with any editor or with PowerShell's `>`.
//
// Invariant: no byte is dropped unseen. Damaged UTF-16 gives a text that is not valid UTF-8.
#pragma once

#include <string>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette {

// UTF-16 with a byte order mark becomes UTF-8 without one. Anything else stays as it is.
[[nodiscard]] std::string with_utf16_decoded(ByteSpan content);

// The same, also without the byte order mark of UTF-8.
[[nodiscard]] std::string text_of_file(ByteSpan content);

// Without its LF or CRLF.
[[nodiscard]] std::string first_line_of_file(ByteSpan content);

// Without the white space around it, which no HTTP header can carry. An error never quotes it.
[[nodiscard]] Result<std::string> bearer_token_of_file(ByteSpan content);

}  // namespace roulette
