// What signers bound and released: no-conflicting-signature, share-has-its-record,
// nonce-never-reused.
//
// Invariant: every comparison joins two records by bytes (outpoint, withdrawal id, session digest,
// public nonce), never by time or by order.
#include <algorithm>
#include <set>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/restores.h"
#include "chaos/cluster/judge/told.h"

namespace roulette::chaos::cluster {
namespace {

// thing -> the one transaction it may ever be bound to, and who said so first.
class Bindings {
 public:
  Bindings(const History& history, const char* what, judge::Findings& out)
      : history_(history), what_(what), out_(out) {}

  void bind(scratch::Text thing, scratch::Text txid, const judge::At& at) {
    if (thing.empty() || txid.empty()) return;
    out_.checked();
    const auto [found, first] = bound_.emplace(thing, Bound{txid, at});
    if (first || found->second.txid == txid) return;
    out_.violation(at, {"bound-to-two-transactions",
                        {{"kind", what_},
                         {"id", thing},
                         {"txid", txid},
                         {"other_txid", found->second.txid},
                         {"other", history_.ref(found->second.at)}}});
  }

 private:
  struct Bound {
    scratch::Text txid;
    judge::At at;
  };
  const History& history_;
  const char* what_;
  judge::Findings& out_;
  scratch::Index<scratch::Text, Bound> bound_;
};

class Conflicts {
 public:
  Conflicts(const History& history, judge::Findings& out)
      : history_(history),
        out_(out),
        outpoints_(history, "outpoint", out),
        withdrawals_(history, "withdrawal", out) {}

  void run() {
    for (const Journal& journal : history_.journals) {
      for (const SigningRecord& record : journal.records) take_record(record);
    }
    for (const Replica& replica : history_.replicas) take_replica(replica);
    for (const TransactionRecord& tx : history_.transactions) {
      withdrawals_.bind(tx.withdrawal_id, tx.txid, tx.at);
      for (const Prevout& p : tx.prevouts)
        outpoints_.bind(p.txid.str() + ":" + std::to_string(p.vout), tx.txid, tx.at);
      take_bytes(tx.hex, tx.txid, tx.at);
    }
    take_events();
    take_chain();
  }

 private:
  void take_record(const SigningRecord& record) {
    withdrawals_.bind(record.withdrawal_id, record.txid, record.at);
    for (const BoundInput& input : record.inputs)
      outpoints_.bind(input.outpoint, record.txid, record.at);
  }

  // Bytes bind their own inputs; the txid is computed from them.
  void take_bytes(scratch::Text hex, scratch::Text claimed, const judge::At& at) {
    if (hex.empty()) return;
    const auto tx = bitcoin::parse_transaction_hex(hex);
    if (!tx)
      return out_.violation(
          at, judge::Finding("transaction-unparsable").with_detail(tx.error().message));
    const scratch::Text txid = bitcoin::txid_to_hex(bitcoin::txid(*tx));
    if (txid != claimed)
      out_.violation(at, {"txid-differs", {{"txid", txid}, {"claimed_txid", claimed}}});
    for (const bitcoin::TxIn& input : tx->inputs)
      outpoints_.bind(bitcoin::to_text(input.outpoint), txid, at);
  }

  void take_replica(const Replica& replica) {
    for (const WithdrawalRow& row : replica.withdrawals) {
      withdrawals_.bind(row.withdrawal_id, row.txid, row.at);
      take_bytes(row.unsigned_tx, row.txid, row.at);
      take_bytes(row.signed_tx, row.txid, row.at);
    }
    // What the table says an outpoint is reserved for, joined to that withdrawal's transaction.
    scratch::Index<scratch::Text, scratch::Text> txids;
    for (const WithdrawalRow& row : replica.withdrawals) txids.emplace(row.withdrawal_id, row.txid);
    for (const ReservationRow& row : replica.reservations)
      outpoints_.bind(row.outpoint, txids[row.withdrawal_id], row.at);
    for (const LedgerEntry& entry : replica.entries) {
      for (const LedgerCommand& c : entry.commands) {
        if (c.command == "signed" && c.outcome == "applied")
          withdrawals_.bind(c.withdrawal_id, c.txid, entry.at);
      }
    }
  }

