// See cluster_metrics.h.
#include "chaos/cluster/comparison/cluster_metrics.h"

#include <filesystem>
#include <set>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/timelines.h"
#include "chaos/cluster/plan/process_role.h"

namespace roulette::chaos::cluster {
namespace {

void measure_outages(const History& history, engine::RunFigures& out) {
  const auto name_of = [](const judge::FaultRecord& one) { return one.role + " " + one.recover; };
  engine::note_outages(history, signing_outages(history), {}, name_of, out);
}

void measure_txids(const History& history, engine::RunFigures& out) {
  std::set<std::string> paid;
  const auto by_key = payments_by_key(history);
  for (const auto& [key, payments] : by_key.in_any_order()) {
    for (const Payment& payment : payments) {
      if (payment.depth >= history.settle_depth())
        paid.insert(history.chain.txs.at(payment.tx).txid);
    }
  }
  out.txids.assign(paid.begin(), paid.end());
}

bool signs_or_coordinates(const std::string& name) {
  return has_role(name, Role::Signer) || has_role(name, Role::Coordinator);
}

void measure_cpu(const History& history, engine::RunFigures& out) {
  std::uint64_t spent_us = 0, exits = 0;
  for (const judge::Exited& e : history.events.exited) {
    if (!signs_or_coordinates(e.name)) continue;
    ++exits;
    if (!e.cpu_us) {
      out.no_cpu = "the exit record of " + e.name + " does not contain its CPU time";
      return;
    }
    spent_us += *e.cpu_us;
  }
  std::uint64_t begun = 0;
  for (const judge::ProcessSpawned& e : history.events.spawned)
    begun += signs_or_coordinates(e.name) ? 1 : 0;
  if (begun != exits)
    out.no_cpu = std::to_string(begun) + " process starts were recorded, but " +
                 std::to_string(exits) + " exits";
  else if (out.signatures == 0)
    out.no_cpu = "nothing was signed";
  else
    out.cpu_us_per_signature = static_cast<double>(spent_us) / static_cast<double>(out.signatures);
}

// Between signers and coordinators, each frame counted where it arrived: by the signer what a
// coordinator sent it, by the coordinator what a signer sent it.
void measure_traffic(const History& history, engine::RunFigures& out) {
  std::set<std::string> wanted, reported;
  for (const judge::ProcessSpawned& e : history.events.spawned) {
    if (signs_or_coordinates(e.name)) wanted.insert(e.name);
  }
  std::uint64_t messages = 0, bytes = 0;
  for (const judge::Traffic& e : history.events.traffic) {
    const bool to_signer = has_role(e.name, Role::Signer) && e.peer == "coordinator";
    const bool to_coordinator = has_role(e.name, Role::Coordinator) && e.peer == "signer";
    if (!to_signer && !to_coordinator) continue;
    reported.insert(e.name);
    messages += e.messages;
    bytes += e.bytes;
  }
  for (const std::string& name : wanted) {
    if (reported.contains(name)) continue;
    out.no_traffic = "the records do not show what " + name + " received";
    return;
  }
  if (wanted.empty()) {
    out.no_traffic = "no signer and no coordinator ran";
    return;
  }
  out.messages = messages;
  out.bytes = bytes;
}

}  // namespace

void measure_metrics(const History& history, std::uint32_t late_ms, engine::RunFigures& out) {
  for (const judge::Wait& wait :
       judge::payment_waits(history, progress_until(history, first_signed(history))))
    out.late += !wait.unanswered && wait.ms() > late_ms ? 1 : 0;
  for (const TransactionRecord& tx : history.transactions) out.signatures += tx.prevouts.size();
  measure_outages(history, out);
  measure_txids(history, out);
  measure_cpu(history, out);
  measure_traffic(history, out);
}

std::string token_caveat(const std::string& module_path) {
  const std::string file = std::filesystem::path(module_path).filename().string();
  return "its key is in " + (file.find("softhsm") != std::string::npos ? "SoftHSM" : file) +
         ", a program on this machine that is reached over loopback; a hardware device would have "
         "a different latency";
}

}  // namespace roulette::chaos::cluster
