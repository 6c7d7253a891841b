// See carried_route.h.
#include "chaos/base/http/carried_route.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <mutex>

#include <arpa/inet.h>
#include <openssl/crypto.h>
#include <sys/socket.h>

#include "chaos/base/request/web_address.h"
#include "chaos/base/text/words.h"
#include "common/base/strings.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {
namespace {

constexpr char kSocksUser[] = "run";
constexpr char kSocksVersion = 5, kSocksLoginVersion = 1, kSocksByPassword = 2, kSocksConnect = 1;
constexpr char kSocksIpv4 = 1, kSocksName = 3, kSocksIpv6 = 4;
constexpr std::size_t kSocksRequestHead = 4, kSocksPortBytes = 2, kMostSocksNameBytes = 255;

struct RouteSlot {
  std::mutex mutex;
  std::optional<CarriedRoute> route;
};

RouteSlot& route_slot() {
  static RouteSlot slot;
  return slot;
}

std::string with_length(const std::string& text) {
  return static_cast<char>(text.size()) + text;
}

std::string socks_login(const std::string& password) {
  return kSocksLoginVersion + with_length(kSocksUser) + with_length(password);
}

// The second byte of the reply, which is its code in every step. Nothing if none came in time.
std::optional<char> socks_exchange(int proxy, const std::string& message, std::size_t reply_size) {
  std::string reply(reply_size, '\0');
  if (::send(proxy, message.data(), message.size(), MSG_NOSIGNAL) != std::ssize(message))
    return std::nullopt;
  ssize_t got = 0;
  do {
    got = ::recv(proxy, reply.data(), reply.size(), MSG_WAITALL);
  } while (got < 0 && errno == EINTR);
  return got == std::ssize(reply) ? std::optional(reply[1]) : std::nullopt;
}

}  // namespace

CarriedRoute::InUse::InUse(const CarriedRoute& route) {
  const std::lock_guard lock(route_slot().mutex);
  ROULETTE_ASSERT(!route_slot().route);
  route_slot().route = route;
}

CarriedRoute::InUse::~InUse() {
  const std::lock_guard lock(route_slot().mutex);
  route_slot().route.reset();
}

std::string CarriedRoute::proxy_url() const {
  return std::string("socks5h://") + kSocksUser + ":" + password +
         "@127.0.0.1:" + std::to_string(port);
}

