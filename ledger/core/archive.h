// What has left the working ledger state: pages of settled withdrawals in the log's store, and what
// apply has to know of each for ever.
//
// Invariant: a part of the replicated state, decided by log entries alone: which withdrawals a page
// holds, and when it is made, is the same on every replica, whatever its disk holds. apply never
// reads a page. A page's name is the hash of its bytes, and digests cover all names and keys, so
// that a page is the right one wherever it comes from. Keys never leave; pages leave the last
// first, when blocks below them are undone (wire::Recall).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/canonical.h"
#include "common/base/ids.h"
#include "common/wire/commands.h"

namespace roulette::ledger {

// The least that answers a repeated key: 28 bytes a withdrawal, for ever.
struct ArchivedKey {
  ByteArray<16> id{};      // of the withdrawal, which is wire::withdrawal_id_of(key)
  ByteArray<8> payload{};  // how the payload's digest begins
  std::uint32_t page = 0;
};

// All keys of the archive in sorted blocks, which copies share and nobody changes: one a page, and
// kPagesPerBlock of these become one.
class ArchivedKeys {
 public:
  static constexpr std::size_t kPagesPerBlock = 64;

  [[nodiscard]] const ArchivedKey* find(const ByteArray<16>& id) const;
  [[nodiscard]] std::size_t size() const { return size_; }
  // Of the page behind the last one.
  void add(std::vector<ArchivedKey> page);
  void remove_page(std::uint32_t last);
  void forget_all();  // a planted bug's (common/base/mutants.h)
  void write_digest(CanonicalWriter& w) const;
  void write(CanonicalWriter& w) const;
  // Of so many pages; fails the reader.
  void read(CanonicalReader& r, std::size_t pages);

 private:
  struct Block {
    std::vector<ArchivedKey> keys;  // ascending by id
    Hash32 hash{};
  };
  using Blocks = std::vector<std::shared_ptr<const Block>>;
  static std::shared_ptr<const Block> block_of(std::vector<ArchivedKey> keys);

  Blocks large_;  // of kPagesPerBlock pages each
  Blocks small_;  // of one page each, fewer than kPagesPerBlock
  std::size_t size_ = 0;
};

struct Archive {
  struct Page {
    Hash32 name{};            // SHA-256 of its bytes
    std::uint64_t first = 0;  // the ordinal it begins with
    std::uint32_t floor = 0;  // the highest block of a payment in it or in a page before it
    Hash32 chained{};         // over this page and all before it
  };
  std::optional<wire::Archive> rule;  // nothing: the log never spoke of an archive
  std::vector<Page> pages;
  ArchivedKeys keys;
  std::uint32_t cleared = 0;  // blocks up to here no longer list their changes to the ledger
  bool resting = false;       // a page came back: no new one before the chain goes on

  // Refused withdrawals known to stand in [from, to): a memory of the search for the next page.
  std::uint64_t refused_from = 0;
  std::uint64_t refused_to = 0;

  void add_page(Page page);  // `chained` is computed
  void write_digest(CanonicalWriter& w) const;
};

// A page on its way into the store.
struct ArchivedPage {
  Hash32 name{};
  Bytes bytes;
  std::vector<WithdrawalId> ids;
};

}  // namespace roulette::ledger