  void take_events() {
    for (const SessionOpened& e : history_.events.opened)
      withdrawals_.bind(e.withdrawal_id, e.txid, e.at);
    for (const ShareEvent& e : history_.events.released)
      withdrawals_.bind(e.withdrawal_id, e.txid, e.at);
    for (const ShareEvent& e : history_.events.received)
      withdrawals_.bind(e.withdrawal_id, e.txid, e.at);
    for (const Aggregated& e : history_.events.aggregated)
      withdrawals_.bind(e.withdrawal_id, e.txid, e.at);
    for (const BroadcastEvent& e : history_.events.broadcasts) {
      withdrawals_.bind(e.withdrawal_id, e.txid, e.at);
      take_bytes(e.hex, e.txid, e.at);
    }
  }

  void take_chain() {
    const scratch::Text wallet = to_hex(*history_.wallet_script());
    for (const ChainTx& tx : history_.chain.txs) {
      if (tx.coinbase) continue;
      for (const ChainInput& input : tx.inputs) {
        const ChainOutput* spent = history_.chain.output(input.txid, input.vout);
        if (spent != nullptr && spent->script == wallet)
          outpoints_.bind(input.outpoint, tx.txid, tx.at);
      }
    }
  }

  const History& history_;
  judge::Findings& out_;
  Bindings outpoints_, withdrawals_;
};

}  // namespace

void check_conflicting_signature(const History& history, judge::Findings& out) {
  bool signed_anything = false;
  for (const Journal& journal : history.journals)
    signed_anything = signed_anything || !journal.records.empty();
  if (!signed_anything) return out.inconclusive({"no-signing-record"});
  Conflicts(history, out).run();
  check_planned(history, out);
}

namespace {

// A list of hex values as one key. The usual list of one needs no new text.
scratch::Text as_one(const scratch::Stored<scratch::Text>& list) {
  if (list.size() == 1) return list.front();
  std::string joined;
  for (const scratch::Text text : list) joined.append(text.view()).push_back(',');
  return joined;
}

bool holds(const scratch::Stored<scratch::Text>& heads, const JournalHead& told) {
  return told.length != 0 && told.length <= heads.size() && heads[told.length - 1] == told.head;
}

// What the tool took from the journal that has this head while the rest has not; null if none.
const Journal::Taken* taken_with(const Journal& journal, const JournalHead& told) {
  if (holds(journal.heads, told)) return nullptr;
  const auto found = std::find_if(journal.taken.begin(), journal.taken.end(),
                                  [&](const auto& taken) { return holds(taken.heads, told); });
  return found == journal.taken.end() ? nullptr : &*found;
}

// A signer that came back without a head that the ledger keeps signs nothing any more, and its
// coordinators say that it is quarantined (rule lost-journal).
void check_quarantined(const History& history, const Journal& journal, const Journal::Taken& taken,
                       judge::Findings& out) {
  out.checked();
  const auto& told = history.events.quarantined;
  if (std::none_of(told.begin(), told.end(), [&](const SignerQuarantined& e) {
        return e.signer == journal.signer && e.t_us >= taken.restarted_us;
      })) {
    out.violation(judge::At{journal.source, 0}, {"not-quarantined", {{"signer", journal.signer}}});
  }
  for (const ShareEvent& share : history.events.released) {
    if (share.signer != journal.signer || share.t_us < taken.restarted_us) continue;
    out.violation(share.at, {"share-after-rollback", {{"signer", journal.signer}}});
  }
}

// What the shares of a signature said about their journals, against what is left of these: a
// rolled-back or forked journal shows here (rule lost-journal).
void check_told_heads(const History& history, judge::Findings& out) {
  std::set<const Journal::Taken*> lost;
  scratch::Index<scratch::Text, const Journal*> journals;
  for (const Journal& journal : history.journals) journals.emplace(journal.signer, &journal);
  const Replica* replica = history.reference();
  for (const LedgerEntry& entry : replica->entries) {
    for (const LedgerCommand& command : entry.commands) {
      if (command.command != "signed" || command.outcome != "applied") continue;
      for (const JournalHead& told : command.journals) {
        out.checked();
        const auto found = journals.find(told.signer);
        if (found == journals.end()) {
          out.violation(entry.at,
                        {"head-of-unknown-signer",
                         {{"signer", told.signer}, {"length", told.length}, {"head", told.head}}});
        } else if (const auto* taken = taken_with(*found->second, told)) {
          lost.insert(taken);
        } else if (told.length == 0 || told.length > found->second->heads.size()) {
          out.violation(entry.at, {"head-beyond-journal",
                                   {{"signer", told.signer},
                                    {"length", told.length},
                                    {"head", told.head},
                                    {"actual_length", found->second->heads.size()}}});
        } else if (found->second->heads[told.length - 1] != told.head) {
          out.violation(entry.at, {"head-not-in-journal",
                                   {{"signer", told.signer},
                                    {"length", told.length},
                                    {"head", told.head},
                                    {"actual_head", found->second->heads[told.length - 1]}}});
        }
      }
    }
  }
  for (const Journal& journal : history.journals) {
    for (const Journal::Taken& taken : journal.taken) {
      // One that was founded anew signs again, by rules of its own (restores.h).
      if (lost.contains(&taken) && !renewed_at(history, journal.signer, taken.restarted_us))
        check_quarantined(history, journal, taken, out);
    }
  }
}

// What the ledger holds was made by somebody, from t shares that somebody received: a party that
// forgot to write one of these down must not pass because there is less to compare.
void check_nothing_untold(const History& history, judge::Findings& out) {
  scratch::Index<std::pair<scratch::Text, scratch::Text>, const SessionOpened*>
      opened;  // boot, session
  for (const SessionOpened& e : history.events.opened) opened[{e.boot, e.session_digest}] = &e;
  const auto session_of = [&](const auto& e) -> const SessionOpened* {
    const auto found = opened.find({e.boot, e.session_digest});
    const bool same = found != opened.end() && found->second->withdrawal_id == e.withdrawal_id;
    return same ? found->second : nullptr;
  };
  scratch::Index<std::pair<scratch::Text, scratch::Text>, std::vector<scratch::Text>>
      received;  // the signers, each once
  for (const ShareEvent& e : history.events.received) {
    std::vector<scratch::Text>& signers = received[{e.boot, e.session_digest}];
    if (std::ranges::count(signers, e.signer) == 0) signers.push_back(e.signer);
    out.checked();
    const SessionOpened* session = session_of(e);
    if (session != nullptr && std::count(session->signers.begin(), session->signers.end(),
                                         e.signer) > 0)
      continue;
    out.violation(e.at,
                  {"share-of-unopened-session",
                   {{"process", e.process}, {"signer", e.signer}, {"session", e.session_digest}}});
  }
  scratch::Set<std::pair<scratch::Text, scratch::Text>> made;  // txid, signatures
  for (const Aggregated& e : history.events.aggregated) {
    out.checked();
    made.insert({e.txid, as_one(e.signatures)});
    const std::size_t shares = received[{e.boot, e.session_digest}].size();
    if (session_of(e) == nullptr)
      out.violation(e.at, {"aggregated-unopened-session",
                           {{"process", e.process},
                            {"session", e.session_digest},
                            {"withdrawal", e.withdrawal_id}}});
    if (shares >= history.plan().threshold) continue;
    out.violation(e.at,
                  {"aggregated-too-few-shares",
                   {{"process", e.process}, {"session", e.session_digest}, {"shares", shares}}});
  }
  for (const LedgerEntry& entry : history.reference()->entries) {
    for (const LedgerCommand& c : entry.commands) {
      if (c.command != "signed" || c.outcome != "applied") continue;
      out.checked();
      if (made.contains({c.txid, as_one(c.signatures)})) continue;
      out.violation(entry.at, {"applied-without-aggregation", {{"txid", c.txid}}});
    }
  }
}

// The signing records of all journals, by signer and session.
class SessionRecords {
 public:
  explicit SessionRecords(const History& history) {
    for (const Journal& journal : history.journals) {
      const scratch::Text signer = journal.signer;
      for (const SigningRecord& record : journal.records) {
        const Key key{signer, record.session_digest};
        if (!first_.emplace(key, &record).second) further_[key].push_back(&record);
      }
    }
  }

