// What was exported after the run: chain, transactions, signers' journals, replicas. See history.h.
//
// Invariant: a block counts only when its bytes hash to the recorded hash and continue the block
// before it, from genesis; sequences and indices without a gap; txids are computed from bytes,
// never believed.
#include <algorithm>
#include <map>

#include "chaos/cluster/judge/field_sizes.h"
#include "chaos/cluster/judge/history.h"
#include "chaos/cluster/judge/journal_chain.h"
#include "chaos/judge/record_reader.h"
#include "common/bitcoin/chain_facts.h"
#include "common/crypto/hash.h"
#include "common/crypto/limits.h"

namespace roulette::chaos::cluster::load {
namespace {

constexpr std::size_t kKey = 33, kSignature = 64;

void keep_block(judge::Fields& fields, History& history, const bitcoin::Block& block,
                std::uint32_t height) {
  Chain& chain = history.chain;
  chain.hashes.push_back(bitcoin::txid_to_hex(block.hash));
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const bitcoin::Transaction& parsed = block.transactions[i];
    ChainTx tx{bitcoin::txid_to_hex(block.txids[i]), to_hex(bitcoin::serialize(parsed)), height,
               i == 0, {}, {}, fields.at()};
    for (const bitcoin::TxIn& input : parsed.inputs) {
      tx.inputs.push_back({bitcoin::txid_to_hex(input.outpoint.txid),
                           bitcoin::to_text(input.outpoint), input.outpoint.vout});
    }
    tx.outputs.reserve(parsed.outputs.size());
    for (const bitcoin::TxOut& output : parsed.outputs)
      tx.outputs.push_back({output.amount_sat, to_hex(output.script)});
    chain.by_txid.emplace(tx.txid, static_cast<std::uint32_t>(chain.txs.size()));
    chain.txs.push_back(std::move(tx));
  }
}

void take_block(judge::Fields& fields, History& history) {
  const std::uint64_t height = fields.count("height");
  const std::string hash = fields.hex("hash", kTxid);
  const std::string hex = fields.any_hex("hex");
  if (!fields.good()) return;
  const Result<bitcoin::Block> block = bitcoin::parse_block_hex(hex);
  if (!block) return fields.fail("block " + hash + ": " + block.error().message);
  if (bitcoin::txid_to_hex(block->hash) != hash)
    return fields.fail("the bytes of this block do not hash to " + hash);
  Chain& chain = history.chain;
  if (height != chain.hashes.size()) {
    return fields.fail("height " + std::to_string(height) + " where " +
                       std::to_string(chain.hashes.size()) + " was next");
  }
  if (height > 0 && bitcoin::txid_to_hex(block->prev) != chain.hashes.back()) {
    return fields.fail("block " + hash + " does not continue the block before it");
  }
  keep_block(fields, history, *block, static_cast<std::uint32_t>(height));
}

JournalHead read_head(judge::Fields& f) {
  JournalHead head;
  head.signer = f.text("signer");
  head.length = f.count("length");
  head.head = f.hex("head", kDigest);
  head.share_epoch = static_cast<std::uint64_t>(f.maybe_integer("share_epoch").value_or(0));
  return head;
}

void take_signatures(judge::Fields& f, LedgerCommand& c) {
  c.signatures = scratch::stored(f.any_hex_list("signatures", limits::kMaxSignatureBytes));
  c.journals.reserve(f.length("journals"));
  f.each("journals", [&](judge::Fields& j) { c.journals.push_back(read_head(j)); });
}

void take_request(judge::Fields& f, WithdrawalRequest& request) {
  request.key = f.text("key");
  request.account = f.text("account");
  request.script = f.any_hex("script");
  request.amount_sat = f.integer("amount_sat");
  request.payload_digest = f.hex("payload_digest", kDigest);
  request.client = f.text_or_empty("client");
  request.client_signature = f.hex_or_empty("client_signature", kSignature);
}

void take_command(judge::Fields& f, LedgerCommand& c) {
  c.command = f.text("command");
  c.outcome = f.text("outcome");
  c.detail = f.text_or_empty("detail");
  c.withdrawal_id = f.hex_or_empty("withdrawal_id", kId);
  if (c.command == "withdraw") {
    take_request(f, c);
    c.requested_at_us = f.maybe_integer("requested_at_us").value_or(0);
  } else if (c.command == "signed" || c.command == "broadcast") {
    c.txid = f.hex("txid", kTxid);
    if (c.command == "signed") take_signatures(f, c);
  } else if (c.command == "block_connected") {
    c.hash = f.hex("hash", kTxid);
    c.prev = f.hex("prev", kTxid);
    c.height = static_cast<std::uint32_t>(f.count("height"));
    c.txids = scratch::stored(f.hex_list("txids", kTxid));
    f.each("wallet_outputs", [&](judge::Fields& o) {
      c.wallet_outputs.push_back(
          {o.outpoint("outpoint"), o.integer("amount_sat"), o.boolean_or_false("coinbase")});
    });
  } else if (c.command == "block_disconnected") {
    c.hash = f.hex("hash", kTxid);
  } else if (c.command == "checkpoint") {
    if (const scratch::JsonValue* replica = f.raw().find("replica"))
      c.replica = replica->canonical();
    c.index = f.count("index");
    c.digest = f.hex("digest", kDigest);
  } else if (c.command == "genesis") {
    c.signature_form = f.text("signature_form");
    c.wallet_output_key = f.any_hex("wallet_output_key");
    if (const auto depth = f.maybe_integer("settle_depth"))
      c.settle_depth = static_cast<std::uint32_t>(*depth);
    c.withdrawal_fee_sat = f.maybe_integer("withdrawal_fee_sat");
    c.min_amount_sat = f.maybe_integer("min_amount_sat");
    c.max_amount_sat = f.maybe_integer("max_amount_sat");
  } else if (c.command != "end_of_run" && c.command != "archive" && c.command != "recall" &&
             f.good()) {
    f.fail("unknown command '" + c.command.str() + "'");
  }
}

class ReplicaReader {
 public:
  explicit ReplicaReader(Replica& replica) : out_(replica) {}

