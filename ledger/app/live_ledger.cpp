// See live_ledger.h. Entries go into the tables kTablesDelay later, all that were applied until
// then in one transaction. Answers do not wait for the tables: what they say is durable in the log.
#include "ledger/app/live_ledger.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/runtime/clients_file.h"
#include "common/runtime/tls_client.h"
#include "ledger/core/limits.h"
#include "ledger/log/etcd_log.h"
#include "ledger/log/sqlite_log.h"

namespace roulette::ledger {
namespace {

using runtime::EventFields;
using runtime::PointEffect;
using runtime::PointWhen;

// A withdrawal's row is written once for all its states within this time.
constexpr Duration kTablesDelay = milliseconds(250);
constexpr std::size_t kMostUnwritten = 256;  // entries
constexpr std::string_view kBatch = "command_batch";

// The kill points' subject of a message; none for what is sent all the time without a consequence.
std::string_view subject_of(const wire::Message& message) {
  if (std::holds_alternative<wire::LedgerHeartbeat>(message)) return {};
  return wire::message_name(message);
}

}  // namespace

LiveLedger::LiveLedger(runtime::DaemonProcess& process, const Settings& settings)
    : MachineHost(process, settings),
      settings_(settings),
      metrics_(process.metrics),
      tables_timer_(process.loop, [this] { write_tables(false); }) {}

// ---- start ----

Status LiveLedger::start() {
  announce(PointEffect::Restore, "log_opened", PointWhen::Before);
  if (auto opened = open_tables(); !opened) return opened;
  if (auto opened = open_links(); !opened) return opened;
  process_.points().on_command([this](std::string_view word) {
    if (word != "end_of_run") return false;
    process_.loop.post([this] { step(EndOfRunRequested{}); });
    return true;
  });
  return open_log();
}

Status LiveLedger::open_tables() {
  auto opened = Tables::open(settings_.tables_file(), settings_.cluster_id);
  if (!opened) return opened.error();
  tables_ = std::make_unique<Tables>(std::move(opened).value());
  tables_->delay_commits(settings_.commit_delay);
  const auto digest = tables_->last_digest();
  if (!digest) return digest.error();
  LedgerConfig config;
  config.id = LedgerId(settings_.name.index);
  config.replicas = settings_.replicas;
  config.boot = process_.boot;
  config.round_trip = settings_.round_trip;
  config.genesis = settings_.genesis;
  config.checkpoint_interval = limits::kCheckpointInterval;
  config.snapshot_interval = settings_.snapshot_interval;
  if (settings_.archive_after_blocks)
    config.archive = wire::Archive{*settings_.archive_after_blocks};
  auto clients = runtime::configured_clients(settings_.clients, settings_.cluster_id);
  if (!clients) return clients.error();
  runtime::show_listed_clients(metrics_.registry(), *clients);
  config.clients = std::move(clients).value();
  machine_ = std::make_unique<Ledger>(std::move(config));
  Started started;
  if (digest.value()) {
    auto earlier = tables_->digests();
    if (!earlier) return earlier.error();
    started.tables = LoadedTables{digest.value()->index, digest.value()->digest,
                                  std::move(earlier).value(), tables_->index()};
  }
  process_.loop.post([this, started] { step(started); });
  return {};
}

Result<std::unique_ptr<ReplicatedLog>> LiveLedger::make_log() {
  if (settings_.sqlite_log) {
    auto log = SqliteLog::open(
        process_.loop, {settings_.log_file(), settings_.cluster_id, [this](const Error& error) {
                          disk_failed("the log cannot be written or read", error);
                        }});
    if (!log) return log.error();
    return std::unique_ptr<ReplicatedLog>(std::move(log).value());
  }
  return make_etcd_log();
}

Result<std::unique_ptr<ReplicatedLog>> LiveLedger::make_etcd_log() {
  EtcdLog::Options options;
  options.cluster = settings_.cluster_id;
  const std::size_t members = settings_.etcd.size();
  for (std::size_t i = 0; i < members; ++i) {
    // Each replica begins with another member, so that one dead member does not stop all at once.
    const runtime::HttpUrl& url = settings_.etcd[(settings_.name.index + i) % members];
    const auto address = runtime::resolve_ipv4(url.host);
    // The name service may not be up yet.
    if (!address)
      return Error{ErrorKind::Network, "etcd " + url.text() + ": " + address.error().message};
    options.members.push_back({*address, url.port, url.host});
  }
  if (settings_.etcd.front().tls) {
    auto tls = runtime::TlsClientContext::load(
        {settings_.etcd_ca, settings_.etcd_certificate, settings_.etcd_key});
    if (!tls) return tls.error();
    options.tls = std::move(tls).value();
  }
  options.own = settings_.own_etcd;
  options.round_trip = settings_.round_trip;
  options.on_trouble = [this](const std::string& what) { process_.say(what); };
  options.on_warning = [this](const std::string& what) { process_.say("warning: " + what); };
  return std::unique_ptr<ReplicatedLog>(
      std::make_unique<EtcdLog>(process_.loop, std::move(options)));
}

Status LiveLedger::open_log() {
  auto log = make_log();
  if (!log) return log.error();
  log_ = std::move(log).value();
  announce(PointEffect::Restore, "log_opened", PointWhen::After);
  announce(PointEffect::Restore, "log_replayed", PointWhen::Before);
  ReplicatedLog::Callbacks callbacks;
  callbacks.on_entry = [this](std::uint64_t index, std::vector<wire::Command> commands) {
    on_entry(index, std::move(commands));
  };
  callbacks.on_lost = [this](const std::string& reason) { step(LogLost{reason}); };
  callbacks.on_restored = [this] { step(LogRestored{}); };
  callbacks.on_trimmed = [this](std::uint64_t first) { step(LogTrimmed{first}); };
  log_->subscribe(std::move(callbacks));
  return {};
}

// ---- the machine ----

void LiveLedger::on_entry(std::uint64_t index, std::vector<wire::Command> commands) {
  announce(PointEffect::Apply, kBatch, PointWhen::Before);
  Effects effects = decide(EntryDelivered{index, std::move(commands)});
  announce(PointEffect::Apply, kBatch, PointWhen::After);
  execute(effects);
}

void LiveLedger::perform(const Propose& effect) {
  announce(PointEffect::Append, kBatch, PointWhen::Before);
  const Instant begun = now();
  log_->propose(effect.commands, [this, batch = effect.batch, size = effect.commands.size(),
                                  begun](ProposeOutcome outcome) {
    announce(PointEffect::Append, kBatch, PointWhen::After);
    metrics_.proposed(size, now() - begun, outcome);
    step(ProposeDone{batch, outcome});
  });
}

void LiveLedger::perform(const ReadBarrier& effect) {
  log_->read_barrier([this, number = effect.barrier](std::optional<std::uint64_t> head) {
    step(BarrierDone{number, head});
  });
}

void LiveLedger::perform(const Send& effect) {
  send(effect.connection, effect.message, subject_of(effect.message));
}

void LiveLedger::perform(WriteTables& effect) {
  // What is replayed at a start was counted when it happened.
  if (restored_) {
    metrics_.applied(effect);
    record_block(effect);
  }
  record_digest(effect);
  unwritten_.push_back(std::move(effect));
}

// ---- snapshots ----

ReplicatedLog::DoneCallback LiveLedger::snapshot_done(std::uint64_t order, const char* subject,
                                                      EventFields fields) {
  announce(PointEffect::Append, subject, PointWhen::Before);
  return [this, order, subject, fields](const Status& done) mutable {
    announce(PointEffect::Append, subject, PointWhen::After);
    if (!done) {
      fields.add("what", subject).add("why", done.error().message);
      log().write("snapshot_failed", fields);
    } else if (subject != std::string_view("snapshot_chunk")) {  // the store's word
      log().write(subject == std::string_view("trim") ? "log_trimmed" : "snapshot_stored", fields);
    }
    step(SnapshotOrderDone{order, done.ok(), done ? "" : done.error().message});
  };
}

void LiveLedger::perform(Compute& effect) {
  beside_.run(std::move(effect.work), [this](const Computed& done) { step(done); });
}

void LiveLedger::perform(const StoreChunk& effect) {
  EventFields fields;
  fields.add("index", effect.index).add("number", effect.number);
  log_->store_chunk(effect.index, effect.number, effect.bytes,
                    snapshot_done(effect.order, "snapshot_chunk", fields));
}

void LiveLedger::perform(const StoreManifest& effect) {
  const auto manifest = decode_manifest(effect.bytes);
  ROULETTE_ASSERT(manifest.ok());  // the machine made it
  EventFields fields;
  fields.add("index", effect.index).add_hex("digest", manifest->digest);
  log().write("snapshot_ordered", fields);
  log_->store_manifest(effect.index, effect.bytes,
                       snapshot_done(effect.order, "snapshot_manifest", fields));
}

void LiveLedger::perform(const ReadSnapshot& effect) {
  log_->read_snapshot(effect.at_most,
                      [this, order = effect.order](std::optional<StoredSnapshot> snapshot) {
                        step(SnapshotRead{order, std::move(snapshot)});
                      });
}

void LiveLedger::perform(const TrimLog& effect) {
  EventFields fields;
  fields.add("up_to", effect.up_to).add("newest", effect.newest);
  log().write("trim_ordered", fields);
  log_->trim(effect.up_to, effect.newest, snapshot_done(effect.order, "trim", fields));
}

void LiveLedger::perform(const StorePage& effect) {
  log_->store_page(effect.page->name, effect.page->bytes,
                   [this, order = effect.order](const Status& done) {
                     const std::string why = done ? "" : done.error().message;
                     EventFields fields;
                     if (!done)
                       log().write("snapshot_failed",
                                   fields.add("what", "archive_page").add("why", why));
                     step(SnapshotOrderDone{order, done.ok(), why});
                   });
}

void LiveLedger::perform(const ReadPage& effect) {
  log_->read_page(effect.name, [this, order = effect.order](std::optional<Bytes> bytes) {
    step(PageRead{order, std::move(bytes)});
  });
}

void LiveLedger::perform(const FollowLog& effect) {
  log_->follow(effect.after);
}

// The state was replaced in this very step: it is still the one behind `index`.
void LiveLedger::perform(const RestoreTables& effect) {
  announce(PointEffect::Restore, "snapshot_loaded", PointWhen::Before);
  log().write("snapshot_loaded", EventFields()
                                     .add("index", effect.index)
                                     .add_hex("digest", effect.digest)
                                     .add("over", effect.over));
  unwritten_.clear();  // of this batch, and before the snapshot
  const auto restored = tables_->restore(effect, machine_->state());
  if (!restored) disk_failed("the ledger database cannot be written", restored.error());
  announce(PointEffect::Restore, "snapshot_loaded", PointWhen::After);
}

void LiveLedger::record_digest(const WriteTables& entry) {
  if (entry.digest == Hash32{}) return;
  EventFields fields;
  fields.add("index", entry.index).add_hex("digest", entry.digest);
  log().write("checkpoint", fields);
  for (std::size_t i = 0; i < entry.commands.size(); ++i) {
    if (!std::holds_alternative<wire::EndOfRun>(entry.commands[i].body)) continue;
    if (entry.outcomes[i].kind != wire::OutcomeKind::Applied) continue;
    log().write("end_of_run_applied", fields);
    process_.points().event("end_of_run_applied",
                            std::to_string(entry.index) + " " + to_hex(entry.digest));
  }
}

// For who looks at a run (chaos/view/serve): how many payments each block holds.
void LiveLedger::record_block(const WriteTables& entry) {
  for (std::size_t i = 0; i < entry.commands.size(); ++i) {
    const auto* block = std::get_if<wire::BlockConnected>(&entry.commands[i].body);
    if (block == nullptr || entry.outcomes[i].kind != wire::OutcomeKind::Applied) continue;
    const auto payments = std::count_if(
        entry.changed.begin(), entry.changed.end(),
        [&](const wire::WithdrawalView& view) { return view.height == block->height; });
    EventFields fields;
    fields.add("index", entry.index).add("height", block->height).add("payments", payments);
    log().write("block_applied", fields);
  }
}

void LiveLedger::perform(const ReadinessChanged& effect) {
  if (effect.ready && !std::exchange(restored_, true))
    announce(PointEffect::Restore, "log_replayed", PointWhen::After);
  show_readiness(effect.reason, EventFields().add("index", machine_->gauges().index));
}

void LiveLedger::perform(const Stop& effect) {
  process_.say("stopped permanently: " + effect.reason);
  log().write("diverged", EventFields()
                              .add("index", machine_->gauges().index)
                              .add_hex("own", machine_->state().digest())
                              .add("others", effect.reason));
  stop(runtime::kLookAtItExitCode, false);
}

void LiveLedger::end_batch() {
  metrics_.observe_peaks(machine_->gauges());
  if (unwritten_.size() >= kMostUnwritten) write_tables(false);
  else if (!unwritten_.empty() && !tables_timer_.armed())
    tables_timer_.arm(now() + kTablesDelay);
}

// The digest of the very last state: what the next start replays against.
void LiveLedger::end_of_drain() {
  write_tables(true);
}

void LiveLedger::write_tables(bool at_stop) {
  tables_timer_.cancel();
  if (unwritten_.empty() && !at_stop) return;  // a snapshot took their place
  announce(PointEffect::Persist, "tables", PointWhen::Before);
  const Instant begun = now();
  std::optional<Tables::Final> final_state;
  if (at_stop) final_state.emplace(Tables::Final{machine_->gauges().index, machine_->state()});
  if (auto written = tables_->write(unwritten_, final_state); !written)
    disk_failed("the ledger database cannot be written", written.error());
  unwritten_.clear();
  metrics_.tables_written(now() - begun);
  announce(PointEffect::Persist, "tables", PointWhen::After);
}

// ---- to be looked at ----

std::string LiveLedger::figures() {
  return metrics_.text(machine_->gauges(), log_->counters(), why_not_ready().empty());
}

void LiveLedger::add_state(EventFields& fields) const {
  fields.add("index", machine_->gauges().index);
}

void LiveLedger::on_http(const runtime::HttpRequest& request,
                         const runtime::HttpResponder& respond) {
  if (request.method == "GET" && request.path == "/wallet") return respond({.body = wallet_json()});
  answer_probe(request, respond);
}

// What the wallet holds on the chain by the books: for whoever compares it with a node's outputs.
// Asked for seldom: it looks at every coin.
std::string LiveLedger::wallet_json() const {
  const State& state = machine_->state();
  std::set<WithdrawalId> on_chain;
  for (const wire::WithdrawalView& view : state.all())
    if (view.state == wire::WithdrawalState::Confirmed ||
        view.state == wire::WithdrawalState::Settled)
      on_chain.insert(view.id);
  std::set<bitcoin::OutPoint> spent;
  for (const Reservation& reservation : state.reservations())
    if (on_chain.contains(reservation.withdrawal)) spent.insert(reservation.outpoint);
  std::int64_t held_sat = 0;
  for (const CoinView& coin : state.coins())
    if (coin.height > 0 && !spent.contains(coin.outpoint)) held_sat += coin.amount_sat;
  EventFields fields;
  fields.add("index", machine_->gauges().index)
      .add("tip", bitcoin::txid_to_hex(state.tip().hash))
      .add("height", state.tip().height)
      .add("wallet_sat", held_sat);
  return fields.object();
}

}  // namespace roulette::ledger
