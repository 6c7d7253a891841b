// See request_template.h.
#include "chaos/base/request/request_template.h"

#include <algorithm>

#include "chaos/base/request/web_address.h"
#include "chaos/base/text/plan_defect.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::inline base {
namespace {

using Found = std::optional<PlanDefect>;

bool has_control(std::string_view text) {
  return std::ranges::any_of(text,
                             [](unsigned char c) { return (c < 0x20 && c != '\t') || c == 0x7f; });
}

PlanDefect unknown_placeholder(const std::string& found, const std::string& at,
                               const Placeholders& known) {
  std::string choices;
  for (const std::string& name : known.names) choices += "{" + name + "}, ";
  if (!known.numbers.empty())
    choices += "{" + known.numbers.front() + "|number} for a JSON number, ";
  return {at, found + " means nothing here; there are " + choices + "{env:NAME} and {file:PATH}"};
}

// "{adress}" would be sent as it is, and every request would fail for an obscure reason.
// `others`: what a name in braces can contain besides letters and digits.
Found placeholder_defect(const std::string& text, const std::string& at, const Placeholders& known,
                         std::string_view others = "_|") {
  for (std::size_t from = 0; (from = text.find('{', from)) != std::string::npos; ++from) {
    const std::size_t end = text.find('}', from);
    if (end == std::string::npos) break;
    const std::string found = text.substr(from, end - from + 1);
    if (is_word_of(found.substr(1, found.size() - 2), others) && !known.has(found))
      return unknown_placeholder(found, at, known);
  }
  return std::nullopt;
}

Found text_defect(const json& value, const std::string& at, const Placeholders& known) {
  if (value.is_string()) {
    const std::string text = value.get<std::string>();
    const bool alone = text.starts_with('{') && text.find('}') == text.size() - 1;
    if (text.find("|number}") != std::string::npos && !alone)
      return PlanDefect{
          at, "a placeholder with |number must be alone in its quotes: remove the text around it"};
    return placeholder_defect(text, at, known);
  }
  if (!value.is_structured()) return std::nullopt;
  for (const auto& [key, inner] : value.items()) {
    // YAML takes {address} without quotes for a map.
    const std::string meant = "{" + key + "}";
    if (inner.is_null() && known.has(meant))
      return PlanDefect{at, "write \"" + meant + "\" in quotes"};
    if (Found defect = text_defect(inner, at + "/" + key, known)) return defect;
  }
  return std::nullopt;
}

// Placeholders in the style of other tools: {amount-btc}, {order.id}, {{id}}, ${id}, { id }, {id.
Found misspelling_defect(const std::string& text, const std::string& at,
                         const Placeholders& known) {
  if (Found defect = placeholder_defect(text, at, known, "_|.-")) return defect;
  const bool graphql = text.find('(') != std::string::npos;  // where { id } selects a field
  for (std::size_t from = 0; (from = text.find('{', from)) != std::string::npos; ++from) {
    const std::size_t end = text.find('}', from);
    const std::string found = text.substr(from, end == std::string::npos ? end : end - from + 1);
    const bool valid = known.has(found) || secret_placeholder(found);
    if (valid && from > 0 && (text[from - 1] == '{' || text[from - 1] == '$'))
      return PlanDefect{at, "write " + found + " in single braces, without '$'"};
    std::string meant = end == std::string::npos ? found + "}" : found;
    std::erase(meant, ' ');
    if (!valid && !graphql && (known.has(meant) || secret_placeholder(meant)))
      return PlanDefect{at, "write " + meant + " with both braces and without spaces"};
  }
  return std::nullopt;
}

Found body_defect(const json& value, const std::string& at, const Placeholders& known) {
  if (value.is_string()) return misspelling_defect(value.get<std::string>(), at, known);
  if (!value.is_structured()) return std::nullopt;
  for (const auto& [key, inner] : value.items()) {
    if (Found defect = misspelling_defect(key, at, known)) return defect;
    if (key.find("|number}") != std::string::npos)
      return PlanDefect{at, "a JSON key cannot be a number: remove |number"};
    const std::string place = at + "/" + key;
    if (is_secret_name(key) && (inner.contains("env") || inner.contains("file")))
      return PlanDefect{place, R"(in a body, write "{env:NAME}" or "{file:PATH}" in quotes)"};
    if (Found defect = body_defect(inner, place, known)) return defect;
  }
  return std::nullopt;
}

Found encoding_defect(const json& body, const std::string& content_type, const std::string& at) {
  const std::string type = lower_case(content_type.substr(0, content_type.find(';')));
  if (type.starts_with("multipart/") || type.find("xml") != std::string::npos)
    return PlanDefect{
        at, "a body is sent as JSON or as application/x-www-form-urlencoded, not as " + type +
                ": change the header Content-Type"};
  if (!is_form_type(type)) return std::nullopt;
  const auto is_field = [](const json& value) { return value.is_primitive() && !value.is_null(); };
  if (body.is_object() && std::all_of(body.begin(), body.end(), is_field)) return std::nullopt;
  return PlanDefect{at,
                    "a form has only texts, numbers and booleans as values: write each field as "
                    R"(your service names it, such as {"to[address]": "{address}"})"};
}

Found header_defect(const std::string& name, const HeaderValue& value, const std::string& at,
                    const Placeholders& known) {
  if (!is_word_of(name, "!#$%&'*+-.^_`|~"))  // RFC 9110, 5.6.2
    return PlanDefect{at, "a header's name has a character that HTTP does not allow"};
  const std::string place = at + "/" + name, lowered = lower_case(name);
  if (lowered == "content-length" || lowered == "transfer-encoding")
    return PlanDefect{place, name + " is set for each request: remove it"};
  if (value.from != HeaderValue::From::Text) return std::nullopt;
  if (has_control(value.value))
    return PlanDefect{place, "the value has a line break or a control character: write one line"};
  return misspelling_defect(value.value, place, known);
}

}  // namespace

