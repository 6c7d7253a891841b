// See vouch.h.
#include "signer/app/vouch.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <string>
#include <utility>
#include <vector>

#include "common/crypto/hash.h"
#include "common/crypto/records_tag.h"
#include "common/crypto/schemes.h"
#include "common/json/json.h"
#include "common/runtime/group_file.h"
#include "signer/app/key_material.h"

namespace roulette::signer {
namespace {

constexpr std::size_t kMostOrderBytes = 64 * 1024;

Status say(int control, const json& words) {
  const std::string line = words.dump() + "\n";
  for (std::size_t sent = 0; sent < line.size();) {
    const ssize_t n = ::write(control, line.data() + sent, line.size() - sent);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return Error{ErrorKind::Io, std::string("the tool: ") + ::strerror(errno)};
    sent += static_cast<std::size_t>(n);
  }
  return {};
}

Result<json> hear(int control) {
  std::string line;
  for (char byte = 0; line.size() < kMostOrderBytes;) {
    const ssize_t n = ::read(control, &byte, 1);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return Error{ErrorKind::Io, "the tool sent nothing to sign"};
    if (byte != '\n') {
      line += byte;
      continue;
    }
    json out = json::parse(line, nullptr, false);
    if (out.is_object()) return out;
    break;
  }
  return Error{ErrorKind::Corrupt, "the signing request is not a JSON object"};
}

struct Order {
  std::vector<SignerId> signers;
  std::vector<Bytes> nonces;
  std::string message;
};

Result<Order> read_order(const json& request) {
  Order out;
  try {
    for (const json& id : request.at("signers")) out.signers.emplace_back(id.get<std::uint16_t>());
    for (const json& nonce : request.at("nonces")) {
      auto bytes = from_hex(nonce.get<std::string>());
      if (!bytes) return Error{ErrorKind::Corrupt, "a nonce is not in hex"};
      out.nonces.push_back(std::move(*bytes));
    }
    out.message = request.at("message").get<std::string>();
  } catch (const json::exception& wrong) {
    return Error{ErrorKind::Corrupt, std::string("the signing request: ") + wrong.what()};
  }
  return out;
}

}  // namespace

Status vouch(const Settings& settings, int control, EntropySource& entropy) {
  const auto group = runtime::read_group_file(settings.group);
  if (!group) return group.error();
  const SignerId id(settings.name.index);
  auto secret = open_share(settings, {id, (*group)->id(), settings.share_epoch}, nullptr);
  if (!secret) return secret.error();
  const auto* kind = crypto::scheme_by_name((*group)->scheme().facts().name);
  const auto share = kind->share(id, std::move(secret).value());
  if (!share) return share.error().with_context(settings.share.string());
  auto nonce = (*share)->make_nonce(entropy, **group, as_bytes("a run's records"));
  if (!nonce) return nonce.error();
  if (const Status sent = say(control, {{"nonce", to_hex(nonce->public_nonce())}}); !sent)
    return sent;
  const auto words = hear(control);
  if (!words) return words.error();
  const auto order = read_order(*words);
  if (!order) return order.error();
  const auto set = (*group)->signer_set(order->signers);
  if (!set) return set.error();
  const Hash32 message = crypto::tagged_hash(crypto::kRecordsTag, as_bytes(order->message));
  const auto opened =
      (*set)->open(std::vector<ByteSpan>(order->nonces.begin(), order->nonces.end()), message);
  if (!opened) return opened.error();
  const auto* session = std::get_if<crypto::SigningSessionPtr>(&*opened);
  if (session == nullptr) return Error{ErrorKind::Corrupt, "a signer's nonce is not valid"};
  const auto made = (*share)->sign(std::move(nonce).value(), **session);
  if (!made) return made.error();
  return say(control, {{"share", to_hex(*made)}});
}

}  // namespace roulette::signer
