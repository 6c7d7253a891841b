// See time_authority.h.
#include "chaos/evidence/govern/time_authority.h"

#include "chaos/base/http/curl_client.h"
#include "chaos/base/text/secret_text.h"
#include "common/base/json_text.h"
#include "common/base/utf8.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

constexpr char kAuthorityFile[] = "time-authority.json";
constexpr char kAuthorityFormat[] = "roulette-time-authority";
constexpr std::size_t kLongestAuthorityUrl = 2000, kMostAuthorityBytes = 8 << 20;

// ": " and the server's own words, if it has any.
std::string said_in_place_of_a_stamp(const runtime::HttpResponse& response,
                                     const std::string& token) {
  if (const auto refusal = time_stamp_refusal(token)) return ": " + *refusal;
  const std::string_view location = runtime::find_field(response.headers, "location");
  if (response.status / 100 == 3 && !location.empty())
    return ": a redirect, which is not followed, to " + quoted_line(without_url_secrets(location));
  const std::string& body = response.body;
  const bool is_text = first_not_utf8(body) == body.size() && body.find('\0') == std::string::npos;
  const std::string line = is_text ? quoted_line(body) : "";
  return line.empty() ? "" : ": " + line;
}

}  // namespace

Status check_authority_url(const std::string& url) {
  if ((url.starts_with("http://") || url.starts_with("https://")) &&
      url.size() <= kLongestAuthorityUrl)
    return {};
  return Error{ErrorKind::Usage,
               "the URL of a time-stamping authority must start with http:// or https:// and have "
               "at most " +
                   std::to_string(kLongestAuthorityUrl) + " bytes"};
}

Result<std::optional<TimeAuthority>> read_time_authority(const fs::path& folder) {
  const fs::path path = folder / kAuthorityFile;
  if (std::error_code error; !fs::exists(path, error) && !error)
    return std::optional<TimeAuthority>();
  const auto bytes = runtime::read_whole_file(path, kMostAuthorityBytes);
  if (!bytes) return Error{ErrorKind::Preflight, bytes.error().message};
  const json read = json::parse(*bytes, nullptr, false);
  const TimeAuthority out{string_member(read, "url"), string_member(read, "certificates")};
  if (string_member(read, "format") == kAuthorityFormat && unsigned_member(read, "version") == 1 &&
      check_authority_url(out.url) && !out.certificates.empty())
    return std::optional(out);
  return Error{ErrorKind::Preflight, path.string() + ": not format '" + kAuthorityFormat +
                                         "' version 1: run `roulette govern authority` again"};
}

Status write_time_authority(const fs::path& folder, const TimeAuthority& authority) {
  const std::string text = json_document(json{{"format", kAuthorityFormat},
                                              {"version", 1},
                                              {"url", authority.url},
                                              {"certificates", authority.certificates}});
  const Status written = runtime::write_file_durably(folder / kAuthorityFile, as_bytes(text), 0660);
  return written ? written : Error{ErrorKind::Preflight, written.error().message};
}

// RFC 3161, 3.4.
Result<IssuedStamp> request_stamp(const TimeAuthority& authority, const Hash32& digest) {
  const auto no_stamp = [](const std::string& why) {
    return Error{ErrorKind::Preflight, "the time-stamping authority gave no time stamp: " + why};
  };
  const auto response = curl_fetch({.method = "POST",
                                    .url = authority.url,
                                    .body = time_stamp_request(digest),
                                    .content_type = "application/timestamp-query",
                                    .max_response_bytes = kMostTokenBytes,
                                    .is_direct = true});
  if (!response) return no_stamp(response.error().message);
  const std::string token = as_time_stamp_response(as_bytes(response->body));
  const std::string said = said_in_place_of_a_stamp(*response, token);
  if (response->status / 100 != 2)
    return no_stamp("HTTP status " + std::to_string(response->status) + said);
  const auto stamp = check_time_token(token, digest, authority.certificates, "the request");
  if (stamp) return IssuedStamp{token, *stamp};
  return no_stamp(stamp.error().message + (time_stamp_refusal(token) ? "" : said));
}

}  // namespace roulette::chaos::evidence::govern
