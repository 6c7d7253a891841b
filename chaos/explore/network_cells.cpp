// See network_cells.h.
#include "chaos/explore/network_cells.h"

#include <algorithm>
#include <utility>

#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::explore {
namespace {

using nlohmann::json;

constexpr std::uint32_t kResetForMs = 200;      // long enough to meet the first reconnection
constexpr std::uint32_t kBeyondOutageMs = 500;  // as for a member that is killed

class NetworkPlanner {
 public:
  NetworkPlanner(const experiment::SystemPlan& system, const experiment::ExploreScope& scope,
                 const std::vector<Place>& places)
      : system_(system), scope_(scope), places_(places) {
    for (const Place& place : places) {
      if (place.is_effect) effect_ = &place;
    }
  }

  std::vector<NetworkCell> all(std::vector<std::string>& not_planned) {
    for (const experiment::TapPlan& tap : system_.taps) {
      if (!carries_calls_of_run(tap))
        cut_tap(tap.name, not_planned);
      else if (scope_.allows("partition"))
        not_planned.push_back("network faults of " + tap.name + ": `chain.rpc` leads through it");
    }
    cut_sender();
    for (const experiment::PartPlan& part : system_.parts) {
      if (!scope_.hits(part.name) || is_the_node(system_, part)) continue;
      if (can_be_cut(part.name)) cut_part(part.name);
      if (!part.pods) continue;
      for (const char* kind : {"evict-pod", "delete-pod"})
        out_.push_back({"", part.name, {{"target", {{"part", part.name}}}, {"do", kind}}, false});
    }
    for (const experiment::HostPlan& host : system_.hosts) {
      if (is_shared(host.name) && scope_.allows("partition"))
        cut_shared_host(host.name, not_planned);
    }
    return std::move(out_);
  }

 private:
  [[nodiscard]] bool carries_calls_of_run(const experiment::TapPlan& tap) const {
    return !system_.signing && !tap.listen.empty() &&
           experiment::same_address(tap.listen, experiment::address_of_url(system_.chain.rpc));
  }

  [[nodiscard]] bool is_shared(const std::string& host) const {
    return !host.empty() &&
           std::ranges::count(system_.parts, host, &experiment::PartPlan::host) > 1;
  }

  // The member that the judge takes this tap for; empty if there is none.
  [[nodiscard]] std::string member_behind(const std::string& tap) const {
    experiment::SystemPlan cutting = system_;
    cutting.cuts_taps = true;
    const json terms = json::parse(experiment::terms_json(cutting));
    return terms.value("tap_members", json::object()).value(tap, "");
  }

  [[nodiscard]] bool can_be_cut(const std::string& name) const {
    const experiment::PartPlan& part =
        *std::ranges::find(system_.parts, name, &experiment::PartPlan::name);
    return scope_.hits(name) && part.is_remote() && !lacks_agent(system_, part) &&
           !is_the_node(system_, part) && !is_shared(part.host);
  }

  // A cut that the other members cannot make up for counts as an outage of a signer.
  [[nodiscard]] std::uint32_t length_ms(const std::string& part = "") const {
    if (!system_.signing) return scope_.pause_ms;
    const workload::signing::QuorumPlan& quorum = system_.signing->quorum;
    const std::uint32_t outage_ms = system_.signing->objectives.outage_ms;
    if (std::ranges::count(quorum.parts, part) > 0 && quorum.parts.size() > quorum.threshold)
      return outage_ms + kBeyondOutageMs;
    return std::clamp(outage_ms / 2, 1U, scope_.pause_ms);
  }

  // Of the messages that fit: the last effect, else the next one, else the last one before it.
  template <typename Fits>
  [[nodiscard]] const Place* nearest_message(StepKind kind, Fits fits) const {
    const Place* out = nullptr;
    for (const Place& place : places_) {
      const Step& step = *place.step;
      if (step.kind != kind || step.client || !fits(step)) continue;
      if (!place.is_effect && (place.background || place.polled || step.some_operations)) continue;
      const bool has_later = out != nullptr && effect_ != nullptr && out >= effect_;
      if (place.is_effect || out == nullptr || !(out->is_effect || has_later)) out = &place;
    }
    return out;
  }

