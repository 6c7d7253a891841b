// The tool as a coordinator with nothing but signers: see signing.h.
#include "chaos/cluster/bench/signing.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <tuple>

#include "chaos/base/stats/quantile.h"
#include "chaos/cluster/bench/cpu.h"
#include "chaos/cluster/target/session.h"
#include "common/bitcoin/script.h"
#include "common/bitcoin/spend.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/dkls_scheme.h"
#include "common/crypto/hash.h"
#include "common/runtime/group_file.h"
#include "common/runtime/tls_transport.h"
#include "common/wire/codec.h"

namespace roulette::chaos::cluster::bench {
namespace {

namespace fs = std::filesystem;

constexpr Duration kStartLimit = seconds(30);
constexpr Duration kSignatureLimit = seconds(20);
constexpr std::uint32_t kPool = 64;  // nonces kept of each signer

// A running set of signers; destroying it ends its processes and removes its run folder.
struct SignerFleet {
  struct Wanted {
    Instant since{};
    wire::SignRequest request;
    std::vector<Hash32> sighashes;
    std::size_t waits_for_nonces = 0;
  };
  struct Open {
    Instant since{};
    std::size_t missing = 0;
    std::vector<crypto::SigningSessionPtr> inputs;
    Hash32 sighash{};
    std::map<SignerId, Bytes> shares;
  };
  struct Peer {
    ConnectionId connection{};
    bool connected = false, checked = false;
    BootId epoch;
    std::size_t seeds = 0;
    std::deque<wire::PubNonce> pool;
    std::deque<std::shared_ptr<Wanted>> asked;  // in the order of their nonce requests
  };

  std::unique_ptr<ClusterSession> session;
  crypto::SigningGroupPtr group;
  crypto::SignerSetPtr set;
  std::vector<SignerId> ids;
  Bytes wallet_script;
  std::unique_ptr<runtime::TlsTransport> transport;
  std::vector<Peer> peers;
  std::map<Hash32, Open> open;
  std::uint64_t number = 0, bytes = 0;
  double seed_setup_cpu_us = 0;
  std::string broken;
  // Of the measurement under way.
  SigningRow* row = nullptr;
  std::size_t left = 0, in_flight = 0;

  ~SignerFleet();
  Status start(const std::string& runs_dir, const SigningSetup& setup,
               const BinaryOptions& options);
  // `count` more signatures of the row's setup.
  Status measure(SigningRow& into, std::size_t count);

  bool has_nonces() const { return group->scheme().facts().nonce_size > 0; }
  bool interactive() const { return group->scheme().facts().interactive; }
  Instant now() const { return session->loop.now(); }
  void fail(const std::string& why) {
    if (broken.empty()) broken = why;
  }
  void send(SignerId to, const wire::Message& message) {
    const Peer& peer = peers[to.value()];
    if (!peer.connected) return fail("signer-" + std::to_string(to.value()) + " is gone");
    const Bytes encoded = wire::encode_message(message);
    bytes += encoded.size();
    transport->send(peer.connection, encoded);
  }

  Status connect() {
    const Cluster& cluster = *session->cluster;
    const ProcessName self = cluster.stranger();
    const fs::path secrets = fs::path(session->run_dir) / "secrets";
    runtime::KernelEntropy entropy;
    const BootId boot = runtime::draw_boot_id(entropy);
    runtime::TlsTransport::Options options;
    options.identity = {cluster.cluster_id(), self, secrets / "ca.pem",
                        secrets / (self.text() + ".pem"), secrets / (self.text() + ".key")};
    options.accepts = [](ProcessName peer) { return peer.role == Role::Signer; };
    options.callbacks.on_connected = [this, self, boot](ConnectionId id, ProcessName peer) {
      peers[peer.index].connection = id;
      peers[peer.index].connected = true;
      transport->send(id, wire::encode_message(wire::Hello{
                              wire::kProtocolMajor, wire::kProtocolMinor, self, boot}));
    };
    options.callbacks.on_frame = [this](ConnectionId id, ByteSpan payload) {
      bytes += payload.size();
      const auto message = wire::decode_message(payload);
      if (!message) return fail(message.error().message);
      for (std::uint16_t i = 0; i < peers.size(); ++i)
        if (peers[i].connected && peers[i].connection == id) heard(SignerId(i), *message);
    };
    options.callbacks.on_lost = [this](ConnectionId, ProcessName peer, const std::string& why) {
      if (!peers[peer.index].connected) return;  // it does not listen yet
      peers[peer.index].connected = false;
      fail(peer.text() + " was lost: " + why);
    };
    auto made = runtime::TlsTransport::create(session->loop, std::move(options));
    if (!made) return made.error();
    transport = std::move(made).value();
    const auto& at = cluster.signers();
    for (std::uint16_t i = 0; i < at.size(); ++i)
      transport->connect({Role::Signer, i}, at[i].host, at[i].port);
    const auto ready = [this] {
      return !broken.empty() || std::all_of(peers.begin(), peers.end(), [](const Peer& peer) {
        return peer.checked;
      });
    };
    if (!session->loop.run_until(ready, kStartLimit)) fail("the signers did not start in time");
    if (broken.empty() && interactive()) set_up_seeds();
    if (!broken.empty()) return Error{ErrorKind::Preflight, broken};
    return {};
  }

