// See echo_probe.h.
#include "chaos/targets/system/network/echo_probe.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include <arpa/inet.h>
#include <sys/socket.h>

#include "chaos/targets/system/network/network_namespace.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kEchoInterval = milliseconds(100);
constexpr int kEchoesPerTurn = 256;
constexpr std::uint8_t kEchoRequest4 = 8, kEchoReply4 = 0;      // RFC 792
constexpr std::uint8_t kEchoRequest6 = 128, kEchoReply6 = 129;  // RFC 4443

struct EchoMessage {
  std::uint8_t type = 0, code = 0;
  std::uint16_t checksum = 0, identifier = 0, sequence = 0;
  std::int64_t probe_us = 0, sent_us = 0;
  std::uint64_t target = 0;
};

// RFC 1071. For ICMPv6 the kernel replaces it.
std::uint16_t echo_checksum(const EchoMessage& message) {
  std::array<std::uint16_t, sizeof message / 2> words{};
  std::memcpy(words.data(), &message, sizeof message);
  std::uint32_t sum = 0;
  for (const std::uint16_t word : words) sum += word;
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16);
  return static_cast<std::uint16_t>(~sum);
}

// A failure, such as a missing route or a rule, shows as a missing answer.
void send_echo(int socket, const std::string& address, EchoMessage message) {
  message.type = is_ipv6(address) ? kEchoRequest6 : kEchoRequest4;
  if (!is_ipv6(address)) message.checksum = echo_checksum(message);
  sockaddr_in to4{};
  sockaddr_in6 to6{};
  to4.sin_family = AF_INET;
  to6.sin6_family = AF_INET6;
  if (::inet_pton(AF_INET, address.c_str(), &to4.sin_addr) == 1)
    ::sendto(socket, &message, sizeof message, 0, reinterpret_cast<sockaddr*>(&to4), sizeof to4);
  if (::inet_pton(AF_INET6, address.c_str(), &to6.sin6_addr) == 1)
    ::sendto(socket, &message, sizeof message, 0, reinterpret_cast<sockaddr*>(&to6), sizeof to6);
}

}  // namespace

EchoProbe::EchoProbe(runtime::EventLoop& loop, Request request,
                     std::function<void(RoundTrips)> done)
    : loop_(loop),
      request_(std::move(request)),
      done_(std::move(done)),
      began_(loop.now()),
      answered_(request_.addresses.size()),
      next_round_(loop, [this] { send_round(); }) {}

Status EchoProbe::start(int network) {
  Status opened = within_network(network, [this]() -> Status {
    constexpr int kKind = SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK;
    sockets_[0] = runtime::Descriptor(::socket(AF_INET, kKind, IPPROTO_ICMP));
    if (!sockets_[0]) return network_call_error("cannot ping (this needs CAP_NET_RAW)");
    sockets_[1] = runtime::Descriptor(::socket(AF_INET6, kKind, IPPROTO_ICMPV6));  // may be off
    return {};
  });
  if (!opened) return opened;
  for (const bool v6 : {false, true}) {
    if (!sockets_[v6]) continue;
    watches_.push_back(std::make_unique<runtime::ReadWatch>(loop_, sockets_[v6].get(),
                                                            [this, v6] { receive(v6); }));
  }
  next_round_.arm(began_);
  return {};
}

void EchoProbe::send_round() {
  const Instant end = began_ + request_.wait;
  bool waits = false;
  const bool is_first = sequence_++ == 0;
  for (std::size_t i = 0; i < answered_.size() && (is_first || loop_.now() < end); ++i) {
    if (answered_[i] >= request_.answers) continue;
    waits = true;
    const std::string& address = request_.addresses[i];
    send_echo(sockets_[is_ipv6(address)].get(), address,
              {.identifier = static_cast<std::uint16_t>(began_.us),
               .sequence = htons(static_cast<std::uint16_t>(sequence_)),
               .probe_us = began_.us,
               .sent_us = loop_.now().us,
               .target = i});
  }
  if (waits) return next_round_.arm(std::min(end, loop_.now() + kEchoInterval));
  finish();
}

void EchoProbe::receive(bool v6) {
  std::array<std::uint8_t, 128> packet{};  // over IPv4 it starts with the IP header
  for (int taken = 0; taken < kEchoesPerTurn; ++taken) {
    const ssize_t size = ::recv(sockets_[v6].get(), packet.data(), packet.size(), 0);
    if (size < 0) break;
    EchoMessage message;
    if (static_cast<std::size_t>(size) < sizeof message) continue;
    std::memcpy(static_cast<void*>(&message), packet.data() + size - sizeof message,
                sizeof message);
    if (message.type != (v6 ? kEchoReply6 : kEchoReply4) || message.probe_us != began_.us ||
        message.target >= answered_.size())
      continue;
    ++answered_[message.target];
    const std::int64_t took_us = loop_.now().us - message.sent_us;
    std::int64_t& shortest =
        round_trips_.try_emplace(request_.addresses[message.target], took_us).first->second;
    shortest = std::min(shortest, took_us);
  }
  const auto is_enough = [this](std::uint32_t count) { return count >= request_.answers; };
  if (!is_done() && std::ranges::all_of(answered_, is_enough)) next_round_.arm(began_);
}

// An answer may still be unread if the loop was busy.
void EchoProbe::finish() {
  const auto done = std::exchange(done_, nullptr);
  for (const bool v6 : {false, true}) receive(v6);
  watches_.clear();
  sockets_ = {runtime::Descriptor(), runtime::Descriptor()};
  done(round_trips_);
}

}  // namespace roulette::chaos::targets
