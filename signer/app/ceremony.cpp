// See ceremony.h. Files: `host_key`, `members`; in the signer's folder recovery.bin; then `share`
// and `group`. What seals the first and the fourth: own_secrets.h.
#include "signer/app/ceremony.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "common/crypto/dealer.h"
#include "common/crypto/sealed_share.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/group_file.h"
#include "common/runtime/kill_points.h"
#include "common/runtime/limits.h"
#include "common/runtime/tls_transport.h"
#include "common/wire/ceremony_codec.h"
#include "signer/app/key_material.h"
#include "signer/app/members.h"
#include "signer/app/own_secrets.h"
#include "signer/app/restore.h"
#include "signer/core/ceremony.h"
#include "signer/core/lost_share.h"

namespace roulette::signer {
namespace {

namespace dkg = crypto::chilldkg;
namespace fs = std::filesystem;
namespace say = wire::ceremony;

Error usage(const std::string& what) {
  return Error{ErrorKind::Usage, what};
}

class Part {
 public:
  Part(const Settings& settings, const CeremonyOrder& order, EntropySource& entropy)
      : settings_(settings), order_(order), entropy_(entropy) {}

  Status run() {
    auto points = runtime::KillPoints::open(Role::Signer, order_.control_fd);
    if (!points) return points.error();
    points_ = std::move(points).value();
    points_->attach(loop_);
    if (const Status ready = prepare(); !ready) return ready;
    if (const Status open = listen(); !open) return open;
    say_line("waiting for a coordinator; the members file has the hash " +
             to_hex(std::get<Hash32>(crypto::plan_hash(plan_))));
    loop_.run();
    return result_;
  }

 private:
  [[nodiscard]] fs::path recovery_file() const { return settings_.folder / kRecoveryFile; }

  Status prepare() {
    if (const Status read = read_members(); !read) return read;
    if (settings_.share.empty()) return usage("share is missing from the configuration");
    CeremonyMember::Config config;
    if (const Status read = read_share_in_force(config.share); !read) return read;
    config.plan = plan_;
    const auto kept = runtime::read_if_there(recovery_file(), kMostRecoveryBytes);
    if (!kept) return kept.error();
    config.id = SignerId(settings_.name.index);
    config.host_key = host_key_.clone();  // the machine's; ours opens the share at the end
    config.recovery = *kept;
    if (!kept->empty()) {
      const auto established = is_established(*kept);
      if (!established) return established.error();
      config.established = *established;
      recovery_ = *kept;
    } else if (std::error_code unused; fs::exists(settings_.share, unused)) {
      return usage(settings_.share.string() + ": this signer has a share already; if only " +
                   recovery_file().string() + " is lost, copy another member's");
    }
    member_.emplace(std::move(config));
    return {};
  }

  Status read_members() {
    auto read = read_agreed_members(settings_, order_.members_hash);
    if (!read) return read.error();
    plan_ = std::move(read).value();
    auto key = read_member_key(settings_, plan_, order_.passphrase);
    if (!key) return key.error();
    host_key_ = std::move(key->secret);
    seal_ = key->seal;
    // So a renewal never moves a share from a passphrase to a key file.
    if (const Status fits = check_seal(settings_, seal_, order_.passphrase != nullptr); !fits)
      return fits;
    return make_share_key(settings_, seal_, entropy_);
  }

  // Of the key that stays; a signer that joins, or lost its share, has none.
  Status read_share_in_force(std::optional<crypto::frost::SecretShare>& out) {
    if (settings_.renews.empty()) return {};
    if (!plan_.renews)
      return usage("renews: " + settings_.members.string() +
                   " describes a new key, not a renewal: remove `renews`");
    const auto old = load_settings(settings_.renews);
    if (!old) return old.error();
    const auto group = runtime::read_group_file(old->group);
    if (!group) return group.error();
    const std::string where = settings_.renews.string() + ": ";
    if ((*group)->scheme().facts().name != plan_.scheme)
      return usage(where + "its group does not use " + plan_.scheme + ", which " +
                   settings_.members.string() + " specifies");
    if (crypto::keys_of(**group).threshold_key != plan_.renews->key)
      return usage(where + "its group has a different key than " + settings_.members.string());
    const auto members = static_cast<std::uint16_t>(plan_.params.host_keys.size());
    if (const Status may = crypto::check_succession((*group)->n(), members); !may) return may;
    if (old->share_epoch >= settings_.share_epoch || old->name != settings_.name)
      return usage(where + "is not an earlier configuration of this signer");
    const SignerId id(settings_.name.index);
    auto secret = open_share(*old, {id, (*group)->id(), old->share_epoch}, order_.passphrase);
    if (!secret) return secret.error();
    auto share = crypto::frost::SecretShare::create(id, std::move(secret).value());
    if (!share) return share.error();
    out.emplace(std::move(share).value());
    return {};
  }

  // Share and group file are there, on the disk, and those of the key that is held.
  Result<bool> is_established(const Bytes& recovery) {
    const auto found = crypto::open_kept(&host_key_, recovery, plan_.renews);
    if (const auto* failure = std::get_if<dkg::Failure>(&found))
      return Error{ErrorKind::Corrupt, recovery_file().string() + ": " + failure->what};
    const auto& recovered = std::get<dkg::Recovered>(found);
    if (recovered.params != plan_.params)
      return usage(settings_.members.string() +
                   ": this signer already holds a key of a different set of members");
    const auto group = group_of(plan_, recovered.output);
    if (!group) return group.error();
    const auto written = runtime::read_if_there(settings_.group, runtime::kMaxConfigFileBytes);
    const auto sealed = runtime::read_if_there(settings_.share, crypto::kSealedShareSize + 1);
    if (!written || !sealed) return (written ? sealed : written).error();
    const std::string expected = runtime::group_to_json(**group);
    if (!written->empty() && *written != Bytes(expected.begin(), expected.end()))
      return usage(settings_.group.string() +
                   ": belongs to a different group, and a ceremony never replaces a key");
    return !written->empty() && !sealed->empty() &&
           open_share(settings_, label_of(**group), order_.passphrase).ok();
  }

