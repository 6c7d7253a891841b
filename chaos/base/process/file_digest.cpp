// See file_digest.h.
#include "chaos/base/process/file_digest.h"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include <unistd.h>

#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::size_t kHashBlockBytes = std::size_t{256} * 1024;
constexpr std::size_t kMaxRememberedDigests = 4096;
// Two changes within one tick of a file system's clock have the same ctime. Some count seconds.
constexpr std::int64_t kFineFileTickUs = 50'000, kCoarseFileTickUs = 2'000'000;

struct RememberedDigest {
  std::mutex reading;
  std::string digest;
};

struct DigestTable {
  std::mutex mutex;
  std::map<std::string, std::shared_ptr<RememberedDigest>> by_stamp;
};

DigestTable& digest_table() {
  static DigestTable table;
  return table;
}

std::shared_ptr<RememberedDigest> digest_entry(const std::string& stamp) {
  DigestTable& table = digest_table();
  const std::lock_guard lock(table.mutex);
  if (table.by_stamp.size() >= kMaxRememberedDigests) table.by_stamp.clear();
  std::shared_ptr<RememberedDigest>& entry = table.by_stamp[stamp];
  if (!entry) entry = std::make_shared<RememberedDigest>();
  return entry;
}

// Each overlay shows a file on another device. A ctime with nanoseconds tells files apart without.
std::string digest_stamp(const struct stat& facts) {
  return formatted("%lu %lu %ld %ld %ld", facts.st_ctim.tv_nsec == 0 ? facts.st_dev : 0,
                   facts.st_ino, facts.st_size, facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec);
}

bool next_change_moves_ctime(const struct stat& facts) {
  const std::int64_t changed_us = facts.st_ctim.tv_sec * 1'000'000 + facts.st_ctim.tv_nsec / 1000;
  return runtime::clock_us(CLOCK_REALTIME) - changed_us >
         (facts.st_ctim.tv_nsec == 0 ? kCoarseFileTickUs : kFineFileTickUs);
}

Result<std::string> digest_of_content(const runtime::Descriptor& file, off_t size) {
  crypto::Sha256 hash;
  Bytes block(kHashBlockBytes);
  for (off_t left = size; left > 0;) {
    const ssize_t got = ::read(file.get(), block.data(), block.size());
    if (got <= 0) return Error{ErrorKind::Io, "it cannot be read to its end"};
    hash.update(ByteSpan(block).first(static_cast<std::size_t>(got)));
    left -= got;
  }
  return "sha256:" + to_hex(hash.finish());
}

}  // namespace

Result<std::string> remembered_digest(const runtime::Descriptor& file, const struct stat& facts) {
  const std::shared_ptr<RememberedDigest> entry = digest_entry(digest_stamp(facts));
  const std::lock_guard lock(entry->reading);
  if (!entry->digest.empty()) return entry->digest;
  const bool can_remember = next_change_moves_ctime(facts);
  Result<std::string> digest = digest_of_content(file, facts.st_size);
  if (digest && can_remember) entry->digest = *digest;
  return digest;
}

json remembered_digests() {
  DigestTable& table = digest_table();
  const std::lock_guard lock(table.mutex);
  json out = json::object();
  for (const auto& [stamp, entry] : table.by_stamp) {
    const std::unique_lock reading(entry->reading, std::try_to_lock);
    if (reading && !entry->digest.empty()) out[stamp] = entry->digest;
  }
  return out;
}

void learn_digests(const json& digests) {
  for (const auto& [stamp, digest] : digests.items()) {
    const std::shared_ptr<RememberedDigest> entry = digest_entry(stamp);
    const std::lock_guard lock(entry->reading);
    entry->digest = digest.text();
  }
}

}  // namespace roulette::chaos::inline base
