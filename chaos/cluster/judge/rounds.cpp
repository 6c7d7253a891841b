// The invariants of an interactive scheme: signature-nonce-unique, session-id-unique,
// seeds-not-reused, and its part of nonce-never-reused.
//
// Invariant: every signature is traced to a journal record, and every share to the rounds that its
// signer and the peers logged. A signer that logs less, or other values than it used, does not
// pass.
#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "chaos/cluster/judge/checkers.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/nonce_reuse.h"
#include "common/crypto/point.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::size_t kPointDigits = 66, kScalarDigits = 64;  // in hex
// These checks do not depend on the seeds (docs/cluster/threshold-ecdsa.md).
constexpr std::array<std::string_view, 6> kChecksWithoutSeeds{"request",  "order", "seeds",
                                                              "delivery", "seal",  "session-id"};

std::string shortened(scratch::Text hex) {
  return hex.str().substr(0, 20);
}

void report_unlogged(scratch::Text signer, scratch::Text session, std::uint64_t round,
                     const judge::At& at, judge::Findings& out) {
  out.violation(at,
                {"round-not-logged", {{"signer", signer}, {"session", session}, {"round", round}}});
}

void report_other_nonce(scratch::Text session, const judge::At& at, judge::Findings& out) {
  out.violation(at, {"nonce-not-logged", {{"session", session}}});
}

class SignatureNonces {
 public:
  SignatureNonces(const History& history, judge::Findings& out) : history_(history), out_(out) {}

  // The signatures come first, because only they can show that the key is revealed.
  void run() {
    for (const Aggregated& e : history_.events.aggregated) {
      for (std::uint32_t input = 0; input < e.signatures.size(); ++input) {
        // signing-policy-respected reports a signature that does not parse.
        if (const auto signature = compact(e.signatures[input]))
          use(to_hex(ByteSpan(*signature).first(32)), {e.session_digest, input, e.at, &e});
      }
    }
    for (const Journal& journal : history_.journals) {
      for (const SigningRecord& record : journal.records) {
        for (std::uint32_t input = 0; input < record.nonces.size(); ++input) {
          const scratch::Text r = record.nonces[input].str().substr(kPointDigits + 2);
          use(r, {record.session_digest, input, record.at, nullptr});
          recorded_.insert(r);
        }
      }
    }
    for (const auto& [r, first] : uses_.in_order()) {
      if (!recorded_.contains(r)) report_other_nonce(first.session, first.at, out_);
    }
  }

 private:
  struct Use {
    scratch::Text session;
    std::uint32_t input = 0;
    judge::At at;
    const Aggregated* signed_in = nullptr;
  };

  static std::optional<crypto::CompactEcdsa> compact(scratch::Text hex) {
    return crypto::compact_of(from_hex(hex).value_or(Bytes{}));
  }

  void use(scratch::Text r, const Use& now) {
    out_.checked();
    const Use& first = uses_.emplace(r, now).first->second;
    if (first.session == now.session && first.input == now.input) return;
    judge::Finding found("signature-nonce-repeated", {{"nonce", shortened(r)},
                                                      {"session", now.session},
                                                      {"other_session", first.session},
                                                      {"other", history_.ref(first.at)}});
    const auto key = to_array<33>(history_.wallet_key().value_or(crypto::WalletKey{}));
    // Looking a transaction up takes a pass over all of them, so this is shown once.
    const auto a = out_.failed() ? std::nullopt : signed_digest(first);
    const auto b = a ? signed_digest(now) : std::nullopt;
    if (a && b && key && crypto::reveals_private_key(*a, *b, *key)) {
      found.code = "private-key-revealed";
      found.arguments["key"] = to_hex(*key);
    }
    out_.violation(now.at, std::move(found));
  }

  [[nodiscard]] std::optional<crypto::SignedDigest> signed_digest(const Use& use) const {
    if (use.signed_in == nullptr) return std::nullopt;
    const auto record =
        std::ranges::find(history_.transactions, use.signed_in->txid, &TransactionRecord::txid);
    if (record == history_.transactions.end()) return std::nullopt;
    std::vector<bitcoin::TxOut> prevouts;
    for (const Prevout& prevout : record->prevouts)
      prevouts.push_back({prevout.amount_sat, from_hex(prevout.script).value_or(Bytes{})});
    const auto tx = bitcoin::parse_transaction_hex(record->hex);
    if (!tx) return std::nullopt;
    const auto digests = bitcoin::sighashes(crypto::SignatureForm::Ecdsa, *tx, prevouts);
    const auto signature = compact(use.signed_in->signatures[use.input]);
    if (!digests || !signature || use.input >= digests->size()) return std::nullopt;
    return crypto::SignedDigest{(*digests)[use.input], *signature};
  }