  [[nodiscard]] crypto::ShareLabel label_of(const crypto::SigningGroup& group) const {
    return {SignerId(settings_.name.index), group.id(), settings_.share_epoch};
  }

  Status listen() {
    runtime::TlsTransport::Options options;
    options.identity = {settings_.cluster_id, settings_.name, settings_.ca, settings_.certificate,
                        settings_.key};
    options.points = points_.get();
    options.accepts = [](ProcessName caller) { return caller.role == Role::Coordinator; };
    // One at a time: a second coordinator would begin rounds of its own. All members choose the one
    // with the lowest number, so that two never wait for each other's.
    options.callbacks.on_connected = [this](ConnectionId id, ProcessName name) {
      if (connection_ && carrier_ <= name)
        return transport_->close(id, carrier_.text() + " coordinates this ceremony");
      if (connection_) {
        const ConnectionId left = *connection_;
        connection_.reset();
        transport_->close(left, name.text() + " coordinates this ceremony");
        member_->lost();
      }
      connection_ = id;
      carrier_ = name;
    };
    options.callbacks.on_frame = [this](ConnectionId id, ByteSpan frame) {
      if (id == connection_) hear(frame);
    };
    options.callbacks.on_lost = [this](ConnectionId id, ProcessName name,
                                       const std::string& reason) {
      if (id != connection_) return;
      say_line(name.text() + " disconnected: " + reason);
      connection_.reset();
      member_->lost();
    };
    auto transport = runtime::TlsTransport::create(loop_, std::move(options));
    if (!transport) return transport.error();
    transport_ = std::move(transport).value();
    const auto port = transport_->listen(settings_.listen.host, settings_.listen.port);
    return port ? Status() : Status(port.error());
  }

  void hear(ByteSpan frame) {
    const auto message = say::decode_to_member(frame);
    if (!message) return transport_->close(*connection_, message.error().message);
    CeremonyMember::Effects effects;
    member_->hear(message->round, message->message, entropy_, effects);
    perform(effects);
  }

  void perform(const CeremonyMember::Effects& effects) {
    for (const CeremonyMember::Effect& effect : effects) {
      if (!result_) return;
      std::visit([this](const auto& one) { carry_out(one); }, effect);
    }
  }
  void carry_out(const CeremonyMember::Send& order) {
    const auto* refusal = std::get_if<say::Refusal>(&order.message);
    if (refusal != nullptr) say_line("refuses: " + refusal->failure.what);
    if (!connection_) return;
    const std::string point =
        refusal != nullptr ? "" : "ceremony_" + std::string(say::name_of(order.message));
    transport_->send(*connection_, say::encode(order.round, order.message), point);
  }
  // Around what makes a file durable.
  template <class Write>
  Status persist(const char* subject, Write&& write) {
    points_->announce(runtime::PointEffect::Persist, subject, runtime::PointWhen::Before);
    const Status written = write();
    points_->announce(runtime::PointEffect::Persist, subject, runtime::PointWhen::After);
    return written;
  }
  void carry_out(const CeremonyMember::Keep& order) {
    const Status kept = persist("ceremony_recovery_data", [&] {
      return runtime::write_file_durably(recovery_file(), order.recovery);
    });
    if (!kept) return end(kept);
    recovery_ = order.recovery;
    CeremonyMember::Effects effects;
    member_->kept(effects);
    perform(effects);
  }
  void carry_out(const CeremonyMember::Establish&) {
    if (const Status made = write_share_and_group(); !made) return end(made);
    CeremonyMember::Effects effects;
    member_->established(effects);
    perform(effects);
  }
  void carry_out(const CeremonyMember::Leave&) {
    say_line("key generation is complete: every member has its share");
    end({});
  }

  // The group file is written last: with it the signer may start.
  Status write_share_and_group() {
    auto found = crypto::open_kept(&host_key_, recovery_, plan_.renews);
    const dkg::Output& output = std::get<dkg::Recovered>(found).output;
    const auto group = group_of(plan_, output);
    if (!group) return group.error();
    const auto sealed =
        seal_own_share(settings_, seal_, *output.share, label_of(**group), entropy_);
    if (!sealed) return sealed.error();
    const Status written = persist(
        "ceremony_share", [&] { return runtime::write_file_durably(settings_.share, *sealed); });
    if (!written) return written;
    return persist("ceremony_group",
                   [&] { return runtime::write_group_file(settings_.group, **group); });
  }

  void say_line(const std::string& what) const {
    std::fprintf(stderr, "%s: %s\n", settings_.name.text().c_str(), what.c_str());
  }

  void end(const Status& result) {
    result_ = result;
    loop_.stop();
  }

  const Settings& settings_;
  const CeremonyOrder& order_;
  EntropySource& entropy_;
  runtime::EventLoop loop_;
  std::unique_ptr<runtime::KillPoints> points_;
  std::unique_ptr<runtime::TlsTransport> transport_;
  std::optional<ConnectionId> connection_;
  ProcessName carrier_;  // at its other end
  Secret<32> host_key_;
  crypto::KeyPlan plan_;
  Seal seal_;
  Bytes recovery_;
  std::optional<CeremonyMember> member_;
  Status result_;
};

}  // namespace

Status take_part(const Settings& settings, const CeremonyOrder& order, EntropySource& entropy) {
  return Part(settings, order, entropy).run();
}

}  // namespace roulette::signer
