// See plan.h.
#include "chaos/explore/plan.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/checked_cells.h"
#include "chaos/explore/network_cells.h"
#include "chaos/explore/omissions.h"
#include "chaos/explore/places.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::explore {
namespace {

using nlohmann::json;
using Names = std::vector<std::string>;

constexpr char kAnyTime[] = "(any time)";
constexpr char kChainRow[] = "(chain)";
constexpr char kClientRow[] = "(client)";

// Cells are tried in falling order of danger. It falls with each call between a step and the
// nearest effect (places.h). One cell of every kind comes before the many kills further away.
constexpr std::uint32_t kAtEffect = 1000;  // a crash or a lost message at an irreversible step
constexpr std::uint32_t kAtPromise = 985;  // the same where the service accepts an operation
constexpr std::uint32_t kPauseNearEffect = 983;  // a lease ends just before the irreversible step
constexpr std::uint32_t kCutAtEffect = 982;      // the network fails at the irreversible step
constexpr std::uint32_t kOnceEach = 978;         // faults of the chain and the client, disks, parts
constexpr std::uint32_t kQuickFault = 975;       // a crash or a lost message elsewhere
constexpr std::uint32_t kSecondFault = 967;      // during a recovery
constexpr std::uint32_t kSlowFault = 950;        // other pauses and delays
constexpr std::uint32_t kOtherVictim = 920;      // the receiver of a message
constexpr std::uint32_t kUnlikely = 500;         // what other cells cover nearly as well
constexpr std::uint32_t kInBackground = 400;     // at a poll or a heartbeat
constexpr std::uint32_t kPerQuickStep = 5, kPerSlowStep = 15, kFarthest = 20;
// Before a call has had its effect, less can go wrong than before its result is known.
constexpr std::uint32_t kBeforeEffect = 50;

constexpr std::uint32_t kRestartAfterMs = 100;
constexpr std::uint32_t kMarginMs = 500;        // beyond a signer's allowed outage
constexpr std::uint32_t kEvictionMs = 1500;     // a victim stays down while its payment is evicted
constexpr std::uint32_t kMostDelayMs = 25'000;  // bitcoind closes an idle connection after 30 s
constexpr std::uint32_t kRestartEstimateMs = 1500;
constexpr std::uint32_t kNearWaits = 3;
constexpr std::size_t kMostSecondFaults = 8;  // of one first fault

bool lists(const Names& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

bool is_wait(const Place& place) {
  return place.step->kind == StepKind::Answer || place.step->kind == StepKind::AfterCall;
}

json merged(json rule, const json& more) {
  rule.update(more);
  return rule;
}

json chain_rule(const char* kind, const json& parameters) {
  return merged({{"target", "chain"}, {"do", kind}}, parameters);
}

Cell make_cell(const std::string& row, const std::string& blow, const std::string& victims,
               const json& rules, std::uint32_t danger) {
  Cell cell;
  cell.result.point = row;
  cell.result.blow = blow;
  cell.result.victims = victims;
  cell.result.id = row + "/" + blow + (victims.empty() ? "" : "/" + victims);
  cell.faults = rules.dump();
  cell.danger = danger;
  for (const json& rule : rules) {
    const json recover = rule.value("recover", json::object());
    const std::string how = recover.value("how", "");
    cell.changes_disk = cell.changes_disk || rule.value("signal", "") == "power-loss" ||
                        how == "rolled-back" || how == "wiped";
    cell.cost_ms += kRestartEstimateMs + recover.value("after_ms", 0U) + rule.value("for_ms", 0U) +
                    rule.value("delay_ms", 0U) + rule.value("hold_ms", 0U);
  }
  return cell;
}

// Whom a rule hits.
struct Aim {
  std::string column;  // "sender", "receiver", or a part
  json keys;           // of the rule
  Names parts;         // that it is expected to be
};

std::uint32_t danger_at(const Place& place, std::uint32_t nearest, std::uint32_t per_call) {
  return place.background ? kInBackground
                          : nearest - per_call * std::min(place.distance, kFarthest);
}

class Planner {
 public:
  Planner(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
          const Observation& observation)
      : explored_(explored), scope_(scope), observation_(observation) {}

  Plan first_faults() {
    const std::vector<Place> places = places_of(system_, observation_);
    for (const Place& place : places) {
      crashes_at(place);
      if (is_message(*place.step)) message_faults_at(place);
      if (!place.background && !place.polled) slow_faults_at(place, places);
    }
    for (const std::string& part : scope_.parts) faults_of_part(part, places);
    system_.signing ? probes(places) : chain_faults();
    client_faults();
    for (const NetworkCell& cell : network_cells(system_, scope_, places, out_.not_planned))
      network_fault(cell);
    out_.cells = checked_cells(explored_, observation_, std::move(out_.cells));
    note_omissions(system_, scope_, observation_, out_);
    return std::move(out_);
  }

  // A kill at an answer leaves the most undone. The calls that only a recovery makes come first.
  Plan second_faults(const Cell& first, std::vector<Step> recovery) {
    const auto is_in = [](const std::vector<Step>& steps, const Step& step) {
      return std::ranges::count(steps, step.point, &Step::point) > 0;
    };
    std::erase_if(recovery, [&](const Step& step) {
      // While a member restarts, the usual messages are those of the others.
      if (system_.signing &&
          (is_in(observation_.steps, step) || is_in(observation_.background, step)))
        return true;
      return step.kind != StepKind::Answer || !is_sent_by_part(step) ||
             (is_in(observation_.background, step) && !is_in(observation_.steps, step));
    });
    std::ranges::stable_partition(
        recovery, [&](const Step& step) { return !is_in(observation_.steps, step); });
    recovery.resize(std::min(recovery.size(), kMostSecondFaults));
    for (const Step& step : recovery) {
      json rules = json::parse(first.faults);
      // A relay passes a member's messages on to the others, and those must stay up.
      if (system_.signing && !first.result.struck.empty()) {
        rules.front().erase("among");
        rules.front().update(named(first.result.struck.front(), {"", &step}).keys);
      }
      json second = rules.front();
      second["trigger"] = {{"point", step.point}};
      second["during_recovery"] = true;
      rules.push_back(std::move(second));
      const std::uint32_t danger = first.danger == kAtEffect ? kSecondFault : kSlowFault;
      add(first.result.point, "SIGKILL twice", first.result.victims, rules, danger);
      out_.cells.back().result.id += "/" + step.point;
      // A lookup that fails must not be read as "nothing was paid".
      if (is_in(observation_.steps, step) || !scope_.allows("lose-answer")) continue;
      rules.back() = merged(message_rule(step, "lose-answer"), {{"during_recovery", true}});
      add(first.result.point, "SIGKILL+lose", first.result.victims, rules, danger);
      out_.cells.back().result.id += "/" + step.point;
    }
    return {checked_cells(explored_, observation_, std::move(out_.cells)), {}};
  }

 private:
  // A step of a recovery does not say who sent it. The run's own calls may pass a tap too.
  [[nodiscard]] bool is_sent_by_part(const Step& step) const {
    const auto tap = std::ranges::find(system_.taps, step.via, &experiment::TapPlan::name);
    const bool run_uses_tap =
        tap != system_.taps.end() && !system_.signing &&
        experiment::same_address(tap->listen, experiment::address_of_url(system_.chain.rpc));
    bool in_scope = false;
    for (const Step& usual : observation_.steps) {
      const bool by_part = !usual.client && party("sender", usual.senders).has_value();
      if (usual.point == step.point) return by_part;
      in_scope = in_scope || (usual.via == step.via && by_part);
    }
    return in_scope && !run_uses_tap;
  }

  // ---- victims ----

  [[nodiscard]] const experiment::PartPlan& part_named(const std::string& name) const {
    return *std::ranges::find(system_.parts, name, &experiment::PartPlan::name);
  }

  [[nodiscard]] bool is_node(const std::string& part) const {
    return is_the_node(system_, part_named(part));
  }

  [[nodiscard]] bool takes_signals(const std::string& part) const {
    return scope_.hits(part) && !lacks_agent(system_, part_named(part));
  }

  [[nodiscard]] bool is_member(const std::string& part) const {
    return system_.signing && lists(system_.signing->quorum.parts, part);
  }

  [[nodiscard]] bool has_spare_member() const {
    return system_.signing &&
           system_.signing->quorum.parts.size() > system_.signing->quorum.threshold;
  }

  // Any replica may turn out to be the one, also one that the observation did not see.
  [[nodiscard]] std::optional<Aim> party(const std::string& which, Names seen) const {
    const auto is_spared = [this](const std::string& part) { return !takes_signals(part); };
    std::erase_if(seen, is_spared);
    if (seen.empty()) return std::nullopt;
    Names among = scope_.parts;
    std::erase_if(among, is_spared);
    const auto member = [this](const std::string& part) { return is_member(part); };
    if (std::ranges::all_of(seen, member)) std::erase_if(among, std::not_fn(member));
    json keys = {{"target", which}};
    if (among.size() < system_.parts.size()) keys["among"] = among;
    return Aim{which, std::move(keys), std::move(seen)};
  }

  [[nodiscard]] static Aim named(const std::string& part, const Place& place) {
    json keys = {{"target", {{"part", part}}}};
    if (place.step != nullptr) keys["other_instance"] = true;
    return {part, std::move(keys), {part}};
  }

  [[nodiscard]] std::optional<Aim> sender_at(const Place& place) const {
    return party("sender", place.step->senders);
  }

  // A member stays down for longer than the allowed outage, or the run could not tell a slow
  // failover from none.
  [[nodiscard]] std::uint32_t down_ms(const Aim& aim) const {
    if (!has_spare_member() ||
        std::ranges::none_of(aim.parts, [this](const auto& part) { return is_member(part); }))
      return kRestartAfterMs;
    return system_.signing->objectives.outage_ms + kMarginMs;
  }

  // ---- rules ----

  [[nodiscard]] std::uint32_t chain_ms() const { return std::min(scope_.pause_ms, kMostChainMs); }

  [[nodiscard]] static json rule(const Place& place, const Aim& aim, const std::string& signal,
                                 const std::string& how, std::uint32_t after_ms) {
    json out =
        merged(aim.keys, {{"signal", signal}, {"recover", {{"how", how}, {"after_ms", after_ms}}}});
    if (place.step != nullptr) out["trigger"] = trigger_of(*place.step);
    return out;
  }

  void add(const std::string& row, const std::string& blow, const std::string& victims,
           const json& rules, std::uint32_t danger) {
    Cell cell = make_cell(row, blow, victims, rules, danger);
    cell.cost_ms += observation_.operation_ms / 2;
    out_.cells.push_back(std::move(cell));
  }

  void add_one(const std::string& kind, const std::string& row, const std::string& victims,
               const json& one, std::uint32_t danger) {
    if (scope_.allows(kind)) add(row, kind, victims, json::array({one}), danger);
  }

  void crash(const std::string& signal, const Place& place, const Aim& aim, std::uint32_t danger) {
    if (!scope_.allows(signal)) return;
    if (signal == "power-loss" && lists(observation_.not_intercepted, aim.column)) return;
    json rules = json::array({rule(place, aim, signal, "restart", down_ms(aim))});
    // What a part has forgotten shows only when a client asks for it again.
    if ((signal == "power-loss" || place.step == nullptr) && !system_.signing &&
        scope_.allows("late-retry") && system_.payment.can_duplicate())
      rules.push_back({{"target", "client"}, {"do", "late-retry"}, {"for_ms", 1}});
    add(place.row, signal, aim.column, rules, danger);
  }

  void pause(const Place& place, const Aim& aim, std::uint32_t danger) {
    add_one("SIGSTOP", place.row, aim.column,
            rule(place, aim, "SIGSTOP", "continue", scope_.pause_ms), danger);
  }

  // ---- cells ----

  [[nodiscard]] static std::uint32_t quick_danger(const Place& place) {
    const bool before = place.step->kind == StepKind::Request;
    if (place.is_effect) return kAtEffect - (before ? kPerQuickStep : 0);
    return danger_at(place, place.distance == 0 ? kAtPromise : kQuickFault, kPerQuickStep) -
           (before && place.distance > 0 ? kBeforeEffect : 0);
  }

  // To kill the receiver of a request is to lose that request and to kill it at any time, which
  // are cells of their own. The node is not under test, so it is killed only where that matters.
  void crashes_at(const Place& place) {
    const Step& step = *place.step;
    if (const std::optional<Aim> sender = sender_at(place)) {
      const Aim& aim = *sender;
      crash("SIGKILL", place, aim, quick_danger(place));
      if (!place.background)
        crash("SIGTERM", place, aim, danger_at(place, kOtherVictim, kPerQuickStep));
      if (step.irreversible && step.kind != StepKind::Request) crash_and_evict(place, aim);
    }
    Names receivers = step.receivers;
    if (!step.irreversible) std::erase_if(receivers, [this](auto& part) { return is_node(part); });
    const std::optional<Aim> receiver = party("receiver", receivers);
    if (receiver && step.kind == StepKind::Answer && !place.background && !place.polled)
      crash("SIGKILL", place, *receiver, danger_at(place, kOtherVictim, kPerQuickStep));
  }

  // The service restarts, and the node has never heard of the payment that it had accepted.
  void crash_and_evict(const Place& place, const Aim& aim) {
    if (!scope_.allows("SIGKILL") || !scope_.allows("evict")) return;
    const json evict = chain_rule("evict", {{"for_ms", chain_ms()}, {"during_recovery", true}});
    const std::uint32_t down = std::min(kEvictionMs, scope_.pause_ms);
    add(place.row, "SIGKILL+evict", aim.column,
        json::array({rule(place, aim, "SIGKILL", "restart", down), evict}), kOtherVictim);
  }

  [[nodiscard]] static json message_rule(const Step& step, const std::string& kind) {
    return {{"target", {{"tap", step.via}}}, {"trigger", trigger_of(step)}, {"do", kind}};
  }

  void message_faults_at(const Place& place) {
    const Step& step = *place.step;
    const std::string kind = step.kind == StepKind::Answer ? "lose-answer" : "lose-request";
    if (scope_.allows(kind))
      add(place.row, "lose", "", json::array({message_rule(step, kind)}), quick_danger(place) - 1);
  }

  // A sender that is paused at its request has sent it, so one pause for each call is enough. A
  // delay adds the case in which the sender keeps running and gives up on a call that is carried
  // out all the same.
  void slow_faults_at(const Place& place, const std::vector<Place>& places) {
    const Step& step = *place.step;
    const std::uint32_t danger = danger_at(place, kSlowFault, kPerSlowStep);
    if (const std::optional<Aim> aim = is_wait(place) ? sender_at(place) : std::nullopt) {
      const Place* effect = &place;
      std::uint32_t waits = 0;  // between this one and the irreversible step
      for (; effect != std::to_address(places.end()) && !effect->is_effect; ++effect)
        waits += is_wait(*effect) && !effect->polled && !effect->background ? 1 : 0;
      const bool is_near = effect != std::to_address(places.end()) && waits <= kNearWaits;
      pause(place, *aim, is_near ? kPauseNearEffect - 2 * waits : danger);
    }
    if (!is_message(step) || (step.kind == StepKind::Answer && !step.irreversible)) return;
    // A delay counts as an outage of a signer.
    const std::uint32_t most_ms =
        system_.signing ? system_.signing->objectives.outage_ms / 2 : kMostDelayMs;
    const std::uint32_t delay_ms = std::min({scope_.pause_ms, most_ms, kMostDelayMs});
    add_one("delay", place.row, "", merged(message_rule(step, "delay"), {{"delay_ms", delay_ms}}),
            place.is_effect ? (step.kind == StepKind::Request ? kAtPromise : kSlowFault)
                            : kUnlikely + danger / 10);
  }

  void faults_of_part(const std::string& part, const std::vector<Place>& places) {
    if (!takes_signals(part)) return;
    const Place any_time{kAnyTime};
    const Aim aim = named(part, any_time);
    crash("SIGKILL", any_time, aim, is_node(part) ? kOtherVictim : kOnceEach);
    if (is_node(part)) return;
    pause(any_time, aim, system_.signing ? kOnceEach : kUnlikely);
    const std::vector<const Place*> effects = first_and_last_effect(places);
    // A part that takes no part in the irreversible call may be needed to record it.
    if (!effects.empty() && !is_member(part)) {
      const Step& step = *effects.back()->step;
      if (!step.senders.empty() && !lists(step.senders, part) && !lists(step.receivers, part))
        crash("SIGKILL", *effects.back(), named(part, *effects.back()), kOtherVictim);
    }
    if (!part_named(part).data.disposable || part_named(part).is_remote()) return;
    power_loss_before_timed_sync(part, places);
    std::vector<const Place*> moments = effects;
    // What was accepted must be on disk by then. That includes what precedes the broadcast.
    if (const Place* accepted = system_.signing ? nullptr : place_after_acceptance(places)) {
      if (moments.size() > 1) moments.erase(moments.begin());
      if (std::ranges::count(moments, accepted) == 0) moments.insert(moments.begin(), accepted);
    }
    disk_faults(part, moments);
  }

  [[nodiscard]] const Place* place_after_acceptance(const std::vector<Place>& places) const {
    for (const Place& place : places) {
      if (place.step->client && place.step->kind == StepKind::AfterCall) return &place;
    }
    const auto later = std::ranges::find_if(places, [this](const Place& place) {
      return !place.background && !place.polled && place.step->at_ms > observation_.accepted_ms;
    });
    return later == places.end() ? nullptr : &*later;
  }

  // A part that syncs on a timer would often do so while a fault at a message is being injected.
  void power_loss_before_timed_sync(const std::string& part, const std::vector<Place>& places) {
    const Place* chosen = nullptr;
    bool syncs_in_operation = false;
    for (const Place& place : places) {
      const std::optional<experiment::CallPoint> call =
          experiment::parse_call_point(place.step->point);
      if (!call || call->part != part || call->call != "fsync" || call->after) continue;
      syncs_in_operation = syncs_in_operation || !place.background;
      if (chosen == nullptr || (place.background && !chosen->background)) chosen = &place;
    }
    if (chosen == nullptr) return;
    crash("power-loss", *chosen, {part, {{"target", {{"part", part}}}}, {part}},
          syncs_in_operation ? kOnceEach - kPerQuickStep : kAtEffect);
  }

  // Each needs a run of its own, so a power loss is tried only at a few moments.
  void disk_faults(const std::string& part, std::vector<const Place*> effects) {
    const Place any_time{kAnyTime};
    if (effects.empty()) effects = {&any_time};
    if (system_.signing) effects = {effects.back()};
    for (const Place* place : effects) {
      const bool sends = place->step != nullptr && lists(place->step->senders, part);
      const Aim as_sender{part, {{"target", "sender"}, {"among", json::array({part})}}, {part}};
      // One of several replicas may never be the sender again.
      const bool is_sure = sends && place->step->senders.size() == 1 && !is_member(part);
      crash("power-loss", *place, is_sure ? as_sender : named(part, *place),
            kOnceEach + (place == effects.back() ? kPerSlowStep : 0) + (sends ? 1 : 0));
    }
    const Aim aim = named(part, any_time);
    if (!scope_.allows("SIGKILL")) return;
    for (const char* how : {"rolled-back", "wiped"})
      add_one(how, kAnyTime, part, rule(any_time, aim, "SIGKILL", how, down_ms(aim)), kAtEffect);
  }

  void chain_faults() {
    if (scope_.allows("hold-blocks")) out_.cells.push_back(hold_cell(chain_ms()));
    const std::uint32_t depth = std::clamp(system_.chain.confirmations, 2U, 10U);
    const json blocks = {{"depth", depth}, {"for_ms", chain_ms()}};
    add_one("evict", kChainRow, "", chain_rule("evict", {{"for_ms", chain_ms()}}), kOnceEach);
    add_one("reorganise", kChainRow, "", chain_rule("reorganise", blocks), kOnceEach);
    add_one("lag", kChainRow, "", chain_rule("lag", blocks), kOnceEach);
    add_one("orphan", kChainRow, "", chain_rule("orphan", {{"depth", 1}}), kOnceEach);
  }

  void client_faults() {
    if (!system_.signing && !system_.payment.can_duplicate()) {
      out_.not_planned.emplace_back("faults of the client: the service could not recognise them");
      return;
    }
    const json client = {{"target", "client"}};
    add_one("duplicate", kClientRow, "", merged(client, {{"do", "duplicate"}}),
            kAtEffect - 2 * kPerQuickStep);
    add_one("late-retry", kClientRow, "",
            merged(client, {{"do", "late-retry"}, {"for_ms", scope_.pause_ms}}), kOnceEach - 1);
  }

  [[nodiscard]] bool can_probe_rejoin() const {
    return has_spare_member() && scope_.allows(experiment::kRejoinProbe) &&
           scope_.allows("SIGKILL") &&
           std::ranges::all_of(system_.signing->quorum.parts,
                               [this](auto& part) { return takes_signals(part); });
  }

  // The others sign without a member that never connects again, so only a probe shows that.
  void network_fault(const NetworkCell& cell) {
    const std::string kind = cell.rule.at("do");
    if (!scope_.allows(kind)) return;
    json rules = json::array({cell.rule});
    std::uint32_t probes_ms = 0;
    for (const std::string& part : cell.cut_off) {
      if (!is_member(part) || !can_probe_rejoin()) continue;
      rules.push_back({{"probe", experiment::kRejoinProbe}, {"member", part}});
      probes_ms += system_.signing->objectives.outage_ms + kMarginMs;
    }
    add(cell.row.empty() ? kAnyTime : cell.row, kind, cell.victims, rules,
        cell.at_effect ? kCutAtEffect : kOnceEach - 1);
    out_.cells.back().cost_ms += probes_ms;
  }

  // Probes take down other members than the one that they are about, so all must be in scope.
  // A member is killed in the middle of a round, where the others hold the most state about it.
  void probes(const std::vector<Place>& places) {
    const workload::signing::QuorumPlan& quorum = system_.signing->quorum;
    if (!std::ranges::all_of(quorum.parts, [this](auto& part) { return scope_.hits(part); })) {
      out_.not_planned.emplace_back("probes: `explore.parts` does not list every member");
      return;
    }
    if (!std::ranges::all_of(quorum.parts, [this](auto& part) { return takes_signals(part); })) {
      out_.not_planned.emplace_back("probes: members in pods need `kubernetes.agent`");
      return;
    }
    const std::vector<const Place*> effects = first_and_last_effect(places);
    const Place place = effects.empty() ? Place{kAnyTime} : *effects.front();
    for (const std::string& member : quorum.parts) {
      if (!can_probe_rejoin()) break;
      const Aim aim = named(member, place);
      add(place.row, experiment::kRejoinProbe, member,
          json::array({rule(place, aim, "SIGKILL", "restart", down_ms(aim)),
                       {{"probe", experiment::kRejoinProbe}, {"member", member}}}),
          kOnceEach + 1);
      out_.cells.back().cost_ms += down_ms(aim);
    }
    if (quorum.threshold == 1) return;
    add_one(experiment::kThresholdProbe, kAnyTime, "", {{"probe", experiment::kThresholdProbe}},
            kOnceEach);
    if (scope_.allows(experiment::kThresholdProbe))
      out_.cells.back().cost_ms += system_.signing->objectives.outage_ms + kRestartEstimateMs;
    else
      out_.not_planned.emplace_back(
          "whether too few members can sign: this goes beyond the blast radius; allow it with "
          "`explore: {also: [threshold-enforced]}`");
  }

  const experiment::Experiment& explored_;
  const experiment::SystemPlan& system_ = *explored_.system;
  const experiment::ExploreScope& scope_;
  const Observation& observation_;
  Plan out_;
};

}  // namespace

Plan plan_cells(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
                const Observation& observation) {
  return Planner(explored, scope, observation).first_faults();
}

bool has_second_faults(const Cell& cell) {
  return cell.result.blow == "SIGKILL" && cell.result.victims == "sender" &&
         cell.danger >= kAtEffect - kPerQuickStep;
}

Plan plan_second_faults(const experiment::Experiment& explored,
                        const experiment::ExploreScope& scope, const Observation& observation,
                        const Cell& first, const std::vector<Step>& recovery) {
  return Planner(explored, scope, observation).second_faults(first, recovery);
}

Cell gap_cell(const std::string& name, const std::string& reason) {
  Cell cell = make_cell("(missing)", name, "", json::array(), kUnlikely);
  cell.sentence = "Missing for a pass: " + name;
  cell.result.status = record::CellStatus::Unproven;
  cell.result.reason = reason;
  cell.attempts = kMostAttempts;
  return cell;
}

Cell hold_cell(std::uint32_t for_ms) {
  // Every other fault holds blocks too, so what this alone causes is blamed on it first.
  return make_cell(kChainRow, "hold-blocks", "",
                   json::array({chain_rule("hold-blocks", {{"for_ms", for_ms}})}), kAtEffect + 1);
}

}  // namespace roulette::chaos::explore
