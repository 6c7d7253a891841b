// See name_rules.h.
#include "chaos/targets/system/carry/name_rules.h"

#include <algorithm>
#include <array>
#include <sstream>

#include <arpa/inet.h>

#include "chaos/base/text/words.h"
#include "chaos/targets/system/carry/limits.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::size_t kDnsHeaderBytes = 12, kDnsRecordBytes = 10;
constexpr std::size_t kMostLabelBytes = 63, kMostDnsNameBytes = 253;
constexpr unsigned kDnsResponse = 0x8000, kDnsTruncated = 0x0200, kDnsRecursion = 0x0100;
constexpr unsigned kDnsCodeMask = 0xf, kDnsNoSuchName = 3, kDnsPointer = 0xc0;
// RFC 6891: the record by which a query accepts a response of 4096 bytes.
constexpr std::string_view kEdnsRecord{"\0\0\x29\x10\0\0\0\0\0\0\0", 11};

// The words of each line, in lower case and without comments.
std::vector<std::vector<std::string>> resolver_lines(std::string_view text) {
  std::vector<std::vector<std::string>> out;
  for (const std::string& line : split_at(text, '\n')) {
    std::istringstream stream(lower_case(line.substr(0, line.find_first_of("#;"))));
    std::vector<std::string> words;
    for (std::string word; stream >> word;) words.push_back(word);
    if (words.size() > 1) out.push_back(std::move(words));
  }
  return out;
}

std::string without_last_dot(std::string name) {
  if (name.ends_with('.')) name.pop_back();
  return name;
}

void append_dns_word(std::string& message, unsigned value) {
  message += {static_cast<char>(value >> 8), static_cast<char>(value)};
}

unsigned dns_word_at(std::string_view message, std::size_t at) {
  return static_cast<unsigned>(static_cast<unsigned char>(message[at]) << 8) |
         static_cast<unsigned char>(message[at + 1]);
}

// Beyond the message if the name does not end within it.
std::size_t after_dns_name(std::string_view message, std::size_t at) {
  while (at < message.size()) {
    const auto length = static_cast<unsigned char>(message[at]);
    if (length >= kDnsPointer) return at + 2;
    at += 1U + length;
    if (length == 0) return at;
  }
  return message.size() + 1;
}

// The records of an alias come first, so every address among the answers is the name's.
DnsAnswer read_dns_records(std::string_view message, std::size_t at) {
  DnsAnswer out{.is_definite = true};
  for (unsigned left = dns_word_at(message, 6); left > 0; --left) {
    at = after_dns_name(message, at);
    if (at + kDnsRecordBytes > message.size()) return {};
    const unsigned type = dns_word_at(message, at), length = dns_word_at(message, at + 8);
    at += kDnsRecordBytes;
    if (at + length > message.size()) return {};
    const bool four = type == static_cast<unsigned>(DnsType::A) && length == sizeof(in_addr);
    const bool six = type == static_cast<unsigned>(DnsType::Aaaa) && length == sizeof(in6_addr);
    std::array<char, INET6_ADDRSTRLEN> text{};
    if ((four || six) &&
        ::inet_ntop(four ? AF_INET : AF_INET6, &message[at], text.data(), text.size()) != nullptr)
      out.addresses.push_back(canonical_ip(text.data()));
    at += length;
  }
  return out;
}

}  // namespace

ResolverSettings read_resolv_conf(std::string_view text) {
  constexpr std::string_view kDots = "ndots:";
  ResolverSettings out;
  for (const std::vector<std::string>& words : resolver_lines(text)) {
    const std::string server = words[0] == "nameserver" ? canonical_ip(words[1]) : "";
    if (!server.empty() && out.servers.size() < kMostNameServers) out.servers.push_back(server);
    if (words[0] == "search" || words[0] == "domain")
      out.search.assign(words.begin() + 1, words.end());
    for (const std::string& option : words) {
      if (words[0] != "options" || !option.starts_with(kDots)) continue;
      if (const auto dots = read_whole_number<std::size_t>(option.substr(kDots.size())))
        out.ndots = *dots;
    }
  }
  if (out.servers.empty()) out.servers.emplace_back("127.0.0.1");
  out.search.resize(std::min(out.search.size(), kMostSearchDomains));
  return out;
}

