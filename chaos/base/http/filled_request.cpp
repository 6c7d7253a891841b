// Requests from a template: see filled_request.h.
#include "chaos/base/http/filled_request.h"

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <optional>

#include <unistd.h>

#include "chaos/base/http/found_cookie.h"
#include "common/base/base64.h"
#include "common/base/saved_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::inline base {
namespace {

using Encoder = std::string (*)(std::string_view);

constexpr std::size_t kMaxSecretBytes = 16 * 1024;
constexpr std::string_view kAsNumber = "|number}";

void replace_all(std::string& text, std::string_view what, const std::string& by) {
  for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size())
    text.replace(at, what.size(), by);
}

bool is_unreserved(unsigned char c) {
  return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_' || c == '~';
}

std::string percent_encoded_unless(std::string_view text, bool (*is_kept)(unsigned char)) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out += is_kept(byte) ? std::string{c} : formatted("%%%02X", byte);
  }
  return out;
}

std::string as_written(std::string_view text) {
  return std::string(text);
}

// No value has a control character: read_secret() and the callers refuse them.
std::string json_escaped(std::string_view text) {
  std::string out(text);
  replace_all(out, "\\", "\\\\");
  replace_all(out, "\"", "\\\"");
  return out;
}

Error unreadable(const std::string& what) {
  return {ErrorKind::Preflight, what};
}

// People write the secret itself where its source is asked for. Such a text is not quoted.
Result<std::string> read_source(const HeaderValue& source) {
  const bool may_be_secret = source.value.find_first_of(":= ") != std::string::npos ||
                             source.value.starts_with("eyJ");  // a JSON web token
  if (source.from == HeaderValue::From::Environment) {
    if (const auto found = runtime::environment_value(source.value)) return *found;
    return unreadable(may_be_secret
                          ? "write the name of a variable, not the secret itself"
                          : "the environment has no variable " + source.value + ", or it is empty");
  }
  if (source.value == kFoundCookie) {
    if (std::string found = found_cookie(); !found.empty()) return found;
    return unreadable(
        "it has neither a cookie nor an rpcpassword in its container: put user:password into a "
        "file, and name that as `chain.cookie`");
  }
  const Result<Bytes> content = runtime::read_whole_file(with_home(source.value), kMaxSecretBytes);
  if (content) return std::string(content->begin(), content->end());
  return unreadable(may_be_secret ? "there is no such file: write a path, not the secret itself"
                                  : content.error().message);
}

// Fills the texts of one request. After an error it goes on with empty values.
class Filler {
 public:
  explicit Filler(const RequestValues& values) : values_(values) {}

  // In one pass: a value is never searched for placeholders.
  std::string fill(std::string_view text, Encoder encode, const std::string& place) {
    std::string out;
    for (std::size_t end = 0; (end = text.find('}')) != std::string_view::npos;) {
      const std::size_t begin = std::min(text.rfind('{', end), end);
      const std::string_view name = text.substr(begin, end - begin + 1);
      const std::optional<std::string> value = value_of(name, place);
      out.append(text.substr(0, begin));
      if (!value)
        out.append(name);
      else if (encode == percent_encoded)
        append_to_url(name, *value, out);
      else
        out.append(encode(*value));
      text.remove_prefix(end + 1);
    }
    return out.append(text);
  }

  // A link's query goes last, behind whatever the template adds to its path.
  std::string url(const std::string& text) {
    const std::string out = printable_url(fill(text, percent_encoded, "url"));
    if (link_query_.empty()) return out;
    return out + (out.find('?') == std::string::npos ? "?" : "&") + link_query_;
  }

  std::string header(const std::string& name, const HeaderValue& value) {
    const bool cookie = value.from == HeaderValue::From::Cookie;
    const std::string place = cookie ? "the node's cookie cannot be read" : "header " + name;
    if (value.from == HeaderValue::From::Text) {
      if (!has_value(value.value) && !is_public(name)) keep(value.value);
      return fill(value.value, as_written, place);
    }
    std::string text = secret(value, place);
    if (!cookie && value.from != HeaderValue::From::UserAndPassword) return text;
    const std::string encoded = encode_base64(as_bytes(text));
    keep(encoded);
    return "Basic " + encoded;
  }

  std::string json_body(std::string text) {
    if (text.find(kAsNumber) != std::string::npos) {
      for (const auto& [name, value] : values_) {
        const std::string number = "{" + name + std::string(kAsNumber);
        replace_all(text, "\"" + number + "\"", number);
      }
    }
    return fill(text, json_escaped, "body");
  }

  std::string form_body(const std::string& text) {
    std::string out;
    const json fields = json::parse(text);
    for (const auto& [key, value] : fields.items()) {
      const std::string written = value.is_string() ? value.get<std::string>() : value.dump();
      out += (out.empty() ? "" : "&") + percent_encoded(fill(key, as_written, "body")) + "=" +
             percent_encoded(fill(written, as_written, "body"));
    }
    return out;
  }

  // The whole, and what a server takes out of it: "Bearer TOKEN", "user:PASSWORD", "a=B; c=D".
  void keep(std::string_view text) {
    keep_spellings(text);
    for (std::size_t end = 0; !text.empty(); text.remove_prefix(std::min(end + 1, text.size()))) {
      end = std::min(text.find(';'), text.size());
      const std::string_view part = runtime::trimmed(text.substr(0, end));
      keep_spellings(part.substr(part.find_first_of(" :=") + 1));
    }
  }

  std::vector<std::string> secrets;
  std::optional<Error> error;  // the first

