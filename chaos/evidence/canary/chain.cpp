// See chain.h.
#include "chaos/evidence/canary/chain.h"

#include <algorithm>
#include <cinttypes>
#include <fstream>

#include "chaos/base/attestation/operator_key.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/crypto/hash.h"
#include "common/json/members.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::evidence::canary {

ROULETTE_JSON_MEMBERS(SegmentLink, chain, segment, previous, started, ended, seed, run, result,
                      reason, alarms, bundle, pruned_through)

namespace {

constexpr char kLinkType[] = "urn:quorum-roulette:segment:1";

json statement_of(const SegmentLink& link) {
  const json subject{{"name", "experiment.yaml"}, {"digest", {{"sha256", link.experiment}}}};
  return {{"_type", "https://in-toto.io/Statement/v1"},
          {"predicateType", kLinkType},
          {"subject", json::array({subject})},
          {"predicate", link}};
}

Result<SegmentLink> parse_link(const std::string& payload) {
  try {
    const json statement = json::parse(payload);
    if (statement.at("predicateType") != kLinkType)
      return Error{ErrorKind::Preflight, "unknown version of the chain: use a newer release"};
    SegmentLink link = statement.at("predicate").get<SegmentLink>();
    link.experiment = statement.at("subject").at(0).at("digest").at("sha256");
    if (statement_of(link) == statement && link.pruned_through < link.segment &&
        std::ranges::count(kResults, link.result) == 1)
      return link;
  } catch (const json::exception& wrong) {
    return Error{ErrorKind::Corrupt, std::string("not a valid link: ") + wrong.what()};
  }
  return Error{ErrorKind::Corrupt, "not a valid link"};
}

std::string link_defect(const SegmentLink& link, const SegmentLink& before) {
  if (before.segment > 0 && link.chain != before.chain) return "it belongs to another chain";
  if (link.segment != before.segment + 1)
    return "out of order: it is the link of segment " + std::to_string(link.segment);
  if (link.previous != before.digest)
    return "the chain forks: it follows another version of the link before it";
  if (link.ended == 0) return "it only marks the start of its segment";
  if (link.result == "pass" && (link.bundle.empty() || link.alarms > 0))
    return "it claims a pass without a bundle, or despite an alarm";
  return {};
}

}  // namespace

fs::path Numbered::path(const fs::path& root, std::uint64_t segment) const {
  return root / folder / formatted("%08" PRIu64 "%s", segment, suffix);
}

Result<std::set<std::uint64_t>> Numbered::list(const fs::path& root) const {
  std::set<std::uint64_t> numbers;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(root / folder, error)) {
    const std::string name = entry.path().filename();
    if (!name.ends_with(suffix)) continue;
    const auto number = read_whole_number<std::uint64_t>(name.substr(0, name.find('.')), 1);
    if (!number || path(root, *number) != entry.path())
      return Error{ErrorKind::Corrupt, entry.path().string() + ": not the name of a segment"};
    numbers.insert(*number);
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return Error{ErrorKind::Preflight, (root / folder).string() + ": " + error.message()};
  return numbers;
}

Result<std::string> read_text(const fs::path& file, std::size_t max_bytes) {
  if (std::error_code unused; !fs::is_regular_file(file, unused))
    return Error{ErrorKind::Preflight, file.string() + ": missing, or not a regular file"};
  const auto bytes = runtime::read_whole_file(file, max_bytes);
  if (!bytes) return Error{ErrorKind::Preflight, bytes.error().message};
  return std::string(bytes->begin(), bytes->end());
}

Result<std::string> file_sha256(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  crypto::Sha256 hash;
  for (std::string piece(64 << 10, 0); in.read(piece.data(), std::ssize(piece)).gcount() > 0;)
    hash.update(as_bytes(piece).first(static_cast<std::size_t>(in.gcount())));
  if (!in.eof()) return Error{ErrorKind::Preflight, file.string() + " cannot be read"};
  return to_hex(hash.finish());
}

Result<PublicKey> chain_key(const fs::path& root) {
  const auto pem = read_text(root / kPublicKeyFile, kMaxLinkBytes);
  const auto key = pem ? public_key_from_pem(*pem) : pem.error();
  if (!key) return Error{ErrorKind::Corrupt, "the chain's public key: " + key.error().message};
  return key;
}

Result<std::string> seal_link(const SegmentLink& link, const OperatorKey& key) {
  const std::string payload =
      statement_of(link).dump(-1, ' ', false, json::error_handler_t::replace);
  const auto signature = key.sign(as_bytes(pre_authentication(kStatementType, payload)));
  if (!signature) return signature.error();
  const Bytes bytes(signature->begin(), signature->end());
  return seal({payload, {{fingerprint(key.public_key()), bytes}}});
}

Result<SegmentLink> read_link(const fs::path& file, const PublicKey& key) {
  const auto text = read_text(file, kMaxLinkBytes);
  if (!text) return text.error();
  const auto envelope = open_envelope(*text);
  if (!envelope) return envelope.error().with_context(file.string());
  const auto& [payload, signatures] = *envelope;
  const std::string message = pre_authentication(kStatementType, payload);
  if (signatures.size() != 1 || signatures[0].key_id != fingerprint(key) ||
      !crypto::verify_ed25519(key, as_bytes(message), signatures[0].signature))
    return Error{ErrorKind::Corrupt, file.string() + ": not signed by " + fingerprint(key)};
  Result<SegmentLink> link = parse_link(payload);
  if (!link) return link.error().with_context(file.string());
  link->digest = to_hex(crypto::sha256(as_bytes(*text)));
  return link;
}

Result<SegmentLink> read_chain(const fs::path& root, const PublicKey& key,
                               const std::function<void(const SegmentLink&)>& take) {
  const auto bundles = kBundles.list(root);  // first, because a running canary adds to both
  if (!bundles) return bundles.error();
  const auto numbers = kLinks.list(root);
  if (!numbers) return numbers.error();
  SegmentLink last;
  const auto broken = [&](const std::string& how) {
    return Error{ErrorKind::Corrupt, kLinks.path(root, last.segment + 1).string() + ": " + how};
  };
  for (const std::uint64_t number : *numbers) {
    if (number != last.segment + 1) return broken("missing: the chain has a gap");
    const Result<SegmentLink> link = read_link(kLinks.path(root, number), key);
    if (!link) return link;
    if (const std::string defect = link_defect(*link, last); !defect.empty()) return broken(defect);
    last = *link;
    take(last);
  }
  if (!bundles->empty() && *bundles->rbegin() > last.segment + 1)
    return broken("missing, although later bundles exist: the chain was cut off");
  return last;
}

}  // namespace roulette::chaos::evidence::canary