  void set_up_seeds() {
    const double before = signers_cpu_us();
    for (std::uint16_t higher = 1; higher < peers.size(); ++higher) {
      for (std::uint16_t lower = 0; lower < higher; ++lower)
        send(SignerId(lower), wire::SetupRequest{SignerId(higher), peers[higher].epoch});
    }
    const auto linked = [this] {
      return !broken.empty() || std::ranges::all_of(peers, [this](const Peer& peer) {
        return peer.seeds + 1 == peers.size();
      });
    };
    if (!session->loop.run_until(linked, kStartLimit)) fail("the seed set-ups did not end in time");
    seed_setup_cpu_us = signers_cpu_us() - before;
  }

  template <class Message>
  void relay(SignerId from, Message message) {
    if (message.peer.value() >= peers.size()) return fail("a message for an unknown signer");
    const SignerId to = std::exchange(message.peer, from);
    send(to, std::move(message));
  }

  void heard(SignerId from, const wire::Message& message) {
    Peer& peer = peers[from.value()];
    if (const auto* status = std::get_if<wire::SignerStatus>(&message)) {
      peer.epoch = status->epoch;
      peer.seeds = status->seeds.size();
      if (!peer.checked) send(from, wire::JournalCheck{});
    } else if (const auto* answer = std::get_if<wire::JournalAnswer>(&message)) {
      peer.checked = answer->standing == wire::JournalStanding::Holds;
      if (!peer.checked) fail("a new journal does not hold");
    } else if (const auto* batch = std::get_if<wire::NonceBatch>(&message)) {
      nonces(peer, *batch);
    } else if (const auto* refusal = std::get_if<wire::SignRefusal>(&message)) {
      fail("signer-" + std::to_string(from.value()) + " refuses: " +
           wire::refusal_name(refusal->reason) + " " + refusal->detail);
    } else if (const auto* response = std::get_if<wire::SignResponse>(&message)) {
      share(from, *response);
    } else if (const auto* round = std::get_if<wire::RoundMessage>(&message)) {
      relay(from, *round);
    } else if (const auto* setup = std::get_if<wire::SetupMessage>(&message)) {
      relay(from, *setup);
    }
  }

  void nonces(Peer& peer, const wire::NonceBatch& batch) {
    peer.pool.insert(peer.pool.end(), batch.nonces.begin(), batch.nonces.end());
    if (peer.asked.empty()) return;
    const std::shared_ptr<Wanted> wanted = peer.asked.front();
    peer.asked.pop_front();
    if (--wanted->waits_for_nonces == 0) ask(*wanted);
  }

