// Cluster shape: see cluster_shape.h.
#include "chaos/cluster/plan/cluster_shape.h"

#include <algorithm>
#include <string>

#include "common/base/whole_number.h"
#include "common/crypto/renewal.h"
#include "common/crypto/schemes.h"
#include "ledger/core/limits.h"

namespace roulette::chaos::cluster {

void set_shape(ClusterPlan& plan, std::optional<std::uint16_t> signers,
               std::optional<std::uint16_t> threshold) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  const auto form = kind ? kind->facts().form : crypto::SignerForm::AnyThreshold;
  switch (form) {
    case crypto::SignerForm::AnyThreshold: break;  // the plan's own defaults
    case crypto::SignerForm::AllSigners: plan.signers = 3; break;
    case crypto::SignerForm::OneSigner: plan.signers = 1; break;
  }
  plan.signers = signers.value_or(plan.signers);
  if (form != crypto::SignerForm::AnyThreshold) plan.threshold = plan.signers;
  plan.threshold = threshold.value_or(plan.threshold);
}

Status check_shape(const ClusterPlan& plan) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  const auto refuse = [](const std::string& why) { return Error{ErrorKind::Usage, why}; };
  if (kind == nullptr)
    return refuse("scheme " + plan.scheme + " is unknown: use one of " + crypto::scheme_names());
  if (plan.keys != "dealt" && plan.keys != "dkg")
    return refuse("keys " + plan.keys + " is unknown: use dealt or dkg");
  if (plan.keys == "dkg" && !crypto::shares_one_key(plan.scheme))
    return refuse("keys: dkg requires scheme frost or frost-tr, not " + plan.scheme);
  if (plan.keys == "dkg" && plan.vault != "file")
    return refuse("keys: dkg seals each share with a key file: set vault to file");
  if (plan.vault != "file" && plan.vault != "token")
    return refuse("vault " + plan.vault + " is unknown: use file or token");
  if (plan.vault == "token" && kind->in_token)
    return refuse("the key of " + plan.scheme +
                  " is stored in a token, so there is no share to seal: remove `vault`");
  if (kind->facts().form != crypto::SignerForm::AnyThreshold)
    return kind->check_shape(plan.threshold, plan.signers);
  if (plan.threshold > plan.signers)
    return refuse("threshold " + std::to_string(plan.threshold) + " is more than the " +
                  std::to_string(plan.signers) + " signers");
  if (2 * plan.threshold <= plan.signers)
    return refuse("two quorums of " + std::to_string(plan.threshold) + " out of " +
                  std::to_string(plan.signers) +
                  " signers need not overlap, so one coin could be signed twice: raise the "
                  "threshold so that 2t > n");
  return kind->check_shape(plan.threshold, plan.signers);
}

void set_log(ClusterPlan& plan) {
  if (plan.log == "etcd") return;
  plan.etcd = 0;
  if (plan.log == "sqlite") plan.ledgers = 1;
}

Status check_log(const ClusterPlan& plan) {
  if (plan.log == kRemoteEtcd && plan.etcd != 0)
    return Error{ErrorKind::Usage, "log: remote-etcd uses your own etcd members: remove `etcd`"};
  if (plan.log != "sqlite") return {};
  if (plan.ledgers != 1) {
    return Error{ErrorKind::Usage,
                 "log: sqlite supports one ledger replica: ledgers must be 1, not " +
                     std::to_string(plan.ledgers)};
  }
  if (plan.etcd == 0) return {};
  return Error{ErrorKind::Usage, "log: sqlite does not use etcd: remove `etcd`"};
}

bool key_in_token(const ClusterPlan& plan) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  return kind != nullptr && kind->in_token;
}

const crypto::SchemeFacts& facts_of(const ClusterPlan& plan) {
  const crypto::SchemeKind* kind = crypto::scheme_by_name(plan.scheme);
  ROULETTE_ASSERT(kind != nullptr);
  return kind->facts();
}

std::uint16_t instances_of(const ClusterPlan& plan, Role role) {
  switch (role) {
    case Role::Signer:
      return plan.signers;
    case Role::Coordinator:
      return plan.coordinators;
    case Role::Ledger:
      return plan.ledgers;
    case Role::Etcd:
      return plan.etcd;
    case Role::Bitcoind:
      return plan.nodes;
    case Role::Tool:
      return 0;
  }
  return 0;
}

Role role_named(const std::string& name) {
  for (const Role role : kClusterRoles) {
    if (name == role_name(role)) return role;
  }
  return Role::Tool;
}

ProcessName process_of(const targets::Victim& victim) {
  const std::string number = victim.name.substr(victim.name.rfind('-') + 1);
  const auto index = read_whole_number<std::uint16_t>(number);
  const ProcessName process{role_named(victim.group), index ? *index : std::uint16_t{0}};
  ROULETTE_ASSERT(process.text() == victim.name);  // a part of the user's system is no process
  return process;
}

std::vector<ProcessName> processes_of(const ClusterPlan& plan) {
  std::vector<ProcessName> out;
  for (const Role role : kClusterRoles) {
    for (std::uint16_t i = 0; i < instances_of(plan, role); ++i) out.push_back({role, i});
  }
  return out;
}

// Signers n-t, coordinators all but one, ledger and etcd a minority (rule own-children).
std::uint32_t spares(const ClusterPlan& plan, Role role) {
  switch (role) {
    case Role::Signer: return plan.signers - std::min(plan.signers, plan.threshold);
    case Role::Coordinator: return plan.coordinators - 1u;
    case Role::Ledger: return (plan.ledgers - 1u) / 2;
    case Role::Etcd: return plan.etcd == 0 ? 0 : (plan.etcd - 1u) / 2;
    case Role::Bitcoind: return 1;
    case Role::Tool: return 0;
  }
  return 0;
}

std::string budget_key(Role role) {
  return role == Role::Etcd || role == Role::Bitcoind ? role_name(role)
                                                      : std::string(role_name(role)) + "s";
}

std::uint64_t default_snapshot_interval() {
  return limits::kSnapshotInterval;
}

}  // namespace roulette::chaos::cluster