  const History& history_;
  judge::Findings& out_;
  scratch::Index<scratch::Text, Use> uses_;
  scratch::Set<scratch::Text> recorded_;
};

// By signer and seed id.
scratch::Index<std::pair<scratch::Text, scratch::Text>, const SeedsMade*> made_seeds(
    const History& history, judge::Findings& out) {
  scratch::Index<std::pair<scratch::Text, scratch::Text>, const SeedsMade*> made;
  for (const SeedsMade& e : history.events.seeds_made) {
    if (!made.emplace(std::pair{e.process, e.seed}, &e).second)
      out.violation(e.at, {"seeds-restored", {{"signer", e.process}, {"seed", shortened(e.seed)}}});
  }
  return made;
}

// The first failed check that concerns each pair of signer and seed id. The seeds are taken from
// the session's first round, because a signer that keeps them may also leave them out of its
// report.
scratch::Index<std::pair<scratch::Text, scratch::Text>, const CheckFailed*> unsafe_seeds(
    const History& history,
    const scratch::Index<std::pair<scratch::Text, scratch::Text>, const SeedsMade*>& made) {
  scratch::Index<std::pair<scratch::Text, scratch::Text>, const CheckFailed*> failed,
      unsafe;  // `failed` by boot and session
  for (const CheckFailed& e : history.events.failed_checks) {
    if (std::ranges::count(kChecksWithoutSeeds, e.check.view()) == 0)
      failed.emplace(std::pair{e.boot, e.session_digest}, &e);
  }
  for (const RoundComputed& e : history.events.rounds) {
    const auto check = failed.find({e.boot, e.session_digest});
    if (check == failed.end()) continue;
    for (const scratch::Text seed : e.seeds) {
      const auto origin = made.find({e.process, seed});
      if (check->second->peer.empty() || origin == made.end() ||
          origin->second->peer == check->second->peer)
        unsafe.emplace(std::pair{e.process, seed}, check->second);
    }
  }
  return unsafe;
}

// No signer of a run cheats, so a failed check has a cause that the records do not show.
void report_failed_checks(const History& history, judge::Findings& out) {
  scratch::Set<std::pair<scratch::Text, scratch::Text>> logged;  // signer, session
  for (const CheckFailed& e : history.events.failed_checks) {
    if (logged.empty()) {
      out.inconclusive({"protocol-check-failed",
                        {{"signer", e.process}, {"check", e.check}, {"other", history.ref(e.at)}}});
    }
    logged.insert({e.process, e.session_digest});
  }
  for (const CheckReported& e : history.events.reported_checks) {
    if (!logged.contains({e.signer, e.session_digest}))
      out.violation(e.at,
                    {"check-not-logged", {{"signer", e.signer}, {"session", e.session_digest}}});
  }
  if (logged.empty()) out.note({"no-check-failed"});
}

// Each share needs three rounds, with the seeds of t-1 different peers in each.
void trace_rounds(
    const History& history,
    const scratch::Index<std::pair<scratch::Text, scratch::Text>, const SeedsMade*>& made,
    judge::Findings& out) {
  std::array<scratch::Set<std::pair<scratch::Text, scratch::Text>>, 3> logged;  // boot, session
  for (const RoundComputed& e : history.events.rounds) {
    std::set<scratch::Text> peers;
    for (const scratch::Text seed : e.seeds) {
      const auto origin = made.find({e.process, seed});
      peers.insert(origin == made.end() ? seed : origin->second->peer);
    }
    if (peers.size() + 1 >= history.plan().threshold)
      logged.at(e.round - 1).insert({e.boot, e.session_digest});
  }
  for (const ShareEvent& e : history.events.released) {
    for (std::size_t round = 1; round <= logged.size(); ++round) {
      if (!logged.at(round - 1).contains({e.boot, e.session_digest}))
        report_unlogged(e.signer, e.session_digest, round, e.at, out);
    }
  }
}

