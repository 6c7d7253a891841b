// See key_source.h.
#include "chaos/workload/signing/key_source.h"

#include <chrono>
#include <filesystem>
#include <thread>

#include "chaos/base/http/filled_request.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/service_json.h"
#include "common/base/saved_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kMostKeySourceBytes = std::size_t{1} << 20;
constexpr std::chrono::seconds kKeyUrlLimit(30);
constexpr std::chrono::milliseconds kKeyUrlPause(250);
constexpr char kSeriesKeyFile[] = "test-key";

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

Result<std::string> key_at_source(const KeySource& source) {
  Result<std::string> text = source.file.empty() ? text_at_key_url(source.request)
                                                 : text_of_key_file(with_home(source.file));
  if (!text || source.field.empty()) return text;
  const json body = parse_service_json(*text);
  const json* value = workload::value_at(body, source.field);
  if (value == nullptr || value->is_null())
    return Error{ErrorKind::Preflight, "there is no JSON with a value at its `field`"};
  return value->is_string() ? value->text() : value->dump();
}

Status keep_series_key(const std::filesystem::path& path, const std::string& key) {
  const Status made = runtime::create_folder_durably(path.parent_path());
  return made ? runtime::write_file_durably(path, as_bytes(key)) : made;
}

}  // namespace

Result<SigningPlan> with_key_read(SigningPlan plan, const std::string& series) {
  const auto failed = [](const Error& error) {
    return Error{ErrorKind::Preflight, "`test_key`: " + error.message};
  };
  ROULETTE_ASSERT(plan.key_source.has_value());
  const Result<std::string> text = key_at_source(*plan.key_source);
  if (!text) return failed(text.error());
  plan.test_key = *text;
  const Result<signature::VerifyingKey> key = test_key_of(plan);
  if (!key) return failed(key.error());
  if (plan.derivation.empty()) plan.test_key = to_hex(key->bytes());
  if (series.empty()) return plan;
  const std::filesystem::path kept = std::filesystem::path(series) / kSeriesKeyFile;
  if (std::error_code error; !std::filesystem::exists(kept, error)) {
    if (const Status written = keep_series_key(kept, plan.test_key); !written)
      return failed(written.error());
  }
  const Result<std::string> first = text_of_key_file(kept);
  if (!first) return failed(first.error());
  if (*first == plan.test_key) return plan;
  return failed({ErrorKind::Preflight,
                 "it is not the key that the earlier runs had, so the signer may have lost that. "
                 "If you have replaced it, start a new exploration or canary"});
}

}  // namespace roulette::chaos::workload::signing
