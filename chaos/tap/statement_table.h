// The prepared statements or portals of one connection to a database, by name or id.
//
// Invariant: its memory is bounded. What it cannot keep, it reports as unread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "chaos/tap/frame_reader.h"
#include "chaos/tap/sql_statement.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxPrepared = 4096, kMaxPendingSql = 100'000;
inline constexpr std::size_t kMaxTableBytes = 2 * kMaxKeptBody;
inline constexpr std::size_t kStatementBytes = 256;  // that one takes without its text

using SharedStatement = std::shared_ptr<const SqlStatement>;

class StatementTable {
 public:
  struct Entry {
    SharedStatement statement;
    std::string text;  // the SQL, and of a portal also its parameters
  };

  void put(std::string_view name, Entry entry, Framed& out) {
    erase(name);
    if (entries_.size() >= kMaxPrepared) {
      out.unread = "more than " + std::to_string(kMaxPrepared) + " prepared statements or portals";
      return;
    }
    // Each short Bind copies its statement's text, so one read could fill any memory.
    if (bytes_ + entry.text.size() > kMaxTableBytes) {
      out.unread = "more than " + std::to_string(kMaxTableBytes >> 20) +
                   " MiB of prepared statements or portals";
      std::string().swap(entry.text);
    }
    bytes_ += name.size() + entry.text.size() + kStatementBytes;
    entries_.emplace(name, std::move(entry));
  }
  void erase(std::string_view name) {
    const auto found = entries_.find(name);
    if (found == entries_.end()) return;
    bytes_ -= name.size() + found->second.text.size() + kStatementBytes;
    entries_.erase(found);
  }
  // One that the tap has not seen, as from SQL's PREPARE, is only `sql`.
  [[nodiscard]] Entry get(std::string_view name) const {
    if (const auto found = entries_.find(name); found != entries_.end()) return found->second;
    return {std::make_shared<SqlStatement>(SqlStatement{{{"sql"}, "sql"}, false}), ""};
  }
  [[nodiscard]] std::size_t memory() const { return bytes_; }

 private:
  std::map<std::string, Entry, std::less<>> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace roulette::chaos::tap