// A signer computes each round once, after the one before. A repeated request starts over.
void check_round_order(const History& history, judge::Findings& out) {
  scratch::Index<std::pair<scratch::Text, scratch::Text>, std::uint64_t>
      latest;  // by boot and session
  for (const RoundComputed& e : history.events.rounds) {
    const std::uint64_t before = std::exchange(latest[{e.boot, e.session_digest}], e.round);
    if (e.round == 1 || e.round == before + 1) continue;
    out.violation(e.at,
                  {"round-out-of-order",
                   {{"signer", e.process}, {"session", e.session_digest}, {"round", e.round}}});
  }
}

// Round 3 needs each peer's round 2, which that peer must have computed with the same seeds.
void compare_seeds(
    const History& history,
    const scratch::Index<std::pair<scratch::Text, scratch::Text>, const SeedsMade*>& made,
    judge::Findings& out) {
  scratch::Set<std::pair<const SeedsMade*, scratch::Text>> used;  // with the session
  for (const RoundComputed& e : history.events.rounds) {
    if (e.round != 2) continue;
    for (const scratch::Text seed : e.seeds) {
      if (const auto own = made.find({e.process, seed}); own != made.end())
        used.insert({own->second, e.session_digest});
    }
  }
  for (const RoundComputed& e : history.events.rounds) {
    if (e.round != 3) continue;
    for (const scratch::Text seed : e.seeds) {
      const auto own = made.find({e.process, seed});
      if (own == made.end()) continue;  // seeds-restored
      const scratch::Text peer = own->second->peer;
      const auto other = made.find({peer, seed});
      if (other != made.end() && other->second->peer == e.process && peer != e.process &&
          used.contains({other->second, e.session_digest}))
        continue;
      out.violation(e.at, {"seeds-not-shared",
                           {{"signer", e.process},
                            {"seed", shortened(seed)},
                            {"session", e.session_digest},
                            {"peer", peer}}});
    }
  }
}

class NoncePoints {
 public:
  NoncePoints(const History& history, judge::Findings& out) : history_(history), out_(out) {}

  void run() {
    for (const RoundComputed& e : history_.events.rounds) {
      if (e.round == 2) members_[{e.session_id, e.session_digest}].push_back(&e);
      for (std::size_t input = 0; input < e.nonces.size(); ++input) use(e, input);
    }
    for (const Journal& journal : history_.journals) {
      for (const SigningRecord& record : journal.records) {
        for (std::size_t input = 0; input < record.nonces.size(); ++input)
          trace(journal.signer, record, input);
      }
    }
    for (const ShareEvent& e : history_.events.released) trace(e);
    for (const ShareEvent& e : history_.events.received) trace(e);
  }

 private:
  void use(const RoundComputed& e, std::size_t input) {
    out_.checked();
    const auto [first, first_input] =
        uses_.emplace(e.nonces[input], std::pair{&e, input}).first->second;
    if (first->process == e.process && first->session_id == e.session_id &&
        first->session_digest == e.session_digest && first_input == input)
      return;
    out_.violation(e.at, {"nonce-in-two-sessions",
                          {{"nonce", shortened(e.nonces[input])},
                           {"signer", e.process},
                           {"session", e.session_digest},
                           {"other_session", first->session_digest},
                           {"other", history_.ref(first->at)}}});
  }

  // `nonce` is R_i followed by R.
  [[nodiscard]] const RoundComputed* round_of(scratch::Text signer, scratch::Text session,
                                              scratch::Text nonce, std::size_t input) const {
    const auto use = uses_.find(nonce.str().substr(0, kPointDigits));
    if (use == uses_.end()) return nullptr;
    const auto [round, logged_input] = use->second;
    const bool same =
        logged_input == input && round->process == signer && round->session_digest == session;
    return same ? round : nullptr;
  }

  [[nodiscard]] std::string sum_of(const RoundComputed& own, std::size_t input) const {
    std::vector<crypto::Point> points;
    for (const RoundComputed* member : members_.at({own.session_id, own.session_digest})) {
      if (input >= member->nonces.size()) return {};
      const auto bytes = to_array<33>(from_hex(member->nonces[input]).value_or(Bytes{}));
      const auto point = bytes ? crypto::Point::parse(*bytes) : std::nullopt;
      if (!point) return {};
      points.push_back(*point);
    }
    const auto sum = crypto::sum(points);
    return sum ? to_hex(sum->serialize()) : "";
  }

