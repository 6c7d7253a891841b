// The keys of an experiment that follow from the workloads and Services of a namespace.
//
// Invariant: nothing here asks the cluster. No result has an address, or a name that a restart
// changes. A pod whose removal may lose data is replaceable only if the user says so.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/stack_kind.h"
#include "chaos/targets/kubernetes/workloads.h"

namespace roulette::chaos::targets::kubernetes {

// What the file's `system` has under the key of the witness; null if nothing.
[[nodiscard]] json witness_keys_in(const json& written, const experiment::WitnessKind& witness);

struct NamespaceContents {
  std::string name, release;  // the latter may be empty
  std::vector<ClusterWorkload> workloads;
  std::vector<ClusterService> services;
  std::vector<ClusterWorkload> spared = {};  // the ignored ones, except the node

  // Leaves only the workloads of the release that are not `ignored`. An error if there is none.
  // `node`: the address that the file gives for the workload's witness, or empty.
  [[nodiscard]] Status narrow(const std::vector<std::string>& ignored,
                              const std::string& node = "");
  [[nodiscard]] Status declare_replaceable(const std::vector<std::string>& named);
  // See Stack::describe(). There is a part for each workload, or for each pod of a StatefulSet if
  // `written` names one of them, and none for a workload that `written` has a part for.
  [[nodiscard]] Result<json> system_keys(const json& written,
                                         const experiment::WitnessKind* witness) const;
  // Without the release's name, which Helm charts put in front.
  [[nodiscard]] std::string short_name(const std::string& object) const;
  // "db.pay.svc:5432" for each way in which a pod can spell that Service; else empty.
  [[nodiscard]] std::string full_address(const std::string& address) const;
  // "db.pay.svc:5432", at which clients reach this port of its pods. Empty if no Service leads
  // there.
  [[nodiscard]] std::string address_of(const ClusterWorkload& workload, std::uint64_t port) const;
  // `pods`: those of the namespace, for the addresses that headless Services give out. Nothing for
  // a Service that leads to a spared workload, even if it also leads to others.
  [[nodiscard]] std::optional<experiment::StackServer> server_at(const std::string& address,
                                                                 const json& pods) const;
};

}  // namespace roulette::chaos::targets::kubernetes
