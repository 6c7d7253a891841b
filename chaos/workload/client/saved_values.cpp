// See saved_values.h.
#include "chaos/workload/client/saved_values.h"

#include <algorithm>
#include <cctype>
#include <memory>
#include <optional>

#include <curl/curl.h>

#include "chaos/base/text/words.h"
#include "chaos/workload/client/limits.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/service_json.h"
#include "common/base/freed_by.h"
#include "common/base/strings.h"
#include "common/base/utf8.h"

namespace roulette::chaos::workload {
namespace {

using SavedFrom = experiment::SavedSource::From;

// RFC 6265, 5.2. The last one of that name counts.
std::optional<std::string> cookie_in(const runtime::HttpFields& headers, const std::string& name) {
  std::optional<std::string> out;
  for (const auto& [header, text] : headers) {
    const std::string_view pair = std::string_view(text).substr(0, text.find(';'));
    const std::size_t equals = pair.find('=');
    if (header == "set-cookie" && equals != std::string_view::npos &&
        runtime::trimmed(pair.substr(0, equals)) == name)
      out = runtime::trimmed(pair.substr(equals + 1));
  }
  return out;
}

// `parameters`: `; title="a"; rel="next last",`
bool has_relation(std::string parameters, const std::string& relation) {
  std::erase_if(parameters, [](char c) { return c == '"' || c == ','; });
  for (const std::string& parameter : split_at(lower_case(parameters), ';')) {
    const std::size_t equals = parameter.find('=');
    if (equals != std::string::npos && runtime::trimmed(parameter.substr(0, equals)) == "rel")
      return std::ranges::count(split_at(parameter.substr(equals + 1), ' '), relation) > 0;
  }
  return false;
}

// RFC 8288, 3.
std::optional<std::string> link_in(const runtime::HttpFields& headers,
                                   const std::string& relation) {
  for (const auto& [header, text] : headers) {
    if (header != "link") continue;
    for (const std::string& link : split_at(text, '<')) {
      const std::size_t end = link.find('>');
      if (end != std::string::npos && has_relation(link.substr(end + 1), lower_case(relation)))
        return link.substr(0, end);
    }
  }
  return std::nullopt;
}

Result<std::string> value_in_body(const std::string& pointer, const runtime::HttpResponse& response,
                                  const json& body) {
  if (pointer.empty() && !body.is_string() && !body.is_structured()) {  // plain text, such as 1e5
    std::string text = response.body.substr(response.body.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    text.erase(0, text.find_first_not_of(" \t\r\n"));
    if (text == "null" || text.starts_with('{') || text.starts_with('<'))
      return Error{ErrorKind::Corrupt, "is not a plain text"};
    return text;
  }
  const json* const value = value_at(body, pointer);
  if (value == nullptr || value->is_null()) return Error{ErrorKind::Corrupt, "is missing"};
  if (const std::optional<std::string> text = id_text(*value)) return *text;
  return Error{ErrorKind::Corrupt, "is not a string or an exact integer"};
}

Result<std::string> value_from(const experiment::SavedSource& source,
                               const runtime::HttpResponse& response, const json& body) {
  if (source.from == SavedFrom::Body) return value_in_body(source.name, response, body);
  std::optional<std::string> found;
  if (source.from == SavedFrom::Cookie) found = cookie_in(response.headers, source.name);
  if (source.from == SavedFrom::Link) found = link_in(response.headers, source.name);
  for (const auto& [header, text] : response.headers) {
    if (source.from != SavedFrom::Header || !runtime::same_word(header, source.name)) continue;
    if (found && *found != text) return Error{ErrorKind::Corrupt, "has several values"};
    found = text;
  }
  if (found) return *found;
  return Error{ErrorKind::Corrupt, "is missing"};
}

std::string source_in_words(const experiment::SavedSource& source) {
  switch (source.from) {
    case SavedFrom::Header:
      return "the header " + source.name;
    case SavedFrom::Cookie:
      return "the cookie " + source.name;
    case SavedFrom::Link:
      return "the link " + source.name;
    case SavedFrom::Body:
      break;
  }
  return source.name.empty() ? "the body" : source.name;
}

std::string url_part(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  curl_url_get(url, part, &text, 0);
  const std::unique_ptr<char, FreedBy<curl_free>> owned(text);
  return owned ? owned.get() : "";
}

}  // namespace

// The value goes into URLs, headers and bodies. Encoding cannot make "." and ".." safe in a path.
Result<std::string> saved_value(const experiment::SavedSource& source,
                                const runtime::HttpResponse& response, const json& body) {
  const auto unusable = [&](const std::string& what) {
    return Error{ErrorKind::Corrupt,
                 "`save`: " + source_in_words(source) + " of the response " + what};
  };
  const Result<std::string> found = value_from(source, response, body);
  if (!found) return unusable(found.error().message);
  const std::string& text = *found;
  if (text.size() > kMaxSavedBytes)
    return unusable("exceeds " + std::to_string(kMaxSavedBytes) + " bytes");
  if (first_not_utf8(text) != text.size()) return unusable("is not valid UTF-8");
  if (text.empty() || text == "." || text == ".." ||
      std::ranges::any_of(text, [](unsigned char c) { return std::iscntrl(c) != 0; }))
    return unusable("is empty, is a path's dot segment or has a control character");
  return text;
}

Result<std::string> link_target(std::string link, const std::string& returned_by) {
  // A fragment is never sent, and HAL ends a link with optional parameters: "{?projection}".
  link.resize(std::min({link.find('#'), link.find("{?"), link.find("{&"), link.size()}));
  const std::unique_ptr<CURLU, FreedBy<curl_url_cleanup>> url(curl_url());
  const auto move_to = [&](const std::string& text) {
    return curl_url_set(url.get(), CURLUPART_URL, printable_url(text).c_str(), 0) == CURLUE_OK;
  };
  // libcurl takes "mailto:a" for a relative path.
  const std::string scheme = lower_case(link.substr(0, link.find_first_of(":/?") + 1));
  const bool is_http = !scheme.ends_with(':') || scheme == "http:" || scheme == "https:";
  if (!url || link.empty() || !is_http || !move_to(returned_by) || !move_to(link))
    return Error{ErrorKind::Corrupt, "is not a valid HTTP link"};
  const std::string path = url_part(url.get(), CURLUPART_PATH);
  const std::string query = url_part(url.get(), CURLUPART_QUERY);
  return path.substr(path.starts_with('/') ? 1 : 0) + (query.empty() ? "" : "?" + query);
}

std::string encoded_slashes_hint(const std::string& url, const RequestValues& values) {
  const std::string path = url.substr(0, url.find('?'));
  for (const auto& [name, value] : values) {
    const std::string placeholder = "{" + name + "}";
    if (name.ends_with(kLinkFilter) || path.find(placeholder) == std::string::npos ||
        value.find('/') == std::string::npos)
      continue;
    const bool is_link = value.starts_with('/') || value.find("://") != std::string::npos;
    return " (the slashes of " + placeholder + " were sent as %2F: " +
           (is_link ? "to follow it as a link, write `url: \"" + placeholder + "\"`)"
                    : "to keep them, write {" + name + "|path})");
  }
  return "";
}

}  // namespace roulette::chaos::workload
