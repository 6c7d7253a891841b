// See network_cells.h.
#include "chaos/explore/network_cells.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "chaos/explore/kind_table.h"
#include "chaos/explore/places.h"
#include "chaos/explore/workload_cells.h"

namespace roulette::chaos::explore {
namespace {

class NetworkPlanner {
 public:
  NetworkPlanner(const PlanContext& context, const std::vector<FaultPlace>& places,
                 std::vector<std::string>& not_planned)
      : context_(context),
        scope_(context.scope),
        workload_(context.workload),
        topology_(context.topology),
        places_(places),
        not_planned_(not_planned) {
    for (const FaultPlace& place : places) {
      if (place.is_effect) effect_ = &place;
    }
  }

  std::vector<Situation> all() {
    for (const ExploredTap& tap : topology_.taps) {
      const auto own = workload_.own_taps.find(tap.name);
      if (own == workload_.own_taps.end())
        cut_tap(tap.name);
      else
        note("network faults of " + tap.name + ": `" + own->second + "` leads through it");
    }
    cut_sender();
    for (const ExploredPart& part : topology_.parts) {
      if (!part.in_scope || part.is_dependency) continue;
      if (topology_.can_be_cut_off(part.name)) cut_part(part.name);
      if (part.in_pods) add(Site::Pods, {}, {TargetKind::Part, part.name}, 0);
    }
    for (const std::string& host : topology_.hosts) {
      if (topology_.has_several_parts(host)) cut_shared_host(host);
    }
    return std::move(out_);
  }

 private:
  // A cut that the scope does not allow is not missed.
  void note(const std::string& sentence) {
    const auto cuts = [this](const ExploredKind* kind) {
      return scope_.allows(kind->name) && cuts_parts(context_, *kind);
    };
    if (std::ranges::any_of(explored_kinds(workload_), cuts)) not_planned_.push_back(sentence);
  }

  // Empty if there is none.
  [[nodiscard]] std::string member_behind(const std::string& tap) const {
    if (!workload_.quorum) return "";
    const auto found = workload_.quorum->member_of_tap.find(tap);
    return found == workload_.quorum->member_of_tap.end() ? "" : found->second;
  }

  // A cut that the other members cannot make up for counts as an outage of a quorum.
  [[nodiscard]] std::uint32_t length_ms(const std::string& part = "") const {
    const std::optional<Quorum>& quorum = workload_.quorum;
    if (!quorum) return scope_.pause_ms;
    if (quorum->can_spare(part)) return quorum->away_ms();
    return std::clamp(quorum->outage_ms / 2, 1U, scope_.pause_ms);
  }

  // Of the messages that fit: the last effect, else the next one, else the last one before it.
  // A quorum need not use each member in every operation.
  template <typename Fits>
  [[nodiscard]] const FaultPlace* nearest_message(StepKind kind, Fits fits) const {
    const FaultPlace* out = nullptr;
    for (const FaultPlace& place : places_) {
      const Step& step = *place.step;
      if (step.kind != kind || step.client || !fits(step)) continue;
      const bool is_rare = step.some_operations && member_behind(step.via).empty();
      if (!place.is_effect && (place.background || place.polled || is_rare)) continue;
      const bool has_later = out != nullptr && effect_ != nullptr && out >= effect_;
      if (place.is_effect || out == nullptr || !(out->is_effect || has_later)) out = &place;
    }
    return out;
  }

  void add(Site site, const FaultPlace& place, const CellTarget& target, std::uint32_t for_ms,
           std::vector<std::string> cut_off = {}) {
    Situation& at = out_.emplace_back(situation_at(place, target));
    at.site = site;
    at.length_ms = for_ms;
    at.cut_off = std::move(cut_off);
    // An outage of the server that carries operations out, or of one that is not a part.
    at.is_absence =
        workload_.operation.effect == Effect::LaterCall && target.kind == TargetKind::Tap &&
        (site == Site::EffectAnswer || (site == Site::Cut && place.step->receivers.empty()));
    if (at.is_absence) at.length_ms = scope_.absence_ms;
  }

