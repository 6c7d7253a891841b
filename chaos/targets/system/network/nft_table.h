// In the agent: an nftables table of our own in one network namespace.
//
// Invariant: the table has `flags owner`, so the kernel removes it when this object is destroyed or
// the agent dies. No other table is touched. Use it from the thread of the agent's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <sys/types.h>

#include "chaos/targets/agent/service.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

class NftTable {
 public:
  // `network`: a descriptor of the namespace. `rules`: what stands between the table's braces, such
  // as "chain out { type nat hook output priority -150; ... }". They apply when this returns.
  // A line break in them counts as a semicolon.
  [[nodiscard]] static Result<std::unique_ptr<NftTable>> create(agent::Session& session,
                                                                int network,
                                                                const std::string& rules,
                                                                const std::string& family = "inet");
  ~NftTable();  // the table is gone when this returns
  NftTable(const NftTable&) = delete;
  NftTable& operator=(const NftTable&) = delete;

  // With its family, for commands: "inet roulette_4711_1".
  [[nodiscard]] const std::string& name() const { return name_; }
  // Runs the commands as one transaction, and returns what nft printed. Blocks for milliseconds.
  [[nodiscard]] Result<std::string> run(std::string commands);
  // Of a named counter. An error if the table no longer exists.
  [[nodiscard]] Result<std::int64_t> packets(const std::string& counter);

 private:
  NftTable(std::string table, pid_t owner, runtime::Descriptor channel);

  std::string name_;
  pid_t owner_;                  // `nft -i`, whose netlink socket owns the table
  runtime::Descriptor channel_;  // its three standard streams
  bool in_step_ = true;          // every command so far was answered
};

}  // namespace roulette::chaos::targets
