// See vouching.h.
#include "chaos/cluster/target/vouching.h"

#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <utility>

#include "chaos/cluster/target/cluster_folder.h"
#include "chaos/cluster/target/own_command.h"
#include "chaos/cluster/target/run_identity.h"
#include "common/crypto/hash.h"
#include "common/crypto/records_tag.h"
#include "common/crypto/scheme.h"
#include "common/json/json.h"
#include "common/runtime/group_file.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr int kAnswerMs = 20'000;
constexpr std::size_t kMostAnswerBytes = 4096;

// One signer's command, killed and reaped with this object.
class Voice {
 public:
  Voice(std::uint16_t number, fs::path home) : number_(number), home_(std::move(home)) {}

  Status start(Spawner& spawner, const std::string& program) {
    SpawnRequest request;
    request.argv = {program, "vouch", "--config", (home_ / "config.json").string()};
    request.work_dir = home_;
    request.output_path = home_ / "vouch.log";
    auto command = OwnCommand::start(spawner, std::move(request), true);
    if (!command) return command.error();
    command_ = std::move(command).value();
    return {};
  }

  Status say(const json& words) const {
    const std::string line = words.dump() + "\n";
    const ssize_t sent = ::send(command_->control(), line.data(), line.size(), MSG_NOSIGNAL);
    return sent == static_cast<ssize_t>(line.size()) ? Status() : failed("is not listening");
  }

  // The bytes under `name`, which its next line has alone.
  Result<Bytes> hear(const char* name) {
    std::size_t end = 0;
    while ((end = heard_.find('\n')) == std::string::npos) {
      pollfd ready{command_->control(), POLLIN, 0};
      char buffer[1024];
      const ssize_t got = ::poll(&ready, 1, kAnswerMs) == 1
                              ? ::recv(command_->control(), buffer, sizeof buffer, 0)
                              : ssize_t{0};
      if (got <= 0 || heard_.size() > kMostAnswerBytes) return failed(command_->last_output_line());
      heard_.append(buffer, static_cast<std::size_t>(got));
    }
    const json reply = json::parse(heard_.substr(0, end), nullptr, false);
    heard_.erase(0, end + 1);
    auto bytes = reply.is_object() ? from_hex(reply.value(name, "")) : std::nullopt;
    if (!bytes || bytes->empty()) return failed(std::string("did not send its ") + name);
    return std::move(*bytes);
  }

 private:
  [[nodiscard]] Error failed(const std::string& why) const {
    return Error{ErrorKind::Preflight, "signer-" + std::to_string(number_) + ": " + why};
  }

  std::uint16_t number_;
  fs::path home_;
  std::unique_ptr<OwnCommand> command_;
  std::string heard_;
};

// Who signs, for which group, with a nonce of each; `why` nobody else does.
struct Choir {
  crypto::SigningGroupPtr group;
  std::vector<std::unique_ptr<Voice>> voices;
  std::vector<SignerId> ids;
  std::vector<Bytes> nonces;
  std::string why = "there is no signer";

  [[nodiscard]] bool complete() const { return group && ids.size() == group->t(); }

  void ask(Spawner& spawner, const std::string& program, std::uint16_t i, const fs::path& home) {
    const auto config = read_json(home / "config.json");
    auto own = config ? runtime::read_group_file(config->value("group", ""))
                      : Result<crypto::SigningGroupPtr>(config.error());
    if (own && group && group->id() != (*own)->id())
      own = Error{ErrorKind::Preflight, home.string() + ": its share belongs to a different epoch"};
    auto voice = std::make_unique<Voice>(i, home);
    const Status started = own ? voice->start(spawner, program) : Status(own.error());
    auto nonce = started ? voice->hear("nonce") : Result<Bytes>(started.error());
    if (!nonce) {
      why = nonce.error().message;
      return;
    }
    group = std::move(own).value();
    ids.emplace_back(i);
    nonces.push_back(std::move(nonce).value());
    voices.push_back(std::move(voice));
  }
};

Error records_not_signed(const char* what) {
  return Error{ErrorKind::Internal, std::string("the signature over the records: ") + what};
}

}  // namespace

Result<Vouched> vouch_together(const std::string& program, const std::vector<fs::path>& homes,
                               const std::string& message) {
  Spawner spawner;  // outlives what it started
  Choir choir;
  for (std::uint16_t i = 0; i < homes.size() && !choir.complete(); ++i)
    choir.ask(spawner, program, i, homes[i]);
  if (!choir.complete()) return Error{ErrorKind::Preflight, choir.why};
  const auto set = choir.group->signer_set(choir.ids);
  if (!set) return set.error();
  const Hash32 hash = crypto::tagged_hash(crypto::kRecordsTag, as_bytes(message));
  const auto opened = (*set)->open(spans_of(choir.nonces), hash);
  if (!opened) return opened.error();
  const auto* session = std::get_if<crypto::SigningSessionPtr>(&*opened);
  if (session == nullptr) return records_not_signed("a signer's nonce is not valid");
  json order{{"signers", json::array()}, {"nonces", json::array()}, {"message", message}};
  for (const SignerId id : choir.ids) order["signers"].push_back(id.value());
  for (const Bytes& nonce : choir.nonces) order["nonces"].push_back(to_hex(nonce));
  std::vector<Bytes> shares;
  for (const auto& voice : choir.voices)
    if (const Status reply = voice->say(order); !reply) return reply.error();
  for (const auto& voice : choir.voices) {
    auto share = voice->hear("share");
    if (!share) return share.error();
    shares.push_back(std::move(share).value());
  }
  const auto added = (*session)->aggregate(spans_of(shares));
  if (!added) return added.error();
  const auto* signature = std::get_if<Bytes>(&*added);
  if (signature == nullptr) return records_not_signed("a signer's share is not valid");
  const ByteSpan key = choir.group->wallet_key();
  return Vouched{Bytes(key.begin(), key.end()), *signature};
}

}  // namespace roulette::chaos::cluster
