// Signers' effects, and what their disks take: see world_signers.h.
#include "chaos/cluster/sim/world_signers.h"

#include "chaos/cluster/sim/quick_seeds.h"
#include "chaos/cluster/sim/world_adversaries.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"
#include "common/base/assert.h"
#include "signer/core/founding.h"

namespace roulette::chaos::cluster::sim {

signer::Policy signing_policy(const Bytes& wallet_script) {
  return {wallet_script, 20'000, 100, 10'000'000};
}

signer::SignerConfig SignerHost::config(const SimSigner& process) const {
  const Wallet& wallet = wallets_.of(process.share_epoch);
  return {SignerId(process.name.index),
          kClusterId,
          process.share_epoch,
          wallet.group,
          wallet.shares[process.name.index],
          signing_policy(wallet.script),
          true};
}

// Restoring is places of its own: a process may die before it ever says a word.
void SignerHost::start(SimSigner& process) {
  const auto nothing = [] {};
  if (!processes_.at_place(process, "restore", "journal_opened", nothing)) {
    return probes_.hit(Probe::KillInRestore);
  }
  auto configured = config(process);
  configured.clients = clients_;
  if (scheme_.facts().interactive) {
    const auto lie = [this, name = process.name]() -> std::optional<SignerLie> {
      const Window* lying = windows_.find(FaultKind::BadSigner, name);
      if (lying == nullptr) return std::nullopt;
      return static_cast<SignerLie>(lying->fault.amount % kSignerLies);
    };
    configured.share =
        simulated_dkls_share(configured.share, options_.seed % kRealSetupsEvery == 0, lie);
  }
  if (process.token) {
    process.token->missed = process.token->away;  // a start tries it
    configured.share = std::make_shared<TokenShare>(configured.share, process.token);
  }
  auto restored = signer::Signer::restore(std::move(configured), process.boot, process.durable);
  ROULETTE_ASSERT(restored.ok());
  process.machine.emplace(std::move(restored).value());
  process.quarantined = false;
  process.checked = false;
  if (!processes_.at_place(process, "restore", "journal_replayed", nothing)) {
    return probes_.hit(Probe::KillInRestore);
  }
  processes_.step(process, signer::Event{signer::Started{}});
}

void SignerHost::execute(SimSigner& process, signer::Effect& effect) {
  struct Visit {
    SignerHost& host;
    SimSigner& process;
    // The order only: its record becomes durable with the next group commit, another place.
    void operator()(const signer::Persist& order) const {
      host.processes_.at_place(process, "order", signer::record_name(order.record.body),
                               [this, &order] { host.persist(process, order.record); });
    }
    void operator()(signer::Send& order) const {
      host.processes_.at_place(process, "send", wire::message_name(order.message),
                               [this, &order] { host.send(process, order); });
    }
    void operator()(const signer::CloseConnection& order) const {
      host.processes_.at_place(process, "close", "connection",
                               [this, &order] { host.close(process, order); });
    }
    void operator()(const signer::StandingChanged& order) const {
      process.checked = true;
      if (!wire::quarantines(order.standing)) return;  // every start, and nothing to see
      const char* journal_state = wire::standing_name(order.standing);
      host.processes_.at_place(process, "record", journal_state,
                               [this, journal_state] { host.quarantine(process, journal_state); });
    }
    void operator()(const signer::Fact& fact) const { host.witness_.recorded(process, fact); }
    void operator()(const signer::Drained&) const { host.processes_.drained(process); }
  };
  std::visit(Visit{*this, process}, effect);
}

// A share whose record was durable and that nobody got: the session is dead, its nonce spent.
void SignerHost::died(SimSigner& process) {
  const auto* last = process.durable.empty()
                         ? nullptr
                         : std::get_if<signer::SigningRecord>(&process.durable.back().body);
  if (last != nullptr && !process.released.contains(last->session_digest))
    probes_.hit(Probe::ShareDurableNotSentKilled);
  process.waiting.clear();
  process.committing = false;
}

// ---- effects ----

void SignerHost::persist(SimSigner& process, const signer::Record& record) {
  process.waiting.push_back(record);
  if (process.quarantined && std::holds_alternative<signer::SigningRecord>(record.body))
    incidents_.push_back(process.name.text() + " signs though it is quarantined");
  byzantine_.hurry(process, record);
  if (!std::exchange(process.committing, true)) {
    agenda_.after(draw(options_.disk), [this, s = &process, incarnation = process.incarnation] {
      if (s->incarnation != incarnation) return;
      processes_.when_running(*s, [this, s] { commit(*s); });
    });
  }
  if (!plants_.lying_disks.contains(process.name.index)) return;
  agenda_.after(
      {}, [this, s = &process, incarnation = process.incarnation, sequence = record.sequence] {
        if (s->incarnation == incarnation)
          processes_.step(*s, signer::Event{signer::RecordDurable{sequence}});
      });
}

void SignerHost::send(SimSigner& process, signer::Send& order) {
  if (const auto* share = std::get_if<wire::SignResponse>(&order.message)) {
    process.released.insert(share->session_digest);
    if (signer::founding_of(process.durable) != nullptr) probes_.hit(Probe::ProvisionedAgainSigns);
  }
  if (const auto* no = std::get_if<wire::SignRefusal>(&order.message)) {
    if (no->reason == wire::RefusalReason::WrongGroup) probes_.hit(Probe::OldEpochRefused);
    if (no->reason == wire::RefusalReason::Unrequested) probes_.hit(Probe::UnrequestedRefused);
    witness_.refused(Role::Signer, wire::refusal_name(no->reason), no->detail);
  }
  network_.send(process, order.connection, std::move(order.message));
}

void SignerHost::close(SimSigner& process, const signer::CloseConnection& order) {
  witness_.refused(Role::Signer, "closed", order.reason);
  const Window* lying = windows_.find(FaultKind::BadCoordinator);
  const bool drowned =
      lying != nullptr && static_cast<CoordinatorLie>(lying->fault.amount) == CoordinatorLie::Drown;
  if (drowned) return network_.hang_up(process, order.connection);
  incidents_.push_back(process.name.text() + " closed a connection: " + order.reason);
}

void SignerHost::quarantine(SimSigner& process, const char* journal_state) {
  process.quarantined = true;
  if (!process.taken.empty() || plants_.lying_disks.contains(process.name.index)) return;
  incidents_.push_back(process.name.text() +
                       ", which lost nothing, was quarantined: " + journal_state);
}

// ---- the disk ----

// Places: before BEGIN, and after COMMIT returned with nothing stepped yet.
void SignerHost::commit(SimSigner& process) {
  const std::uint64_t incarnation = process.incarnation;
  const char* subject = signer::record_name(process.waiting.front().body);
  const auto commit_now = [this, &process] {
    process.committing = false;
    if (windows_.find(FaultKind::FullDisk, process.name) == nullptr) return write(process);
    ++counts_.failed_commits;
    processes_.die(process, milliseconds(50));
  };
  if (!processes_.at_place(process, "persist", subject, commit_now) ||
      process.incarnation != incarnation || !process.up)
    return;
  processes_.step(process, signer::Event{signer::RecordDurable{process.durable.back().sequence}});
}

void SignerHost::write(SimSigner& process) {
  for (signer::Record& record : std::exchange(process.waiting, {})) {
    witness_.became_durable(process, record);
    process.durable.push_back(std::move(record));
  }
}

Hash32 SignerHost::replayed_digest(const SimSigner& process) const {
  std::vector<signer::Record> all = process.durable;
  all.insert(all.end(), process.waiting.begin(), process.waiting.end());
  const auto restored = signer::Signer::restore(config(process), process.boot, all);
  return restored ? restored->durable_state_digest() : Hash32{};
}

}  // namespace roulette::chaos::cluster::sim