  // A payment of one coin, new each time, that the signers' policy allows.
  Wanted next_payment() {
    Wanted wanted;
    wanted.since = now();
    ByteArray<32> name{};
    ++number;
    for (std::size_t i = 0; i < 8; ++i)
      name[i] = static_cast<std::uint8_t>(number >> (8 * i));
    bitcoin::Transaction tx;
    bitcoin::TxIn input;
    input.outpoint.txid = crypto::sha256(name);
    tx.inputs.push_back(input);
    tx.outputs.push_back({50'000, bitcoin::p2wsh_script(crypto::sha256(name))});
    tx.outputs.push_back({48'000, wallet_script});
    wire::SignRequest& request = wanted.request;
    ByteArray<16> id{};
    std::copy_n(name.begin(), id.size(), id.begin());
    request.withdrawal_id = WithdrawalId(id);
    request.payload_digest = name;
    request.unsigned_tx = bitcoin::serialize_without_witness(tx);
    request.prevouts = {{100'000, wallet_script}};
    request.group = group->id();
    if (interactive()) request.attempt = name;
    wanted.sighashes =
        bitcoin::sighashes(group->scheme().facts().signatures, tx, request.prevouts).value();
    return wanted;
  }

  void want() {
    --left;
    ++in_flight;
    auto wanted = std::make_shared<Wanted>(next_payment());
    if (!has_nonces()) return ask(*wanted);
    const bool pooled = row->setup.rounds == Rounds::Pooled;
    const bool all_there = std::all_of(ids.begin(), ids.end(), [this](SignerId id) {
      return !peers[id.value()].pool.empty();
    });
    if (pooled && all_there) return ask(*wanted);
    wanted->waits_for_nonces = ids.size();
    for (const SignerId id : ids) {
      peers[id.value()].asked.push_back(wanted);
      send(id, wire::NonceRequest{pooled ? kPool : 1});
    }
  }

  void ask(Wanted& wanted) {
    std::vector<ByteSpan> listed;
    for (const SignerId id : ids) {
      Peer& peer = peers[id.value()];
      wire::SessionSigner signer{id, peer.epoch, {}};
      if (has_nonces()) {
        if (peer.pool.empty()) return fail("a signer gave no nonce");
        signer.nonces.push_back(peer.pool.front());
        peer.pool.pop_front();
      }
      wanted.request.signers.push_back(std::move(signer));
    }
    const Hash32 digest =
        wire::session_digest(wanted.request, group->scheme().facts().version, group->wallet_key(),
                             wanted.sighashes);
    for (const SignerId id : ids) send(id, wanted.request);
    Open session_open;
    session_open.since = wanted.since;
    session_open.missing = ids.size();
    session_open.sighash = wanted.sighashes[0];
    if (interactive()) return void(open.emplace(digest, std::move(session_open)));
    for (const wire::SessionSigner& signer : wanted.request.signers)
      listed.push_back(signer.nonces.empty() ? ByteSpan() : ByteSpan(signer.nonces[0]));
    auto opened = set->open(listed, wanted.sighashes[0]);
    if (!opened || !std::holds_alternative<crypto::SigningSessionPtr>(*opened))
      return fail("a signer's nonce is none");
    session_open.inputs.push_back(std::get<crypto::SigningSessionPtr>(std::move(*opened)));
    open.emplace(digest, std::move(session_open));
  }

  bool make_signature(const Hash32& digest, const Open& complete) const {
    std::vector<Bytes> shares;
    for (const SignerId id : ids) shares.push_back(complete.shares.at(id));
    if (interactive()) {
      return std::holds_alternative<std::vector<Bytes>>(crypto::dkls::aggregate(
          crypto::dkls_keys(*group), {digest, ids, {complete.sighash}}, shares));
    }
    const auto made =
        complete.inputs[0]->aggregate(std::vector<ByteSpan>(shares.begin(), shares.end()));
    return made && std::holds_alternative<Bytes>(*made);
  }

  void share(SignerId from, const wire::SignResponse& response) {
    const auto at = open.find(response.session_digest);
    if (at == open.end() || response.shares.size() != 1) return fail("an answer to no question");
    Peer& peer = peers[from.value()];
    // Two rounds: what comes along is not used, or the second signature would have one round.
    if (row->setup.rounds == Rounds::Pooled)
      peer.pool.insert(peer.pool.end(), response.next_nonces.begin(), response.next_nonces.end());
    at->second.shares[from] = Bytes(response.shares[0].begin(), response.shares[0].end());
    if (--at->second.missing > 0) return;
    if (!make_signature(at->first, at->second)) return fail("the shares make no signature");
    row->latency_us.push_back(static_cast<double>((now() - at->second.since).us));
    ++row->signatures;
    open.erase(at);
    --in_flight;
    if (left > 0) want();
  }

  double signers_cpu_us() {
    double sum = 0;
    for (std::uint16_t i = 0; i < peers.size(); ++i) {
      const auto pid = session->supervisor->pid({Role::Signer, i});
      const auto used = pid ? cpu_us_of(*pid) : std::nullopt;
      if (!used) fail("signer-" + std::to_string(i) + " has no CPU time");
      sum += used.value_or(0);
    }
    return sum;
  }
};

SignerFleet::~SignerFleet() {
  const std::string folder = session ? session->run_dir : "";
  transport.reset();
  session.reset();
  std::error_code ignored;  // a folder that stays hurts nobody
  if (!folder.empty()) fs::remove_all(folder, ignored);
}

Status SignerFleet::start(const std::string& runs_dir, const SigningSetup& setup,
                          const BinaryOptions& options) {
  ClusterPlan plan;
  plan.scheme = setup.scheme;
  plan.threshold = setup.t;
  plan.signers = setup.n;
  plan.client_signatures = false;  // the tool is the coordinator here, and no client asks
  const Result<Binaries> binaries = ClusterSession::preflight(plan, options);
  if (!binaries) return binaries.error();
  auto created = ClusterSession::create(runs_dir, "bench-" + setup.scheme);
  if (!created) return created.error();
  session = std::move(created).value();
  if (const Status made = session->prepare(plan, 1, *binaries); !made) return made.error();
  auto read = runtime::read_group_file(fs::path(session->run_dir) / "work" / "group.json");
  if (!read) return read.error();
  group = std::move(read).value();
  wallet_script = runtime::wallet_script_of(*group);
  peers.resize(setup.n);
  for (std::uint16_t i = 0; i < setup.t; ++i) ids.emplace_back(i);
  if (!interactive()) {
    auto chosen = group->signer_set(ids);
    if (!chosen) return chosen.error();
    set = std::move(chosen).value();
  }
  if (const Status started = session->cluster->start_signers(); !started) return started.error();
  return connect();
}

Status SignerFleet::measure(SigningRow& into, std::size_t count) {
  row = &into;
  left = count;
  in_flight = 0;
  for (Peer& peer : peers) peer.pool.clear();
  if (into.setup.rounds == Rounds::Pooled && has_nonces()) {
    // The pool is filled before the clock starts.
    for (const SignerId id : ids) send(id, wire::NonceRequest{kPool});
    const auto filled = [this] {
      return !broken.empty() || std::all_of(ids.begin(), ids.end(), [this](SignerId id) {
        return !peers[id.value()].pool.empty();
      });
    };
    if (!session->loop.run_until(filled, kSignatureLimit)) fail("no nonces came");
  }
  const double signers_before = signers_cpu_us();
  const double own_before = own_cpu_us();
  const std::uint64_t bytes_before = bytes;
  const std::size_t signed_before = into.signatures;
  const Instant began = now();
  for (unsigned i = 0; i < into.setup.in_flight && left > 0; ++i) want();
  const auto done = [this] { return !broken.empty() || (left == 0 && in_flight == 0); };
  while (!done()) {
    const std::size_t before = into.signatures;
    const auto moved = [&] { return done() || into.signatures != before; };
    if (!session->loop.run_until(moved, kSignatureLimit)) fail("no signature in time");
  }
  into.seconds += static_cast<double>((now() - began).us) / 1e6;
  row = nullptr;
  if (!broken.empty())
    return Error{ErrorKind::Internal, into.setup.scheme + ": " + broken};
  const double before = static_cast<double>(signed_before);
  const double after = static_cast<double>(into.signatures);
  const auto mean = [&](double& of, double used) { of = (of * before + used) / after; };
  mean(into.signer_cpu_us, signers_cpu_us() - signers_before);
  mean(into.coordinator_cpu_us, own_cpu_us() - own_before);
  mean(into.bytes, static_cast<double>(bytes - bytes_before));
  into.seed_setup_cpu_us = seed_setup_cpu_us;
  return {};
}

}  // namespace

double SigningRow::latency_quantile_us(double q) const {
  return stats::quantile(latency_us, q, stats::Tie::Upper);
}

Result<std::vector<SigningRow>> measure_signing(
    const SigningOptions& options, const std::function<void(const std::string&)>& on_progress) {
  std::map<std::tuple<std::string, std::uint16_t, std::uint16_t>, std::unique_ptr<SignerFleet>>
      fleets;
  std::vector<SigningRow> rows;
  for (const SigningSetup& setup : options.setups) {
    rows.push_back({setup, 0, 0, {}, 0, 0});
    auto& fleet = fleets[{setup.scheme, setup.t, setup.n}];
    if (fleet) continue;
    fleet = std::make_unique<SignerFleet>();
    const Status started = fleet->start(options.runs_dir, setup, options.binaries);
    if (!started) return started.error().with_context(setup.scheme);
  }
  for (unsigned visit = 0; visit < options.visits; ++visit) {
    for (std::size_t i = 0; i < rows.size(); ++i) {
      SigningRow& row = rows[(i + visit) % rows.size()];  // nobody is always first
      const SigningSetup& of = row.setup;
      const std::size_t count = std::max<std::size_t>(1, options.signatures / options.visits);
      const Status measured = fleets.at({of.scheme, of.t, of.n})->measure(row, count);
      if (!measured) return measured.error();
    }
    on_progress("signing: turn " + std::to_string(visit + 1) + " of " +
                std::to_string(options.visits));
  }
  return rows;
}

}  // namespace roulette::chaos::cluster::bench