  void trace(scratch::Text signer, const SigningRecord& record, std::size_t input) {
    const scratch::Text nonce = record.nonces[input];
    const RoundComputed* round = round_of(signer, record.session_digest, nonce, input);
    if (round == nullptr) return report_unlogged(signer, record.session_digest, 2, record.at, out_);
    if (sum_of(*round, input) != nonce.str().substr(kPointDigits))
      report_other_nonce(record.session_digest, record.at, out_);
  }

  // A share begins with the session id and R.
  void trace(const ShareEvent& e) {
    for (std::size_t input = 0; input < std::min(e.shares.size(), e.nonces.size()); ++input) {
      const RoundComputed* round = round_of(e.signer, e.session_digest, e.nonces[input], input);
      if (round == nullptr) {
        report_unlogged(e.signer, e.session_digest, 2, e.at, out_);
      } else if (!e.shares[input].str().starts_with(round->session_id.str() +
                                                    e.nonces[input].str().substr(kPointDigits))) {
        report_other_nonce(e.session_digest, e.at, out_);
      }
    }
  }

  const History& history_;
  judge::Findings& out_;
  scratch::Index<scratch::Text, std::pair<const RoundComputed*, std::size_t>>
      uses_;  // with the input
  scratch::Index<std::pair<scratch::Text, scratch::Text>, std::vector<const RoundComputed*>>
      members_;  // by id and request
};

}  // namespace

void check_nonce_points(const History& history, judge::Findings& out) {
  NoncePoints(history, out).run();
}

void check_signature_nonces(const History& history, judge::Findings& out) {
  SignatureNonces(history, out).run();
}

void check_session_ids(const History& history, judge::Findings& out) {
  scratch::Index<scratch::Text, const RoundComputed*> first_use;
  scratch::Index<std::pair<scratch::Text, scratch::Text>, const RoundComputed*>
      by_signer;  // and session id
  for (const RoundComputed& e : history.events.rounds) {
    if (e.round != 2) continue;
    out.checked();
    const RoundComputed* other = first_use.emplace(e.session_id, &e).first->second;
    const RoundComputed* own =
        by_signer.emplace(std::pair{e.process, e.session_id}, &e).first->second;
    if (own == &e && other->session_digest == e.session_digest) continue;
    out.violation(e.at, {"session-id-repeated",
                         {{"id", shortened(e.session_id)},
                          {"signer", e.process},
                          {"other", history.ref((own == &e ? other : own)->at)}}});
  }
  for (const ShareEvent& e : history.events.released) {
    for (const scratch::Text share : e.shares) {
      const auto round = by_signer.find({e.signer, share.str().substr(0, kScalarDigits)});
      if (round == by_signer.end() || round->second->session_digest != e.session_digest)
        report_unlogged(e.signer, e.session_digest, 2, e.at, out);
    }
  }
}

void check_seeds(const History& history, judge::Findings& out) {
  const auto made = made_seeds(history, out);
  const auto unsafe = unsafe_seeds(history, made);
  for (const RoundComputed& e : history.events.rounds) {
    for (const scratch::Text seed : e.seeds) {
      out.checked();
      const auto origin = made.find({e.process, seed});
      if (origin == made.end() || origin->second->boot != e.boot ||
          origin->second->at.line > e.at.line)
        out.violation(e.at, {"seeds-restored", {{"signer", e.process}, {"seed", shortened(seed)}}});
      const auto failed = unsafe.find({e.process, seed});
      if (failed == unsafe.end() || failed->second->at.line > e.at.line) continue;
      out.violation(e.at, {"seeds-used-after-check",
                           {{"signer", e.process},
                            {"seed", shortened(seed)},
                            {"check", failed->second->check},
                            {"other", history.ref(failed->second->at)}}});
    }
  }
  trace_rounds(history, made, out);
  check_round_order(history, out);
  compare_seeds(history, made, out);
  report_failed_checks(history, out);
}

}  // namespace roulette::chaos::cluster
