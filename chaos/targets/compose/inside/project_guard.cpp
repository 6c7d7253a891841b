// See project_guard.h, and nft(8).
#include "chaos/targets/compose/inside/project_guard.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include <netdb.h>

#include "chaos/base/process/program_answer.h"
#include "chaos/targets/compose/container_facts.h"
#include "chaos/targets/compose/limits.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::targets::compose {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kBridgeNameDigits = 10;  // the whole name has at most 15 characters
constexpr Duration kGuardRulesLimit = seconds(20);
constexpr char kHasPorts[] = "meta l4proto { tcp, udp } ";

fs::path mounted_path(const std::string& path) {
  return runtime::environment_value(kMountsVariable).value_or("") + path;
}

Error guard_file_error(const std::string& what, const std::error_code& error) {
  return {ErrorKind::Preflight, what + ": " + error.message()};
}

// Adds to `bytes`, and stops beyond the limit. Holes count, since not every `cp` keeps them.
std::error_code add_size_of(const fs::path& top, std::uintmax_t& bytes) {
  std::error_code error;
  const auto add = [&](const fs::path& path) {
    const bool is_file = fs::is_regular_file(fs::symlink_status(path, error));
    const std::uintmax_t size = is_file ? fs::file_size(path, error) : 0;
    if (!error) bytes += std::max(size, kLeastCopiedFileBytes);
  };
  add(top);
  if (error || !fs::is_directory(top, error)) return error;
  for (fs::recursive_directory_iterator i(top, error), end;
       !error && i != end && bytes <= kMostCopiedBytes; i.increment(error))
    add(i->path());
  return error;
}

Status make_data_copies(const std::vector<DataCopy>& copies) {
  std::uintmax_t bytes = 0;
  std::error_code error;
  for (const DataCopy& copy : copies) {
    error = add_size_of(mounted_path(copy.from), bytes);
    if (error && error != std::errc::no_such_file_or_directory)
      return guard_file_error(copy.from + " cannot be copied", error);
    const std::string folder = fs::path(copy.to).parent_path();
    const std::string amount = "with " + copy.from + ", the data that the stack writes is ";
    if (bytes > kMostCopiedBytes)
      return Error{ErrorKind::Preflight,
                   amount + "larger than the " + std::to_string(kMostCopiedBytes >> 30U) +
                       " GiB that are copied: mount it read-only, or mount less in an override " +
                       "file, or list it under `compose.share` to let the test write to it"};
    if (bytes > fs::space(mounted_path(folder), error).available)
      return Error{ErrorKind::Preflight, amount + "larger than the free space in " + folder +
                                             ": make room, or set XDG_STATE_HOME"};
  }
  for (const DataCopy& copy : copies) {
    const fs::path from = mounted_path(copy.from), to = mounted_path(copy.to);
    if (fs::status(from, error).type() == fs::file_type::not_found) {
      fs::create_directory(to, error);
      if (error) return guard_file_error(copy.to, error);
    } else if (const auto done = program_answer({"cp", "-a", from, to}, kDataCopyLimit); !done) {
      return done.error().with_context(copy.from + " cannot be copied");
    }
  }
  return {};
}

std::vector<std::string> addresses_of_allowed(const std::string& host) {
  std::vector<std::string> out;
  addrinfo hints{}, *all = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &all) != 0) return out;
  for (const addrinfo* one = all; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0,
                      NI_NUMERICHOST) == 0)
      out.push_back(canonical_ip(text.data()));
  }
  ::freeaddrinfo(all);
  return out;
}

// The rules for connections to the machine, and for all that leave the project. They compare the
// destination that the container has named, because the engine translates a published port.
struct AllowRules {
  std::string to_machine, to_any;

  Status add(const std::string& entry) {
    const std::size_t colon = entry.rfind(':'), slash = std::min(entry.find('/'), colon);
    std::string host = entry.substr(0, slash);
    std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
    const std::string to_port =
        kHasPorts + ("ct original proto-dst " + entry.substr(colon + 1)) + " accept; ";
    if (host == kEngineMachine) to_machine += to_port;
    const std::vector<std::string> addresses = addresses_of_allowed(host);
    if (addresses.empty() && host != kEngineMachine)
      return Error{ErrorKind::Preflight,
                   "`compose.allow`: the name " + host + " is not known here: write its address"};
    for (const std::string& address : addresses) {
      to_any += (is_ipv6(address) ? "ct original ip6 daddr " : "ct original ip daddr ") + address +
                entry.substr(slash, colon - slash) + " " + to_port;
    }
    return {};
  }
};

