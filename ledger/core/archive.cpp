// Which withdrawals leave the books, and how they come back: see archive.h.
//
// A page is the oldest withdrawals, without a gap: all settled so many blocks deep, or refused for
// good before one that is. Their keys stay, and what others still need of them: deposits (marked as
// spent for ever) and change that nobody archived has spent. One page goes at a time, so that a log
// that hears of the archive late is held up by nobody.
#include "ledger/core/archive.h"

#include <algorithm>
#include <utility>

#include "common/base/assert.h"
#include "common/crypto/hash.h"
#include "common/wire/client_list.h"
#include "ledger/core/books.h"
#include "ledger/core/limits.h"

namespace roulette::ledger {
namespace {

constexpr std::size_t kKeyBytes = 16 + 8 + 4;

bool before(const ArchivedKey& a, const ArchivedKey& b) {
  return a.id < b.id;
}

void write_key(CanonicalWriter& w, const ArchivedKey& key) {
  w.raw(key.id);
  w.raw(key.payload);
  w.u32(key.page);
}

}  // namespace

ByteArray<8> payload_mark(const Hash32& payload_digest) {
  ByteArray<8> mark{};
  std::copy_n(payload_digest.begin(), mark.size(), mark.begin());
  return mark;
}

// ---- keys ----

std::shared_ptr<const ArchivedKeys::Block> ArchivedKeys::block_of(std::vector<ArchivedKey> keys) {
  auto block = std::make_shared<Block>();
  block->keys = std::move(keys);
  std::sort(block->keys.begin(), block->keys.end(), before);
  CanonicalWriter w;
  for (const ArchivedKey& key : block->keys) write_key(w, key);
  block->hash = crypto::sha256(w.view());
  return block;
}

const ArchivedKey* ArchivedKeys::find(const ByteArray<16>& id) const {
  ArchivedKey wanted;
  wanted.id = id;
  for (const Blocks* blocks : {&small_, &large_}) {
    for (const auto& block : *blocks) {
      const auto at = std::lower_bound(block->keys.begin(), block->keys.end(), wanted, before);
      if (at != block->keys.end() && at->id == id) return &*at;
    }
  }
  return nullptr;
}

void ArchivedKeys::add(std::vector<ArchivedKey> page) {
  size_ += page.size();
  small_.push_back(block_of(std::move(page)));
  if (small_.size() < kPagesPerBlock) return;
  std::vector<ArchivedKey> all;
  for (const auto& block : small_) all.insert(all.end(), block->keys.begin(), block->keys.end());
  small_.clear();
  large_.push_back(block_of(std::move(all)));
}

void ArchivedKeys::remove_page(std::uint32_t last) {
  if (small_.empty()) {
    ROULETTE_ASSERT(!large_.empty());
    std::vector<std::vector<ArchivedKey>> pages(kPagesPerBlock);
    const auto first = static_cast<std::uint32_t>(last + 1 - kPagesPerBlock);
    for (const ArchivedKey& key : large_.back()->keys) pages.at(key.page - first).push_back(key);
    large_.pop_back();
    for (auto& page : pages) small_.push_back(block_of(std::move(page)));
  }
  size_ -= small_.back()->keys.size();
  small_.pop_back();
}

void ArchivedKeys::forget_all() {
  for (Blocks* blocks : {&large_, &small_}) {
    for (auto& block : *blocks) block = block_of({});
  }
  size_ = 0;
}

void ArchivedKeys::write_digest(CanonicalWriter& w) const {
  for (const Blocks* blocks : {&large_, &small_}) {
    for (const auto& block : *blocks) w.raw(block->hash);
  }
}

void ArchivedKeys::write(CanonicalWriter& w) const {
  for (const Blocks* blocks : {&large_, &small_}) {
    for (const auto& block : *blocks) {
      w.count(block->keys.size());
      for (const ArchivedKey& key : block->keys) write_key(w, key);
    }
  }
}

void ArchivedKeys::read(CanonicalReader& r, std::size_t pages) {
  const std::size_t large = pages / kPagesPerBlock;
  const std::size_t blocks = large + pages % kPagesPerBlock;
  for (std::size_t i = 0; i < blocks && r.ok(); ++i) {
    const std::size_t first = i < large ? i * kPagesPerBlock : large * kPagesPerBlock + (i - large);
    const std::size_t count = i < large ? kPagesPerBlock : 1;
    std::vector<ArchivedKey> keys(r.count(kKeyBytes));
    for (ArchivedKey& key : keys) {
      key.id = r.array<16>();
      key.payload = r.array<8>();
      key.page = r.u32();
      if (key.page < first || key.page >= first + count) return r.fail();
    }
    size_ += keys.size();
    (i < large ? large_ : small_).push_back(block_of(std::move(keys)));
  }
}

// ---- pages ----

void Archive::add_page(Page page) {
  CanonicalWriter w;
  w.raw(pages.empty() ? Hash32{} : pages.back().chained);
  w.raw(page.name);
  w.u64(page.first);
  w.u32(page.floor);
  page.chained = crypto::sha256(w.view());
  pages.push_back(page);
}

void Archive::write_digest(CanonicalWriter& w) const {
  w.u32(rule->after_blocks);
  w.u32(rule->page);
  w.count(pages.size());
  w.raw(pages.empty() ? Hash32{} : pages.back().chained);
  keys.write_digest(w);
  w.u32(cleared);
  w.boolean(resting);
}

namespace {

bool refused(const Books& books, Ordinal ordinal) {
  return books.withdrawals[ordinal].view.reject != wire::RejectReason::None;
}

bool deep(const Books& books, Ordinal ordinal) {
  const Withdrawal& withdrawal = books.withdrawals[ordinal];
  return withdrawal.paid && books.settled(ordinal) &&
         books.depth(withdrawal.view.height) >= books.archive.rule->after_blocks;
}

// Whoever made up an id of its own is found by that alone, which a key does not lead to.
bool found_by_key(const Books& books, Ordinal ordinal) {
  const wire::WithdrawalView& view = books.withdrawals[ordinal].view;
  return view.id == wire::withdrawal_id_of(view.key);
}

// What it takes in a page, or a little more.
std::size_t size_in_page(const Withdrawal& withdrawal) {
  constexpr std::size_t kFixed = 256;
  constexpr std::size_t kInput = 180;  // outpoint, amount, signature, and its coin
  const wire::WithdrawalView& view = withdrawal.view;
  return kFixed + view.key.size() + view.account.size() + view.script.size() +
         withdrawal.inputs.size() * kInput;
}

// How many of the oldest fill a page; 0: there is none yet.
std::size_t next_page(const Books& books) {
  const Ordinal first = books.withdrawals.first();
  const Ordinal end = books.withdrawals.end();
  std::size_t bytes = 0;
  std::size_t count = 0;
  while (count < books.archive.rule->page && bytes < limits::kArchivePageBytes) {
    const Ordinal at = first + count;
    if (at == end || (!refused(books, at) && !deep(books, at))) return 0;
    bytes += size_in_page(books.withdrawals[at]);
    ++count;
  }
  return count;
}

// A refusal has no block. It is as old as a page's payments are when one of these came behind it.
bool old_enough(Books& books, Ordinal last) {
  Archive& archive = books.archive;
  const bool known = archive.refused_from <= last && last < archive.refused_to;
  if (!known) archive.refused_from = archive.refused_to = last;
  Ordinal& at = archive.refused_to;
  while (at < books.withdrawals.end() && refused(books, at)) ++at;
  return at < books.withdrawals.end() && deep(books, at);
}

// What deep blocks did to the books nobody asks for any more, but who undoes them (list_again).
// Coinbases stay listed: a hundred blocks undone make them unfit again, with no page coming back.
void clear_blocks(Books& books) {
  Archive& archive = books.archive;
  while (archive.cleared < std::min(archive.pages.back().floor, books.tip_height())) {
    const std::uint32_t height = archive.cleared + 1;
    const Block& block = books.chain[height];
    const auto stays = [&](Ordinal ordinal) { return ordinal >= books.withdrawals.first(); };
    if (std::any_of(block.withdrawals.begin(), block.withdrawals.end(), stays)) return;
    Block rest{block.hash, {}, {}};
    for (const bitcoin::OutPoint& outpoint : block.coins) {
      const Coin* coin = books.coins.find(outpoint);
      if (coin == nullptr || coin->creator) continue;
      if (!coin->credited) return;  // by this list it will be
      if (coin->coinbase) rest.coins.push_back(outpoint);
    }
    const bool changes = !block.withdrawals.empty() || rest.coins.size() != block.coins.size();
    if (changes) books.chain.edit(height) = std::move(rest);
    archive.cleared = height;
  }
}

// The opposite, from what the books hold now.
void list_again(Books& books, std::uint32_t from) {
  Archive& archive = books.archive;
  const std::uint32_t to = std::exchange(archive.cleared, std::min(archive.cleared, from));
  for (std::uint32_t height = archive.cleared + 1; height <= to; ++height)
    books.chain.edit(height).coins.clear();
  const auto listed = [&](std::uint32_t height) {
    return height > archive.cleared && height <= to;
  };
  for (Ordinal i = books.withdrawals.first(); i < books.withdrawals.end(); ++i) {
    const std::uint32_t height = books.withdrawals[i].view.height;
    if (listed(height)) books.chain.edit(height).withdrawals.push_back(i);
  }
  books.coins.each([&](const bitcoin::OutPoint& outpoint, const Coin& coin) {
    if (listed(coin.height)) books.chain.edit(coin.height).coins.push_back(outpoint);
  });
}

// Takes the withdrawal's coins out of the books; its change stays as long as its spender does.
void let_go(Books& books, const Withdrawal& withdrawal, std::vector<TakenCoin>& taken) {
  const wire::WithdrawalView& view = withdrawal.view;
  books.by_key.erase(view.key);
  books.by_id.erase(view.id);
  if (view.planned) books.by_txid.erase(view.planned->txid);
  for (const bitcoin::OutPoint& input : withdrawal.inputs) {
    books.reserved.erase(input);
    const Coin* coin = books.coins.find(input);
    if (coin == nullptr) continue;
    if (coin->creator) {
      taken.push_back({input, *coin});
      books.coins.erase(input);
    } else {
      books.coins.edit(input).spent = true;
    }
  }
}

}  // namespace

std::shared_ptr<const ArchivedPage> archive_oldest(Books& books) {
  Archive& archive = books.archive;
  if (!archive.rule || archive.rule->after_blocks == 0 || archive.resting) return nullptr;
  const std::size_t count = next_page(books);
  if (count == 0) return nullptr;
  const Ordinal first = books.withdrawals.first();
  if (!old_enough(books, first + count - 1)) return nullptr;
  for (std::size_t i = 0; i < count; ++i) {
    if (!found_by_key(books, first + i)) return nullptr;
  }
  auto page = std::make_shared<ArchivedPage>();
  std::vector<ArchivedKey> keys;
  std::vector<TakenCoin> taken;
  std::uint32_t floor = archive.pages.empty() ? 0 : archive.pages.back().floor;
  const auto number = static_cast<std::uint32_t>(archive.pages.size());
  for (std::size_t i = 0; i < count; ++i) {
    const Withdrawal& withdrawal = books.withdrawals[first + i];
    floor = std::max(floor, withdrawal.view.height);
    keys.push_back(
        {withdrawal.view.id.value(), payload_mark(withdrawal.view.payload_digest), number});
    page->ids.push_back(withdrawal.view.id);
    let_go(books, withdrawal, taken);
  }
  page->bytes = encode_archive_page(books, first, count, taken);
  page->name = crypto::sha256(page->bytes);
  books.withdrawals.remove_first(count);
  archive.keys.add(std::move(keys));
  archive.add_page({page->name, first, floor, {}});
  clear_blocks(books);
  return page;
}

bool blocked_by_archive(const Books& books) {
  if (books.archive.pages.empty() || books.archive.pages.back().floor == 0) return false;
  return books.depth(books.archive.pages.back().floor) <= books.genesis->settle_depth;
}

const char* bring_back(Books& books, ByteSpan bytes, Change& change) {
  Archive& archive = books.archive;
  if (!blocked_by_archive(books)) return "nothing has to come back";
  const Archive::Page last = archive.pages.back();
  if (crypto::sha256(bytes) != last.name) return "another page than the last";
  auto page = decode_archive_page(bytes, *books.genesis, books.verifier);
  ROULETTE_ASSERT(page.ok());  // apply made it
  ROULETTE_ASSERT(page->withdrawals.end() == books.withdrawals.first());
  page->coins.each([&](const bitcoin::OutPoint& outpoint, const Coin& coin) {
    books.coins.edit(outpoint) = coin;
  });
  for (Ordinal i = page->withdrawals.end(); i-- > page->withdrawals.first();) {
    const Withdrawal& withdrawal = books.withdrawals.add_first(page->withdrawals[i]);
    books.by_key.emplace(withdrawal.view.key, i);
    books.by_id.emplace(withdrawal.view.id, i);
    if (withdrawal.view.planned) books.by_txid.emplace(withdrawal.view.planned->txid, i);
    for (const bitcoin::OutPoint& input : withdrawal.inputs) {
      books.reserved.emplace(input, i);
      books.coins.edit(input).spent = false;
    }
  }
  for (Ordinal i = page->withdrawals.first(); i < page->withdrawals.end(); ++i) change.refresh(i);
  archive.pages.pop_back();
  archive.keys.remove_page(static_cast<std::uint32_t>(archive.pages.size()));
  archive.resting = true;
  archive.refused_from = archive.refused_to = 0;
  list_again(books, archive.pages.empty() ? 0 : archive.pages.back().floor);
  return nullptr;
}

}  // namespace roulette::ledger
