// See event_chain.h.
#include "chaos/evidence/event_chain.h"

#include <optional>

#include <simdjson.h>

#include "chaos/evidence/limits.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

// In one call, which needs no new OpenSSL context.
template <class... Parts>
Hash32 hash_of(const Parts&... parts) {
  thread_local std::string input;
  input.clear();
  (input.append(reinterpret_cast<const char*>(parts.data()), parts.size()), ...);
  return crypto::sha256(as_bytes(input));
}

Hash32 leaf_hash(std::string_view leaf) { return hash_of(ByteArray<1>{0}, leaf); }
Hash32 node_hash(const Hash32& left, const Hash32& right) {
  return hash_of(ByteArray<1>{1}, left, right);
}

Error malformed(std::uint64_t line, const std::string& what) {
  return Error{ErrorKind::Corrupt, "events.ndjson:" + std::to_string(line) + ": " + what};
}

Status each_line(const files::Producer& events,
                 const std::function<Status(std::uint64_t number, const std::string& line)>& take) {
  std::string line;
  std::uint64_t number = 1;
  Status taken;
  Status read = events([&](std::string_view piece) {
    while (taken) {
      const std::size_t end = piece.find('\n');
      line += piece.substr(0, end);
      if (line.size() > kMaxEventBytes) taken = malformed(number, "longer than 64 MiB");
      if (!taken || end == std::string_view::npos) return;
      taken = take(number++, line);
      line.clear();
      piece.remove_prefix(end + 1);
    }
  });
  if (!read) return read;
  if (taken && (!line.empty() || number == 1))
    return malformed(number, "does not end with a line feed");
  return taken;
}

// nlohmann decides where the parsers may differ, such as huge numbers and lone surrogates. Of a
// repeated key, the last value counts.
std::optional<std::string> process_of(simdjson::dom::parser& parser, const std::string& line) {
  simdjson::dom::object fields;
  if (line.find("\\u") != std::string::npos ||
      parser.parse(line).get(fields) != simdjson::SUCCESS) {
    const json event = json::parse(line, nullptr, false);
    if (!event.contains("process") || !event["process"].is_string()) return std::nullopt;
    return event["process"].get<std::string>();
  }
  std::string_view name;
  bool found = false;
  for (const simdjson::dom::key_value_pair field : fields) {
    if (field.key == "process") found = field.value.get(name) == simdjson::SUCCESS;
  }
  if (!found) return std::nullopt;
  return std::string(name);
}

}  // namespace

void MerkleTree::add(std::string_view leaf) {
  Hash32 hash = leaf_hash(leaf);
  unsigned height = 0;
  // Equal heights meet: a binary counter's carry.
  for (auto peak = peaks_.find(height); peak != peaks_.end(); peak = peaks_.find(++height)) {
    hash = node_hash(peak->second, hash);
    peaks_.erase(peak);
  }
  peaks_[height] = hash;
  ++leaves_;
}

Hash32 MerkleTree::root() const {
  if (peaks_.empty()) return crypto::sha256({});
  // The smallest peak is the rightmost: fold from there.
  auto peak = peaks_.rbegin();
  Hash32 root = peak->second;
  for (++peak; peak != peaks_.rend(); ++peak) root = node_hash(peak->second, root);
  return root;
}

Result<EventChains> chain_events(std::string_view text) {
  return chain_events(files::producer_of(text));
}

Result<EventChains> chain_events(const files::Producer& events) {
  EventChains chains;
  MerkleTree tree;
  simdjson::dom::parser parser;
  const auto extend = [&](std::uint64_t number, const std::string& line) -> Status {
    tree.add(line);
    if (number == 1) return {};
    const std::optional<std::string> name = process_of(parser, line);
    if (!name) return malformed(number, "not an object with a process");
    ProcessChain& chain = chains.processes[*name];
    if (chain.events++ == 0) chain.head = hash_of(std::string_view("roulette-chain"), *name);
    chain.head = hash_of(chain.head, line);
    return {};
  };
  if (const Status read = each_line(events, extend); !read) return read.error();
  chains.lines = tree.leaves();
  chains.root = tree.root();
  return chains;
}

Result<LeafHashes> leaf_hashes(const files::Producer& events,
                               const std::set<std::uint64_t>& lines) {
  LeafHashes out;
  const Status read = each_line(events, [&](std::uint64_t number, const std::string& line) {
    if (lines.contains(number)) out[number] = to_hex(leaf_hash(line));
    return Status();
  });
  if (!read) return read.error();
  return out;
}

std::string chains_json(const EventChains& chains) {
  json processes = json::object();
  for (const auto& [name, chain] : chains.processes)
    processes[name] = {{"events", chain.events}, {"head", to_hex(chain.head)}};
  return json{{"format", "roulette-chains"},
              {"version", 1},
              {"file", "events.ndjson"},
              {"lines", chains.lines},
              {"merkle_root", to_hex(chains.root)},
              {"processes", std::move(processes)}}
             .dump(2, ' ', false, json::error_handler_t::replace) +
         "\n";
}

}  // namespace roulette::chaos::evidence
