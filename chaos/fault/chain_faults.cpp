// The faults of the chain: held blocks, eviction, reorganisation and a node that lags behind.
// The workload carries them out (chain_control.h). Their proofs are the node's own answers.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/fault/chain_control.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/fault/injection.h"

namespace roulette::chaos::fault {
namespace {

constexpr const char* kDepth = "depth";
constexpr std::uint32_t kMostChainFaultMs = 40'000;  // a run waits 60 s for the end of a fault
constexpr std::uint32_t kMostDepth = 10;

// What the node answered at one moment.
struct NodeAnswers {
  std::string tip;
  std::int64_t height = 0;
  std::vector<std::string> mempool, mined;
};

std::optional<NodeAnswers> answers_at(const Seen& seen, const std::string& moment) {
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
  }
  return false;
}

class ChainFaultKind final : public FaultKind {
 public:
  ChainFaultKind(ChainAction action, FaultTraits traits)
      : FaultKind(std::move(traits)), action_(action) {}

  void inject(Injection& run) const override {
    if (run.targets.chain == nullptr) return run.give_up("this workload has no chain");
    run.targets.chain->inject(described_by(run.facts.parameters), run);
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const Seen& seen = facts.seen;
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
  [[nodiscard]] ChainFault described_by(const FaultParameters& given) const {
    const auto value = [&](const char* key) { return given.contains(key) ? given.at(key) : 0U; };
    return {action_, value(kDepth), milliseconds(value(kForMs))};
  }

  ChainAction action_;
};

struct ChainFaultWords {
  const char *name, *summary, *proof, *verb, *noun, *in_timeline;
};

void add_chain_fault(FaultTable& table, ChainAction action, const ChainFaultWords& words,
                     std::vector<FaultParameter> parameters) {
  table.push_back(std::make_unique<ChainFaultKind>(
      action, FaultTraits{.name = words.name,
                          .summary = words.summary,
                          .proof = words.proof,
                          .verb = words.verb,
                          .noun = words.noun,
                          .effect = FaultEffect::Workload,
                          .targets = {FaultTarget::Chain},
                          .recoveries = {targets::RecoverHow::None},
                          .parameters = std::move(parameters),
                          .in_timeline = words.in_timeline}));
}

}  // namespace

bool adds_a_block(std::string_view name) {
  return name == "reorganise" || name == "orphan";
}

void register_chain_faults(FaultTable& table) {
  const FaultParameter length{kForMs, 1, kMostChainFaultMs}, depth{kDepth, 1, kMostDepth};
  add_chain_fault(table, ChainAction::HoldBlocks,
                  {"hold-blocks", "Mine no block while a payment is unconfirmed.",
                   "The node had the payment in its mempool, and its tip did not change.",
                   "Hold the blocks of", "block hold", "leaves payments unconfirmed"},
                  {length});
  add_chain_fault(
      table, ChainAction::Evict,
      {"evict", "Drop the unconfirmed payments from the mempool, then give them back.",
       "The node had the payment in its mempool, and then did not.",
       "Evict payments from the mempool of", "eviction", "drops payments from the node's mempool"},
      {length});
  add_chain_fault(
      table, ChainAction::Reorganise,
      {"reorganise", "Replace the last blocks with empty ones, then mine again.",
       "The node had the payment in a block, and then a longer chain without it.", "Reorganise",
       "reorganisation", "replaces blocks, so their payments are unconfirmed again"},
      {depth, length});
  add_chain_fault(table, ChainAction::Lag,
                  {"lag", "Hide the last blocks and their transactions, then catch up.",
                   "The node's tip went back and returned, and meanwhile it lacked the payment.",
                   "Set back the node of", "node lag",
                   "hides the last blocks and their payments from the node"},
                  {depth, length});
  add_chain_fault(
      table, ChainAction::Orphan,
      {"orphan", "Replace the last blocks with empty ones, and forget their payments.",
       "As for `reorganise`, and the payment was not in the mempool.", "Orphan the last blocks of",
       "orphaned branch", "replaces blocks and forgets their payments"},
      {depth});
}

}  // namespace roulette::chaos::fault
