// See ceremony.h.
#include "coordinator/app/ceremony.h"

#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>

#include "common/crypto/dealer.h"
#include "common/crypto/schemes.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/folder_lock.h"
#include "common/runtime/group_file.h"
#include "common/runtime/key_proof_file.h"
#include "common/runtime/kill_points.h"
#include "common/runtime/members_file.h"
#include "common/runtime/tls_transport.h"
#include "common/wire/ceremony_codec.h"
#include "coordinator/core/ceremony.h"

namespace roulette::coordinator {
namespace {

namespace say = wire::ceremony;

constexpr const char* kProof = "key-proof.json";
constexpr Duration kReport = seconds(2);    // of whom it waits for
constexpr Duration kFarewell = seconds(2);  // for the last words to leave
constexpr Duration kFarewellPoll = milliseconds(1);

class Carrier {
 public:
  Carrier(const Settings& settings, crypto::KeyPlan plan, std::optional<crypto::PubKey33> only,
          std::optional<crypto::frost::Group> old)
      : settings_(settings),
        members_(plan.params.host_keys.size()),
        scheme_(*crypto::scheme_by_name(plan.scheme)),
        ceremony_(std::move(plan), only, std::move(old)),
        report_(loop_, [this] { say_who_is_missing(); }),
        farewell_(loop_, [this] { leave_when_sent(); }) {}

  Status run(std::optional<int> control_fd) {
    auto points = runtime::KillPoints::open(Role::Coordinator, control_fd);
    if (!points) return points.error();
    points_ = std::move(points).value();
    points_->attach(loop_);
    runtime::TlsTransport::Options options;
    options.points = points_.get();
    options.identity = {settings_.cluster_id, settings_.name, settings_.ca, settings_.certificate,
                        settings_.key};
    options.accepts = [](ProcessName) { return false; };  // it calls
    options.callbacks.on_connected = [this](ConnectionId id, ProcessName name) {
      connections_[SignerId(name.index)] = id;
      Ceremony::Effects effects;
      ceremony_.connected(SignerId(name.index), effects);
      perform(effects);
    };
    options.callbacks.on_frame = [this](ConnectionId id, ByteSpan frame) { hear(id, frame); };
    options.callbacks.on_lost = [this](ConnectionId, ProcessName name, const std::string& reason) {
      if (!done_) say_line(name.text() + " disconnected: " + reason);
      connections_.erase(SignerId(name.index));
      ceremony_.lost(SignerId(name.index));
    };
    auto transport = runtime::TlsTransport::create(loop_, std::move(options));
    if (!transport) return transport.error();
    transport_ = std::move(transport).value();
    for (const auto& [peer, address] : settings_.peers)
      if (peer.role == Role::Signer && peer.index < members_)
        transport_->connect(peer, address.host, address.port);
    report_.arm(loop_.now() + kReport);
    loop_.run();
    return result_;
  }

 private:
  void hear(ConnectionId id, ByteSpan frame) {
    for (const auto& [member, connection] : connections_) {
      if (connection != id) continue;
      auto message = say::decode_to_coordinator(frame);
      if (!message) return transport_->close(id, message.error().message);
      Ceremony::Effects effects;
      ceremony_.hear(member, message->round, std::move(message->message), effects);
      return perform(effects);
    }
  }

  void perform(const Ceremony::Effects& effects) {
    for (const Ceremony::Effect& effect : effects) {
      if (!result_) return;
      std::visit([this](const auto& one) { carry_out(one); }, effect);
    }
    if (done_) end({});
  }
  void carry_out(const Ceremony::Send& order) {
    const auto connection = connections_.find(order.to);
    if (connection == connections_.end()) return;
    const bool looks_into = std::holds_alternative<say::Investigation>(order.message);
    const std::string point =
        looks_into ? "" : "ceremony_" + std::string(say::name_of(order.message));
    transport_->send(connection->second, say::encode(order.round, order.message), point);
  }
  void carry_out(const Ceremony::Blamed& found) {
    const std::string whom =
        found.member ? ProcessName{Role::Signer, found.member->value()}.text() + ": " : "";
    end(Error{ErrorKind::Refused, whom + found.why});
  }
  void carry_out(const Ceremony::Finished& made) {
    const crypto::GroupKeys keys{made.group.n(), made.group.t(), made.group.threshold_key(),
                                 made.group.public_shares()};
    const auto group = scheme_.group(keys);
    if (!group) return end(group.error());
    using runtime::PointEffect, runtime::PointWhen;
    points_->announce(PointEffect::Persist, "ceremony_group", PointWhen::Before);
    Status written = runtime::create_folder_durably(settings_.folder);
    if (written) written = runtime::write_key_proof(settings_.folder / kProof, made.proof);
    if (written) written = runtime::write_group_file(settings_.group, **group);
    points_->announce(PointEffect::Persist, "ceremony_group", PointWhen::After);
    if (!written) return end(written);
    const auto wallet = crypto::frost::TweakContext::key_path_only(made.group.threshold_key());
    if (!wallet) return end(wallet.error());
    std::printf("{\"threshold_key\":\"%s\",\"wallet_output_key\":\"%s\"}\n",
                to_hex(made.group.threshold_key()).c_str(), to_hex(wallet->output_key()).c_str());
    if (std::fflush(stdout) != 0) return end(Error{ErrorKind::Io, "the key cannot be printed"});
    done_ = true;
  }

