// See carried_dials.h. The addresses of a name are tried as in RFC 8305: the next one begins when
// the last has failed or is slow, and the first connection wins.
#include "chaos/targets/system/carry/carried_dials.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

#include "chaos/tap/tap_sockets.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kNextAddressAfter = milliseconds(250);
// A server that does not answer may have returned at another address.
constexpr Duration kLookAgainAfter = milliseconds(100);
constexpr Duration kFreshLookupWait = milliseconds(250);
constexpr Duration kHandshakeLimit = seconds(10);

// Nothing for an error of the agent's own machine.
std::optional<SocksReply> reply_for_errno(int error) {
  if (error == ECONNREFUSED || error == ECONNRESET || error == EPIPE) return SocksReply::Refused;
  if (error == EHOSTUNREACH || error == ENETUNREACH || error == ETIMEDOUT || error == EHOSTDOWN ||
      error == EPERM || error == EACCES || error == EAFNOSUPPORT)
    return SocksReply::Unreachable;
  return std::nullopt;
}

// A few bytes always fit into a new socket. If the client has gone, reading shows that.
void tell_socks_client(int client, const std::string& bytes) {
  static_cast<void>(::send(client, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
}

}  // namespace

CarriedDials::CarriedDials(Relay& relay, NameBook& names, Hooks hooks, runtime::Descriptor listener,
                           std::string password)
    : relay_(relay),
      names_(names),
      hooks_(std::move(hooks)),
      listener_(std::move(listener)),
      password_(std::move(password)),
      most_(tap::room_for_links()) {}

void CarriedDials::turn() {
  if (!std::exchange(accepts_, true)) relay_.when(listener_.get(), POLLIN, [this] { accept(); });
  for (auto dial = dials_.begin(); dial != dials_.end();) advance(dial++);
}

void CarriedDials::accept() {
  accepts_ = false;
  runtime::Descriptor client(
      ::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!client && errno != EMFILE && errno != ENFILE) return;
  if (!client || dials_.size() + relay_.size() >= most_)
    return hooks_.own_failure("too many connections are open");
  tap::send_at_once(client.get());
  const auto dial = dials_.insert(
      dials_.end(), Dial{std::move(client), SocksHandshake(password_), runtime::monotonic_us()});
  on_readable(dial);
}

// After its request, a client sends nothing until it has the reply. It can only give up.
void CarriedDials::on_readable(Dials::iterator dial) {
  std::array<char, 512> buffer{};
  const ssize_t got = ::recv(dial->client.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return drop(dial);
  if (got > 0) {
    const auto reply = dial->handshake.hear({buffer.data(), static_cast<std::size_t>(got)});
    if (!reply) return drop(dial);
    tell_socks_client(dial->client.get(), *reply);
    if (dial->handshake.is_complete()) dial->rotation = dials_by_host_[dial->handshake.host()]++;
  }
  relay_.when(dial->client.get(), POLLIN, [this, dial] { on_readable(dial); });
}

// Replicas behind one name get connections in turn. False if there is no agent.
bool CarriedDials::try_next_address(Dial& dial, std::vector<std::string> addresses) {
  const auto six = std::ranges::find_if(addresses, is_ipv6);
  const auto first_family = six == addresses.begin() ? addresses.end() : six;
  const auto count = static_cast<std::size_t>(first_family - addresses.begin());
  std::rotate(addresses.begin(),
              addresses.begin() + static_cast<std::ptrdiff_t>(dial.rotation % count), first_family);
  dial.tried.insert(addresses.front());
  dial.tried_us = runtime::monotonic_us();
  dial.pending.insert(++last_id_);
  return hooks_.tell(
      "connect",
      {{"stream", last_id_}, {"address", addresses.front()}, {"port", dial.handshake.port()}});
}

void CarriedDials::advance(Dials::iterator dial) {
  const std::int64_t now_us = runtime::monotonic_us(), age_us = now_us - dial->began_us;
  if (!dial->handshake.is_complete()) return age_us > kHandshakeLimit.us ? drop(dial) : void();
  const std::string& host = dial->handshake.host();
  NameBook::Entry known =
      names_.find(host, age_us > kLookAgainAfter.us ? now_us - kLookAgainAfter.us : 0);
  std::erase_if(known.addresses, [&](const std::string& one) { return dial->tried.contains(one); });
  if (!known.addresses.empty()) {
    const bool is_due = dial->pending.empty() || now_us - dial->tried_us >= kNextAddressAfter.us;
    if (is_due && !try_next_address(*dial, std::move(known.addresses))) {
      hooks_.own_failure("there is no agent");
      refuse(dial, SocksReply::NotCarried);
    }
    return;
  }
  if (!dial->pending.empty()) return;
  // What failed may have been an outdated address.
  if (known.asked_us < dial->began_us && (!known.was_answered || age_us < kFreshLookupWait.us))
    return static_cast<void>(names_.find(host, dial->began_us));
  if (!known.was_answered) hooks_.own_failure(known.problem);
  refuse(dial, known.was_answered ? dial->failure : SocksReply::NotCarried);
}

void CarriedDials::on_connected(Relay::Id id, int error) {
  const auto dial =
      std::ranges::find_if(dials_, [id](const Dial& one) { return one.pending.contains(id); });
  if (dial == dials_.end()) return;  // drop() has told the agent
  dial->pending.erase(id);
  if (error != 0) {
    const std::optional<SocksReply> reply = reply_for_errno(error);
    if (!reply) hooks_.own_failure(std::generic_category().message(error));
    if (dial->failure != SocksReply::Refused)
      dial->failure = reply.value_or(SocksReply::NotCarried);
    return;
  }
  tell_socks_client(dial->client.get(), socks_reply(SocksReply::Connected));
  relay_.forget(dial->client.get());
  relay_.carry(id, std::move(dial->client));
  drop(dial);
}

void CarriedDials::fail_all() {
  while (!dials_.empty()) refuse(dials_.begin(), SocksReply::NotCarried);
}

void CarriedDials::refuse(Dials::iterator dial, SocksReply reply) {
  if (dial->handshake.is_complete()) tell_socks_client(dial->client.get(), socks_reply(reply));
  drop(dial);
}

void CarriedDials::drop(Dials::iterator dial) {
  for (const Relay::Id id : dial->pending) hooks_.tell("stream", {{"stream", id}, {"reset", true}});
  relay_.forget(dial->client.get());
  dials_.erase(dial);
}

}  // namespace roulette::chaos::targets
