// See text.h. A text's number is its place: a block, and an offset in units of kAlignment. At that
// place are its length and its characters.
#include "chaos/base/scratch/text.h"

#include <sanitizer/asan_interface.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <mutex>
#include <utility>

namespace roulette::chaos::inline base::scratch {
namespace {

constexpr unsigned kOffsetBits = 17;
constexpr std::size_t kBlockBytes = kAlignment << kOffsetBits;
constexpr std::size_t kMaxBlocks = std::size_t{1} << (32 - kOffsetBits);
// Each table grows by itself, so that growing never needs twice the memory of all.
constexpr std::size_t kTables = 64;
constexpr std::size_t kLeastSlots = 64;

std::array<char*, kMaxBlocks> blocks;  // the first is unused: number 0 is the empty text

std::string_view characters_of(std::uint32_t number) {
  const char* place =
      blocks[number >> kOffsetBits] + (number & ((1U << kOffsetBits) - 1)) * kAlignment;
  std::uint32_t length = 0;
  std::memcpy(&length, place, sizeof length);
  return {place + sizeof length, length};
}

// Open addressing with linear probing. A slot keeps its hash, so growing reads nothing from disk.
class Table {
 public:
  struct Slot {
    std::uint32_t hash = 0, number = 0;
  };

  // The slot of these characters. For new ones its number is 0, and the caller must set it.
  Slot& slot_of(std::string_view characters, std::uint32_t hash) {
    if (5 * used_ >= 4 * slots_.size()) grow();
    Slot& slot = probe(hash, [&](const Slot& one) {
      return one.hash == hash && characters_of(one.number) == characters;
    });
    used_ += slot.number == 0 ? 1 : 0;
    slot.hash = hash;
    return slot;
  }

 private:
  template <class Matches>
  Slot& probe(std::uint32_t hash, const Matches& matches) {
    std::size_t at = (std::uint64_t{hash} * slots_.size()) >> 32U;
    while (slots_[at].number != 0 && !matches(slots_[at])) at = at + 1 < slots_.size() ? at + 1 : 0;
    return slots_[at];
  }

  void grow() {
    std::vector<Slot> before(std::max(kLeastSlots, slots_.size() * 3 / 2));
    before.swap(slots_);
    for (const Slot& slot : before) {
      if (slot.number != 0) probe(slot.hash, [](const Slot&) { return false; }) = slot;
    }
  }

  std::vector<Slot> slots_;
  std::size_t used_ = 0;
};

class Pool {
 public:
  std::uint32_t number_of(std::string_view characters, std::uint64_t hash) {
    Table::Slot& slot =
        tables_[hash % kTables].slot_of(characters, static_cast<std::uint32_t>(hash >> 32U));
    if (slot.number == 0) slot.number = append(characters);
    return slot.number;
  }

 private:
  // A text that is longer than a block gets a block of its own length.
  std::uint32_t append(std::string_view characters) {
    const auto length = static_cast<std::uint32_t>(characters.size());
    const std::size_t bytes = (sizeof length + length + kAlignment - 1) / kAlignment * kAlignment;
    if (used_ + bytes > kBlockBytes) {
      if (block_ + 1 == kMaxBlocks)
        throw NoSpace("the records hold more than 32 GB of different values: use shorter runs");
      blocks[block_ + 1] = static_cast<char*>(allocate(std::max(bytes, kBlockBytes)));
      ++block_;
      ASAN_POISON_MEMORY_REGION(blocks[block_], kBlockBytes);
      used_ = 0;
    }
    const std::size_t offset = std::exchange(used_, used_ + bytes);
    ASAN_UNPOISON_MEMORY_REGION(blocks[block_] + offset, sizeof length + length);
    std::memcpy(blocks[block_] + offset, &length, sizeof length);
    std::memcpy(blocks[block_] + offset + sizeof length, characters.data(), length);
    return static_cast<std::uint32_t>(block_ << kOffsetBits | offset / kAlignment);
  }

  std::array<Table, kTables> tables_;
  std::size_t block_ = 0, used_ = kBlockBytes;
};

std::mutex pool_mutex;
Pool* pool = nullptr;  // not destroyed at exit, because a static object may hold a lease

}  // namespace

Text::Text(std::string_view characters) {
  if (characters.empty()) return;
  const std::uint64_t hash = std::hash<std::string_view>()(characters);
  const std::lock_guard lock(pool_mutex);
  if (pool == nullptr) pool = new Pool;
  number_ = pool->number_of(characters, hash);
}

std::string_view Text::view() const {
  return empty() ? std::string_view("") : characters_of(number_);
}

void sort_texts(std::vector<Text>& texts) {
  std::ranges::sort(texts, {}, [](Text text) { return hash_value(text); });
  std::vector<std::pair<std::uint64_t, Text>> keyed;  // by the first characters
  keyed.reserve(texts.size());
  for (const Text text : texts) {
    const std::string_view characters = text.view();
    std::uint64_t start = 0;
    for (std::size_t i = 0; i < sizeof start; ++i)
      start = start << 8U | (i < characters.size() ? static_cast<std::uint8_t>(characters[i]) : 0U);
    keyed.emplace_back(start, text);
  }
  std::sort(keyed.begin(), keyed.end());
  for (std::size_t i = 0; i < texts.size(); ++i) texts[i] = keyed[i].second;
}

// No thread holds a lease at this point, so none uses the pool.
void Text::forget_all() {
  delete std::exchange(pool, nullptr);
}

}  // namespace roulette::chaos::inline base::scratch