  void cut_tap(const std::string& tap) {
    const auto passes = [&tap](const Step& step) { return step.via == tap; };
    const FaultPlace* request = nearest_message(StepKind::Request, passes);
    const FaultPlace* answer = nearest_message(StepKind::Answer, passes);
    const CellTarget target{TargetKind::Tap, tap};
    const std::string member = member_behind(tap);
    if (answer != nullptr && answer->is_effect)
      add(Site::EffectAnswer, *answer, target, length_ms(), {member});
    if (request == nullptr)
      note("partitions of " + tap + ": not every operation sends it a request");
    else if (request->is_effect && workload_.operation.effect == Effect::LaterCall)
      add(Site::EffectRequest, *request, target, length_ms(), {member});
    else
      add(Site::Cut, *request, target, length_ms(member), {member});
  }

  // It has carried the operation out, and can neither record that nor renew its lease.
  void cut_sender() {
    if (workload_.operation.effect != Effect::LaterCall) return;
    const auto can_be_cut = [this](const std::string& part) {
      return topology_.can_be_cut_off(part);
    };
    const FaultPlace* answer = nearest_message(StepKind::Answer, [&](const Step& step) {
      return std::ranges::any_of(step.senders, can_be_cut);
    });
    if (answer == nullptr || !answer->is_effect) return;
    add(Site::Cut, *answer, {TargetKind::Sender}, length_ms());
    std::ranges::copy_if(scope_.parts, std::back_inserter(out_.back().aim.among), can_be_cut);
    senders_ = answer->step->senders;
  }

  void cut_part(const std::string& part) {
    if (lists(senders_, part)) return;
    const FaultPlace* request = nearest_message(StepKind::Request, [&part](const Step& step) {
      return lists(step.senders, part) || lists(step.receivers, part);
    });
    add(Site::Cut, request == nullptr ? FaultPlace{} : *request, {TargetKind::Part, part},
        length_ms(part), {part});
  }

  // Several parts can only be cut off together, and not at a message.
  void cut_shared_host(const std::string& host) {
    std::vector<std::string> parts;
    std::uint32_t for_ms = 0;
    for (const ExploredPart& part : topology_.parts) {
      if (part.host != host) continue;
      if (!part.in_scope || part.is_dependency)
        return note("partitions of host " + host + ": they would cut off " + part.name + " too");
      parts.push_back(part.name);
      for_ms = std::max(for_ms, length_ms(part.name));
    }
    add(Site::Cut, {}, {TargetKind::Host, host}, for_ms, std::move(parts));
    note("partitions of host " + host + " at a message: it has several parts");
  }

  const PlanContext& context_;
  const experiment::ExploreScope& scope_;
  const WorkloadCells& workload_;
  const Topology& topology_;
  const std::vector<FaultPlace>& places_;
  std::vector<std::string>& not_planned_;
  const FaultPlace* effect_ = nullptr;  // the last one
  std::vector<std::string> senders_;    // that cut_sender() has covered
  std::vector<Situation> out_;
};

}  // namespace

std::vector<Situation> network_situations(const PlanContext& context,
                                          const std::vector<FaultPlace>& places,
                                          std::vector<std::string>& not_planned) {
  return NetworkPlanner(context, places, not_planned).all();
}

bool cuts_parts(const PlanContext& context, const ExploredKind& kind) {
  if (std::ranges::count(kind.sites, Site::Cut) == 0) return false;
  const std::vector<ExploredPart>& parts = context.topology.parts;
  return std::ranges::any_of(parts, [&](const ExploredPart& part) {
    Situation at = situation_at({}, {TargetKind::Part, part.name});
    at.site = Site::Cut;
    at.aim.kind = kind.name;
    return kind.cell(context, at).has_value();
  });
}

}  // namespace roulette::chaos::explore