bool Placeholders::has(std::string_view in_braces) const {
  const auto is_in = [&](const std::vector<std::string>& list, const char* ending) {
    return std::ranges::any_of(list,
                               [&](const auto& name) { return in_braces == "{" + name + ending; });
  };
  return is_in(names, "}") || is_in(numbers, "|number}") || is_in(saved, "|path}") ||
         is_in(saved, "|link}");
}

bool Placeholders::occur_in(std::string_view text) const {
  return std::ranges::any_of(names, [&](const auto& name) { return has_placeholder(text, name); });
}

bool has_placeholder(std::string_view text, const std::string& name) {
  for (const char* filter : {"", "|number", kPathFilter, kLinkFilter}) {
    if (text.find("{" + name + filter + "}") != std::string_view::npos) return true;
  }
  return false;
}

bool RequestTemplate::uses(const std::string& placeholder) const {
  return has_placeholder(url, placeholder) || has_placeholder(body, placeholder) ||
         std::ranges::any_of(headers, [&](const auto& header) {
           return header.second.from == HeaderValue::From::Text &&
                  has_placeholder(header.second.value, placeholder);
         });
}

std::optional<HeaderValue> secret_placeholder(std::string_view text) {
  const bool file = text.starts_with("{file:");
  if ((!file && !text.starts_with("{env:")) || !text.ends_with('}')) return std::nullopt;
  text.remove_prefix(text.find(':') + 1);
  text.remove_suffix(1);
  if (!is_word_of(text, file ? "_./~@+-" : "_")) return std::nullopt;
  return HeaderValue{file ? HeaderValue::From::File : HeaderValue::From::Environment,
                     std::string(text)};
}

bool is_form_type(std::string_view content_type) {
  return lower_case(content_type).find("application/x-www-form-urlencoded") != std::string::npos;
}

TlsFiles read_tls(const json& object) {
  const json tls = object.value("tls", json::object());
  return {tls.value("ca", ""), tls.value("cert", ""), tls.value("key", "")};
}

RequestTemplate read_request(const json& object) {
  RequestTemplate out;
  out.method = object.value("method", out.method);
  out.url = object.value("url", "");
  const json headers = object.value("headers", json::object());
  for (const auto& [name, value] : headers.items()) {
    HeaderValue header;
    if (value.is_string())
      header.value = value.get<std::string>();
    else if (value.contains("env"))
      header = {HeaderValue::From::Environment, value.at("env").get<std::string>()};
    else if (value.contains("basic"))
      header = {HeaderValue::From::UserAndPassword, value.at("basic").get<std::string>()};
    else
      header = {HeaderValue::From::File, value.at("file").get<std::string>()};
    out.headers.emplace_back(name, header);
  }
  if (object.contains("body")) out.body = object.at("body").dump();
  out.tls = read_tls(object);
  out.unix_socket = object.value("unix_socket", "");
  out.http2 = object.value("http2", false);
  out.timeout_ms = object.value("timeout_ms", out.timeout_ms);
  return out;
}

std::string address_defect(const std::string& url, const TlsFiles& tls,
                           std::string_view password_remedy) {
  const Result<WebAddress> address = parse_web_address(url, password_remedy);
  if (!address) return address.error().message;
  if (url.find(' ') != std::string::npos) return "the URL has a space: write %20";
  if (!address->tls && !(tls.ca + tls.cert + tls.key).empty())
    return "`tls` has no effect on an http:// URL: write https://, or remove `tls`";
  return tls.cert.empty() && !tls.key.empty() ? "`tls` has a `key` but no `cert`" : "";
}

std::optional<PlanDefect> request_defect(const RequestTemplate& request, const std::string& at,
                                         const Placeholders& known) {
  if (const std::string defect = address_defect(request.url, request.tls); !defect.empty())
    return PlanDefect{at + "/url", defect};
  if (Found defect = placeholder_defect(request.url, at + "/url", known)) return defect;
  for (const auto& [name, value] : request.headers) {
    if (value.from != HeaderValue::From::Text) continue;
    if (Found defect = placeholder_defect(value.value, at + "/headers/" + name, known))
      return defect;
  }
  return request.body.empty() ? std::nullopt
                              : text_defect(json::parse(request.body), at + "/body", known);
}

std::optional<PlanDefect> sending_defect(const RequestTemplate& request, const std::string& at,
                                         const Placeholders& known) {
  if (request.url.find('#') != std::string::npos)
    return PlanDefect{at + "/url", "what follows '#' in a URL is never sent: write %23"};
  if (has_control(request.url))
    return PlanDefect{at + "/url", "the URL has a line break or a control character"};
  if (Found defect = misspelling_defect(request.url, at + "/url", known)) return defect;
  std::string content_type;
  for (const auto& [name, value] : request.headers) {
    if (Found defect = header_defect(name, value, at + "/headers", known)) return defect;
    if (lower_case(name) != "content-type") continue;
    if (value.from == HeaderValue::From::Text) content_type = value.value;
  }
  if (request.body.empty()) return std::nullopt;
  const json body = json::parse(request.body);
  if (Found defect = encoding_defect(body, content_type, at + "/body")) return defect;
  return body_defect(body, at + "/body", known);
}

}  // namespace roulette::chaos::inline base
