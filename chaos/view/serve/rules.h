// The governance folder that the live page obeys: who somebody is by his key, what he may do, and
// the entries that he signs in his browser.
//
// Invariant: no person's key is here. An act takes place once its entry, drawn up here and signed
// there, is on the disk; what nobody signed does nothing. The rules are those of
// chaos/evidence/govern.
#pragma once

#include <deque>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/evidence/govern/audit_log.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {

inline constexpr std::size_t kMaxDrafts = 64;
inline constexpr Duration kDraftLifetime = seconds(120);  // while somebody reads what he signs
inline constexpr std::size_t kMaxEntriesShown = 500;

class Rules {
 public:
  using Key = crypto::Ed25519PublicKey;
  using Json = ordered_json;

  explicit Rules(std::filesystem::path folder) : actor_{std::move(folder), nullptr, {}} {}

  // Reads the log again where it changed. Preflight where it is none, or was altered.
  [[nodiscard]] Status look();
  [[nodiscard]] const std::filesystem::path& folder() const { return actor_.folder; }
  [[nodiscard]] const evidence::govern::GovernanceState& state() const { return log_.state; }
  // Null for nobody's key, and for none.
  [[nodiscard]] const evidence::govern::Person* person(const std::optional<Key>& key) const;
  [[nodiscard]] Json as_json(const evidence::govern::Person* you) const;
  // The newest entries, newest first.
  [[nodiscard]] Json log_json() const;

  struct Act {
    std::string_view name;  // acts.h
    evidence::govern::MakeFacts facts;
    std::function<Status()> within = {};  // where nobody else may write before it is done
    // Gets the number of its entry once that is written, and returns the response for the page.
    std::function<Result<Json>(std::uint64_t entry)> then = {};
  };
  // The text that this person has to sign.
  [[nodiscard]] Result<std::string> draft(const Key& key, Act act, Instant now);
  // Of a draft of his. Preflight when another entry came between: he drafts it again.
  [[nodiscard]] Result<Json> carry_out(const Key& key, const std::string& text, ByteSpan signature,
                                       Instant now);

 private:
  struct Draft {
    Key key;
    std::string text;
    Act act;
    Instant until;
  };
  evidence::govern::Actor actor_;
  evidence::govern::Reading log_;
  std::string known_;  // the log's size and time when it was read
  std::deque<Draft> drafts_;
};

}  // namespace roulette::chaos::view::serve
