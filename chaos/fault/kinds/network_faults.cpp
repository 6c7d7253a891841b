// The faults of the network. The subject carries them out (network_control.h), once for all victims
// of a fault. Each is proven by the system's own traffic that met it.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/fault/kinds/built_in.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/network_control.h"

namespace roulette::chaos::fault {
namespace {

constexpr std::uint32_t kMostNetworkFaultMs = 600'000;
constexpr std::uint32_t kMostNetworkDelayMs = 10'000;
constexpr std::uint32_t kCutAtEffect = 982;  // the network fails at the irreversible step
constexpr std::uint32_t kOutageAtEffect = 999;
constexpr std::uint32_t kResetForMs = 200;  // long enough to meet the first reconnection

// Those that `explore` uses.
constexpr char kPartition[] = "partition";
constexpr char kInboundPartition[] = "inbound-partition";
constexpr char kConnectionReset[] = "connection-reset";
constexpr char kBlackHole[] = "black-hole";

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
  run.end_workload_fault();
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

  [[nodiscard]] std::optional<PlanDefect> parameters_defect(
      const FaultParameters& given) const override {
    if (parameter(given, kJitterMs) <= parameter(given, kDelayMs)) return std::nullopt;
    return PlanDefect{"/jitter_ms", "it must not exceed `delay_ms`"};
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
    if (run.begin_workload_fault() != 0)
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
    if (!begun) run.end_workload_fault();
    return begun;
  }
};

constexpr judge::Wording kNetworkWording[] = {
    {"network-fault-failed", "{doubt}",
     "Correct what this error names on the target's host, and run the experiment again."},
    {"no-traffic-affected",
     "no traffic of the system was seen to meet it: check that the system uses this connection, "
     "or raise for_ms",
     "Check that the system uses this connection during the load, or raise `for_ms`."}};

struct NetworkFaultWords {
  const char *name, *summary, *verb, *noun, *in_timeline;
};

void add_network_fault(experiment::Registry& registry, NetworkAction action,
                       const NetworkFaultWords& words,
                       std::span<const judge::Wording> wording = {}) {
  const bool delays = action == NetworkAction::Delay;
  FaultTraits traits{
      .name = words.name,
      .summary = words.summary,
      .proof = delays ? "Traffic of the system was counted, and held that long."
                      : "Traffic of the system met the fault, and was counted.",
      .verb = words.verb,
      .noun = words.noun,
      .in_timeline = words.in_timeline,
      .effect = delays ? FaultEffect::Slows : FaultEffect::Cuts,
      .targets = {FaultTarget::Process, FaultTarget::Part, FaultTarget::Tap},
      .recoveries = {targets::RecoverHow::Continue},
      .parameters =
          {{.name = kForMs,
            .least = 1,
            .most = kMostNetworkFaultMs,
            .meaning = "How long the fault lasts; with `late-retry`, the least age of a request."}},
      .network = action};
  if (action == NetworkAction::LoseNode) traits.targets = {FaultTarget::Part};
  if (delays) {
    traits.parameters.push_back(
        {.name = kDelayMs,
         .least = 1,
         .most = kMostNetworkDelayMs,
         .meaning = "The delay of the message, or of all traffic in each direction."});
    traits.parameters.push_back(
        {.name = kJitterMs,
         .most = kMostNetworkDelayMs,
         .optional = true,
         .meaning = "How much the delay varies either way, up to `delay_ms`. Default: 0."});
  }
  add_fault(registry, std::make_shared<NetworkFaultKind>(std::move(traits)), wording);
}

// ---- cells ----

explore::CellDraft cut_for(const explore::Situation& at, std::uint32_t for_ms) {
  return {{explore::with_parameter(at.aim, kForMs, for_ms)},
          at.place.is_effect ? kCutAtEffect : explore::kOnceEach - 1};
}

std::optional<explore::CellDraft> cut_cell(const explore::PlanContext& /*context*/,
                                           const explore::Situation& at) {
  return cut_for(at, at.length_ms);
}

// Where operations are queued, it is an outage: each attempt fails at once, until a limit on
// attempts is used up.
std::optional<explore::CellDraft> reset_cell(const explore::PlanContext& context,
                                             const explore::Situation& at) {
  const bool is_outage = context.workload.operation.effect == explore::Effect::LaterCall;
  if (at.site == explore::Site::Cut) {
    if (!is_outage || at.aim.target.kind != explore::TargetKind::Tap) return std::nullopt;
    return cut_for(at, at.length_ms);
  }
  if (!is_outage) return cut_for(at, std::min(kResetForMs, at.length_ms));
  return explore::CellDraft{cut_for(at, at.length_ms).rules, kOutageAtEffect};
}

bool has_taps(const experiment::SystemPlan& system) {
  return !system.taps.empty();
}

bool has_taps_or_remote_parts(const experiment::SystemPlan& system) {
  return has_taps(system) || std::ranges::any_of(system.parts, &experiment::PartPlan::is_remote);
}

void add_network_cells(experiment::Registry& registry) {
  using explore::Site;
  constexpr experiment::KindGroup kGroup = experiment::KindGroup::Network;
  const experiment::ScopeKind at_taps{.has_target = has_taps, .listed_with = kGroup};
  add_cells(registry, {kPartition, {Site::Cut}, cut_cell},
            {.has_target = has_taps_or_remote_parts, .listed_with = kGroup});
  // The call is carried out, and stays unanswered.
  add_cells(registry, {kInboundPartition, {Site::EffectRequest}, cut_cell}, at_taps);
  add_cells(registry, {kBlackHole, {Site::EffectRequest}, cut_cell}, at_taps);
  add_cells(registry, {kConnectionReset, {Site::EffectAnswer, Site::Cut}, reset_cell}, at_taps);
}

}  // namespace

void register_network_faults(experiment::Registry& registry) {
  add_network_fault(registry, NetworkAction::Partition,
                    {kPartition, "Let no traffic pass between the victims and their peers.",
                     "Cut off", "partition", "is cut off"},
                    kNetworkWording);
  add_network_fault(registry, NetworkAction::Outbound,
                    {"outbound-partition", "Let nothing arrive that the victims send.",
                     "Block the traffic from", "one-way partition", "cannot send"});
  add_network_fault(registry, NetworkAction::Inbound,
                    {kInboundPartition, "Let nothing arrive that is sent to the victims.",
                     "Block the traffic to", "one-way partition", "cannot receive"});
  add_network_fault(registry, NetworkAction::Delay,
                    {"network-delay", "Delay all traffic in each direction.",
                     "Delay the traffic of", "network delay", "has its traffic delayed"});
  add_network_fault(registry, NetworkAction::Reset,
                    {kConnectionReset, "Reset open connections and new ones.",
                     "Reset the connections of", "connection reset", "has its connections reset"});
  add_network_fault(registry, NetworkAction::BlackHole,
                    {kBlackHole, "Let connections open, and deliver no data.",
                     "Black-hole the traffic of", "black hole", "has its traffic black-holed"});
  add_network_fault(registry, NetworkAction::LoseNode,
                    {"lose-node", "Cut off the Kubernetes node on which the part's pod runs.",
                     "Cut off the node of", "node loss", "loses its node"});
  add_network_cells(registry);
}

}  // namespace roulette::chaos::fault
