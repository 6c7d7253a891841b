// See finished_run.h.
#include "finished_run.h"

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "chaos/base/attestation/run_identity.h"
#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/judge/run_journal.h"
#include "common/base/assert.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::judge::test {
namespace {

constexpr char kFile[] = R"(title: a small run
description: Made by hand.
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [0.1, 10],
       provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
extensions:
  - name: quorum-roulette
    version: 1
    seed: 7
    cluster: {signers: 3, threshold: 2, coordinators: 2, ledgers: 2}
    workload: {duration_s: 10, undisturbed_s: 2}
    faults:
      - target: {role: signer, index: [1]}
        trigger: {point: signer.persist.signing_record.after, process: signer-1}
        signal: SIGKILL
      - target: {role: signer, index: [0, 1]}
        trigger: {at_ms: 4000}
        signal: SIGSTOP
        recover: {how: continue, after_ms: 3000}
        over_budget: true
    floor: {settled: 4, kills: 3, points: 2}
)";

// Unix seconds around the wall times of its events.
constexpr RunSpan kSpan{1'700'001'009, 1'700'001'025};

constexpr char kEnvironment[] = R"({
  "cores": 2,
  "fdatasync_p50_us": 200,
  "format": "roulette-environment",
  "kernel": "Linux 6.1",
  "machine": "x86_64",
  "planted_bug": "",
  "programs": {
    "bitcoind": {
      "path": "bitcoind",
      "sha256": null,
      "version": "Bitcoin Core v29"
    },
    "etcd": null,
    "roulette": null,
    "roulette-coordinator": null,
    "roulette-ledger": null,
    "roulette-signer": null
  },
  "scheme": "BIP 340",
  "version": 1
}
)";

void replace(std::string& text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  ROULETTE_ASSERT(at != std::string::npos);
  text.replace(at, from.size(), to);
}

// What Run::make_experiment() and Run::take_journal() plan, as a user writes it.
std::string experiment_file(const experiment::Experiment& plan) {
  std::string text = kFile;
  if (plan.faults[0].recover.how == targets::RecoverHow::RolledBack)
    replace(text, "SIGKILL\n", "SIGKILL\n        recover: {how: rolled-back}\n");
  if (!plan.require.empty()) {
    text += "    require: [";
    for (const std::string& id : plan.require)
      text += id + (id == plan.require.back() ? "]\n" : ", ");
  }
  if (cluster::cluster_plan(plan).scheme != "hsm") return text;
  replace(text, "signers: 3, threshold: 2", "scheme: hsm");
  replace(text, "index: [1]", "index: [0]");
  replace(text, "process: signer-1", "process: signer-0");
  replace(text, "index: [0, 1]", "index: [0]");
  replace(text, "SIGSTOP", "token-refusing");
  replace(text, "kills: 3", "kills: 2");
  return text + "    blast_radius: {signers: 1}\n";
}

}  // namespace

OperatorKey key_of(const std::string& name) {
  return OperatorKey::from_seed(Secret<32>(crypto::sha256(as_bytes(name)))).value();
}

void put(const std::string& folder, const std::string& name, const std::string& text) {
  std::ofstream(folder + "/" + name, std::ios::binary) << text;
}

std::string text_of(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

// What the tool writes when a run has ended.
Finished::Finished(Run made) : run(std::move(made)), folder(run.write()) {
  put(folder, "experiment.yaml", experiment_file(run.experiment));
  put(folder, "environment.json", kEnvironment);
  close();
  sign_as_cluster();
}

void Finished::close() const {
  std::filesystem::remove(folder + "/" + kIdentityFile);  // of the journal before
  const auto journal = run_journal_json(folder, run.experiment, run.facts, kSpan);
  ROULETTE_ASSERT(journal.ok());
  put(folder, "journal.json", *journal);
  const auto verdict = judge_folder(folder);
  if (!verdict) std::fprintf(stderr, "%s\n", verdict.error().message.c_str());
  ROULETTE_ASSERT(verdict.ok());
  put(folder, "verdict.json", verdict_json(*verdict));
}

// The wallet of the hand-made run is one key, so that this is a plain BIP 340 signature.
void Finished::sign_as_cluster() const {
  if (cluster::cluster_plan(run.experiment).scheme == "hsm")
    return;  // a key in a token signs payments only
  const std::string statement = identity_statement(text_of(folder + "/journal.json"),
                                                             text_of(folder + "/verdict.json"));
  const std::string message = identity_message(statement);
  const auto [key, signature] =
      run.sign_as_wallet(crypto::tagged_hash(kRunIdentityTag, as_bytes(message)));
  put(folder, kIdentityFile, identity_envelope(statement, key, signature));
}

Finished::~Finished() {
  std::filesystem::remove_all(folder);
}

}  // namespace roulette::chaos::judge::test