Status CarriedRoute::probe(const std::string& host, std::uint16_t server_port,
                           Duration timeout) const {
  const auto failure = [](const std::string& why) { return Error{ErrorKind::Preflight, why}; };
  const runtime::Descriptor proxy(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in at{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const timeval limit{timeout.us / 1'000'000, timeout.us % 1'000'000};
  if (!is_open() || host.size() > kMostSocksNameBytes ||
      ::setsockopt(proxy.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
      ::connect(proxy.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
      socks_exchange(proxy.get(), {kSocksVersion, 1, kSocksByPassword}, 2) != kSocksByPassword ||
      socks_exchange(proxy.get(), socks_login(password), 2) != '\0')
    return failure(socks_failure(SocksReply::NotCarried));
  const std::string request =
      std::string{kSocksVersion, kSocksConnect, 0, kSocksName} + with_length(host) +
      std::string{static_cast<char>(server_port >> 8), static_cast<char>(server_port)};
  const std::optional<char> code =
      socks_exchange(proxy.get(), request, socks_reply(SocksReply::Connected).size());
  if (!code) return failure("no connection within " + std::to_string(timeout.us / 1000) + " ms");
  return *code == 0 ? Status{} : failure(socks_failure(static_cast<SocksReply>(*code)));
}

// RFC 6761, 6.3, and the usual names of /etc/hosts. The unspecified address leads there too.
bool is_loopback_host(std::string_view host) {
  std::string name = lower_case(host);
  if (name.ends_with('.')) name.pop_back();
  if (name.starts_with("::ffff:")) name.erase(0, name.rfind(':') + 1);
  constexpr std::array kNames{
      "localhost", "localhost.localdomain", "ip6-localhost", "ip6-loopback", "::1", "::",
      "0.0.0.0"};
  return std::ranges::count(kNames, name) > 0 || name.ends_with(".localhost") ||
         (name.starts_with("127.") && consists_of(name, "0123456789."));
}

std::optional<CarriedRoute> route_to(std::string_view host) {
  const std::lock_guard lock(route_slot().mutex);
  if (!route_slot().route || host.empty() || is_loopback_host(host)) return std::nullopt;
  return route_slot().route;
}

std::optional<CarriedRoute> route_to_url(std::string_view url) {
  const std::string_view authority = authority_of(url);
  return route_to(AddressParts(authority.substr(authority.rfind('@') + 1)).host);
}

std::string socks_reply(SocksReply reply) {
  return {kSocksVersion, static_cast<char>(reply), 0, kSocksIpv4, 0, 0, 0, 0, 0, 0};
}

std::string socks_failure(SocksReply reply) {
  if (reply == SocksReply::Refused) return "the server refused the connection";
  if (reply == SocksReply::Unreachable) return "the agent cannot reach the server";
  if (reply == SocksReply::NoAddress) return "the name has no usable address in the parts of `via`";
  return "the run's agent could not carry the connection";
}

// Too small while the bytes that state the size are missing, but more than has come.
std::size_t SocksHandshake::message_size() const {
  const auto byte = [this](std::size_t at) -> std::size_t {
    return at < heard_.size() ? static_cast<unsigned char>(heard_[at]) : 0;
  };
  if (step_ == Step::Methods) return 2 + byte(1);
  if (step_ == Step::Login) return 3 + byte(1) + byte(2 + byte(1));
  const std::size_t address = byte(3) == kSocksIpv4   ? sizeof(in_addr)
                              : byte(3) == kSocksIpv6 ? sizeof(in6_addr)
                                                      : 1 + byte(kSocksRequestHead);
  return kSocksRequestHead + address + kSocksPortBytes;
}

std::optional<std::string> SocksHandshake::answer(std::string_view message) {
  if (step_ == Step::Methods) {
    step_ = Step::Login;
    if (message[0] != kSocksVersion || message.find(kSocksByPassword, 2) == std::string_view::npos)
      return std::nullopt;
    return std::string{kSocksVersion, kSocksByPassword};
  }
  if (step_ == Step::Login) {
    step_ = Step::Request;
    const std::string ours = socks_login(password_);
    if (message.size() != ours.size() ||
        CRYPTO_memcmp(message.data(), ours.data(), ours.size()) != 0)
      return std::nullopt;
    return std::string{kSocksLoginVersion, 0};
  }
  const std::string_view address =
      message.substr(kSocksRequestHead, message.size() - kSocksRequestHead - kSocksPortBytes);
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (message[3] == kSocksIpv4 || message[3] == kSocksIpv6)
    ::inet_ntop(message[3] == kSocksIpv4 ? AF_INET : AF_INET6, address.data(), text.data(),
                text.size());
  const std::string name = message[3] == kSocksName ? lower_case(address.substr(1)) : text.data();
  if (message[1] != kSocksConnect || !is_word_of(name, ".-_:")) return std::nullopt;
  host_ = name;
  port_ = static_cast<std::uint16_t>(static_cast<unsigned char>(message[message.size() - 2]) << 8 |
                                     static_cast<unsigned char>(message.back()));
  return "";
}

std::optional<std::string> SocksHandshake::hear(std::string_view bytes) {
  heard_ += bytes;
  if (is_complete() || heard_.size() > message_size()) return std::nullopt;
  if (heard_.size() < message_size()) return "";
  return answer(std::exchange(heard_, {}));
}

}  // namespace roulette::chaos::inline base