 private:
  void append_to_url(std::string_view in_braces, std::string_view value, std::string& url) {
    const std::string_view name = in_braces.substr(0, in_braces.size() - 1);
    if (name.ends_with(kLinkFilter)) {
      const std::size_t query = value.find('?');
      url += value.substr(0, query);
      if (query != std::string_view::npos) link_query_ = value.substr(query + 1);
    } else if (name.ends_with(kPathFilter)) {
      const std::string segments = "/" + std::string(value) + "/";
      const bool has_dots =
          segments.find("/./") != std::string::npos || segments.find("/../") != std::string::npos;
      if (has_dots && !error)
        error = unreadable("url: the value of " + std::string(in_braces) + " has a dot segment");
      if (url.ends_with('/') && value.starts_with('/')) url.pop_back();
      url += percent_encoded_unless(value, [](unsigned char c) {
        return is_unreserved(c) || c == '/' || c == ':' || c == '@';
      });
    } else {
      url += percent_encoded(value);
    }
  }

  static bool is_public(const std::string& header) {
    return runtime::same_word(header, "content-type") || runtime::same_word(header, "accept") ||
           runtime::same_word(header, "host");
  }

  void keep_spellings(std::string_view text) {
    if (text.find_first_not_of('=') == std::string_view::npos) return;  // base64's padding
    std::string with_escaped_slashes = json_escaped(text);
    replace_all(with_escaped_slashes, "/", "\\/");
    secrets.insert(secrets.end(), {std::string(text), percent_encoded(text), json_escaped(text),
                                   with_escaped_slashes});
  }

  std::string secret(const HeaderValue& source, const std::string& place) {
    const Result<std::string> text = read_secret(source);
    if (!text && !error) error = text.error().with_context(place);
    if (text) keep(*text);
    return text ? *text : "";
  }

  bool has_value(const std::string& text) const {
    return std::ranges::any_of(
        values_, [&](const auto& value) { return has_placeholder(text, value.first); });
  }

  std::optional<std::string> value_of(std::string_view in_braces, const std::string& place) {
    if (!in_braces.starts_with('{')) return std::nullopt;
    const bool number = in_braces.ends_with(kAsNumber);
    std::string_view name = in_braces.substr(1, in_braces.size() - 2);
    if (number || name.ends_with(kPathFilter)) name = name.substr(0, name.rfind('|'));
    const auto found = values_.find(name);
    if (found == values_.end()) {
      const auto source = secret_placeholder(in_braces);
      return source ? std::optional(secret(*source, place)) : std::nullopt;
    }
    if (number && !error &&
        !(consists_of(found->second, "-.0123456789") && json::accept(found->second)))
      error = unreadable(place + ": the value of " + std::string(in_braces) + " is not a number");
    return found->second;
  }

  const RequestValues& values_;
  std::string link_query_;
};

Result<TlsFiles> readable_tls(const TlsFiles& written) {
  const TlsFiles out{with_home(written.ca), with_home(written.cert), with_home(written.key)};
  for (const std::string& path : {out.ca, out.cert, out.key}) {
    if (path.starts_with("-----BEGIN")) return unreadable("tls: write a path, not the PEM text");
    if (!path.empty() && ::access(path.c_str(), R_OK) != 0)
      return unreadable("tls: " + path + " cannot be read: " + std::strerror(errno));
  }
  return out;
}

}  // namespace

Result<std::string> read_secret(const HeaderValue& source) {
  Result<std::string> read = read_source(source);
  if (!read) return read;
  const bool cookie = source.from == HeaderValue::From::Cookie;
  std::string text = cookie ? first_line_of_file(as_bytes(*read)) : text_of_file(as_bytes(*read));
  // A password may end with a space, so only what follows its line is dropped.
  const std::size_t line_end = text.find_first_of("\r\n");
  if (line_end != std::string::npos &&
      text.find_first_not_of(" \t\r\n", line_end) == std::string::npos)
    text.erase(line_end);
  if (text.find('\0') != std::string::npos)
    return unreadable(source.value + " is binary or UTF-16: save it as UTF-8 text");
  if (cookie && text.find(':') == std::string::npos)
    return unreadable(source.value + " does not begin with a line user:password");
  if (text.empty() || std::ranges::any_of(text, [](unsigned char c) { return std::iscntrl(c); }))
    return unreadable(source.value + " is empty, or has a tab or more than one line");
  return text;
}

std::string with_home(const std::string& path) {
  const auto home = runtime::environment_folder("HOME");
  return path.starts_with("~/") && home ? home->string() + path.substr(1) : path;
}

std::string percent_encoded(std::string_view text) {
  return percent_encoded_unless(text, is_unreserved);
}

std::string printable_url(std::string_view url) {
  return percent_encoded_unless(url, [](unsigned char c) { return c > 0x20 && c < 0x7f; });
}

Result<FilledRequest> render(const RequestTemplate& request, const RequestValues& values) {
  const Result<TlsFiles> tls = readable_tls(request.tls);
  if (!tls) return tls.error();
  Filler filler(values);
  CurlRequest out;
  out.method = request.method;
  out.tls = *tls;
  out.unix_socket = with_home(request.unix_socket);
  out.http2 = request.http2;
  out.timeout = milliseconds(request.timeout_ms);
  out.url = filler.url(request.url);
  for (const auto& [name, value] : request.headers) {
    std::string text = filler.header(name, value);
    if (runtime::same_word(name, "content-type"))
      out.content_type = std::move(text);
    else
      out.headers.emplace_back(name, std::move(text));
  }
  if (!request.body.empty()) {
    out.body = is_form_type(out.content_type) ? filler.form_body(request.body)
                                              : filler.json_body(request.body);
  }
  if (filler.error) return *filler.error;
  return FilledRequest{std::move(out), std::move(filler.secrets)};
}

}  // namespace roulette::chaos::inline base
