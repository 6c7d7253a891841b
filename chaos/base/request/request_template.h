// An HTTP request as an experiment file describes it, with placeholders for values and secrets.
//
// Invariant: a template without either kind of defect can be filled for every operation, and no
// placeholder is left in what is sent. No defect quotes a value that may be a secret.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/base/request/tls_files.h"
#include "common/json/json.h"

namespace roulette::chaos::inline base {

struct PlanDefect;

// A secret is named, never written down.
struct HeaderValue {
  // Cookie: like UserAndPassword, but the file is read as bitcoin-cli reads it.
  enum class From : std::uint8_t { Text, Environment, File, UserAndPassword, Cookie };
  From from = From::Text;
  std::string value;  // the text, the variable's name, the path of a file
};

inline constexpr std::uint32_t kDefaultRequestTimeoutMs = 10'000;

// In a URL, {NAME|path} keeps the slashes of a saved value, and {NAME|link} is the path and query
// of a saved link, without the first slash.
inline constexpr char kPathFilter[] = "|path", kLinkFilter[] = "|link";

// The names that a template may have in braces.
struct Placeholders {
  std::vector<std::string> names = {};    // "address" for {address}
  std::vector<std::string> numbers = {};  // those of them that can be written {amount_sat|number}
  std::vector<std::string> saved = {};    // those that can also have the filters above
  [[nodiscard]] bool has(std::string_view in_braces) const;
  [[nodiscard]] bool occur_in(std::string_view text) const;
};
[[nodiscard]] bool has_placeholder(std::string_view text, const std::string& name);

// `{NAME}` stands for a value, and `{env:NAME}` and `{file:PATH}` for a secret, in the URL, in
// headers and in texts of the body. A text of a JSON body that is `{NAME|number}` becomes a number.
struct RequestTemplate {
  std::string method = "POST";
  std::string url;  // "http://127.0.0.1:8080/payouts/{id}"
  std::vector<std::pair<std::string, HeaderValue>> headers;
  std::string body;  // JSON in one line; empty: none
  TlsFiles tls;
  std::string unix_socket;  // connect to this path, whatever host the URL names
  bool http2 = false;
  std::uint32_t timeout_ms = kDefaultRequestTimeoutMs;
  [[nodiscard]] bool uses(const std::string& placeholder) const;
};

// "{env:NAME}" or "{file:PATH}" as the source that it names; nothing for any other text.
[[nodiscard]] std::optional<HeaderValue> secret_placeholder(std::string_view text);
[[nodiscard]] bool is_form_type(std::string_view content_type);

// Of objects that the schema accepted. read_tls() takes the object that has the key `tls`.
[[nodiscard]] RequestTemplate read_request(const json& object);
[[nodiscard]] TlsFiles read_tls(const json& object);

// What is wrong with a URL and its `tls`; empty: nothing.
[[nodiscard]] std::string address_defect(
    const std::string& url, const TlsFiles& tls,
    std::string_view password_remedy = "write headers: {Authorization: {basic: FILE}}");
// Makes the file unreadable. `at`: the JSON pointer of the request.
[[nodiscard]] std::optional<PlanDefect> request_defect(const RequestTemplate& request,
                                                       const std::string& at,
                                                       const Placeholders& known = {});
// Only keeps a run from starting: released versions ran such files, and their bundles stay
// readable.
[[nodiscard]] std::optional<PlanDefect> sending_defect(const RequestTemplate& request,
                                                       const std::string& at,
                                                       const Placeholders& known = {});

}  // namespace roulette::chaos::inline base
