// The faults of the chain: held blocks, eviction, reorganisation and a node that lags behind.
// The workload carries them out (chain_control.h). Their proofs are the node's own answers.
#include "chaos/workload/payments/chain_faults.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "chaos/fault/kinds/irreversible_steps.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/workload/payments/chain_control.h"

namespace roulette::chaos::workload::payments {
namespace {

using fault::ProofDefect;

constexpr char kHoldBlocks[] = "hold-blocks";
constexpr char kEvict[] = "evict";
constexpr char kReorganise[] = "reorganise";
constexpr char kLag[] = "lag";
constexpr char kOrphan[] = "orphan";
constexpr char kConfirm[] = "confirm";

constexpr char kDepth[] = "depth";
constexpr std::uint32_t kMostDepth = 10;
constexpr std::uint32_t kMostConfirmations = 100;  // as for `chain.confirmations`
constexpr std::uint32_t kEvictionMs = 1500;  // a victim stays down while its payment is evicted

// What the node answered at one moment.
struct NodeAnswers {
  std::string tip;
  std::int64_t height = 0;
  std::vector<std::string> mempool, mined;
};

std::optional<NodeAnswers> answers_at(const fault::Seen& seen, const std::string& moment) {
  const auto tip = seen.texts.find(moment + kSeenTip);
  const auto height = seen.numbers.find(moment + kSeenHeight);
  const auto mempool = seen.lists.find(moment + kSeenMempool);
  const auto mined = seen.lists.find(moment + kSeenMined);
  if (tip == seen.texts.end() || height == seen.numbers.end() || height->second < 0 ||
      mempool == seen.lists.end() || mined == seen.lists.end())
    return std::nullopt;
  return NodeAnswers{tip->second, height->second, mempool->second, mined->second};
}

// Whether the answers show the effect on all of `payments`.
bool shows_effect(const ChainFault& fault, const std::vector<std::string>& payments,
                  const NodeAnswers& before, const NodeAnswers& during, const NodeAnswers& after) {
  const bool same_tip = during.tip == before.tip, back = after.tip == before.tip;
  const bool unmined = before.mined == payments && during.mined.empty();
  const bool replaced = unmined && !same_tip && during.height - before.height == 1 &&
                        after.tip == during.tip && after.mined.empty();
  switch (fault.action) {
    case ChainAction::HoldBlocks:
      return before.mempool == payments && same_tip && back && after.mined.empty();
    case ChainAction::Evict:
      return before.mempool == payments && during.mempool.empty() && same_tip && back;
    case ChainAction::Reorganise:
      return replaced;
    case ChainAction::Orphan:
      return replaced && during.mempool.empty();
    case ChainAction::Lag:
      return unmined && during.mempool.empty() && before.height - during.height == fault.depth &&
             back && after.mined == payments;
    case ChainAction::Confirm:
      return before.mempool == payments && during.mined == payments && after.mined == payments &&
             during.height - before.height == 1 && after.height - before.height == fault.depth;
  }
  return false;
}

class ChainFaultKind final : public fault::FaultKind {
 public:
  ChainFaultKind(ChainAction action, fault::FaultTraits traits)
      : FaultKind(std::move(traits)), action_(action) {}

  [[nodiscard]] ChainAction action() const { return action_; }

  void inject(fault::Injection& run) const override {
    auto* const chain = dynamic_cast<ChainControl*>(run.targets.workload);
    if (chain == nullptr) return run.give_up("this workload has no chain");
    chain->inject(described_by(run.facts.parameters), run);
  }

  [[nodiscard]] std::optional<ProofDefect> defect(
      const fault::FaultFacts& facts, const fault::ProofTerms& /*terms*/) const override {
    const fault::Seen& seen = facts.seen;
    if (seen.texts.contains(kSeenProblem))
      return ProofDefect{"chain-fault-failed", seen.texts.at(kSeenProblem)};
    if (seen.list(kSeenTransactions).empty() || seen.list(kSeenOrders).empty())
      return ProofDefect{"chain-no-payment"};
    const ChainFault fault = described_by(facts.parameters);
    const auto before = answers_at(seen, kSeenBefore), during = answers_at(seen, kSeenDuring),
               after = answers_at(seen, kSeenAfter);
    if (!before || !during || !after ||
        !shows_effect(fault, seen.list(kSeenTransactions), *before, *during, *after))
      return ProofDefect{"chain-not-changed"};
    if (!facts.ready_us || *facts.ready_us - facts.sent_us < fault.length.us)
      return ProofDefect{"fault-too-short"};
    return std::nullopt;
  }

 private:
  [[nodiscard]] ChainFault described_by(const fault::FaultParameters& given) const {
    const auto value = [&](const char* key) { return given.contains(key) ? given.at(key) : 0U; };
    return {action_, value(kDepth), milliseconds(value(fault::kForMs))};
  }

