// See series_keys.h.
#include "chaos/workload/signing/series_keys.h"

#include <set>

#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kKeyDigitsInName = 16;
constexpr std::size_t kMostKeyUseBytes = std::size_t{1} << 20;

std::filesystem::path key_use_file(const std::filesystem::path& series,
                                   const signature::VerifyingKey& key) {
  return series / ("key-" + key_in_file_name(key));
}

// Stored series have this text, so it must not change.
std::string key_use_text(const SigningPlan& plan, const AnswerCheck& check) {
  std::string out = "test_key " + to_hex(check.keys().front().bytes()) + "\n";
  if (check.children()) out += "first_child " + to_hex(check.children()->key(0).bytes()) + "\n";
  if (!plan.real_messages) return out;
  out += "hash " + plan.real_messages->hash + "\n";
  if (const auto& slot = plan.real_messages->slot)
    out += "slot " + slot->encoding + " " + slot->after_hex + "\n";
  if (!plan.is_multisig()) return out;
  std::set<std::string> members;
  for (const signature::VerifyingKey& key : check.keys()) members.insert(to_hex(key.bytes()));
  for (const std::string& member : members) out += "member " + member + "\n";
  return out + "threshold " + std::to_string(plan.quorum.threshold) + "\n";
}

// A file that cannot be looked at counts as kept, so that reading it gives the error.
bool is_key_use_kept(const std::filesystem::path& file) {
  std::error_code error;
  return std::filesystem::exists(file, error) || error;
}

}  // namespace

std::string key_in_file_name(const signature::VerifyingKey& key) {
  return to_hex(key.bytes()).substr(0, kKeyDigitsInName);
}

Status check_series_keys(const std::filesystem::path& series, const SigningPlan& plan,
                         const AnswerCheck& check) {
  const std::string use = key_use_text(plan, check);
  for (const signature::VerifyingKey& key : check.keys()) {
    const std::filesystem::path file = key_use_file(series, key);
    if (!is_key_use_kept(file)) continue;
    const Result<Bytes> kept = runtime::read_whole_file(file, kMostKeyUseBytes);
    if (!kept) return Error{ErrorKind::Preflight, kept.error().message};
    if (std::string(kept->begin(), kept->end()) != use)
      return Error{ErrorKind::Preflight,
                   file.string() +
                       ": earlier runs used this key with another `test_key`, `real_messages` or "
                       "threshold, so their nonces cannot be compared with this run's. Undo the "
                       "change, or start a new series, exploration or canary"};
  }
  return {};
}

Status keep_series_keys(const std::filesystem::path& series, const SigningPlan& plan,
                        const AnswerCheck& check) {
  const std::string use = key_use_text(plan, check);
  for (const signature::VerifyingKey& key : check.keys()) {
    const std::filesystem::path file = key_use_file(series, key);
    if (is_key_use_kept(file)) continue;
    if (const Status kept = runtime::write_file_durably(file, as_bytes(use), 0644); !kept)
      return Error{ErrorKind::Preflight, kept.error().message};
  }
  return {};
}

}  // namespace roulette::chaos::workload::signing
