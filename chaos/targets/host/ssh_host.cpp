// The `ssh` connections to hosts: see ssh_host.h.
//
// Invariant: it never prompts, accepts only a known host key, and forwards nothing. Options on the
// command line take precedence over the user's configuration, which applies to everything else.
#include "chaos/targets/host/ssh_host.h"

#include <algorithm>
#include <vector>

#include "chaos/base/text/shell_word.h"
#include "chaos/targets/host/host_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::host {
namespace {

std::vector<std::string> ssh_words(const HostPlan& host) {
  std::vector<std::string> words{"ssh", "-T", "-a", "-x"};
  const auto option = [&words](const std::string& setting) {
    words.insert(words.end(), {"-o", setting});
  };
  // A shared connection (ControlPath) may have been opened without a check of the key.
  for (const char* setting :
       {"BatchMode=yes", "StrictHostKeyChecking=yes", "NoHostAuthenticationForLocalhost=no",
        "UpdateHostKeys=no", "ControlPath=none", "ClearAllForwardings=yes", "Tunnel=no",
        "PermitLocalCommand=no", "RemoteCommand=none", "ConnectTimeout=20", "ServerAliveInterval=5",
        "ServerAliveCountMax=4", "LogLevel=ERROR"})
    option(setting);
  if (host.port != 0) words.insert(words.end(), {"-p", std::to_string(host.port)});
  if (!host.config.empty()) words.insert(words.end(), {"-F", host.config});
  if (!host.identity.empty()) {
    option("IdentityFile=\"" + host.identity + "\"");
    option("IdentitiesOnly=yes");
  }
  if (!host.known_hosts.empty()) {
    option("UserKnownHostsFile=\"" + host.known_hosts + "\"");
    option("GlobalKnownHostsFile=/dev/null");
  }
  words.insert(words.end(), {"--", host.ssh});
  return words;
}

// sudo clears the environment, and a partition has to know the connection that it must not cut.
std::string remote_command(const HostPlan& host, const std::string& script) {
  const std::string as_root = R"('exec sudo -n env "SSH_CONNECTION=$SSH_CONNECTION" sh -c "$0"' )";
  return "exec sh -c " + (host.sudo ? as_root : "") + shell_word(script);
}

Result<std::unique_ptr<agent::Link>> open_host(runtime::EventLoop& loop, const HostPlan& host,
                                               bool needs_nft) {
  const auto shell = [&host](const std::string& script) {
    std::vector<std::string> words = ssh_words(host);
    words.push_back(remote_command(host, script));
    return words;
  };
  auto link = agent::Link::open(loop, {"host " + host.name, shell, needs_nft});
  if (link || link.error().kind != ErrorKind::Network) return link;
  return Error{ErrorKind::Preflight,
               link.error().message + "; `ssh " + host.ssh + (host.sudo ? " sudo -n" : "") +
                   " true` must work without a prompt, with a host key that is already known (see "
                   "docs/guides/hosts.md)"};
}

class SshHosts final : public PlaceConnection {
 public:
  explicit SshHosts(Places& places) : places_(places) {}

  Status open(const Line& say) override {
    const experiment::SystemPlan& plan = places_.plan();
    for (const HostPlan& host : experiment::place_plan<HostsPlan>(plan.places)->hosts) {
      const bool needs_nft = std::ranges::any_of(plan.parts, [&](const experiment::PartPlan& part) {
        return part.host == host.name && (part.needs.network || part.needs.taps);
      });
      auto link = open_host(places_.loop(), host, needs_nft);
      if (!link) return link.error();
      (*link)->on_lost([&places = places_, name = host.name](const std::string& why) {
        places.lose("the agent on host " + name + " was lost: " + why);
      });
      say("host " + host.name + ": " + host.ssh + " is " + (*link)->greeting().host_name);
      places_.add_host(host.name, std::move(link).value());
    }
    return {};
  }

  void close() override {
    for (const auto& [name, link] : places_.hosts()) link->on_lost([](const std::string&) {});
  }

  void describe(json& places) const override {
    for (const auto& [name, link] : places_.hosts()) {
      const agent::Greeting& host = link->greeting();
      places["hosts"][name] = {{"host_name", host.host_name},
                               {"machine_id", host.machine_id},
                               {"addresses", host.addresses},
                               {"clock_offset_us", host.clock_offset_us},
                               {"clock_error_us", host.clock_error_us}};
    }
  }

 private:
  Places& places_;
};

}  // namespace

std::unique_ptr<PlaceConnection> ssh_hosts(Places& places) {
  return std::make_unique<SshHosts>(places);
}

}  // namespace roulette::chaos::targets::host