std::vector<std::string> names_to_ask(const ResolverSettings& settings, const std::string& host) {
  const std::string name = without_last_dot(lower_case(host));
  if (host.ends_with('.')) return {name};
  std::vector<std::string> out;
  for (const std::string& domain : settings.search) {
    if (domain != ".") out.push_back(name + "." + without_last_dot(domain));
  }
  const bool is_first = static_cast<std::size_t>(std::ranges::count(name, '.')) >= settings.ndots;
  out.insert(is_first ? out.begin() : out.end(), name);
  return out;
}

std::vector<std::string> addresses_in_hosts(std::string_view text, const std::string& host) {
  const std::string name = without_last_dot(lower_case(host));
  std::vector<std::string> out;
  for (const std::vector<std::string>& words : resolver_lines(text)) {
    const std::string address = canonical_ip(words[0]);
    if (!address.empty() && std::find(words.begin() + 1, words.end(), name) != words.end())
      out.push_back(address);
  }
  return out;
}

std::optional<std::string> dns_query(std::uint16_t id, const std::string& name, DnsType type) {
  if (!is_word_of(name, ".-_") || name.size() > kMostDnsNameBytes) return std::nullopt;
  std::string out;
  for (const unsigned word : {unsigned{id}, kDnsRecursion, 1U, 0U, 0U, 1U})
    append_dns_word(out, word);
  for (const std::string& label : split_at(name, '.')) {
    if (label.empty() || label.size() > kMostLabelBytes) return std::nullopt;
    out += static_cast<char>(label.size()) + label;
  }
  out += '\0';
  append_dns_word(out, static_cast<unsigned>(type));
  append_dns_word(out, 1);  // the class IN
  return out.append(kEdnsRecord);
}

std::optional<DnsAnswer> dns_answer(std::string_view query, std::string_view message) {
  if (message.size() < kDnsHeaderBytes || query.size() < kDnsHeaderBytes + kEdnsRecord.size() ||
      dns_word_at(message, 0) != dns_word_at(query, 0))
    return std::nullopt;
  const unsigned flags = dns_word_at(message, 2), code = flags & kDnsCodeMask;
  if ((flags & kDnsResponse) == 0) return std::nullopt;
  if ((code != 0 && code != kDnsNoSuchName) || (flags & kDnsTruncated) != 0) return DnsAnswer{};
  const std::size_t question = query.size() - kDnsHeaderBytes - kEdnsRecord.size();
  if (lower_case(message.substr(kDnsHeaderBytes, question)) !=
      lower_case(query.substr(kDnsHeaderBytes, question)))
    return std::nullopt;
  return read_dns_records(message, kDnsHeaderBytes + question);
}

bool is_routed_address(const std::string& address) {
  constexpr unsigned kLinkLocal = 0xa9fe;  // 169.254
  const std::string plain = canonical_ip(address);
  in6_addr six{};
  if (::inet_pton(AF_INET6, plain.c_str(), &six) == 1)
    return !IN6_IS_ADDR_LOOPBACK(&six) && !IN6_IS_ADDR_UNSPECIFIED(&six) &&
           !IN6_IS_ADDR_LINKLOCAL(&six) && !IN6_IS_ADDR_MULTICAST(&six) &&
           !IN6_IS_ADDR_V4MAPPED(&six);
  in_addr four{};
  if (::inet_pton(AF_INET, plain.c_str(), &four) != 1) return false;
  const std::uint32_t number = ntohl(four.s_addr), first = number >> IN_CLASSA_NSHIFT;
  return first != 0 && first != IN_LOOPBACKNET && number >> IN_CLASSB_NSHIFT != kLinkLocal &&
         !IN_MULTICAST(number) && number != INADDR_BROADCAST;
}

}  // namespace roulette::chaos::targets
