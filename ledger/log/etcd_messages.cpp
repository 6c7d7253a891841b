// See etcd_messages.h.
#include "ledger/log/etcd_messages.h"

#include <algorithm>
#include <string_view>

#include "common/base/mutants.h"
#include "common/base/whole_number.h"

namespace roulette::ledger::etcd {
namespace {

constexpr std::size_t kIndexDigits = 20;
constexpr std::size_t kChunkDigits = 6;
constexpr std::string_view kChunk = "chunk/";
constexpr std::string_view kManifest = "manifest";

Error corrupt(const std::string& what) {
  return {ErrorKind::Corrupt, "etcd: " + what};
}

template <class T>
std::optional<T> number_of(std::string_view text) {
  const Result<T> value = read_whole_number<T>(text);
  return value ? std::optional<T>(*value) : std::nullopt;
}

std::string padded(std::uint64_t number, std::size_t digits) {
  std::string text = std::to_string(number);
  if (text.size() < digits) text.insert(0, digits - text.size(), '0');
  return text;
}

std::string snapshots_folder(const std::string& cluster) {
  return cluster + "/snap/";
}
std::string snapshot_folder(const std::string& cluster, std::uint64_t index) {
  return snapshots_folder(cluster) + padded(index, kIndexDigits) + "/";
}

// Behind every key of a folder: '0' is '/' + 1.
std::string behind(std::string folder) {
  folder.back() = '0';
  return folder;
}

// ---- requests ----

api::RangeRequest range(const std::string& key, const std::string& end, std::size_t limit) {
  api::RangeRequest out;
  out.set_key(key);
  out.set_range_end(end);
  out.set_limit(static_cast<std::int64_t>(limit));
  return out;
}

// A key that does not exist was created at revision 0.
void expect(api::TxnRequest& txn, const std::string& key, bool exists) {
  api::Compare& compare = *txn.add_compare();
  compare.set_target(api::Compare::CREATE);
  compare.set_result(exists ? api::Compare::GREATER : api::Compare::EQUAL);
  compare.set_key(key);
  compare.set_create_revision(0);
}

void put(api::TxnRequest& txn, const std::string& key, ByteSpan value) {
  api::PutRequest& put = *txn.add_success()->mutable_put();
  put.set_key(key);
  put.set_value(value.data(), value.size());
}

void remove(api::TxnRequest& txn, const std::string& from, const std::string& end) {
  api::DeleteRangeRequest& range = *txn.add_success()->mutable_delete_range();
  range.set_key(from);
  range.set_range_end(end);
}

// ---- answers ----

Bytes bytes_of(const std::string& value) {
  return {value.begin(), value.end()};
}

std::optional<std::uint64_t> index_of(const std::string& key, const std::string& cluster) {
  const std::string prefix = cluster + "/log/";
  if (!key.starts_with(prefix) || key.size() != prefix.size() + kIndexDigits) return std::nullopt;
  return number_of<std::uint64_t>(std::string_view(key).substr(prefix.size()));
}

Result<Entry> parse_entry(const api::KeyValue& kv, const std::string& cluster,
                          std::uint64_t known) {
  const auto index = index_of(kv.key(), cluster);
  if (!index) return corrupt("a key that is not an entry of this log");
  Entry entry{*index, kv.mod_revision(), {}};
  if (*index <= known) return entry;
  if (kv.value().empty()) return corrupt("an entry without a value");
  entry.batch = bytes_of(kv.value());
  return entry;
}

}  // namespace

std::string head_key(const std::string& cluster) {
  return cluster + "/head";
}

std::string entry_key(const std::string& cluster, std::uint64_t index) {
  return cluster + "/log/" + padded(index, kIndexDigits);
}

std::string entries_end(const std::string& cluster) {
  return behind(cluster + "/log/");
}

std::string chunk_key(const std::string& cluster, std::uint64_t index, std::uint32_t number) {
  return snapshot_folder(cluster, index) + std::string(kChunk) + padded(number, kChunkDigits);
}

std::string manifest_key(const std::string& cluster, std::uint64_t index) {
  return snapshot_folder(cluster, index) + std::string(kManifest);
}

std::string page_key(const std::string& cluster, const Hash32& name) {
  return cluster + "/archive/" + to_hex(name);
}

api::TxnRequest append_request(const std::string& cluster, std::uint64_t index,
                               std::int64_t head_revision, ByteSpan batch) {
  const std::string head = head_key(cluster);
  const std::string entry = entry_key(cluster, index);
  api::TxnRequest out;
  if (!ROULETTE_MUTANT("head-not-compared")) {
    api::Compare& compare = *out.add_compare();
    compare.set_target(api::Compare::MOD);
    compare.set_result(api::Compare::EQUAL);
    compare.set_key(head);
    compare.set_mod_revision(head_revision);
    expect(out, entry, false);
  }
  put(out, entry, batch);
  put(out, head, as_bytes(std::to_string(index)));
  return out;
}

api::TxnRequest snapshot_put_request(const std::string& cluster, std::uint64_t index,
                                     const std::string& key, ByteSpan value) {
  api::TxnRequest out;
  expect(out, manifest_key(cluster, index), false);
  put(out, key, value);
  return out;
}

api::TxnRequest page_put_request(const std::string& cluster, const Hash32& name, ByteSpan value) {
  api::TxnRequest out;
  expect(out, page_key(cluster, name), false);
  put(out, page_key(cluster, name), value);
  return out;
}

api::TxnRequest trim_request(const std::string& cluster, const TrimRange& range) {
  api::TxnRequest out;
  expect(out, manifest_key(cluster, range.up_to), true);
  expect(out, manifest_key(cluster, range.newest), true);
  remove(out, entry_key(cluster, range.from), entry_key(cluster, range.to + 1));
  if (range.older_snapshots)
    remove(out, snapshots_folder(cluster), snapshot_folder(cluster, range.up_to));
  return out;
}

api::CompactionRequest compaction_request(std::int64_t revision) {
  api::CompactionRequest out;
  out.set_revision(revision);
  return out;
}

api::RangeRequest head_request(const std::string& cluster) {
  return range(head_key(cluster), "", 0);
}

api::RangeRequest entries_request(const std::string& cluster, std::uint64_t from,
                                  std::size_t limit) {
  return range(entry_key(cluster, from), entries_end(cluster), limit);
}

api::RangeRequest first_entry_request(const std::string& cluster) {
  api::RangeRequest out = range(entry_key(cluster, 0), entries_end(cluster), 1);
  out.set_keys_only(true);
  return out;
}

api::RangeRequest snapshots_request(const std::string& cluster, std::uint64_t at_most) {
  api::RangeRequest out =
      range(snapshots_folder(cluster), behind(snapshot_folder(cluster, at_most)), 0);
  out.set_keys_only(true);
  out.set_order(api::RangeRequest::DESCENDING);
  return out;
}

api::RangeRequest snapshot_request(const std::string& cluster, std::uint64_t index,
                                   const std::string& last_key, std::size_t limit) {
  const std::string folder = snapshot_folder(cluster, index);
  return range(last_key.empty() ? folder : last_key + std::string(1, '\0'), behind(folder), limit);
}

api::RangeRequest page_request(const std::string& cluster, const Hash32& name, bool key_only) {
  api::RangeRequest out = range(page_key(cluster, name), "", 0);
  out.set_keys_only(key_only);
  return out;
}

api::WatchRequest watch_request(const std::string& cluster, std::int64_t from_revision) {
  api::WatchRequest out;
  out.mutable_create()->set_key(cluster + "/log/");
  out.mutable_create()->set_range_end(entries_end(cluster));
  out.mutable_create()->set_start_revision(from_revision);
  return out;
}

Result<AppendAnswer> parse_append(const api::TxnResponse& answer) {
  const std::int64_t revision = answer.header().revision();
  if (revision == 0) return corrupt("a transaction's answer without revision");
  return AppendAnswer{answer.succeeded(), revision};
}

Result<std::uint64_t> parse_head(const api::RangeResponse& answer) {
  if (!answer.has_header()) return corrupt("a head's answer without header");
  if (answer.kvs().empty()) return std::uint64_t{0};
  if (answer.kvs_size() != 1) return corrupt("expected exactly one log head");
  const auto index = number_of<std::uint64_t>(answer.kvs(0).value());
  if (!index) return corrupt("the log head is not a number");
  return *index;
}

Result<EntriesPage> parse_entries(const api::RangeResponse& answer, const std::string& cluster) {
  EntriesPage page;
  page.revision = answer.header().revision();
  if (page.revision == 0) return corrupt("entries without a revision");
  page.more = answer.more();
  for (const api::KeyValue& kv : answer.kvs()) {
    auto entry = parse_entry(kv, cluster, 0);
    if (!entry) return entry.error();
    page.entries.push_back(std::move(entry).value());
  }
  return page;
}

Result<std::uint64_t> parse_newest_snapshot(const api::RangeResponse& answer,
                                            const std::string& cluster) {
  if (!answer.has_header()) return corrupt("a range's answer without header");
  const std::string folder = snapshots_folder(cluster);
  for (const api::KeyValue& kv : answer.kvs()) {
    const std::string& key = kv.key();
    if (!key.ends_with("/" + std::string(kManifest)) || !key.starts_with(folder)) continue;
    const auto index =
        number_of<std::uint64_t>(std::string_view(key).substr(folder.size(), kIndexDigits));
    if (index && key == manifest_key(cluster, *index)) return *index;
  }
  return std::uint64_t{0};
}

Result<std::uint64_t> parse_first_entry(const api::RangeResponse& answer,
                                        const std::string& cluster) {
  if (!answer.has_header()) return corrupt("a range's answer without header");
  if (answer.kvs().empty()) return std::uint64_t{0};
  const auto index = index_of(answer.kvs(0).key(), cluster);
  if (!index) return corrupt("a key that is not an entry of this log");
  return *index;
}

Result<SnapshotPage> parse_snapshot(const api::RangeResponse& answer, const std::string& cluster,
                                    std::uint64_t index) {
  if (!answer.has_header()) return corrupt("a range's answer without header");
  SnapshotPage page;
  page.more = answer.more();
  const std::string chunks = snapshot_folder(cluster, index) + std::string(kChunk);
  for (const api::KeyValue& kv : answer.kvs()) {
    page.last_key = kv.key();
    if (kv.key() == manifest_key(cluster, index)) {
      page.manifest = bytes_of(kv.value());
    } else if (kv.key().starts_with(chunks)) {
      const auto number =
          number_of<std::uint32_t>(std::string_view(kv.key()).substr(chunks.size()));
      if (!number) return corrupt("a chunk without a number");
      page.chunks[*number] = bytes_of(kv.value());
    }
  }
  return page;
}

Result<std::optional<Bytes>> parse_page(const api::RangeResponse& answer) {
  if (!answer.has_header()) return corrupt("a range's answer without header");
  if (answer.kvs().empty()) return std::optional<Bytes>();
  return std::optional<Bytes>(bytes_of(answer.kvs(0).value()));
}

Result<WatchNews> parse_watch(const api::WatchResponse& answer, const std::string& cluster,
                              std::uint64_t known) {
  WatchNews news;
  news.created = answer.created();
  if (answer.canceled()) {
    news.cancelled = answer.cancel_reason();
    if (answer.compact_revision() != 0) *news.cancelled += " (compacted)";
  }
  for (const api::Event& event : answer.events()) {
    if (event.type() != api::Event::PUT) {
      const auto index = index_of(event.kv().key(), cluster);
      if (!index) return corrupt("a removed key that is not an entry of this log");
      news.last_deleted = std::max(news.last_deleted, *index);
      continue;
    }
    auto entry = parse_entry(event.kv(), cluster, known);
    if (!entry) return entry.error();
    news.entries.push_back(std::move(entry).value());
  }
  return news;
}

}  // namespace roulette::ledger::etcd