  ChainAction action_;
};

constexpr judge::Wording kChainWording[] = {
    {"chain-fault-failed", "{doubt}",
     "Read the node's log for this error, and check that the node allows the calls that the fault "
     "needs."},
    {"chain-no-payment", "it affected no payment of this run",
     "Inject the fault while payments are in flight, or use a higher `rate_per_s`."},
    {"chain-not-changed", "the node's answers do not show its effect on the payments",
     "Check that nothing but the run mines on the node, and that the service pays through that "
     "node."}};

struct ChainFaultWords {
  const char *name, *summary, *proof, *verb, *noun, *in_timeline;
  const char* mistaken_for = "";
};

void add_chain_fault(experiment::Registry& registry, ChainAction action,
                     const ChainFaultWords& words, std::vector<fault::FaultParameter> parameters,
                     std::span<const judge::Wording> wording = {}) {
  fault::FaultTraits traits{.name = words.name,
                            .summary = words.summary,
                            .proof = words.proof,
                            .verb = words.verb,
                            .noun = words.noun,
                            .in_timeline = words.in_timeline,
                            .effect = fault::FaultEffect::Workload,
                            .targets = {fault::FaultTarget::Workload},
                            .recoveries = {targets::RecoverHow::None},
                            .parameters = std::move(parameters),
                            .precedes_restart = action == ChainAction::Confirm,
                            .ends_hold = action == ChainAction::Confirm,
                            .workload_target = kChainTarget,
                            .mistaken_for = words.mistaken_for};
  fault::add_fault(registry, std::make_shared<ChainFaultKind>(action, std::move(traits)), wording);
}

// ---- cells ----

explore::CellRule chain_rule(const explore::Situation& at) {
  return {.kind = at.aim.kind, .target = {explore::TargetKind::Workload, kChainTarget}};
}

explore::CellRule lasting_chain_rule(const explore::PlanContext& context,
                                     const explore::Situation& at) {
  return explore::with_parameter(chain_rule(at), fault::kForMs,
                                 std::min(context.scope.pause_ms, kMostChainFaultMs));
}

// Every other fault holds blocks too, so what this alone causes should show first.
std::optional<explore::CellDraft> hold_cell(const explore::PlanContext& context,
                                            const explore::Situation& at) {
  return explore::CellDraft{{lasting_chain_rule(context, at)}, explore::kAtEffect + 1};
}

std::optional<explore::CellDraft> evict_cell(const explore::PlanContext& context,
                                             const explore::Situation& at) {
  explore::CellRule evict = lasting_chain_rule(context, at);
  if (at.site == explore::Site::Workload) return explore::CellDraft{{evict}, explore::kOnceEach};
  // The service restarts, and the node has never heard of the payment that it had accepted.
  const std::optional<explore::CellRule> crash =
      explore::crash_rule(context, at.aim, std::min(kEvictionMs, context.scope.pause_ms));
  if (!crash) return std::nullopt;
  evict.during_recovery = true;
  return explore::CellDraft{{*crash, evict}, explore::kOtherVictim};
}

std::optional<explore::CellDraft> orphan_cell(const explore::PlanContext& /*context*/,
                                              const explore::Situation& at) {
  return explore::CellDraft{{explore::with_parameter(chain_rule(at), kDepth, 1)},
                            explore::kOnceEach};
}

// Only after the last irreversible call has been answered is the payment sure to be at the node.
bool is_answer_to_broadcast(const explore::Observation& observation, const explore::Step& step) {
  const std::vector<const explore::Step*> effects = fault::irreversible_steps(observation);
  return step.kind == explore::StepKind::Answer && std::ranges::count(effects, &step) > 0 &&
         (step.some_operations || &step == effects.back());
}

std::vector<std::string> parts_that_stay_down(const explore::Topology& topology) {
  std::vector<std::string> out;
  for (const explore::ExploredPart& part : topology.parts) {
    if (part.takes_signals() && !part.is_supervised) out.push_back(part.name);
  }
  return out;
}

bool can_confirm_at(const explore::PlanContext& context, const explore::Step& step) {
  const std::vector<std::string> parts = parts_that_stay_down(context.topology);
  return is_answer_to_broadcast(context.observation, step) &&
         std::ranges::find_first_of(step.senders, parts) != step.senders.end();
}

// The service restarts, and the payment of which it has never heard is no longer in the mempool.
std::optional<explore::CellDraft> confirm_cell(const explore::PlanContext& context,
                                               const explore::Situation& at, std::uint32_t depth) {
  std::optional<explore::CellRule> crash = explore::crash_rule(context, at.aim, at.length_ms);
  if (!crash || !can_confirm_at(context, *at.place.step)) return std::nullopt;
  std::vector<std::string> parts = parts_that_stay_down(context.topology);
  if (parts.size() < context.topology.parts.size()) crash->among = std::move(parts);
  explore::CellRule confirm = explore::with_parameter(chain_rule(at), kDepth, depth);
  confirm.during_recovery = true;
  // It waits for the end of the hold of the cells before it.
  return explore::CellDraft{{*crash, confirm}, explore::kAtPromise, context.scope.pause_ms};
}

std::string confirm_not_planned(const explore::PlanContext& context) {
  const auto has_cell = [&](const explore::Step* step) { return can_confirm_at(context, *step); };
  if (!context.scope.allows(kConfirm) ||
      std::ranges::any_of(fault::irreversible_steps(context.observation), has_cell))
    return "";
  return "a confirmation before the restart: it needs a tap on the broadcast, and a sender that no "
         "supervisor restarts";
}

}  // namespace

std::int64_t blocks_added(std::string_view name, const fault::FaultParameters& parameters) {
  const auto* kind = dynamic_cast<const ChainFaultKind*>(fault::find_fault(name));
  if (kind == nullptr) return 0;
  if (kind->action() == ChainAction::Confirm && parameters.contains(kDepth))
    return parameters.at(kDepth);
  return kind->action() == ChainAction::Reorganise || kind->action() == ChainAction::Orphan ? 1 : 0;
}

bool takes_payments_back(std::string_view name) {
  const auto* kind = dynamic_cast<const ChainFaultKind*>(fault::find_fault(name));
  return kind != nullptr && kind->action() != ChainAction::HoldBlocks &&
         kind->action() != ChainAction::Confirm;
}

experiment::ExploreKinds chain_scope() {
  return {{.name = kHoldBlocks, .longest_ms = experiment::kLongestWaitMs},
          {kEvict},
          {kReorganise},
          {kLag},
          {kOrphan, experiment::ExploreUse::OnRequest},
          {kConfirm}};
}

std::vector<explore::ExploredKind> chain_kinds(std::uint32_t confirmations) {
  using explore::Site;
  const std::uint32_t depth = std::clamp(confirmations, 2U, kMostDepth);
  const auto deep_cell = [depth](const explore::PlanContext& context,
                                 const explore::Situation& at) {
    const explore::CellRule rule = lasting_chain_rule(context, at);
    return std::optional(
        explore::CellDraft{{explore::with_parameter(rule, kDepth, depth)}, explore::kOnceEach});
  };
  const auto confirmed_cell = [confirmations](const explore::PlanContext& context,
                                              const explore::Situation& at) {
    return confirm_cell(context, at, confirmations);
  };
  return {{kHoldBlocks, {Site::Workload}, hold_cell},
          {kEvict, {Site::AfterEffect, Site::Workload}, evict_cell},
          {kReorganise, {Site::Workload}, deep_cell},
          {kLag, {Site::Workload}, deep_cell},
          {kOrphan, {Site::Workload}, orphan_cell},
          {.name = kConfirm,
           .sites = {Site::AfterEffect},
           .cell = confirmed_cell,
           .not_planned = confirm_not_planned}};
}

void register_chain_faults(experiment::Registry& registry) {
  const fault::FaultParameter length{fault::kForMs, 1, kMostChainFaultMs};
  const fault::FaultParameter depth{.name = kDepth,
                                    .least = 1,
                                    .most = kMostDepth,
                                    .unit = fault::ParameterUnit::Count,
                                    .meaning = "The number of blocks."};
  add_chain_fault(registry, ChainAction::HoldBlocks,
                  {kHoldBlocks, "Mine no block while a payment is unconfirmed.",
                   "The node had the payment in its mempool, and its tip did not change.",
                   "Hold the blocks of", "block hold", "leaves payments unconfirmed"},
                  {length}, kChainWording);
  add_chain_fault(registry, ChainAction::Evict,
                  {kEvict, "Drop the unconfirmed payments from the mempool, then give them back.",
                   "The node had the payment in its mempool, and then did not.",
                   "Evict payments from the mempool of", "eviction",
                   "drops payments from the node's mempool", "evict-pod"},
                  {length});
  add_chain_fault(
      registry, ChainAction::Reorganise,
      {kReorganise, "Replace the last blocks with empty ones, then mine again.",
       "The node had the payment in a block, and then a longer chain without it.", "Reorganise",
       "reorganisation", "replaces blocks, so their payments are unconfirmed again"},
      {depth, length});
  add_chain_fault(registry, ChainAction::Lag,
                  {kLag, "Hide the last blocks and their transactions, then catch up.",
                   "The node's tip went back and returned, and meanwhile it lacked the payment.",
                   "Set back the node of", "node lag",
                   "hides the last blocks and their payments from the node"},
                  {depth, length});
  add_chain_fault(
      registry, ChainAction::Orphan,
      {kOrphan, "Replace the last blocks with empty ones, and withhold their payments.",
       "As for `reorganise`, and the payment was not in the mempool.", "Orphan the last blocks of",
       "orphaned branch", "replaces blocks and forgets their payments"},
      {depth});
  add_chain_fault(
      registry, ChainAction::Confirm,
      {kConfirm, "Mine the unconfirmed payments before the part that was just killed restarts.",
       "The node had the payment in its mempool, and then `depth` blocks deep, while the part was "
       "down.",
       "Confirm the payments in the mempool of", "confirmation",
       "confirms the payments in the node's mempool"},
      {{kDepth, 1, kMostConfirmations, false, fault::ParameterUnit::Count}});
}

}  // namespace roulette::chaos::workload::payments
