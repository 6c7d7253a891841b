// See live_signer.h. Order of a batch: frames are stepped -> Persist effects are collected, ungated
// sends leave -> one transaction -> RecordDurable is stepped -> the sends that waited leave.
//
// Invariant: uncommitted_ is empty whenever the loop waits.
#include "signer/app/live_signer.h"

#include <utility>

#include "common/base/assert.h"
#include "common/runtime/clients_file.h"
#include "signer/app/journal_records.h"
#include "signer/core/limits.h"

namespace roulette::signer {
namespace {

using runtime::EventFields;
using runtime::PointEffect;
using runtime::PointWhen;

constexpr char kKeyUnavailable[] = "key-unavailable";

}  // namespace

LiveSigner::LiveSigner(runtime::DaemonProcess& process, const Settings& settings, KeyProbe probe)
    : MachineHost(process, settings),
      settings_(settings),
      metrics_(process.metrics),
      key_timer_(process.loop, [this] { look_at_key(); }),
      probe_(std::move(probe)) {}

// ---- start ----

Status LiveSigner::start(SignerConfig config) {
  if (probe_) key_ = config.share;
  runtime::show_listed_clients(metrics_.registry(), config.clients);
  if (auto opened = open_journal(std::move(config)); !opened) return opened;
  if (auto opened = open_links(); !opened) return opened;
  // It serves when a coordinator has said what the ledger keeps of this journal.
  standing_ = wire::standing_name(wire::JournalStanding::Unchecked);
  process_.loop.post([this] {
    step(Started{});
    look_at_key();
  });
  return {};
}

Status LiveSigner::open_journal(SignerConfig config) {
  announce(PointEffect::Restore, "journal_opened", PointWhen::Before);
  auto journal = runtime::Journal::open({.path = settings_.journal_file(),
                                         .format = kJournalFormat,
                                         .commit_delay = settings_.commit_delay,
                                         .points = &process_.points(),
                                         .metrics = &metrics_.registry()});
  if (!journal) return journal.error();
  journal_ = std::move(journal).value();
  Hash32 head{};
  const Status last = read_records(*journal_, journal_->length(), [&head](const Record& record) {
    head = record.head;
    return Status{};
  });
  if (!last) return last.error().with_context(settings_.journal_file().string());
  log().write("journal_opened",
              EventFields().add("length", journal_->length()).add_hex("head", head));
  announce(PointEffect::Restore, "journal_opened", PointWhen::After);
  announce(PointEffect::Restore, "journal_replayed", PointWhen::Before);
  auto machine = Signer::restore_streamed(
      std::move(config), process_.boot,
      [this](const Signer::TakeRecord& take) { return read_records(*journal_, 1, take); });
  if (!machine) return machine.error().with_context(settings_.journal_file().string());
  machine_ = std::make_unique<Signer>(std::move(machine).value());
  announce(PointEffect::Restore, "journal_replayed", PointWhen::After);
  return {};
}

void LiveSigner::tell_readiness() {
  std::string why = standing_;
  if (why.empty() && key_ && !key_->unavailable().empty()) why = kKeyUnavailable;
  if (draining()) why = "draining";
  if (why == why_not_ready()) return;
  if (why == kKeyUnavailable) metrics_.key_lost();
  show_readiness(why);
}

// A token that went away is noticed whether or not anybody wants a signature, and so is its return.
void LiveSigner::look_at_key() {
  if (!probe_) return;
  (void)probe_();
  key_timer_.arm(now() + limits::kKeyProbe);
}

// ---- the machine ----

void LiveSigner::hear(wire::HostEvent event) {
  if (const auto* lost = std::get_if<PeerLost>(&event)) asked_.erase(lost->connection);
  const auto* received = std::get_if<MessageReceived>(&event);
  if (received != nullptr && std::holds_alternative<wire::SignRequest>(received->message))
    asked_[received->connection].push_back(now());
  MachineHost::hear(std::move(event));
}

void LiveSigner::perform(const Persist& effect) {
  uncommitted_.push_back(to_journal(effect.record));
  last_uncommitted_ = effect.record.sequence;
}

void LiveSigner::perform(const Send& effect) {
  const ProcessName* coordinator = peer(effect.connection);
  if (coordinator == nullptr) return;
  log_answer(*coordinator, effect);
  const bool answers = std::holds_alternative<wire::SignResponse>(effect.message) ||
                       std::holds_alternative<wire::SignRefusal>(effect.message);
  if (std::deque<Instant>& asked = asked_[effect.connection]; answers && !asked.empty()) {
    metrics_.answered(now() - asked.front());
    asked.pop_front();
  }
  // The first status tells the cluster that this start exists, with its new nonce epoch.
  if (std::holds_alternative<wire::SignerStatus>(effect.message)) begin_announcement();
  send(effect.connection, effect.message, wire::message_name(effect.message));
}

void LiveSigner::log_answer(const ProcessName& coordinator, const Send& effect) {
  if (const auto* refusal = std::get_if<wire::SignRefusal>(&effect.message)) {
    log().write("refused", EventFields()
                               .add("coordinator", coordinator.text())
                               .add_hex("session_digest", refusal->session_digest)
                               .add("reason", wire::refusal_name(refusal->reason))
                               .add("detail", refusal->detail));
    return;
  }
  const auto* response = std::get_if<wire::SignResponse>(&effect.message);
  if (response == nullptr) return;
  ROULETTE_ASSERT(effect.release.has_value());
  log().write("share_released", EventFields()
                                    .add("coordinator", coordinator.text())
                                    .add_hex("session_digest", response->session_digest)
                                    .add_hex("withdrawal_id", effect.release->withdrawal_id.value())
                                    .add("txid", bitcoin::txid_to_hex(effect.release->txid))
                                    .add_hex_list("nonces", effect.release->nonces)
                                    .add_hex_list("shares", response->shares)
                                    .add("journal_length", response->journal_length)
                                    .add("retry", effect.release->retry));
}

void LiveSigner::perform(const CloseConnection& effect) {
  close(effect.connection, "closed_by_signer", effect.reason);
}

void LiveSigner::perform(const StandingChanged& effect) {
  const std::string standing = wire::standing_name(effect.standing);
  log().write("journal_checked",
              EventFields()
                  .add("standing", standing)
                  .add("coordinator", ProcessName{Role::Coordinator, effect.by.value()}.text())
                  .add("kept_share_epoch", effect.kept.share_epoch)
                  .add("kept_length", effect.kept.length)
                  .add_hex("kept_head", effect.kept.head)
                  .add("length", machine_->gauges().journal_length));
  const bool quarantined = wire::quarantines(effect.standing);
  if (quarantined) process_.say("quarantined: " + standing);
  standing_ = quarantined ? standing : "";
  tell_readiness();
}

void LiveSigner::perform(const Fact& effect) {
  const auto name = [](SignerId id) { return ProcessName{Role::Signer, id.value()}.text(); };
  EventFields fields;
  if (const auto* started = std::get_if<SetupStarted>(&effect)) {
    metrics_.setup_started(name(started->peer));
    log().write("setup_started",
                fields.add("peer", name(started->peer)).add_hex("attempt", started->attempt));
  } else if (const auto* made = std::get_if<SeedsMade>(&effect)) {
    log().write("seeds_made", fields.add("peer", name(made->peer)).add_hex("seed", made->seed_id));
  } else if (const auto* round = std::get_if<RoundComputed>(&effect)) {
    fields.add_hex("session_digest", round->session_digest)
        .add("round", std::uint64_t{round->round})
        .add_hex_list("seeds", round->seed_ids);
    if (round->round == 2)
      fields.add_hex("session_id", round->session_id).add_hex_list("nonces", round->nonce_points);
    log().write("round_computed", fields);
  } else {
    const auto& failed = std::get<CheckFailed>(effect);
    metrics_.check_failed(std::string(failed.check));
    fields.add("check", failed.check).add("peer", failed.peer ? name(*failed.peer) : "");
    if (failed.session_digest) fields.add_hex("session_digest", *failed.session_digest);
    log().write("check_failed", fields.add_hex_list("seeds", failed.seed_ids));
  }
}

void LiveSigner::end_batch() {
  metrics_.observe_peaks(machine_->gauges());
  while (!uncommitted_.empty()) {
    const auto batch = std::exchange(uncommitted_, {});
    const std::uint64_t last = last_uncommitted_;
    if (auto written = journal_->append(batch); !written)
      disk_failed("the journal cannot be written", written.error());
    step(RecordDurable{last});
  }
  tell_readiness();  // a token may have refused meanwhile
}

// ---- to be looked at ----

std::string LiveSigner::figures() {
  std::size_t asked = 0;
  for (const auto& [connection, requests] : asked_) asked += requests.size();
  const bool key = !key_ || key_->unavailable().empty();
  return metrics_.text(machine_->gauges(), asked, key, why_not_ready().empty());
}

void LiveSigner::add_state(EventFields& fields) const {
  fields.add("memory_locked", process_.hygiene.memory_locked);
}

}  // namespace roulette::signer