  void take(judge::Fields& f) {
    const std::string type = f.text("type");
    if (!f.good()) return;
    if (type == "base") return take_base(f);
    if (type == "entry") return take_entry(f);
    if (type == "withdrawal") return take_withdrawal(f);
    if (type == "reservation") {
      return judge::keep(f, out_.reservations,
                  ReservationRow{f.at(), f.outpoint("outpoint"), f.hex("withdrawal_id", kId)});
    }
    if (type == "posting") {
      return judge::keep(f, out_.postings,
                  PostingRow{f.at(), f.count("index"), f.text("debit"), f.text("credit"),
                             f.text("reason"), f.text("reference"), f.integer("amount_sat")});
    }
    if (type == "balance")
      return judge::keep(f, out_.balances,
                         BalanceRow{f.at(), f.text("account"), f.integer("amount_sat")});
    if (type == "journal_head")
      return judge::keep(f, out_.kept_heads, KeptHeadRow{f.at(), read_head(f)});
    if (type == "tables")
      return judge::keep(f, out_.tables,
                         TablesDigest{f.at(), f.count("index"), f.hex("digest", kDigest)});
    if (type == "state") return take_state(f);
    f.fail("unknown type '" + type + "'");
  }

 private:
  void take_entry(judge::Fields& f) {
    LedgerEntry entry;
    entry.at = f.at();
    entry.index = f.count("index");
    entry.commands.reserve(f.length("commands"));
    f.each("commands", [&](judge::Fields& c) {
      LedgerCommand command;
      take_command(c, command);
      entry.commands.push_back(std::move(command));
    });
    if (!f.good()) return;
    entry.canonical = to_hex(crypto::sha256(as_bytes(f.raw().find("commands")->canonical())));
    const std::uint64_t before = out_.base ? out_.base->index : 0;
    const std::uint64_t next = (out_.entries.empty() ? before : out_.entries.back().index) + 1;
    if (entry.index != next) {
      return f.fail("index " + std::to_string(entry.index) + " where " + std::to_string(next) +
                    " was next");
    }
    out_.entries.push_back(std::move(entry));
  }

  void take_base(judge::Fields& f) {
    ReplicaBase base{f.at(), f.count("index"), f.hex("digest", kDigest)};
    if (!f.good()) return;
    if (out_.base || !out_.entries.empty()) return f.fail("a `base` that is not the first line");
    if (base.index == 0) return f.fail("a `base` at index 0");
    out_.base = std::move(base);
  }

  void take_withdrawal(judge::Fields& f) {
    WithdrawalRow row;
    row.at = f.at();
    row.withdrawal_id = f.hex("withdrawal_id", kId);
    take_request(f, row);
    row.state = f.text("state");
    row.txid = f.hex_or_empty("txid", kTxid);
    row.unsigned_tx = f.any_hex_or_empty("unsigned_tx");
    row.signed_tx = f.any_hex_or_empty("signed_tx");
    row.fee_sat = f.maybe_integer("fee_sat").value_or(0);
    row.height = static_cast<std::uint32_t>(
        std::max<std::int64_t>(0, f.maybe_integer("height").value_or(0)));
    judge::keep(f, out_.withdrawals, std::move(row));
  }

