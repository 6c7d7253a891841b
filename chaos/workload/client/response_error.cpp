// See response_error.h. A body can be nested without limit, so it is never copied or printed.
#include "chaos/workload/client/response_error.h"

#include <algorithm>
#include <cctype>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/secret_text.h"
#include "common/json/json.h"

namespace roulette::chaos::workload {
namespace {

constexpr int kMaxMessageDepth = 4;
constexpr std::size_t kMaxPlainTextBytes = 256 * 1024;  // searched for an error text

// "Insufficient funds (-6)" of {"error": {"code": -6, "message": "Insufficient funds"}}.
std::string message_in(const json& value, int depth) {
  if (value.is_string()) return value.get<std::string>();
  if (!value.is_structured() || depth == kMaxMessageDepth) return "";
  std::string out;
  for (const auto& [key, inner] : value.items()) {
    if (value.is_object() &&
        !is_one_of(key, {"error", "errors", "err", "errormessage", "errordescription", "errormsg",
                         "errmsg", "message", "msg", "detail", "title", "reason", "description"}))
      continue;
    const std::string message = message_in(inner, depth + 1);
    if (!message.empty()) out += (out.empty() ? "" : ": ") + message;
  }
  if (out.empty() || !value.contains("code") || !value.at("code").is_primitive()) return out;
  const json& code = value.at("code");
  return out + " (" + (code.is_string() ? code.get<std::string>() : code.dump()) + ")";
}

std::string without_tags(std::string_view html) {
  std::string out;
  bool in_tag = false;
  for (const char c : html) {
    if (c == '<' || c == '>') in_tag = c == '<';
    if (!in_tag) out += c == '>' ? ' ' : c;
  }
  return out;
}

}  // namespace

bool is_one_of(std::string_view text, Words words) {
  std::string plain;
  for (const char c : text) {
    if (c != '_' && c != '-' && c != ' ')
      plain += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return std::ranges::find(words, plain) != words.end();
}

std::string error_text(const runtime::HttpResponse& response,
                       const std::vector<std::string>& secrets) {
  std::string text = message_in(json::parse(response.body, nullptr, false), 0);
  const std::string_view location = runtime::find_field(response.headers, "location");
  if (response.status / 100 == 3 && !location.empty())
    text = "a redirect, which is not followed, to " +
           std::string(location.substr(0, location.find('?')));
  if (text.empty()) {
    text = response.body.substr(0, kMaxPlainTextBytes);
    if (text.starts_with('<')) text = without_tags(text);
  }
  text = masked(quoted_line(std::move(text), secrets));
  return text.empty() ? "the response has no text" : text;
}

}  // namespace roulette::chaos::workload