  [[nodiscard]] bool has(scratch::Text signer, scratch::Text session) const {
    return first_.contains({signer, session});
  }

  [[nodiscard]] const SigningRecord* find(const ShareEvent& share) const {
    const auto fits = [&](const SigningRecord* record) {
      return record->nonces == share.nonces && record->txid == share.txid &&
             record->withdrawal_id == share.withdrawal_id;
    };
    const Key key{share.signer, share.session_digest};
    if (const auto first = first_.find(key); first != first_.end() && fits(first->second))
      return first->second;
    const auto further = further_.find(key);
    if (further == further_.end()) return nullptr;
    const auto found = std::ranges::find_if(further->second, fits);
    return found == further->second.end() ? nullptr : *found;
  }

 private:
  using Key = std::pair<scratch::Text, scratch::Text>;
  scratch::Index<Key, const SigningRecord*> first_;
  scratch::Index<Key, std::vector<const SigningRecord*>> further_;
};

}  // namespace

void check_share_record(const History& history, judge::Findings& out) {
  const SessionRecords records(history);
  scratch::Index<scratch::Text, std::uint64_t> lengths;
  for (const Journal& journal : history.journals) lengths[journal.signer] = journal.length;
  scratch::Set<std::pair<scratch::Text, std::pair<scratch::Text, scratch::Text>>>
      released;  // signer, nonces and shares
  const auto bytes = [](const ShareEvent& share) {
    return std::pair{as_one(share.nonces), as_one(share.shares)};
  };
  const auto check = [&](const ShareEvent& share, const char* action, scratch::Text receiver) {
    out.checked();
    if (share.shares.empty() ||
        share.nonces.size() != history.scheme().recorded_nonces_for(share.shares.size())) {
      out.violation(share.at, {"share-counts-differ",
                               {{"signer", share.signer},
                                {"session", share.session_digest},
                                {"action", action},
                                {"coordinator", receiver},
                                {"nonces", share.nonces.size()},
                                {"shares", share.shares.size()}}});
    }
    const SigningRecord* record = records.find(share);
    if (record == nullptr)
      out.violation(share.at, {"share-without-record",
                               {{"signer", share.signer},
                                {"session", share.session_digest},
                                {"action", action},
                                {"coordinator", receiver}}});
    return record;
  };
  for (const ShareEvent& share : history.events.released) {
    const SigningRecord* record = check(share, "released", "");
    released.insert({share.signer, bytes(share)});
    if (record != nullptr && share.journal_length < record->sequence) {
      out.violation(share.at, {"share-before-record",
                               {{"signer", share.signer},
                                {"length", share.journal_length},
                                {"sequence", record->sequence},
                                {"record", history.ref(record->at)}}});
    }
    if (share.journal_length > lengths[share.signer]) {
      out.violation(share.at, {"journal-shorter-than-share",
                               {{"signer", share.signer},
                                {"length", share.journal_length},
                                {"actual_length", lengths[share.signer]}}});
    }
  }
  for (const ShareEvent& share : history.events.received) {
    check(share, "received", share.coordinator);
    if (!released.contains({share.signer, bytes(share)})) {
      out.violation(share.at, {"share-never-released",
                               {{"signer", share.signer}, {"session", share.session_digest}}});
    }
  }
  check_told_heads(history, out);
  check_nothing_untold(history, out);
  // A signature is t shares: whoever aggregated one got t records' worth of them.
  for (const Aggregated& e : history.events.aggregated) {
    std::size_t signers = 0;
    for (const Journal& journal : history.journals)
      signers += records.has(journal.signer, e.session_digest) ? 1 : 0;
    if (signers < history.plan().threshold) {
      out.violation(
          e.at, {"aggregated-too-few-records",
                 {{"process", e.process}, {"session", e.session_digest}, {"journals", signers}}});
    }
  }
}

namespace {

// nonce -> who used it, where, and for which share.
class NonceUses {
 public:
  NonceUses(const History& history, judge::Findings& out) : history_(history), out_(out) {}