  void take_state(judge::Fields& f) {
    LedgerState state{f.at(), f.count("index"), f.hex("digest", kDigest), f.boolean("closed"),
                      f.hex("tip", kTxid), static_cast<std::uint32_t>(f.count("height"))};
    if (!f.good()) return;
    if (out_.state) return f.fail("a second `state`");
    out_.state = std::move(state);
  }

  Replica& out_;
};

class JournalReader {
 public:
  JournalReader(Journal& journal, ShareEpochs& shares, const crypto::SchemeFacts& scheme)
      : out_(journal), shares_(shares), scheme_(scheme) {}

  void take(judge::Fields& f) {
    const std::uint64_t sequence = f.count("sequence");
    const std::string head = f.hex("head", kDigest);
    const std::string kind = f.text("kind");
    if (!f.good()) return;
    if (sequence != out_.length + 1) {
      return f.fail("sequence " + std::to_string(sequence) + " where " +
                    std::to_string(out_.length + 1) + " was next");
    }
    out_.length = sequence;
    if (kind == "provisioned")
      take_provisioned(f);
    else if (kind == "signing_record")
      take_record(f, sequence);
    else if (kind == "reprovisioned")
      take_reprovisioned(f);
    else if (kind == "imported_binding")
      take_imported(f);
    else
      return f.fail("unknown kind '" + kind + "'");
    if (!f.good()) return;
    if (to_hex(head_) != head) {
      return f.fail("head " + head + " is not what the records up to here lead to");
    }
    out_.heads.push_back(head);
  }

 private:
  ProvisionedRecord take_identity(judge::Fields& f) {
    ProvisionedRecord record;
    record.signer = f.text("signer");
    record.cluster_id = f.text("cluster_id");
    record.share_epoch = static_cast<std::uint32_t>(f.count("share_epoch"));
    record.threshold_key = f.hex("threshold_key", kKey);
    if (!f.good()) return record;
    if (record.signer != out_.signer) f.fail("this is the journal of " + record.signer);
    out_.threshold_key = record.threshold_key;
    return record;
  }

  void take_provisioned(judge::Fields& f) {
    const ProvisionedRecord record = take_identity(f);
    if (!f.good()) return;
    head_ = next_head(head_, record);
    shares_.epochs.push_back({out_.length, record.share_epoch});
  }

  void take_reprovisioned(judge::Fields& f) {
    ReprovisionedRecord record;
    record.now = take_identity(f);
    record.group = f.hex("group", kDigest);
    record.previous_epoch = static_cast<std::uint32_t>(f.count("previous_epoch"));
    f.each("sources", [&](judge::Fields& source) {
      ReprovisionedRecord::Source from;
      from.signer = source.text("signer");
      from.share_epoch = static_cast<std::uint32_t>(source.count("share_epoch"));
      from.length = source.count("length");
      from.head = source.hex("head", kDigest);
      record.sources.push_back(std::move(from));
    });
    record.imported = static_cast<std::uint32_t>(f.count("imported"));
    if (!f.good()) return;
    head_ = next_head(head_, record);
    shares_.epochs.push_back({out_.length, record.now.share_epoch});
    shares_.founded = shares_.founded || !record.sources.empty();
  }

  // What others signed: no signature of this signer, so it is chained and no more.
  void take_imported(judge::Fields& f) {
    ImportedRecord record;
    record.withdrawal_id = f.hex("withdrawal_id", kId);
    record.payload_digest = f.hex("payload_digest", kDigest);
    record.txid = f.hex("txid", kTxid);
    f.each("inputs", [&](judge::Fields& input) { record.inputs.push_back(take_input(input)); });
    if (f.good()) head_ = next_head(head_, record);
  }

  static BoundInput take_input(judge::Fields& input) {
    return {input.outpoint("outpoint"), input.integer("amount_sat"), input.any_hex("script")};
  }

  void take_record(judge::Fields& f, std::uint64_t sequence) {
    SigningRecord record;
    record.at = f.at();
    record.sequence = sequence;
    record.session_digest = f.hex("session_digest", kDigest);
    record.nonces = scratch::stored(f.hex_list("nonces", scheme_.recorded_nonce_size()));
    record.withdrawal_id = f.hex("withdrawal_id", kId);
    record.payload_digest = f.hex("payload_digest", kDigest);
    record.txid = f.hex("txid", kTxid);
    f.each("inputs", [&](judge::Fields& input) { record.inputs.push_back(take_input(input)); });
    if (!f.good()) return;
    head_ = next_head(head_, record);
    out_.records.push_back(std::move(record));
  }

  Journal& out_;
  ShareEpochs& shares_;
  const crypto::SchemeFacts& scheme_;
  Hash32 head_{};
};

}  // namespace

