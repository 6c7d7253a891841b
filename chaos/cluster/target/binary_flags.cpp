// See binary_flags.h.
#include "chaos/cluster/target/binary_flags.h"

#include "chaos/cluster/plan/cluster_checks.h"
#include "chaos/cluster/target/remote_etcd.h"

namespace roulette::chaos::cluster {
namespace {

Result<experiment::Experiment> apply_etcd(const experiment::Experiment& file,
                                          const std::string& value) {
  BinaryOptions options;
  options.etcd = value;
  if (!names_members(options)) return file;
  return on_remote_etcd(file);
}

}  // namespace

void register_binary_flags(experiment::Registry& registry) {
  using engine::SubjectFlag;
  using enum engine::FlagLevel;
  const std::string found = "found automatically";
  registry.add("--bitcoind", SubjectFlag{Programs, "PATH", "Use this bitcoind", found});
  registry.add("--pkcs11", SubjectFlag{Programs, "PATH", "Use this PKCS#11 module", "SoftHSM"});
  registry.add("--etcd", SubjectFlag{.level = Programs,
                                     .value_name = "PATH",
                                     .help = "Use this etcd 3.5 program",
                                     .default_text = found,
                                     .services_help =
                                         ", or the members of your own etcd: https://HOST:PORT,...",
                                     .apply = apply_etcd});
  registry.add("--etcd-ca",
               SubjectFlag{Services, "FILE", "Trust this CA certificate for your own etcd"});
  registry.add("--etcd-cert",
               SubjectFlag{Services, "FILE", "Send this client certificate to your etcd"});
  registry.add("--etcd-key",
               SubjectFlag{Services, "FILE", "Use this private key with --etcd-cert"});
  registry.add(
      "--signer",
      SubjectFlag{
          .level = Implementations,
          .value_name = "COMMAND",
          .help = "Run your own implementation as the last signer (docs/cluster/protocol.md)",
          .only_for = "the built-in cluster"});
}

BinaryOptions binary_options(const engine::FlagValues& flags) {
  const auto value = [&](const char* name) { return engine::flag_value(flags, name); };
  return {.etcd = value("--etcd"),
          .bitcoind = value("--bitcoind"),
          .pkcs11 = value("--pkcs11"),
          .etcd_ca = value("--etcd-ca"),
          .etcd_cert = value("--etcd-cert"),
          .etcd_key = value("--etcd-key"),
          .guest_signer = value("--signer")};
}

}  // namespace roulette::chaos::cluster
