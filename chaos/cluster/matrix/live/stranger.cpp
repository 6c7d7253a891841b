// The tool as a coordinator that changes nothing: see stranger.h.
#include "chaos/cluster/matrix/live/stranger.h"

#include <algorithm>
#include <filesystem>

#include "common/runtime/process.h"
#include "common/wire/codec.h"

namespace roulette::chaos::cluster {

Result<std::unique_ptr<Stranger>> Stranger::create(runtime::EventLoop& loop,
                                                   const Cluster& cluster) {
  const ProcessName self = cluster.stranger();
  const std::filesystem::path secrets = std::filesystem::path(cluster.run_dir()) / "secrets";
  runtime::KernelEntropy entropy;
  auto made = std::make_unique<Stranger>();
  Stranger* s = made.get();
  s->self_ = self;
  s->boot_ = runtime::draw_boot_id(entropy);
  runtime::TlsTransport::Options options;
  options.identity = {cluster.cluster_id(), self, secrets / "ca.pem",
                      secrets / (self.text() + ".pem"), secrets / (self.text() + ".key")};
  options.accepts = [](ProcessName peer) {
    return peer.role == Role::Signer || peer.role == Role::Ledger;
  };
  options.callbacks.on_connected = [s](ConnectionId id, ProcessName peer) {
    s->open_.emplace(id, peer);
    s->transport_->send(id, wire::encode_message(wire::Hello{
                               wire::kProtocolMajor, wire::kProtocolMinor, s->self_, s->boot_}));
  };
  options.callbacks.on_frame = [](ConnectionId, ByteSpan) {};  // the peers' records say it all
  options.callbacks.on_lost = [s](ConnectionId id, ProcessName, const std::string&) {
    s->open_.erase(id);
  };
  auto transport = runtime::TlsTransport::create(loop, std::move(options));
  if (!transport) return transport.error();
  s->transport_ = std::move(transport).value();
  const auto connect = [&](Role role, const std::vector<Endpoint>& at) {
    for (std::uint16_t i = 0; i < at.size(); ++i)
      s->transport_->connect({role, i}, at[i].host, at[i].port);
  };
  connect(Role::Signer, cluster.signers());
  connect(Role::Ledger, cluster.ledgers());
  return made;
}

void Stranger::ask(Role role) {
  for (const auto& [id, peer] : open_) {
    if (peer.role != role || (role == Role::Ledger && peer.index == 0)) continue;
    wire::Message message = wire::SignRequest{};
    if (role == Role::Ledger) {
      const std::uint64_t number = ++commands_;
      message = wire::LedgerSubmit{
          number,
          wire::Command{wire::CommandId{self_, boot_, number}, wire::BlockDisconnected{}}};
    }
    transport_->send(id, wire::encode_message(message));
  }
}

std::size_t Stranger::connected(Role role) const {
  return static_cast<std::size_t>(std::count_if(
      open_.begin(), open_.end(),
      [role](const auto& connection) { return connection.second.role == role; }));
}

}  // namespace roulette::chaos::cluster