void chain(const std::string& run_dir, History& history) {
  history.chain_file = judge::read_records(run_dir, "state/chain.ndjson", "roulette-chain", history,
                                    [&](judge::Fields& fields) { take_block(fields, history); });
  judge::Source& source = history.sources[history.chain_file];
  if (!source.present) return;
  const std::string& end = history.events.chain_end;
  if (history.chain.hashes.empty())
    judge::note_defect(source, 0, "it holds no block");
  else if (end.empty())
    judge::note_defect(source, 0, "the tool's log does not say where the chain ended");
  else if (history.chain.hashes.back() != end)
    judge::note_defect(source, 0,
                "it ends with " + history.chain.hashes.back().str() +
                    ", the node's chain ended with " + end);
}

void transactions(const std::string& run_dir, History& history) {
  history.transactions_file = judge::read_records(
      run_dir, "state/transactions.ndjson", "roulette-transactions", history,
      [&](judge::Fields& f) {
        TransactionRecord record;
        record.at = f.at();
        record.withdrawal_id = f.hex("withdrawal_id", kId);
        record.key = f.text("idempotency_key");
        record.address = f.text("address");
        record.amount_sat = f.integer("amount_sat");
        record.txid = f.hex("txid", kTxid);
        record.hex = f.any_hex("hex");
        f.each("prevouts", [&](judge::Fields& p) {
          record.prevouts.push_back({p.hex("txid", kTxid),
                                     static_cast<std::uint32_t>(p.count("vout")),
                                     p.integer("amount_sat"), p.any_hex("script")});
        });
        if (f.good()) history.transactions.push_back(std::move(record));
      });
}

// A record that both have (same head at its sequence) counts once.
void join(Journal& journal, Journal before, std::int64_t restarted_us) {
  for (SigningRecord& record : before.records) {
    const std::size_t at = record.sequence - 1;
    // Where its chain breaks its heads end; its source is a defect then.
    const auto same = [&](const scratch::Stored<scratch::Text>& heads) {
      return at < heads.size() && at < before.heads.size() && heads[at] == before.heads[at];
    };
    if (!same(journal.heads) &&
        std::none_of(journal.taken.begin(), journal.taken.end(),
                     [&](const Journal::Taken& taken) { return same(taken.heads); }))
      journal.records.push_back(std::move(record));
  }
  journal.length = std::max(journal.length, before.length);
  journal.taken.push_back({before.source, std::move(before.heads), restarted_us});
}

void journal(const std::string& run_dir, std::uint16_t signer, History& history) {
  Journal journal;
  journal.signer = ProcessName{Role::Signer, signer}.text();
  ShareEpochs shares;
  shares.signer = journal.signer;
  JournalReader reader(journal, shares, history.scheme());
  journal.source =
      judge::read_records(run_dir, "state/" + journal.signer + ".ndjson", "roulette-signer-journal",
                   history, [&](judge::Fields& fields) { reader.take(fields); });
  judge::Source& source = history.sources[journal.source];
  if (source.present && journal.threshold_key.empty())
    judge::note_defect(source, 0, "it has no `provisioned` record");
  for (const judge::FaultRecord& fault : history.faults) {
    const bool taken = fault.recover == "wiped" || fault.recover == "rolled-back" ||
                       fault.recover == "renewed";
    if (!taken || fault.victim != journal.signer || !fault.restarted_us) continue;
    Journal before;
    before.signer = journal.signer;
    ShareEpochs lost;
    JournalReader earlier(before, lost, history.scheme());
    before.source = judge::read_records(
        run_dir,
        "state/" + journal.signer + ".before-" + std::to_string(fault.fault_id) + ".ndjson",
        "roulette-signer-journal", history, [&](judge::Fields& fields) { earlier.take(fields); });
    join(journal, std::move(before), *fault.restarted_us);
    if (!lost.epochs.empty()) shares.taken = lost.epochs.back().share_epoch;
  }
  history.journals.push_back(std::move(journal));
  history.shares.push_back(std::move(shares));
}

void replica(const std::string& run_dir, std::uint16_t ledger, History& history) {
  Replica replica;
  replica.name = ProcessName{Role::Ledger, ledger}.text();
  ReplicaReader reader(replica);
  replica.source =
      judge::read_records(run_dir, "state/" + replica.name + ".ndjson", "roulette-ledger", history,
                          [&](judge::Fields& fields) { reader.take(fields); });
  judge::Source& source = history.sources[replica.source];
  if (source.present && !replica.state) judge::note_defect(source, 0, "it has no `state` line");
  history.replicas.push_back(std::move(replica));
}

}  // namespace roulette::chaos::cluster::load