  void record(scratch::Text signer, const SigningRecord& r) {
    for (std::uint32_t i = 0; i < r.nonces.size(); ++i)
      use(r.nonces[i], signer, r.session_digest, i, "", r.at);
  }
  void share(const ShareEvent& s) {
    for (std::uint32_t i = 0; i < s.nonces.size(); ++i) {
      use(s.nonces[i], s.signer, s.session_digest, i, i < s.shares.size() ? s.shares[i] : "", s.at);
    }
  }

 private:
  struct Use {
    scratch::Text signer, digest, share;
    std::uint32_t input = 0;
    judge::At at, share_at;
  };

  void use(scratch::Text nonce, scratch::Text signer, scratch::Text digest, std::uint32_t input,
           scratch::Text share, const judge::At& at) {
    out_.checked();
    const auto [found, first] = uses_.emplace(nonce, Use{signer, digest, share, input, at, at});
    Use& use = found->second;
    if (first) return;
    const auto start = [](scratch::Text hex) { return hex.str().substr(0, 20); };
    if (use.signer != signer) {
      out_.violation(at, {"nonce-of-two-signers",
                          {{"nonce", start(nonce)},
                           {"signer", signer},
                           {"other_signer", use.signer},
                           {"other", history_.ref(use.at)}}});
    } else if (use.digest != digest) {
      out_.violation(at, {"nonce-in-two-sessions",
                          {{"nonce", start(nonce)},
                           {"signer", signer},
                           {"session", digest},
                           {"other_session", use.digest},
                           {"other", history_.ref(use.at)}}});
    } else if (use.input != input) {
      out_.violation(at, {"nonce-for-two-inputs",
                          {{"nonce", start(nonce)},
                           {"signer", signer},
                           {"other_input", use.input},
                           {"input", input},
                           {"session", digest}}});
    } else if (!share.empty() && use.share.empty()) {
      use.share = share;
      use.share_at = at;
    } else if (!share.empty() && use.share != share) {
      out_.violation(at, {"nonce-with-two-shares",
                          {{"nonce", start(nonce)},
                           {"signer", signer},
                           {"share", start(share)},
                           {"other", history_.ref(use.share_at)}}});
    }
  }

  const History& history_;
  judge::Findings& out_;
  scratch::Index<scratch::Text, Use> uses_;
};

}  // namespace

void check_nonce_reuse(const History& history, judge::Findings& out) {
  if (history.scheme().recorded_nonce_size() == 0) out.not_exercised({"scheme-without-nonces"});
  if (history.scheme().interactive) check_nonce_points(history, out);
  NonceUses uses(history, out);
  for (const Journal& journal : history.journals) {
    for (const SigningRecord& record : journal.records) uses.record(journal.signer, record);
  }
  for (const ShareEvent& share : history.events.released) uses.share(share);
  for (const ShareEvent& share : history.events.received) uses.share(share);
}

}  // namespace roulette::chaos::cluster
