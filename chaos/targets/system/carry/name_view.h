// In the agent: names as one container sees them.
//
// Invariant: a query leaves from the container's network namespace, to a server of its resolv.conf.
// It comes from one of kOwnQueryPorts, so that our network faults neither drop nor count it.
#pragma once

#include <string>

#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

class NameView {
 public:
  // Reads the container's files once. `pod_uid`: see network_namespace().
  [[nodiscard]] static Result<NameView> open(const std::string& pod_uid);
  // `hosts` is the text of a hosts file.
  NameView(runtime::Descriptor network, ResolverSettings settings, std::string hosts);

  // See resolve_at(). Blocks; any thread.
  [[nodiscard]] Result<ResolvedName> resolve(const std::string& host,
                                             const std::string& full_name) const;

 private:
  [[nodiscard]] Result<ResolvedName> search(const std::string& host,
                                            const std::string& full_name) const;
  [[nodiscard]] Result<DnsAnswer> ask_servers(const std::string& name) const;

  runtime::Descriptor network_;
  ResolverSettings settings_;
  std::string hosts_;
};

}  // namespace roulette::chaos::targets
