// See saved_text.h.
#include "common/base/saved_text.h"

#include <cstdint>

namespace roulette {
namespace {

constexpr char kNeverInUtf8 = '\xff';

// RFC 3629, section 3.
void append_code_point(std::uint32_t point, std::string& out) {
  const int following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  const std::uint32_t lead = following == 0 ? 0 : 0xff80U >> following;
  out += static_cast<char>(lead | point >> (6 * following));
  for (int i = following - 1; i >= 0; --i)
    out += static_cast<char>(0x80U | (point >> (6 * i) & 0x3fU));
}

}  // namespace

// RFC 2781, section 2.2.
std::string with_utf16_decoded(ByteSpan content) {
  const bool little = content.size() >= 2 && content[0] == 0xff && content[1] == 0xfe;
  const bool big = content.size() >= 2 && content[0] == 0xfe && content[1] == 0xff;
  if (!little && !big) return {content.begin(), content.end()};
  const auto unit_at = [&](std::size_t at) {
    return std::uint32_t{content[little ? at + 1 : at]} << 8 | content[little ? at : at + 1];
  };
  std::string text;
  text.reserve(content.size() / 2 * 3);  // growing would leave copies of a secret
  for (std::size_t at = 2; at + 1 < content.size(); at += 2) {
    const std::uint32_t unit = unit_at(at), next = at + 3 < content.size() ? unit_at(at + 2) : 0;
    if ((unit & 0xf800U) != 0xd800) {
      append_code_point(unit, text);
    } else if (unit < 0xdc00 && (next & 0xfc00U) == 0xdc00) {
      append_code_point(0x10000 + ((unit & 0x3ffU) << 10) + (next & 0x3ffU), text);
      at += 2;
    } else {
      text += kNeverInUtf8;
    }
  }
  if (content.size() % 2 != 0) text += kNeverInUtf8;
  return text;
}

std::string text_of_file(ByteSpan content) {
  std::string text = with_utf16_decoded(content);
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  return text;
}

std::string first_line_of_file(ByteSpan content) {
  std::string text = text_of_file(content);
  if (const auto end = text.find_first_of("\r\n"); end != std::string::npos) text.erase(end);
  return text;
}

Result<std::string> bearer_token_of_file(ByteSpan content) {
  std::string token = text_of_file(content);
  token.erase(token.find_last_not_of(" \t\r\n") + 1);
  token.erase(0, token.find_first_not_of(" \t\r\n"));
  if (token.empty()) return Error{ErrorKind::Preflight, "the token is empty"};
  if (token.find_first_of("\r\n") != std::string::npos || token.find('\0') != std::string::npos)
    return Error{ErrorKind::Preflight,
                 "the token has a line break or a NUL byte: save it as one line of UTF-8 text"};
  return token;
}

}  // namespace roulette
