// The simulator's checks of an interactive scheme. See judge.h.
#include <algorithm>
#include <tuple>
#include <utility>

#include "chaos/cluster/sim/judge.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/nonce_reuse.h"

namespace roulette::chaos::cluster::sim {
namespace {

std::string signer_name(SignerId signer) {
  return "signer-" + std::to_string(signer.value());
}

void check_rounds(const Records& records, std::vector<Violation>& out) {
  std::set<ByteArray<33>> points;
  std::set<std::pair<SignerId, Hash32>> own_ids;
  std::map<Hash32, Hash32> requests;  // by session id
  for (const SignerNote& note : records.signer_notes) {
    const auto* round = std::get_if<signer::RoundComputed>(&note.fact);
    if (round == nullptr) continue;
    const std::string name = signer_name(note.signer);
    if (records.forbidden_sessions.contains({round->session_digest, note.signer.value()}))
      out.push_back({"signing-policy-respected", name + " opened a forbidden session"});
    if (round->round != 2) continue;
    for (const ByteArray<33>& point : round->nonce_points) {
      if (!points.insert(point).second)
        out.push_back({"nonce-never-reused", name + " used a nonce in two sessions"});
    }
    const Hash32& first = requests.emplace(round->session_id, round->session_digest).first->second;
    if (!own_ids.emplace(note.signer, round->session_id).second || first != round->session_digest)
      out.push_back({"session-id-unique", name + " used a session id again"});
  }
}

void check_seeds(const Records& records, std::vector<Violation>& out) {
  std::set<std::tuple<SignerId, std::uint64_t, Hash32>> safe;  // with the signer's incarnation
  for (const SignerNote& note : records.signer_notes) {
    if (const auto* made = std::get_if<signer::SeedsMade>(&note.fact))
      safe.emplace(note.signer, note.life, made->seed_id);
    if (const auto* failed = std::get_if<signer::CheckFailed>(&note.fact))
      for (const Hash32& seed : failed->seed_ids) safe.erase({note.signer, note.life, seed});
    const auto* round = std::get_if<signer::RoundComputed>(&note.fact);
    const auto is_safe = [&](const Hash32& seed) {
      return safe.contains({note.signer, note.life, seed});
    };
    if (round != nullptr && !std::ranges::all_of(round->seed_ids, is_safe))
      out.push_back({"seeds-not-reused",
                     signer_name(note.signer) + " used seeds after a failed check or a restart"});
  }
}

std::vector<Hash32> digests_of(const Records& records, const Hash32& txid) {
  for (const LedgerRecord& ledger : records.ledgers) {
    for (const wire::WithdrawalView& view : ledger.withdrawals) {
      if (!view.planned || view.planned->txid != txid) continue;
      const auto tx = bitcoin::parse_transaction(view.planned->unsigned_tx).value();
      return bitcoin::sighashes(records.scheme.signatures, tx, view.planned->prevouts).value();
    }
  }
  return {};
}

void check_signature_nonces(const Records& records, std::vector<Violation>& out) {
  std::map<Hash32, crypto::SignedDigest> by_r;
  for (const CoordinatorNote& note : records.notes) {
    const auto* made = note.fact<coordinator::Aggregated>();
    if (made == nullptr) continue;
    std::vector<Hash32> digests = digests_of(records, made->txid);
    digests.resize(made->signatures.size());
    for (std::size_t input = 0; input < digests.size(); ++input) {
      const crypto::SignedDigest now{
          digests[input],
          crypto::compact_of(made->signatures[input]).value_or(crypto::CompactEcdsa{})};
      const auto [first, fresh] =
          by_r.emplace(std::bit_cast<std::array<Hash32, 2>>(now.signature)[0], now);
      if (fresh) continue;
      std::string text = "two signatures have the same r";
      if (crypto::reveals_private_key(first->second, now, records.threshold_key))
        text += ", and reveal the private key of " + to_hex(records.threshold_key);
      out.push_back({"signature-nonce-unique", std::move(text)});
    }
  }
}

// The step that learns of a member's loss cancels the sessions that still need it.
void check_restarts(const Records& records, std::vector<Violation>& out) {
  struct Session {
    std::set<SignerId> needed;
    bool member_lost = false;
  };
  std::map<std::pair<CoordinatorId, std::uint64_t>, std::map<Hash32, Session>> incarnations;
  for (const CoordinatorNote& note : records.notes) {
    auto& sessions = incarnations[{note.coordinator, note.life}];
    if (const auto* opened = note.fact<coordinator::SessionOpened>())
      sessions[opened->session_digest].needed = {opened->signers.begin(), opened->signers.end()};
    if (const auto* share = note.fact<coordinator::ShareReceived>())
      sessions[share->session_digest].needed.erase(share->signer);
    if (const auto* gone = std::get_if<SignerGone>(&note.what)) {
      for (auto& [digest, session] : sessions)
        session.member_lost = session.member_lost || session.needed.contains(gone->signer);
    }
    const auto* ended = note.fact<coordinator::SessionCancelled>();
    if (ended != nullptr && sessions[ended->session_digest].member_lost &&
        ended->why != "member-lost")
      out.push_back({"quorum-continuity", "a session went on after the loss of a member"});
  }
}

// A coordinator has at most n-t+1 sessions of one withdrawal open.
void check_open_sessions(const Records& records, std::vector<Violation>& out) {
  struct Session {
    WithdrawalId withdrawal;
    std::size_t missing = 0;  // shares
  };
  std::map<std::pair<CoordinatorId, std::uint64_t>, std::map<Hash32, Session>> incarnations;
  for (const CoordinatorNote& note : records.notes) {
    auto& open = incarnations[{note.coordinator, note.life}];
    if (const auto* ended = note.fact<coordinator::SessionCancelled>())
      open.erase(ended->session_digest);
    if (const auto* share = note.fact<coordinator::ShareReceived>()) {
      const auto session = open.find(share->session_digest);
      if (session != open.end() && --session->second.missing == 0) open.erase(session);
    }
    const auto* opened = note.fact<coordinator::SessionOpened>();
    if (opened == nullptr) continue;
    const auto others = std::ranges::count_if(
        open, [&](const auto& entry) { return entry.second.withdrawal == opened->withdrawal_id; });
    if (std::cmp_greater(others + records.threshold, records.journals.size()))
      out.push_back({"limits-respected", "more than n-t+1 sessions of a withdrawal are open"});
    open[opened->session_digest] = {opened->withdrawal_id, opened->signers.size()};
  }
}

}  // namespace

void judge_rounds(const Records& records, std::vector<Violation>& out) {
  check_signature_nonces(records, out);
  check_rounds(records, out);
  check_seeds(records, out);
  check_restarts(records, out);
  check_open_sessions(records, out);
}

}  // namespace roulette::chaos::cluster::sim
