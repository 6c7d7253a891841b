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

signer::SignerConfig SignerHost::config(const SignerSeat& seat) const {
  const Wallet& wallet = wallets_.of(seat.share_epoch);
  return {SignerId(seat.name.index),
          kClusterId,
          seat.share_epoch,
          wallet.group,
          wallet.shares[seat.name.index],
          signing_policy(wallet.script),
          true};
}

// Restoring is places of its own: a process may die before it ever says a word.
void SignerHost::start(SignerSeat& seat) {
  const auto nothing = [] {};
  if (!processes_.at_place(seat, "restore", "journal_opened", nothing)) {
    return probes_.hit(Probe::KillInRestore);
  }
  auto configured = config(seat);
  configured.clients = clients_;
  if (scheme_.facts().interactive) {
    const auto lie = [this, name = seat.name]() -> std::optional<SignerLie> {
      const Window* lying = windows_.find(FaultKind::BadSigner, name);
      if (lying == nullptr) return std::nullopt;
      return static_cast<SignerLie>(lying->fault.amount % kSignerLies);
    };
    configured.share =
        simulated_dkls_share(configured.share, options_.seed % kRealSetupsEvery == 0, lie);
  }
  if (seat.token) {
    seat.token->missed = seat.token->away;  // a start tries it
    configured.share = std::make_shared<TokenShare>(configured.share, seat.token);
  }
  auto restored = signer::Signer::restore(std::move(configured), seat.boot, seat.durable);
  ROULETTE_ASSERT(restored.ok());
  seat.machine.emplace(std::move(restored).value());
  seat.quarantined = false;
  seat.checked = false;
  if (!processes_.at_place(seat, "restore", "journal_replayed", nothing)) {
    return probes_.hit(Probe::KillInRestore);
  }
  processes_.step(seat, signer::Event{signer::Started{}});
}

void SignerHost::execute(SignerSeat& seat, signer::Effect& effect) {
  struct Visit {
    SignerHost& host;
    SignerSeat& seat;
    // The order only: its record becomes durable with the next group commit, another place.
    void operator()(const signer::Persist& order) const {
      host.processes_.at_place(seat, "order", signer::record_name(order.record.body),
                               [this, &order] { host.persist(seat, order.record); });
    }
    void operator()(signer::Send& order) const {
      host.processes_.at_place(seat, "send", wire::message_name(order.message),
                               [this, &order] { host.send(seat, order); });
    }
    void operator()(const signer::CloseConnection& order) const {
      host.processes_.at_place(seat, "close", "connection",
                               [this, &order] { host.close(seat, order); });
    }
    void operator()(const signer::StandingChanged& order) const {
      seat.checked = true;
      if (!wire::quarantines(order.standing)) return;  // every start, and nothing to see
      const char* standing = wire::standing_name(order.standing);
      host.processes_.at_place(seat, "record", standing,
                               [this, standing] { host.quarantine(seat, standing); });
    }
    void operator()(const signer::Fact& fact) const { host.witness_.recorded(seat, fact); }
    void operator()(const signer::Drained&) const { host.processes_.drained(seat); }
  };
  std::visit(Visit{*this, seat}, effect);
}

// A share whose record was durable and that nobody got: the session is dead, its nonce spent.
void SignerHost::died(SignerSeat& seat) {
  const auto* last = seat.durable.empty()
                         ? nullptr
                         : std::get_if<signer::SigningRecord>(&seat.durable.back().body);
  if (last != nullptr && !seat.released.contains(last->session_digest))
    probes_.hit(Probe::ShareDurableNotSentKilled);
  seat.waiting.clear();
  seat.committing = false;
}

// ---- effects ----

void SignerHost::persist(SignerSeat& seat, const signer::Record& record) {
  seat.waiting.push_back(record);
  if (seat.quarantined && std::holds_alternative<signer::SigningRecord>(record.body))
    incidents_.push_back(seat.name.text() + " signs though it is quarantined");
  liars_.hurry(seat, record);
  if (!std::exchange(seat.committing, true)) {
    agenda_.after(draw(options_.disk), [this, s = &seat, life = seat.life] {
      if (s->life != life) return;
      processes_.when_running(*s, [this, s] { commit(*s); });
    });
  }
  if (!plants_.lying_disks.contains(seat.name.index)) return;
  agenda_.after({}, [this, s = &seat, life = seat.life, sequence = record.sequence] {
    if (s->life == life) processes_.step(*s, signer::Event{signer::RecordDurable{sequence}});
  });
}

void SignerHost::send(SignerSeat& seat, signer::Send& order) {
  if (const auto* share = std::get_if<wire::SignResponse>(&order.message)) {
    seat.released.insert(share->session_digest);
    if (signer::founding_of(seat.durable) != nullptr) probes_.hit(Probe::ProvisionedAgainSigns);
  }
  if (const auto* no = std::get_if<wire::SignRefusal>(&order.message)) {
    if (no->reason == wire::RefusalReason::WrongGroup) probes_.hit(Probe::OldEpochRefused);
    if (no->reason == wire::RefusalReason::Unrequested) probes_.hit(Probe::UnrequestedRefused);
    witness_.refused(Role::Signer, wire::refusal_name(no->reason), no->detail);
  }
  network_.send(seat, order.connection, std::move(order.message));
}

void SignerHost::close(SignerSeat& seat, const signer::CloseConnection& order) {
  witness_.refused(Role::Signer, "closed", order.reason);
  const Window* lying = windows_.find(FaultKind::BadCoordinator);
  const bool drowned =
      lying != nullptr && static_cast<CoordinatorLie>(lying->fault.amount) == CoordinatorLie::Drown;
  if (drowned) return network_.hang_up(seat, order.connection);
  incidents_.push_back(seat.name.text() + " closed a connection: " + order.reason);
}

void SignerHost::quarantine(SignerSeat& seat, const char* standing) {
  seat.quarantined = true;
  if (!seat.taken.empty() || plants_.lying_disks.contains(seat.name.index)) return;
  incidents_.push_back(seat.name.text() + ", which lost nothing, was quarantined: " + standing);
}

// ---- the disk ----

// Places: before BEGIN, and after COMMIT returned with nothing stepped yet.
void SignerHost::commit(SignerSeat& seat) {
  const std::uint64_t life = seat.life;
  const char* subject = signer::record_name(seat.waiting.front().body);
  const auto commit_now = [this, &seat] {
    seat.committing = false;
    if (windows_.find(FaultKind::FullDisk, seat.name) == nullptr) return write(seat);
    ++counts_.failed_commits;
    processes_.die(seat, milliseconds(50));
  };
  if (!processes_.at_place(seat, "persist", subject, commit_now) || seat.life != life || !seat.up)
    return;
  processes_.step(seat, signer::Event{signer::RecordDurable{seat.durable.back().sequence}});
}

void SignerHost::write(SignerSeat& seat) {
  for (signer::Record& record : std::exchange(seat.waiting, {})) {
    witness_.became_durable(seat, record);
    seat.durable.push_back(std::move(record));
  }
}

Hash32 SignerHost::replayed_digest(const SignerSeat& seat) const {
  std::vector<signer::Record> all = seat.durable;
  all.insert(all.end(), seat.waiting.begin(), seat.waiting.end());
  const auto restored = signer::Signer::restore(config(seat), seat.boot, all);
  return restored ? restored->durable_state_digest() : Hash32{};
}

}  // namespace roulette::chaos::cluster::sim
