// See key_source.h.
#include "chaos/workload/signing/key_source.h"

#include <filesystem>

#include "chaos/workload/client/value_source.h"
#include "common/base/saved_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kSeriesKeyFile[] = "test-key";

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
  const Result<std::string> text = value_at_source(*plan.key_source);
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
  const Result<std::string> first = value_at_source({.file = kept.string()});
  if (!first) return failed(first.error());
  if (*first == plan.test_key) return plan;
  return failed({ErrorKind::Preflight,
                 "it is not the key that the earlier runs had, so the signer may have lost that. "
                 "If you have replaced it, start a new exploration or canary"});
}

}  // namespace roulette::chaos::workload::signing
