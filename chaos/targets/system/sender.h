// Which part sent a message that a tap holds: from its connection to the socket, the process and
// the part, and back through proxies to their clients (docs/guides/taps.md).
//
// Invariant: a part is the sender only if every process that can have sent the message is the
// part's own or a descendant of it, which is what a fault hits. Where the victim may be another
// instance of the sender's program, the relation is never OtherProgram. That includes a sender on
// another machine, whose program cannot be seen from here.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <sys/types.h>

#include "chaos/base/process/process_sockets.h"
#include "chaos/base/process/program_identity.h"
#include "chaos/tap/tap_route.h"
#include "chaos/targets/senders.h"

namespace roulette::chaos::targets {

struct RunningPart {
  std::string name;
  pid_t pid = 0;
  bool is_node = false;  // by its address; a WitnessKind::program is recognised here
};

class SenderTrace {
 public:
  // To be made, and asked, while the message is held.
  SenderTrace(
      tap::TapRoute route, std::vector<RunningPart> parts, std::function<void()> meanwhile = [] {});

  // Empty: the sender is no part, or is not known.
  [[nodiscard]] const std::string& part() const { return part_; }
  // The part that serves the connection. Empty: it is no part, or is not known.
  [[nodiscard]] std::string receiver();
  // Whether the run's own clients sent it, or their driver.
  [[nodiscard]] bool is_from_client() const;
  // Never OtherInstanceIntended, which depends on the fault.
  [[nodiscard]] Sender relative_to(const std::string& victim);

 private:
  void follow(pid_t pid);
  [[nodiscard]] std::string part_of(pid_t pid) const;
  [[nodiscard]] std::string described();
  const ProgramIdentity& program(pid_t pid);
  pid_t server();
  const std::vector<pid_t>& processes_of(const RunningPart& victim);
  bool is_store(const RunningPart& victim);
  bool works_in(pid_t pid, const RunningPart& victim);
  bool is_proxy(const RunningPart& victim);
  bool leads_elsewhere(pid_t pid);
  bool may_be_served_elsewhere(const RunningPart& victim);
  bool is_other_instance(pid_t pid, const RunningPart& victim);
  std::set<pid_t> callers_of(pid_t origin, const RunningPart& victim);
  bool has_replica_part(const RunningPart& victim);
  bool has_replica(const RunningPart& victim);
  SenderRelation relation(const RunningPart& victim);
  SenderRelation relation_to_server(const RunningPart& victim);
  SenderRelation relation_to_program(pid_t origin, const RunningPart& victim);

  tap::TapRoute route_;
  std::vector<RunningPart> parts_;
  ProcessSockets machine_;
  std::map<pid_t, ProgramIdentity> programs_;
  std::map<pid_t, std::vector<pid_t>> trees_;  // of victims
  std::set<pid_t> origins_;                    // each can have sent it
  std::set<pid_t> proxies_;                    // it passed these
  bool untraced_ = false;                      // so can a process that was not found
  std::string part_;
};

}  // namespace roulette::chaos::targets
