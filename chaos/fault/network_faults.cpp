// The faults of the network. The subject carries them out (network_control.h), once for all victims
// of a fault. Each is proven by the system's own traffic that met it.
#include <string>
#include <utility>
#include <vector>

#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"
#include "chaos/fault/network_control.h"

namespace roulette::chaos::fault {
namespace {

constexpr std::uint32_t kMostNetworkFaultMs = 600'000;
constexpr std::uint32_t kMostNetworkDelayMs = 10'000;

Duration parameter(const FaultParameters& given, const char* key) {
  return milliseconds(given.contains(key) ? given.at(key) : 0U);
}

void record_healing(Injection& run, const NetworkEvidence& evidence) {
  Seen seen = evidence.details;
  seen.numbers["affected"] = evidence.affected;
  if (run.facts.parameters.contains(kDelayMs))
    seen.numbers["least_delay_us"] = evidence.least_delay_us;
  seen.texts["method"] = evidence.method;
  if (!evidence.problem.empty()) seen.texts["problem"] = evidence.problem;
  seen.lists["peers"] = run.peers;
  run.victims.end_workload_fault();
  for (Injection* one : run.together) {
    one->facts.seen = seen;
    one->recovered("ready");
  }
}

class NetworkFaultKind final : public FaultKind {
 public:
  using FaultKind::FaultKind;

  void inject(Injection& run) const override {
    if (&run != run.together.front()) return;
    const Status begun = begin(run);
    for (Injection* one : run.together) begun ? one->sent(0) : one->give_up(begun.error().message);
    if (!begun) return;
    run.after(parameter(run.facts.parameters, kForMs), [&run] {
      for (Injection* one : run.together) {
        one->facts.restarted_us = run.now().us;
        one->log("restarted");
      }
      run.targets.network->end(run.fault_id,
                               [&run](const NetworkEvidence& seen) { record_healing(run, seen); });
    });
  }

  void serves(Injection& /*run*/) const override {}

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const Seen& seen = facts.seen;
    const auto number = [&](const char* key) {
      return seen.numbers.contains(key) ? seen.numbers.at(key) : 0;
    };
    if (seen.texts.contains("problem"))
      return ProofDefect{"network-fault-failed", seen.texts.at("problem")};
    // A run that was stopped has no count.
    if (!facts.restarted_us || !facts.ready_us) return ProofDefect{"fault-too-short"};
    const Duration least_delay =
        parameter(facts.parameters, kDelayMs) - parameter(facts.parameters, kJitterMs);
    if (number("affected") <= 0 || number("least_delay_us") < least_delay.us)
      return ProofDefect{"no-traffic-affected"};
    if (*facts.restarted_us - facts.sent_us < parameter(facts.parameters, kForMs).us)
      return ProofDefect{"fault-too-short"};
    return std::nullopt;
  }

 private:
  [[nodiscard]] Status begin(Injection& run) const {
    if (run.targets.network == nullptr)
      return Error{ErrorKind::Refused, "this run does not control the network"};
    if (run.victims.begin_workload_fault() != 0)
      return Error{ErrorKind::Refused,
                   "it was due before a first operation had verifiably succeeded"};
    const FaultParameters& given = run.facts.parameters;
    NetworkFault fault{.id = run.fault_id,
                       .action = network.value(),
                       .victims = {},
                       .peers = run.peers,
                       .length = parameter(given, kForMs),
                       .delay = parameter(given, kDelayMs),
                       .jitter = parameter(given, kJitterMs)};
    for (const Injection* one : run.together) fault.victims.push_back(one->victim.name);
    Status begun = run.targets.network->begin(fault);
    if (!begun) run.victims.end_workload_fault();
    return begun;
  }
};

struct NetworkFaultWords {
  const char *name, *summary, *verb, *noun, *in_timeline;
};

void add_network_fault(FaultTable& table, NetworkAction action, const NetworkFaultWords& words) {
  const bool delays = action == NetworkAction::Delay;
  FaultTraits traits{.name = words.name,
                     .summary = words.summary,
                     .proof = delays ? "Traffic of the system was counted, and held that long."
                                     : "Traffic of the system met the fault, and was counted.",
                     .verb = words.verb,
                     .noun = words.noun,
                     .effect = delays ? FaultEffect::Slows : FaultEffect::Cuts,
                     .targets = {FaultTarget::Process, FaultTarget::Part, FaultTarget::Tap},
                     .recoveries = {targets::RecoverHow::Continue},
                     .parameters = {{kForMs, 1, kMostNetworkFaultMs}},
                     .in_timeline = words.in_timeline,
                     .network = action};
  if (action == NetworkAction::LoseNode) traits.targets = {FaultTarget::Part};
  if (delays) {
    traits.parameters.push_back({kDelayMs, 1, kMostNetworkDelayMs});
    traits.parameters.push_back({kJitterMs, 0, kMostNetworkDelayMs, true});
  }
  table.push_back(std::make_unique<NetworkFaultKind>(std::move(traits)));
}

}  // namespace

void register_network_faults(FaultTable& table) {
  add_network_fault(table, NetworkAction::Partition,
                    {"partition", "Let no traffic pass between the victims and their peers.",
                     "Cut off", "partition", "is cut off"});
  add_network_fault(table, NetworkAction::Outbound,
                    {"outbound-partition", "Let nothing arrive that the victims send.",
                     "Block the traffic from", "one-way partition", "cannot send"});
  add_network_fault(table, NetworkAction::Inbound,
                    {"inbound-partition", "Let nothing arrive that is sent to the victims.",
                     "Block the traffic to", "one-way partition", "cannot receive"});
  add_network_fault(table, NetworkAction::Delay,
                    {"network-delay", "Delay all traffic in each direction.",
                     "Delay the traffic of", "network delay", "has its traffic delayed"});
  add_network_fault(table, NetworkAction::Reset,
                    {"connection-reset", "Reset open connections and new ones.",
                     "Reset the connections of", "connection reset", "has its connections reset"});
  add_network_fault(table, NetworkAction::BlackHole,
                    {"black-hole", "Let connections open, and deliver no data.",
                     "Black-hole the traffic of", "black hole", "has its traffic black-holed"});
  add_network_fault(table, NetworkAction::LoseNode,
                    {"lose-node", "Cut off the Kubernetes node on which the part's pod runs.",
                     "Cut off the node of", "node loss", "loses its node"});
}

}  // namespace roulette::chaos::fault
