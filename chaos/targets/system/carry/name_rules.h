// How a container finds the addresses of a name: resolv.conf(5), hosts(5) and DNS messages
// (RFC 1035). The C library of the agent cannot do that, because it reads the agent's own files.
//
// Invariant: nothing here reads a file or a socket. Any input is safe to pass.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::targets {

struct ResolverSettings {
  std::vector<std::string> servers = {}, search = {};
  std::size_t ndots = 1;
};
[[nodiscard]] ResolverSettings read_resolv_conf(std::string_view text);
// The full names to ask for, in order, without a dot at their end.
[[nodiscard]] std::vector<std::string> names_to_ask(const ResolverSettings& settings,
                                                    const std::string& host);
[[nodiscard]] std::vector<std::string> addresses_in_hosts(std::string_view text,
                                                          const std::string& host);

enum class DnsType : std::uint8_t { A = 1, Aaaa = 28 };
// Nothing if it is not a valid name.
[[nodiscard]] std::optional<std::string> dns_query(std::uint16_t id, const std::string& name,
                                                   DnsType type);
struct DnsAnswer {
  bool is_definite = false;  // else the server failed or refused, or its answer is incomplete
  std::vector<std::string> addresses = {};
};
// Nothing if `message` is not a response to this query.
[[nodiscard]] std::optional<DnsAnswer> dns_answer(std::string_view query, std::string_view message);

// Whether this IP address means the same machine inside a container and outside it. Loopback,
// link-local (where clouds serve credentials), multicast and unspecified addresses do not.
[[nodiscard]] bool is_routed_address(const std::string& address);

}  // namespace roulette::chaos::targets