// A chain that notes a connection in its sets, and rejects it, unless `accepting` has accepted it.
std::string blocking_chain(const char* name, const std::string& accepting) {
  std::string sets, notes;
  for (const auto& [ip, type] : {std::pair{"ip", "ipv4_addr"}, std::pair{"ip6", "ipv6_addr"}}) {
    sets += formatted("set %s_%s { type %s . %s . inet_service; flags dynamic; size %zu; }; ", name,
                      ip, type, type, kMostNamedConnections);
    notes += kHasPorts + formatted(
                             "meta pkttype host ct state new add @%s_%s { %s saddr . "
                             "ct original %s daddr . ct original proto-dst }; ",
                             name, ip, ip, ip);
  }
  // Port 53 is open, because a connection that is never tried cannot be named.
  return sets + "chain " + name + " { ct direction reply accept; " + kHasPorts +
         "th dport 53 accept; " + accepting + notes +
         "meta l4proto tcp reject with tcp reset; reject; }; ";
}

std::string guard_table(const std::string& project) {
  return "table inet " + project;
}

// Adding the table first lets its deletion succeed if it is missing.
std::string guard_removal(const std::string& project) {
  return "add " + guard_table(project) + "; delete " + guard_table(project);
}

// One transaction.
Result<std::string> guard_rules(const std::string& project, const json& allowed) {
  AllowRules rules;
  for (const json& entry : allowed) {
    if (const Status added = rules.add(entry.text()); !added) return added.error();
  }
  const std::string own = "\"" + bridge_prefix(project) + "*\" ";
  return guard_removal(project) + "; " + guard_table(project) + " { " +
         blocking_chain("machine",
                        "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept; " +
                            rules.to_machine + rules.to_any) +
         blocking_chain("beyond", rules.to_any) +
         "chain received { type filter hook input priority -10; iifname " + own +
         "goto machine; }; chain routed { type filter hook forward priority -10; iifname != " +
         own + "accept; oifname " + own + "accept; ct status dnat goto machine; goto beyond; }; }";
}

GuardReport guard_report(const std::string& project, const json& listing) {
  GuardReport out;
  out.sees_network = std::ranges::any_of(interface_addresses(), [&](const InterfaceAddress& one) {
    return one.device.starts_with(bridge_prefix(project));
  });
  for (const json& item : listing.at("nftables")) {
    const json& set = member_or_null(item, "set");
    for (const json& element : member_or_null(set, "elem")) {
      const json& fields = element.at("concat");
      out.blocked.push_back({fields.at(0).text(), fields.at(1).text(),
                             fields.at(2).get<std::uint16_t>(),
                             string_member(set, "name").starts_with("machine")});
    }
  }
  return out;
}

class ProjectGuard final : public agent::Service {
 public:
  explicit ProjectGuard(agent::Session& session) : session_(session) {}

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    const std::string project = arguments.at("project");
    if (operation == "report") {
      const Result<std::string> listing = nft("list " + guard_table(project));
      return reply(listing ? Result<json>(json(guard_report(project, json::parse(*listing))))
                           : listing.error());
    }
    Status done = Error{ErrorKind::Usage, "there is no such operation"};
    if (operation == "copy")
      done = make_data_copies(arguments.at("copies").get<std::vector<DataCopy>>());
    if (operation == "guard") done = guard(project, arguments.at("allowed"));
    if (operation == "remove") done = remove(project, arguments.at("folder").text());
    reply(done ? Result<json>(json::object()) : done.error());
  }

 private:
  Result<std::string> nft(const std::string& commands) const {
    const Result<std::vector<std::string>> program = session_.nft();
    if (!program) return program.error();
    std::vector<std::string> words = *program;
    words.insert(words.end(), {"--json", commands});
    return program_answer(words, kGuardRulesLimit);
  }

  Status guard(const std::string& project, const json& allowed) const {
    const Result<std::string> rules = guard_rules(project, allowed);
    if (const Result<std::string> set = rules ? nft(*rules) : rules; !set) return set.error();
    std::error_code error;
    fs::create_directory(mounted_path(boot_marker(project)), error);
    return error ? guard_file_error(boot_marker(project), error) : Status{};
  }

  // Without the boot marker the rules were never set, or before a reboot, and `nft` may not work.
  Status remove(const std::string& project, const std::string& folder) const {
    std::error_code error;
    const Result<std::string> removed = nft(guard_removal(project));
    if (!removed && fs::exists(mounted_path(boot_marker(project)), error)) return removed.error();
    for (const std::string& path : {boot_marker(project), folder}) {
      fs::remove_all(mounted_path(path), error);
      if (error) return guard_file_error(path, error);
    }
    return {};
  }

  agent::Session& session_;
};

}  // namespace

std::string boot_marker(const std::string& project) {
  return kBootFolder + ("/" + project);
}

std::string bridge_prefix(const std::string& project) {
  return "qr" + project.substr(project.size() - std::min(project.size(), kBridgeNameDigits));
}

std::unique_ptr<agent::Service> project_guard(agent::Session& session) {
  return std::make_unique<ProjectGuard>(session);
}

}  // namespace roulette::chaos::targets::compose
