// See remote_places.h.
#include "chaos/evidence/govern/remote_places.h"

#include <map>
#include <sstream>
#include <vector>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/secret_text.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::evidence::govern {
namespace {

constexpr Duration kLookupLimit = seconds(30);
constexpr std::size_t kAuthorityDigits = 16;
constexpr char kNotConfigured[] = "not configured here";

// ssh(1), option -G: one line for each setting, with its name in lower case.
std::string destination_of(const experiment::HostPlan& host) {
  std::vector<std::string> words{"ssh", "-G"};
  if (!host.config.empty()) words.insert(words.end(), {"-F", host.config});
  if (host.port != 0) words.insert(words.end(), {"-p", std::to_string(host.port)});
  words.insert(words.end(), {"--", host.ssh});
  const auto output = program_output(words, kLookupLimit, Stderr::Discard);
  if (!output.succeeded()) return kNotConfigured;
  std::map<std::string, std::string> settings;
  std::istringstream lines(output.text);
  for (std::string name, value; lines >> name && std::getline(lines >> std::ws, value);)
    settings.emplace(name, value);
  std::string out = settings["user"] + "@" + settings["hostname"] + ":" + settings["port"];
  if (settings.contains("proxyjump")) out += " through " + settings["proxyjump"];
  if (settings.contains("proxycommand"))  // it may hold a secret
    out += " through the command with SHA-256 " +
           to_hex(crypto::sha256(as_bytes(settings["proxycommand"]))).substr(0, kAuthorityDigits);
  return out;
}

// With its certificate authority, because a tunnel gives different clusters one URL.
std::string server_of(const experiment::KubernetesPlan& plan) {
  std::vector<std::string> words{"kubectl", "--context=" + plan.context};
  if (!plan.kubeconfig.empty()) words.push_back("--kubeconfig=" + plan.kubeconfig);
  words.insert(words.end(), {"config", "view", "--minify", "--flatten",
                             "--output=jsonpath={..server} {..certificate-authority-data}"});
  const auto output = program_output(words, kLookupLimit, Stderr::Discard);
  if (!output.succeeded()) return kNotConfigured;
  std::string server, authority;
  std::istringstream(output.text) >> server >> authority;
  return without_secrets(server) +
         (authority.empty()
              ? ""
              : " with certificate authority " +
                    to_hex(crypto::sha256(as_bytes(authority))).substr(0, kAuthorityDigits));
}

}  // namespace

std::string remote_places(const experiment::Outline& outline) {
  std::string out;
  for (const experiment::HostPlan& host : outline.hosts)
    out += "; host " + host.name + " is " + destination_of(host);
  if (const auto& plan = outline.kubernetes)
    out += "; context " + plan->context + " is " + server_of(*plan);
  return out;
}

}  // namespace roulette::chaos::evidence::govern
