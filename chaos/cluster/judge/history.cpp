// A run's records together, and the few facts that several checkers need: see history.h.
#include "chaos/cluster/judge/history.h"

#include <algorithm>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/judge/record_reader.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/taproot.h"

namespace roulette::chaos::cluster {
namespace {

void read_tokens(const std::string& run_dir, History& history) {
  const ClusterPlan& plan = history.plan();
  for (std::uint16_t i = 0; plan.faulty_tokens && i < plan.signers; ++i) {
    const std::string name = ProcessName{Role::Signer, i}.text();
    std::vector<TokenAnswer>& answers = history.tokens[name];
    judge::read_records(run_dir, "state/token-" + name + ".ndjson", "roulette-token", history,
                 [&](judge::Fields& fields) {
                   TokenAnswer answer{fields.at(), fields.integer("t_us"), fields.text("answer")};
                   (void)fields.text("call");
                   if (fields.has("signed")) answer.signed_before = fields.text("signed");
                   if (fields.good()) answers.push_back(std::move(answer));
                 });
  }
}

}  // namespace

const ChainTx* Chain::find(scratch::Text txid) const {
  const auto found = by_txid.find(txid);
  return found == by_txid.end() ? nullptr : &txs[found->second];
}

const ChainOutput* Chain::output(scratch::Text txid, std::uint32_t vout) const {
  const ChainTx* tx = find(txid);
  return tx != nullptr && vout < tx->outputs.size() ? &tx->outputs[vout] : nullptr;
}

const crypto::SchemeFacts& History::scheme() const {
  return facts_of(cluster_plan(experiment));
}

bool History::lasting_quorum_loss() const {
  std::size_t declared = 0;
  std::set<std::string> gone = lost();
  // One whose journal was taken is quarantined until somebody provisions it, which no run does.
  for (const judge::FaultRecord& fault : faults) {
    if (fault.fired && fault.role == "signer" &&
        (fault.recover == "wiped" || fault.recover == "rolled-back"))
      gone.insert(fault.victim);
  }
  for (const std::string& name : gone) declared += name.starts_with("signer-") ? 1 : 0;
  return declared + cluster_plan(experiment).threshold > cluster_plan(experiment).signers;
}

const Replica* History::reference() const {
  const Replica* borrowing = nullptr;
  for (const Replica& replica : replicas) {
    if (!source(replica.source).complete() || !replica.closed()) continue;
    if (!replica.base) return &replica;
    if (borrowing == nullptr) borrowing = &replica;
  }
  return borrowing;
}

std::uint32_t History::settle_depth() const {
  for (const Replica& replica : replicas) {
    for (const LedgerEntry& entry : replica.entries) {
      for (const LedgerCommand& command : entry.commands) {
        if (command.command == "genesis" && command.settle_depth)
          return std::max(*command.settle_depth, 1u);
      }
      break;  // Genesis is the first entry of every log
    }
  }
  return kSettleDepth;
}

std::optional<crypto::WalletKey> History::wallet_key() const {
  std::string key;
  for (const Journal& journal : journals) {
    if (journal.threshold_key.empty()) continue;
    if (!key.empty() && key != journal.threshold_key) return std::nullopt;
    key = journal.threshold_key;
  }
  const auto parsed = array_from_hex<33>(key);
  if (!parsed) return std::nullopt;
  if (scheme().signatures == crypto::SignatureForm::Ecdsa) return *parsed;
  const Result<crypto::TaprootOutput> output = crypto::output_key(crypto::xonly(*parsed));
  if (!output) return std::nullopt;
  return output->key;
}

std::optional<Bytes> History::wallet_script() const {
  const auto key = wallet_key();
  if (!key) return std::nullopt;
  Bytes script = bitcoin::wallet_script(scheme().signatures, *key);
  return script.empty() ? std::nullopt : std::optional(std::move(script));
}

void load::client(const std::string& run_dir, History& history) {
  std::set<std::string> coordinators;
  for (std::uint16_t i = 0; i < history.plan().coordinators; ++i)
    coordinators.insert(ProcessName{Role::Coordinator, i}.text());
  history.clients_sign = history.plan().client_signatures;
  judge::read_client(run_dir, coordinators, history);
}

void load::all(const std::string& run_dir, History& history) {
  const ClusterPlan& plan = history.plan();
  client(run_dir, history);
  judge::read_faults(run_dir, history);
  read_tokens(run_dir, history);
  events(run_dir, history);
  chain(run_dir, history);
  transactions(run_dir, history);
  for (std::uint16_t i = 0; i < plan.signers; ++i) journal(run_dir, i, history);
  for (std::uint16_t i = 0; i < plan.ledgers; ++i) replica(run_dir, i, history);
  replicas_from_the_beginning(history);
}

Result<History> load_history(const std::string& run_dir,
                             const experiment::Experiment& experiment) try {
  if (const Status folder = judge::check_folder(run_dir); !folder) return folder.error();
  History history;
  history.experiment = experiment;
  load::all(run_dir, history);
  return history;
} catch (const scratch::NoSpace& error) {
  return Error{ErrorKind::Io, error.what()};
}

}  // namespace roulette::chaos::cluster