  void add(const Place& place, const std::string& victims, json rule, const char* kind,
           std::uint32_t for_ms) {
    rule.update({{"trigger", trigger_of(*place.step)}, {"do", kind}, {"for_ms", for_ms}});
    const std::string part = victims.empty() ? member_behind(place.step->via) : victims;
    out_.push_back({place.row, victims, std::move(rule), place.is_effect, {part}});
  }

  void cut_tap(const std::string& tap, std::vector<std::string>& not_planned) {
    const auto passes = [&tap](const Step& step) { return step.via == tap; };
    const Place* request = nearest_message(StepKind::Request, passes);
    const Place* answer = nearest_message(StepKind::Answer, passes);
    const json keys = {{"target", {{"tap", tap}}}};
    if (answer != nullptr && answer->is_effect)
      add(*answer, "", keys, "connection-reset", std::min(kResetForMs, length_ms()));
    if (request == nullptr && scope_.allows("partition"))
      not_planned.push_back("partitions of " + tap + ": not every operation sends it a request");
    if (request == nullptr) return;
    if (!request->is_effect || system_.signing)
      return add(*request, "", keys, "partition", length_ms(member_behind(tap)));
    add(*request, "", keys, "inbound-partition", length_ms());  // it is carried out, unanswered
    add(*request, "", keys, "black-hole", length_ms());
  }

  // It has paid, and can neither record that nor renew its lease.
  void cut_sender() {
    if (system_.signing) return;
    const Place* answer = nearest_message(StepKind::Answer, [this](const Step& step) {
      return std::ranges::any_of(step.senders, [this](auto& part) { return can_be_cut(part); });
    });
    if (answer == nullptr || !answer->is_effect) return;
    std::vector<std::string> among = scope_.parts;
    std::erase_if(among, [this](const std::string& part) { return !can_be_cut(part); });
    add(*answer, "sender", {{"target", "sender"}, {"among", among}}, "partition", length_ms());
    senders_ = answer->step->senders;
  }

  void cut_part(const std::string& part) {
    if (std::ranges::count(senders_, part) > 0) return;
    const Place* request = nearest_message(StepKind::Request, [&part](const Step& step) {
      return std::ranges::count(step.senders, part) + std::ranges::count(step.receivers, part) > 0;
    });
    json keys = {{"target", {{"part", part}}}};
    if (request != nullptr) {
      keys["other_instance"] = true;
      return add(*request, part, std::move(keys), "partition", length_ms(part));
    }
    keys.update({{"do", "partition"}, {"for_ms", length_ms(part)}});
    out_.push_back({"", part, std::move(keys), false, {part}});
  }

  // Several parts can only be cut off together, and not at a message.
  void cut_shared_host(const std::string& host, std::vector<std::string>& not_planned) {
    NetworkCell cell{"", "host " + host, {{"target", {{"host", host}}}, {"do", "partition"}}};
    std::uint32_t for_ms = 0;
    for (const experiment::PartPlan& part : system_.parts) {
      if (part.host != host) continue;
      if (!scope_.hits(part.name) || is_the_node(system_, part))
        return not_planned.push_back("partitions of host " + host + ": they would cut off " +
                                     part.name + " too");
      cell.cut_off.push_back(part.name);
      for_ms = std::max(for_ms, length_ms(part.name));
    }
    cell.rule["for_ms"] = for_ms;
    out_.push_back(std::move(cell));
    not_planned.push_back("partitions of host " + host + " at a message: it has several parts");
  }

  const experiment::SystemPlan& system_;
  const experiment::ExploreScope& scope_;
  const std::vector<Place>& places_;
  const Place* effect_ = nullptr;     // the last one
  std::vector<std::string> senders_;  // that cut_sender() has covered
  std::vector<NetworkCell> out_;
};

}  // namespace

std::vector<NetworkCell> network_cells(const experiment::SystemPlan& system,
                                       const experiment::ExploreScope& scope,
                                       const std::vector<Place>& places,
                                       std::vector<std::string>& not_planned) {
  return NetworkPlanner(system, scope, places).all(not_planned);
}

}  // namespace roulette::chaos::explore
