// A finished run of the built-in cluster: what every run records, and the events, journals, ledger
// exports and chain of docs/reference/records.md.
//
// Invariant: as in run_records.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/judge/payments/payment_history.h"
#include "common/base/result.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/scheme.h"

namespace roulette::chaos::cluster {

// ---- state/token-signer-*.ndjson ----
struct TokenAnswer {
  judge::At at;
  std::int64_t t_us = 0;
  std::string answer;
  std::string signed_before = {};  // each signature's r since the line before, in hex
};

// ---- events.ndjson ----
struct ShareEvent : judge::EventHead {  // share_released (process is the signer) and share_received
  scratch::Text signer, coordinator, session_digest, withdrawal_id, txid;
  scratch::Stored<scratch::Text> nonces, shares;
  std::uint64_t journal_length = 0;  // share_released
  bool retry = false;
};
struct SessionOpened : judge::EventHead {
  scratch::Text withdrawal_id, txid, session_digest;
  scratch::Stored<scratch::Text> signers;
};
struct Aggregated : judge::EventHead {
  scratch::Text withdrawal_id, txid, session_digest;
  scratch::Stored<scratch::Text> signatures;
};
// These four are of an interactive scheme.
struct SeedsMade : judge::EventHead {
  scratch::Text peer, seed;
};
struct RoundComputed : judge::EventHead {
  scratch::Text session_digest;
  std::uint64_t round = 0;
  scratch::Stored<scratch::Text> seeds;
  scratch::Text session_id;      // of round 2
  scratch::Stored<scratch::Text> nonces;  // of round 2
};
struct CheckFailed : judge::EventHead {
  scratch::Text check, peer, session_digest;  // the digest is empty in a set-up
};
struct CheckReported : judge::EventHead {  // a coordinator got the refusal `check-failed`
  scratch::Text signer, session_digest;
};
struct BroadcastEvent : judge::EventHead {
  scratch::Text withdrawal_id, txid, hex;
};
struct BroadcastResult : judge::EventHead {
  scratch::Text withdrawal_id, txid, outcome;
};
struct SignedApplied : judge::EventHead {
  scratch::Text withdrawal_id, txid;
};
struct SignerQuarantined : judge::EventHead {  // told by a coordinator
  std::string signer, reason;
};
struct RequestReceived : judge::EventHead {
  std::uint64_t request = 0;
  scratch::Text kind;
};
struct Answered : judge::EventHead {
  std::uint64_t request = 0;
  int status = 0;
  scratch::Text id, state, txid, problem;
};
struct Limit {
  scratch::Text name;
  double value = 0;
  std::optional<double> bound;
};
struct LimitsEvent : judge::EventHead {
  scratch::Stored<Limit> limits;
};
struct DigestEvent : judge::EventHead {
  scratch::Text event;
  std::uint64_t index = 0;
  scratch::Text digest;
};  // checkpoint, end_of_run_applied, snapshot_ordered, snapshot_stored, snapshot_loaded
struct Trimmed : judge::EventHead {
  std::uint64_t up_to = 0, newest = 0;
};
struct Diverged : judge::EventHead {
  std::uint64_t index = 0;
};
struct GoesOver : judge::EventHead {  // its next life has a share, or a group, of this epoch
  std::string name;
  std::uint64_t share_epoch = 0;
};

struct ClusterEvents : judge::Events {
  scratch::Stored<ShareEvent> released, received;
  scratch::Stored<SessionOpened> opened;
  scratch::Stored<Aggregated> aggregated;
  scratch::Stored<SeedsMade> seeds_made;
  scratch::Stored<RoundComputed> rounds;
  scratch::Stored<CheckFailed> failed_checks;
  scratch::Stored<CheckReported> reported_checks;
  scratch::Stored<BroadcastEvent> broadcasts;
  scratch::Stored<BroadcastResult> broadcast_results;
  scratch::Stored<SignedApplied> signed_applied;
  scratch::Stored<SignerQuarantined> quarantined;
  scratch::Stored<RequestReceived> requests;
  scratch::Stored<Answered> answers;
  scratch::Stored<LimitsEvent> limits;
  scratch::Stored<Trimmed> trim_orders,
      trims;  // what the store was asked; what it said it had done
  scratch::Stored<DigestEvent> digests;
  scratch::Stored<Diverged> diverged;
  std::string chain_end;  // hash of the last block when the chain was exported
};

// ---- state/chain.ndjson ----
struct ChainInput {
  scratch::Text txid, outpoint;  // "<txid>:<vout>"
  std::uint32_t vout = 0;
};
struct ChainOutput {
  std::int64_t amount_sat = 0;
  scratch::Text script;
};
struct ChainTx {
  scratch::Text txid, hex;
  std::uint32_t height = 0;
  bool coinbase = false;
  scratch::Stored<ChainInput> inputs;
  scratch::Stored<ChainOutput> outputs;
  judge::At at;
};
struct Chain {
  std::vector<scratch::Text> hashes;  // by height, from genesis
  scratch::Stored<ChainTx> txs;       // in chain order
  scratch::Index<scratch::Text, std::uint32_t> by_txid;
  [[nodiscard]] std::uint32_t tip() const { return static_cast<std::uint32_t>(hashes.size()) - 1; }
  [[nodiscard]] const ChainTx* find(scratch::Text txid) const;
  // Null if the chain has no such output.
  [[nodiscard]] const ChainOutput* output(scratch::Text txid, std::uint32_t vout) const;
};

// ---- state/transactions.ndjson ----
struct Prevout {
  scratch::Text txid;
  std::uint32_t vout = 0;
  std::int64_t amount_sat = 0;
  scratch::Text script;
};
struct TransactionRecord {
  judge::At at;
  scratch::Text withdrawal_id, key, address, txid, hex;
  std::int64_t amount_sat = 0;
  scratch::Stored<Prevout> prevouts;
};

// ---- state/signer-<i>.ndjson ----
struct BoundInput {
  scratch::Text outpoint;
  std::int64_t amount_sat = 0;
  scratch::Text script;
};
struct SigningRecord {
  judge::At at;
  std::uint64_t sequence = 0;
  scratch::Text session_digest, withdrawal_id, payload_digest, txid;
  scratch::Stored<scratch::Text> nonces;
  scratch::Stored<BoundInput> inputs;
};
struct Journal {
  std::string signer;  // "signer-0"
  std::uint16_t source = 0;
  std::string threshold_key;  // of the provisioned record, 33 bytes hex
  scratch::Stored<SigningRecord> records;
  scratch::Stored<scratch::Text>
      heads;                 // by sequence, from 1: recomputed, and equal to what the file says
  std::uint64_t length = 0;  // highest sequence
  // What the tool took from it, as it stood before; `records` and `length` are the union.
  struct Taken {
    std::uint16_t source = 0;
    scratch::Stored<scratch::Text> heads;
    std::int64_t restarted_us = 0;  // when its signer came back without them
  };
  std::vector<Taken> taken;
};

// Of which shares a signer's journal is.
struct ShareEpochs {
  struct Epoch {
    std::uint64_t sequence = 0, share_epoch = 0;  // of the record that begins it
  };
  std::string signer;
  std::vector<Epoch> epochs;
  bool founded = false;     // on the journals of others, in place of one that was lost
  std::uint64_t taken = 0;  // the last epoch of what a fault took from it
};

// ---- state/ledger-<i>.ndjson ----
struct WalletOutput {
  scratch::Text outpoint;
  std::int64_t amount_sat = 0;
  bool coinbase = false;
};
struct JournalHead {
  scratch::Text signer, head;
  std::uint64_t length = 0, share_epoch = 0;
};
struct KeptHeadRow {  // the longest of the newest share epoch, as the ledger's state keeps it
  judge::At at;
  JournalHead head;
};
struct WithdrawalRequest {
  scratch::Text key, account, script, payload_digest;
  scratch::Text client, client_signature;  // empty where clients need not sign
  std::int64_t amount_sat = 0;
};
struct LedgerCommand : WithdrawalRequest {  // which only `withdraw` has
  scratch::Text command, outcome, detail, withdrawal_id;
  std::int64_t requested_at_us = 0;  // withdraw
  scratch::Text txid;                  // signed, broadcast
  scratch::Stored<scratch::Text> signatures;
  scratch::Stored<JournalHead> journals;
  scratch::Text hash, prev;  // block_connected, block_disconnected
  std::uint32_t height = 0;
  scratch::Stored<scratch::Text> txids;
  scratch::Stored<WalletOutput> wallet_outputs;
  std::uint64_t index = 0;  // checkpoint
  scratch::Text digest, replica;
  scratch::Text signature_form, wallet_output_key;  // genesis
  std::optional<std::int64_t> withdrawal_fee_sat, min_amount_sat,
      max_amount_sat;  // genesis, where it says so
  std::optional<std::uint32_t> settle_depth;
};
struct LedgerEntry {
  judge::At at;
  std::uint64_t index = 0;
  scratch::Text canonical;  // SHA-256 of the commands in one spelling
  scratch::Stored<LedgerCommand> commands;
};
struct WithdrawalRow : WithdrawalRequest {
  judge::At at;
  scratch::Text withdrawal_id, state, txid, unsigned_tx, signed_tx;
  std::int64_t fee_sat = 0;
  std::uint32_t height = 0;
};
struct ReservationRow {
  judge::At at;
  scratch::Text outpoint, withdrawal_id;
};
struct PostingRow {
  judge::At at;
  std::uint64_t index = 0;
  scratch::Text debit, credit, reason, reference;
  std::int64_t amount_sat = 0;
};
struct BalanceRow {
  judge::At at;
  std::string account;
  std::int64_t amount_sat = 0;
};
struct LedgerState {
  judge::At at;
  std::uint64_t index = 0;
  std::string digest;
  bool closed = false;
  std::string tip;
  std::uint32_t height = 0;
};
struct TablesDigest {
  judge::At at;
  std::uint64_t index = 0;
  std::string digest;
};
// The snapshot that a replica's tables were restored from, when they were.
struct ReplicaBase {
  judge::At at;
  std::uint64_t index = 0;
  std::string digest;
};
struct Replica {
  std::string name;  // "ledger-0"
  std::uint16_t source = 0;
  std::optional<ReplicaBase> base;
  // From 1 on. A replica with a base exported those behind it only: the ones before, and their
  // postings, are another replica's record (history_base.cpp).
  scratch::Stored<LedgerEntry> entries;
  std::size_t borrowed = 0;  // so many of the entries
  scratch::Stored<WithdrawalRow> withdrawals;
  scratch::Stored<ReservationRow> reservations;
  scratch::Stored<PostingRow> postings;
  std::vector<BalanceRow> balances;
  std::vector<KeptHeadRow> kept_heads;
  std::optional<LedgerState> state;
  std::vector<TablesDigest> tables;
  [[nodiscard]] bool closed() const { return state && state->closed; }
};

struct History : judge::PaymentHistory {
  History() { experiment = experiment_on({}); }

