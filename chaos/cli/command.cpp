// The list of commands, and the flags that several of them share. See command.h.
#include "chaos/cli/command.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <utility>

#include "chaos/cluster/target/cluster.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cli {
namespace {

// Created on first use: registrations run before main(), in no fixed order of files.
std::vector<std::pair<Command, void (*)(Command&)>>& registered() {
  static std::vector<std::pair<Command, void (*)(Command&)>> all;
  return all;
}

}  // namespace

std::string program_name() {
  return ::program_invocation_name;
}

Registration::Registration(Task task, const char* name, void (*declare)(Command&)) {
  Command& command = registered().emplace_back(Command(), declare).first;
  command.task = task;
  command.name = name;
}

std::vector<Command> declare_commands() {
  std::vector<Command> commands;
  for (const auto& [named, declare] : registered()) declare(commands.emplace_back(named));
  std::ranges::stable_sort(commands, {}, [](const Command& command) {
    return std::pair(command.task, command.name.substr(0, command.name.find(' ')));
  });
  return commands;
}

Flag& Command::add(const std::string& usage, const std::string& help) {
  Flag& flag = flags.emplace_back();
  const std::size_t space = usage.find(' ');
  flag.name = usage.substr(0, space);
  if (space != std::string::npos) flag.value_name = usage.substr(space + 1);
  flag.help = help;
  return flag;
}

Flag& Command::toggle(const std::string& usage, bool& slot, const std::string& help) {
  Flag& flag = add(usage, help);
  flag.toggled = &slot;
  return flag;
}

Flag& Command::decimal(const std::string& usage, std::optional<double>& slot,
                       const std::string& help, double most) {
  return bind(usage, slot, help, [most](const std::string& in) -> Result<double> {
    double value = 0;
    const char* end = in.data() + in.size();
    const auto read = std::from_chars(in.data(), end, value);
    if (read.ec == std::errc() && read.ptr == end && value > 0 && value <= most) return value;
    const bool bounded = most < std::numeric_limits<double>::max();
    return Error{ErrorKind::Usage,
                 "'" + in + "' is not a number above 0" +
                     (bounded ? " and up to " + std::to_string(std::lround(most)) : "")};
  });
}

void add_runs_folder(Command& command, std::string& folder, const std::string& help) {
  command.text("--runs FOLDER", folder, help).or_environment("ROULETTE_RUNS");
}

void add_binaries(Command& command, cluster::BinaryOptions& binaries) {
  const std::string found = "found automatically";
  command.text("--bitcoind PATH", binaries.bitcoind, "Use this bitcoind").by_default(found);
  command.text("--pkcs11 PATH", binaries.pkcs11, "Use this PKCS#11 module").by_default("SoftHSM");
  command.text("--etcd PATH", binaries.etcd, "Use this etcd 3.5 program").by_default(found);
}

void add_binaries_or_remote_etcd(Command& command, cluster::BinaryOptions& binaries) {
  add_binaries(command, binaries);
  command.flags.back().help += ", or the members of your own etcd: https://HOST:PORT,...";
  command.text("--etcd-ca FILE", binaries.etcd_ca, "Trust this CA certificate for your own etcd");
  command.text("--etcd-cert FILE", binaries.etcd_cert, "Send this client certificate to your etcd");
  command.text("--etcd-key FILE", binaries.etcd_key, "Use this private key with --etcd-cert");
}

void add_guest_signer(Command& command, cluster::BinaryOptions& binaries) {
  command.text("--signer COMMAND", binaries.guest_signer,
               "Run your own implementation as the last signer (docs/PROTOCOL.md)");
}

void add_cluster_shape(Command& c, experiment::ClusterPlan& plan,
                       std::optional<std::uint16_t>& signers,
                       std::optional<std::uint16_t>& threshold) {
  c.text("--scheme NAME", plan.scheme, "Sign with one of " + crypto::scheme_names());
  c.text(
      "--keys HOW", plan.keys,
      "Generate the key in this tool (dealt), or among the signers so that nobody knows it (dkg)");
  c.number("--signers N", signers, "Use this many signers")
      .by_default("5; musig2: 3; single and hsm: 1");
  c.number("--threshold N", threshold, "Require this many signers, more than half")
      .by_default("3; musig2, single and hsm: all");
  c.number("--coordinators N", plan.coordinators, "Use this many coordinators");
  c.number("--nodes N", plan.nodes, "Use 1 Bitcoin node, or 2 for a fallback", 1, 2);
}

void add_operator_key(Command& command, std::string& key) {
  command.text("--key FILE", key, "Use this operator key")
      .by_default("operator.pem in your configuration folder");
}

void add_governance_folder(Command& command, std::string& folder) {
  command.text("--govern FOLDER", folder, "Use this governance folder")
      .by_default("$ROULETTE_GOVERN, or the folder that this machine requires");
}

void add_seat(Command& command, std::string& folder, std::string& key) {
  add_governance_folder(command, folder);
  add_operator_key(command, key);
}

}  // namespace roulette::chaos::cli
