// See value_source.h.
#include "chaos/workload/client/value_source.h"

#include <chrono>
#include <filesystem>
#include <thread>

#include "chaos/base/http/filled_request.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/service_json.h"
#include "common/base/saved_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload {
namespace {

constexpr std::size_t kMostKeySourceBytes = std::size_t{1} << 20;
constexpr std::chrono::seconds kKeyUrlLimit(30);
constexpr std::chrono::milliseconds kKeyUrlPause(250);

Result<std::string> text_of_key_file(const std::filesystem::path& path) {
  const Result<Bytes> content = runtime::read_whole_file(path, kMostKeySourceBytes);
  if (!content) return content.error();
  return text_of_file(*content);
}

// Members that are ready may still be electing their leader. A standby then redirects to the last
// one or responds with 429.
bool may_be_electing(const Result<runtime::HttpResponse>& response) {
  return !response || response->status >= 500 || response->status == 307 || response->status == 429;
}

Result<std::string> text_at_key_url(const RequestTemplate& request) {
  Result<FilledRequest> filled = render(request, {});
  if (!filled) return filled.error();
  filled->request.max_response_bytes = kMostKeySourceBytes;
  const auto until = std::chrono::steady_clock::now() + kKeyUrlLimit;
  Result<runtime::HttpResponse> response = curl_fetch(filled->request);
  while (may_be_electing(response) && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(kKeyUrlPause);
    response = curl_fetch(filled->request);
  }
  if (!response) return response.error();
  if (response->status / 100 == 2) return response->body;
  return Error{ErrorKind::Preflight, "its `url` returned HTTP " + std::to_string(response->status)};
}

}  // namespace

Result<std::string> value_at_source(const ValueSource& source) {
  Result<std::string> text = source.file.empty() ? text_at_key_url(source.request)
                                                 : text_of_key_file(with_home(source.file));
  if (!text || source.field.empty()) return text;
  const json body = parse_service_json(*text);
  const json* value = workload::value_at(body, source.field);
  if (value == nullptr || value->is_null())
    return Error{ErrorKind::Preflight, "there is no JSON with a value at its `field`"};
  return value->is_string() ? value->text() : value->dump();
}

}  // namespace roulette::chaos::workload