  std::uint16_t chain_file = 0, transactions_file = 0;
  std::map<std::string, std::vector<TokenAnswer>> tokens;  // by signer, where tokens may fail
  ClusterEvents events;
  Chain chain;
  scratch::Stored<TransactionRecord> transactions;
  std::vector<Journal> journals;    // one per signer of the plan
  std::vector<Replica> replicas;    // one per ledger of the plan
  std::vector<ShareEpochs> shares;  // one per signer of the plan
  std::vector<GoesOver> gone_over;  // by time

  [[nodiscard]] const judge::Events& log() const override { return events; }
  [[nodiscard]] const ClusterPlan& plan() const { return cluster_plan(experiment); }
  // What the cluster signed with. Sizes, and which rules there are to check (SignerForm).
  [[nodiscard]] const crypto::SchemeFacts& scheme() const;
  // The plan declares that fewer than t signers stay until the end, and it came true.
  [[nodiscard]] bool lasting_quorum_loss() const;
  // The replica other records are compared with: the first whole one that applied EndOfRun, one
  // that has seen the whole log itself if there is any; nothing when there is none.
  [[nodiscard]] const Replica* reference() const;
  [[nodiscard]] std::uint32_t settle_depth() const;
  // What signatures verify under: of the threshold key that the signers' journals name, tweaked
  // (BIP 86) where the scheme's form is BIP 340. Nothing without a journal, or when they differ.
  [[nodiscard]] std::optional<crypto::WalletKey> wallet_key() const;
  // What every coin of the wallet pays to.
  [[nodiscard]] std::optional<Bytes> wallet_script() const;
};

// Reads whatever is in the folder; only a folder that cannot be read at all is an error.
[[nodiscard]] Result<History> load_history(const std::string& run_dir,
                                           const experiment::Experiment& experiment);

// ---- parts of load_history, one a file (history_*.cpp) ----
namespace load {
void all(const std::string& run_dir, History& history);
// Gives replicas with a base what came before it; one for which no record holds it is not whole.
void replicas_from_the_beginning(History& history);
void client(const std::string& run_dir, History& history);
void events(const std::string& run_dir, History& history);
void chain(const std::string& run_dir, History& history);
void transactions(const std::string& run_dir, History& history);
void journal(const std::string& run_dir, std::uint16_t signer, History& history);
void replica(const std::string& run_dir, std::uint16_t ledger, History& history);
}  // namespace load

}  // namespace roulette::chaos::cluster
