// Entries, snapshots and trims as plain data: see ordered_log.h.
#include "chaos/cluster/sim/ordered_log.h"

#include <algorithm>
#include <iterator>

#include "common/base/assert.h"
#include "common/wire/codec.h"

namespace roulette::chaos::cluster::sim {

// ---- entries ----

void OrderedLog::append(const std::vector<wire::Command>& commands) {
  if (entries_.size() % kCodecEvery == 0) {
    const auto decoded = wire::decode_batch(wire::encode_batch(commands));
    if (!decoded || *decoded != commands) incidents_.push_back("the log changed a batch");
  }
  for (const wire::Command& command : commands) {
    const auto* withdraw = std::get_if<wire::Withdraw>(&command.body);
    if (withdraw == nullptr) continue;
    const bool again = !withdraws_.insert(withdraw->id).second;
    if (again && unknown_withdraws_.contains(withdraw->id)) {
      probes_.hit(Probe::UnknownThenDuplicate);
    }
  }
  entries_.push_back(commands);
  appended_at_.push_back(agenda_.now());
  for (const wire::Command& command : commands)
    trace_.note(agenda_.now(), kLog, "appended", wire::command_name(command.body), size());
}

void OrderedLog::put_over(std::uint64_t index, const std::vector<wire::Command>& commands) {
  entries_.at(index - 1) = commands;
}

const std::vector<wire::Command>& OrderedLog::entry(std::uint64_t index) const {
  return entries_.at(index - 1);
}

void OrderedLog::ended_unknown(const std::vector<wire::Command>& commands) {
  for (const wire::Command& command : commands) {
    const auto* withdraw = std::get_if<wire::Withdraw>(&command.body);
    if (withdraw != nullptr) unknown_withdraws_.insert(withdraw->id);
  }
}

bool OrderedLog::spoken_for(std::uint64_t index, const std::optional<Hash32>& digest) const {
  std::map<Hash32, std::set<LedgerId>> voices;
  for (std::uint64_t i = index + 1; i <= size(); ++i) {
    for (const wire::Command& command : entry(i)) {
      const auto* report = std::get_if<wire::Checkpoint>(&command.body);
      if (report != nullptr && report->index == index)
        voices[report->digest].insert(report->replica);
    }
  }
  return std::any_of(voices.begin(), voices.end(), [&](const auto& voice) {
    return (!digest || voice.first == *digest) && 2 * voice.second.size() > options_.shape.ledgers;
  });
}

// ---- snapshots ----

void OrderedLog::keep(const ledger::StoreChunk& chunk) {
  Kept& kept = snapshots_[chunk.index];
  if (!kept.manifest) kept.chunks[chunk.number] = chunk.bytes;
}

void OrderedLog::complete(const ledger::StoreManifest& manifest) {
  Kept& kept = snapshots_[manifest.index];
  if (kept.manifest) return;
  kept.manifest = manifest.bytes;
  ++counts_.snapshots;
  trace_.note(agenda_.now(), kLog, "snapshot", "complete", manifest.index);
}

bool OrderedLog::is_complete(std::uint64_t index) const {
  const auto found = snapshots_.find(index);
  return found != snapshots_.end() && found->second.manifest.has_value();
}

ledger::StoredSnapshot OrderedLog::newest(std::uint64_t at_most) const {
  auto at = snapshots_.upper_bound(at_most);
  while (at != snapshots_.begin()) {
    --at;
    if (at->second.manifest) return {at->first, *at->second.manifest, at->second.chunks};
  }
  return {};
}

std::optional<SnapshotDamage> OrderedLog::damage_of(std::uint64_t index) const {
  const auto kept = snapshots_.find(index);
  return kept == snapshots_.end() ? std::nullopt : kept->second.damage;
}

bool OrderedLog::snapshots_follow() const {
  if (due_.empty()) return true;
  if (!is_complete(due_.back())) return false;
  return std::all_of(due_.begin(), due_.end() - 1, [this](std::uint64_t due) {
    return !is_complete(due) || damage_of(due) || trimmed_ >= due;
  });
}

// ---- the archive ----

void OrderedLog::keep_page(const Hash32& name, const Bytes& bytes) {
  pages_.emplace(name, bytes);
}

const Bytes* OrderedLog::page(const Hash32& name) const {
  const auto found = pages_.find(name);
  return found == pages_.end() ? nullptr : &found->second;
}

FullLedgerState OrderedLog::full_state(const ledger::State& state) const {
  FullLedgerState ledger_state;
  const auto add = [&ledger_state](const ledger::State& part) {
    for (wire::WithdrawalView& view : part.all())
      ledger_state.withdrawals.push_back(std::move(view));
    for (const ledger::Reservation& line : part.reservations())
      ledger_state.reservations.push_back(line);
  };
  for (const Hash32& name : state.archive_pages()) {
    const Bytes* stored = page(name);
    if (stored == nullptr) continue;  // its replica still has it, or it is lost: others judge
    const auto opened = state.open_page(name, *stored);
    ROULETTE_ASSERT(opened.ok());
    add(*opened);
  }
  add(state);
  std::sort(ledger_state.reservations.begin(), ledger_state.reservations.end(),
            [](const auto& a, const auto& b) { return a.outpoint < b.outpoint; });
  return ledger_state;
}

// ---- trims ----

bool OrderedLog::trim(const ledger::TrimLog& order) {
  if (!is_complete(order.up_to) || !is_complete(order.newest)) return false;
  ++counts_.trims;
  trim_to(order.up_to);
  return true;
}

void OrderedLog::trim_to(std::uint64_t index) {
  trimmed_ = std::max(trimmed_, index);
  for (auto at = snapshots_.begin(); at != snapshots_.lower_bound(index); ++at) {
    if (at->second.manifest && !at->second.damage)
      trimmed_manifest_.emplace(at->first, *at->second.manifest);
  }
  snapshots_.erase(snapshots_.begin(), snapshots_.lower_bound(index));
  trace_.note(agenda_.now(), kLog, "trimmed", "", trimmed_);
}

// Harder than any replica's trim: nothing but the newest snapshot that opens is left.
bool OrderedLog::force_trim() {
  for (auto at = snapshots_.rbegin(); at != snapshots_.rend(); ++at) {
    const std::uint64_t index = at->first;
    if (index <= trimmed_ || !is_intact(index)) continue;
    ++counts_.forced_trims;
    trim_to(index);
    return true;
  }
  return false;
}

// ---- damage ----

// Complete, and what its writer stored.
bool OrderedLog::is_intact(std::uint64_t index) const {
  if (!is_complete(index) || damage_of(index)) return false;
  const Kept& kept = snapshots_.at(index);
  const ledger::StoredSnapshot stored{index, *kept.manifest, kept.chunks};
  return ledger::open_snapshot(stored, genesis_, &scheme_).ok();
}

// One at a time, and never the last whole one that a trimmed log reaches back to: what the log lost
// then nobody could know any more.
bool OrderedLog::damage(const Fault& fault) {
  const auto how = static_cast<SnapshotDamage>(fault.amount % kSnapshotDamages);
  if (how == SnapshotDamage::StaleManifest) return put_stale_manifest();
  std::uint64_t below = fault.place;
  std::optional<std::uint64_t> victim;
  bool another = trimmed_ == 0;
  for (auto at = snapshots_.rbegin(); at != snapshots_.rend() && at->first >= trimmed_; ++at) {
    if (!at->second.manifest) continue;
    if (at->second.damage) return false;
    if (!victim && below-- == 0)
      victim = at->first;
    else
      another = another || is_intact(at->first);
  }
  if (!victim || !another || snapshots_.at(*victim).chunks.empty()) return false;
  spoil(*victim, how);
  return true;
}

bool OrderedLog::put_stale_manifest() {
  if (!trimmed_manifest_ || snapshots_.contains(trimmed_manifest_->first)) return false;
  snapshots_[trimmed_manifest_->first] = {
      {}, trimmed_manifest_->second, SnapshotDamage::StaleManifest};
  trace_.note(agenda_.now(), kLog, "damaged", "stale_manifest", trimmed_manifest_->first);
  ++counts_.damaged_snapshots;
  return true;
}

void OrderedLog::spoil(std::uint64_t index, SnapshotDamage how) {
  Kept& victim = snapshots_.at(index);
  const auto flip = [this](Bytes& bytes) {
    bytes[prng_.below(bytes.size())] ^= static_cast<std::uint8_t>(1U << prng_.below(8));
  };
  const auto chunk = std::next(victim.chunks.begin(),
                               static_cast<std::ptrdiff_t>(prng_.below(victim.chunks.size())));
  switch (how) {
    case SnapshotDamage::FlippedChunk:
      flip(chunk->second);
      break;
    case SnapshotDamage::MissingChunk:
      victim.chunks.erase(chunk);
      break;
    case SnapshotDamage::FlippedManifest:
      flip(*victim.manifest);
      break;
    case SnapshotDamage::AnotherState:
      replace_state(index);
      break;
    case SnapshotDamage::StaleManifest:
    case SnapshotDamage::Count:
      ROULETTE_ASSERT(!"put_stale_manifest() does it");
  }
  victim.damage = how;
  constexpr const char* kHow[] = {"flipped_chunk", "missing_chunk", "flipped_manifest",
                                  "another_state"};
  trace_.note(agenda_.now(), kLog, "damaged", kHow[static_cast<std::size_t>(how)], index);
  ++counts_.damaged_snapshots;
}

// Of the last index before it where the books were others.
void OrderedLog::replace_state(std::uint64_t index) {
  ledger::State right(&scheme_);
  std::vector<Hash32> digests;
  const auto replay = [this](ledger::State& state, std::uint64_t to, auto&& after) {
    for (std::uint64_t i = 1; i <= to; ++i) {
      for (const wire::Command& command : entry(i)) (void)state.apply(command);
      after();
    }
  };
  replay(right, index, [&] { digests.push_back(right.digest()); });
  std::uint64_t earlier = index - 1;
  while (earlier > 1 && digests[earlier - 1] == digests[index - 1]) --earlier;
  ledger::State wrong(&scheme_);
  replay(wrong, earlier, [] {});
  const auto chunks = ledger::cut_into_chunks(wrong.encode(), options_.snapshot_chunk_bytes);
  Kept& kept = snapshots_.at(index);
  kept.chunks.clear();
  for (std::uint32_t i = 0; i < chunks.size(); ++i) kept.chunks[i] = chunks[i];
  kept.manifest = ledger::encode_manifest(
      ledger::make_manifest(genesis_.cluster_id, index, wrong.digest(), chunks));
}

// ---- records for the judge ----

void OrderedLog::replay(std::map<std::uint64_t, Hash32>& digests) const {
  ledger::State fresh(&scheme_);
  std::uint64_t index = 0;
  for (auto& [wanted, digest] : digests) {
    while (index < wanted) {
      for (const wire::Command& command : entry(++index)) (void)fresh.apply(command);
    }
    digest = fresh.digest();
  }
}

void OrderedLog::report(Records& records) const {
  records.log_length = size();
  records.trimmed = trimmed_;
  records.snapshots_due = due_;
  for (const auto& [index, kept] : snapshots_) {
    if (!kept.manifest) continue;
    SnapshotRecord record;
    record.index = index;
    record.damaged = kept.damage.has_value();
    const ledger::StoredSnapshot stored{index, *kept.manifest, kept.chunks};
    const auto opened = ledger::open_snapshot(stored, genesis_, &scheme_);
    if (opened)
      record.digest = opened->manifest.digest;
    else
      record.fault = opened.error().message;
    records.snapshots.push_back(std::move(record));
  }
}

}  // namespace roulette::chaos::cluster::sim
