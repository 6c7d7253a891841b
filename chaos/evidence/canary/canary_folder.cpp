// See canary_folder.h.
#include "chaos/evidence/canary/canary_folder.h"

#include <algorithm>
#include <ctime>

#include "chaos/base/attestation/operator_key.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/process.h"

namespace roulette::chaos::evidence::canary {
namespace {

Status claim_for_key(const fs::path& root, const PublicKey& key) {
  if (std::error_code unused; !fs::exists(root / kPublicKeyFile, unused)) {
    const auto pem = public_key_pem(key);
    if (!pem) return pem.error();
    return runtime::write_file_durably(root / kPublicKeyFile, as_bytes(*pem), 0644);
  }
  const auto owner = chain_key(root);
  if (!owner) return owner.error();
  if (*owner == key) return {};
  return Error{ErrorKind::Usage, root.string() + " belongs to the key " + fingerprint(*owner) +
                                     ": name that key with --key, or use another --out"};
}

Error cannot_resume(const std::string& why) {
  return Error{ErrorKind::Preflight, "cannot resume the chain: " + why +
                                         ". Restore the folder, or keep it and use another --out"};
}

}  // namespace

Result<CanaryFolder> CanaryFolder::open(const fs::path& root, OperatorKey key,
                                        const std::function<void(const SegmentLink&)>& take) {
  for (const Numbered& files : {kLinks, kBundles, kRuns, kOrders})
    if (Status made = runtime::create_folder_durably(root / files.folder); !made)
      return made.error();
  auto lock = runtime::FolderLock::take(root);
  if (!lock) return lock.error();
  if (Status ours = claim_for_key(root, key.public_key()); !ours) return ours.error();
  const auto last = read_chain(root, key.public_key(), take);
  if (!last) return cannot_resume(last.error().message);
  return CanaryFolder(root, std::move(key), std::move(lock).value(), *last);
}

fs::path CanaryFolder::start_file() const {
  return kRuns.path(root_, last_.segment + 1) / "started.dsse.json";
}

Result<std::optional<SegmentLink>> CanaryFolder::unfinished() const {
  const std::uint64_t next = last_.segment + 1;
  std::error_code unused;
  const bool began = fs::exists(start_file(), unused);
  if (fs::exists(kRuns.path(root_, next + 1), unused) ||
      (!began && fs::exists(kBundles.path(root_, next), unused)))
    return cannot_resume(kLinks.path(root_, next).string() + " is missing");
  if (!began) return std::optional<SegmentLink>();
  const auto link = read_link(start_file(), key_.public_key());
  if (!link) return cannot_resume(link.error().message);
  if (link->segment != next || link->previous != last_.digest)
    return cannot_resume(start_file().string() + " does not follow the last link");
  return std::optional(*link);
}

Result<SegmentLink> CanaryFolder::begin(const std::string& experiment_digest) {
  runtime::KernelEntropy entropy;
  ByteArray<16> id{};
  ByteArray<6> seed{};  // a JSON number holds 53 bits
  entropy.fill(id);
  entropy.fill(seed);
  SegmentLink link;
  link.chain = last_.segment == 0 ? to_hex(id) : last_.chain;
  link.segment = last_.segment + 1;
  link.previous = last_.digest;
  link.started = static_cast<std::uint64_t>(std::time(nullptr));
  for (const std::uint8_t byte : seed) link.seed = link.seed << 8 | byte;
  link.experiment = experiment_digest;
  link.result = "interrupted";
  const auto text = seal_link(link, key_);
  if (!text) return text.error();
  Status written = runtime::create_folder_durably(start_file().parent_path());
  if (written) written = runtime::write_file_durably(start_file(), as_bytes(*text));
  if (!written) return written.error();
  return link;
}

Status CanaryFolder::append(SegmentLink& link, std::uint32_t keep) {
  link.pruned_through =
      std::max(last_.pruned_through, link.segment - std::min<std::uint64_t>(keep, link.segment));
  const auto text = seal_link(link, key_);
  if (!text) return text.error();
  Status done =
      runtime::write_file_durably(kLinks.path(root_, link.segment), as_bytes(*text), 0644);
  if (!done) return done;
  link.digest = to_hex(crypto::sha256(as_bytes(*text)));
  last_ = link;
  done = prune(kRuns, link.segment);
  if (done) done = prune(kBundles, link.pruned_through);
  return done ? prune(kOrders, link.pruned_through) : done;
}

Status CanaryFolder::prune(const Numbered& files, std::uint64_t through) const {
  const auto numbers = files.list(root_);
  if (!numbers) return numbers.error();
  for (const std::uint64_t number : *numbers) {
    if (number > through) break;
    const auto link = read_link(kLinks.path(root_, number), key_.public_key());
    if (!link) return link.error();
    if (link->result != "pass" || link->segment != number) continue;
    std::error_code error;
    fs::remove_all(files.path(root_, number), error);
    if (error)
      return Error{ErrorKind::Io, files.path(root_, number).string() + ": " + error.message()};
  }
  return {};
}

Result<std::uint64_t> CanaryFolder::bytes() const {
  std::uint64_t total = 0;
  std::error_code error, no_file;
  for (fs::recursive_directory_iterator at(root_, error), end; !error && at != end;
       at.increment(error)) {
    if (const auto size = at->file_size(no_file); !no_file) total += size;
  }
  if (error) return Error{ErrorKind::Io, root_.string() + ": " + error.message()};
  return total;
}

}  // namespace roulette::chaos::evidence::canary