  // The signers leave when they have heard that all is done.
  void end(const Status& result) {
    result_ = result;
    leave_by_ = loop_.now() + kFarewell;
    leave_when_sent();
  }
  void leave_when_sent() {
    if (transport_->unsent_bytes() == 0 || loop_.now() > leave_by_) return loop_.stop();
    farewell_.arm(loop_.now() + kFarewellPoll);
  }

  void say_line(const std::string& what) const {
    std::fprintf(stderr, "%s: %s\n", settings_.name.text().c_str(), what.c_str());
  }
  void say_who_is_missing() {
    std::string missing;
    for (const SignerId member : ceremony_.waits_for())
      missing += (missing.empty() ? "" : ", ") + ProcessName{Role::Signer, member.value()}.text();
    if (!missing.empty()) say_line("waiting for " + missing);
    report_.arm(loop_.now() + kReport);
  }

  const Settings& settings_;
  std::size_t members_;
  const crypto::SchemeKind& scheme_;
  runtime::EventLoop loop_;
  std::unique_ptr<runtime::KillPoints> points_;
  Ceremony ceremony_;
  runtime::Timer report_, farewell_;
  std::unique_ptr<runtime::TlsTransport> transport_;
  std::map<SignerId, ConnectionId> connections_;
  Status result_;
  bool done_ = false;
  Instant leave_by_;
};

// The group whose shares are in force, of a renewal.
Status read_old(const Settings& settings, const crypto::KeyPlan& plan,
                std::optional<crypto::frost::Group>& out) {
  if (settings.renews.empty() != !plan.renews.has_value())
    return Error{
        ErrorKind::Usage,
        settings.members.string() +
            (plan.renews ? ": describes a renewal: set `renews` in the configuration to the active "
                           "group file"
                         : ": describes a new key: remove `renews` from the configuration")};
  if (!plan.renews) return {};
  const auto read = runtime::read_group_file(settings.renews);
  if (!read) return read.error();
  crypto::GroupKeys keys = crypto::keys_of(**read);
  if ((*read)->scheme().facts().name != plan.scheme || keys.threshold_key != plan.renews->key)
    return Error{ErrorKind::Usage, settings.renews.string() + ": is not a " + plan.scheme +
                                       " group with the key in " + settings.members.string()};
  const auto members = static_cast<std::uint16_t>(plan.params.host_keys.size());
  if (const Status may = crypto::check_succession(keys.n, members); !may) return may;
  auto group = crypto::frost::Group::create(keys.n, keys.t, keys.threshold_key,
                                            std::move(keys.public_shares));
  if (!group) return group.error();
  out.emplace(std::move(group).value());
  return {};
}

}  // namespace

Status carry_ceremony(const Settings& settings, std::optional<int> control_fd) {
  if (settings.members.empty())
    return Error{ErrorKind::Usage, "members is missing from the configuration"};
  // One of each configuration: members leave one coordinator only for another one that has a lower
  // number. Beside the daemon, which may go on.
  const std::filesystem::path own = settings.folder / "ceremony";
  if (const Status made = runtime::create_folder_durably(own); !made) return made;
  const auto lock = runtime::FolderLock::take(own);
  if (!lock) return Error{ErrorKind::Io, lock.error().message};
  auto plan = runtime::read_members_file(settings.members);
  if (!plan) return plan.error();
  std::optional<crypto::frost::Group> old;
  if (const Status read = read_old(settings, *plan, old); !read) return read;
  std::optional<crypto::PubKey33> only;
  if (std::error_code unused; std::filesystem::exists(settings.group, unused)) {
    const auto group = runtime::read_group_file(settings.group);
    if (!group) return group.error();
    only = crypto::keys_of(**group).threshold_key;
  }
  return Carrier(settings, std::move(plan).value(), only, std::move(old)).run(control_fd);
}

}  // namespace roulette::coordinator
