// From the records of an observing run to its Observation: see observation.h.
#include "chaos/explore/observe/observation.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include "chaos/base/stats/quantile.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/observe/folding.h"
#include "chaos/explore/observe/point_names.h"
#include "chaos/explore/observe/selection.h"
#include "chaos/explore/observe/split_points.h"
#include "chaos/record/cell_result.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

using Indexes = std::vector<std::size_t>;
using Timed = std::multimap<std::int64_t, Step>;  // by microseconds since the request

constexpr std::size_t kLeastOperations = 2;
constexpr std::size_t kMostNamed = 5;  // points in one sentence

std::uint32_t in_ms(std::int64_t us) {
  return static_cast<std::uint32_t>((us + 500) / 1000);
}

std::vector<std::string> usual_errors(const Recording& recording, const Indexes& passes) {
  std::map<std::string, std::size_t> counts;
  std::vector<std::string> out;
  for (const std::size_t index : passes) {
    for (const std::string& error : recording.passes[index].errors) {
      if (++counts[error] == passes.size() / 2 + 1) out.push_back(error);
    }
  }
  return out;
}

Step step_of(const Recording& recording, const Indexes& passes) {
  const Pass& first = recording.passes[passes.front()];
  Step step;
  step.point = first.trigger_point();
  if (first.split) {
    step.own = first.split->own;
    step.other_senders = first.split->other_senders;
  }
  step.access = first.access;
  step.kind = first.kind;
  step.via = first.via;
  step.errors = usual_errors(recording, passes);
  std::set<std::string> senders;
  std::set<std::string> receivers;
  for (const std::size_t index : passes) {
    const Pass& pass = recording.passes[index];
    if (!pass.sender.empty()) senders.insert(pass.sender);
    if (!pass.receiver.empty()) receivers.insert(pass.receiver);
    step.client = step.client || pass.client;
    step.access = std::max(step.access, pass.access);
    step.carries = step.carries || pass.own || (pass.is_call() && recording.passes[pass.last].own);
  }
  const auto follows_write = [&](std::size_t i) { return recording.passes[i].follows_write; };
  step.follows_write = 2 * std::ranges::count_if(passes, follows_write) >= std::ssize(passes);
  step.senders.assign(senders.begin(), senders.end());
  step.receivers.assign(receivers.begin(), receivers.end());
  return step;
}

// A system call has a second point.
void add_step(Timed& steps, std::int64_t at_us, Step step, std::uint32_t last_occurrence) {
  steps.emplace(at_us, step);
  if (step.kind != StepKind::BeforeCall) return;
  step.kind = StepKind::AfterCall;
  step.point = step.point.substr(0, step.point.rfind('.')) + ".after";
  step.occurrence = last_occurrence;
  steps.emplace(at_us, std::move(step));
}

void note_unknown_senders(Observation& observation) {
  std::vector<std::string> points;
  for (const Step& step : observation.steps) {
    if (step.kind == StepKind::Request && step.senders.empty() && !step.client)
      record::note_once(points, step.point);
  }
  if (!points.empty())
    observation.blind_spots.push_back("no part was found to send " + first_points(points) +
                                      ": add the sender to `parts` (docs/guides/taps.md)");
}

class Reader {
 public:
  Reader(const Recording& recording, Effect effect)
      : recording_(recording), traffic_(sort_traffic(recording)), effect_(effect) {
    for (const Pass& pass : recording.passes) {
      if (pass.irreversible) marked_periods_.insert(pass.period);
    }
    std::vector<std::int64_t> responses;
    for (std::size_t index = 0; index < recording.periods.size(); ++index) {
      const Period& period = recording.periods[index];
      if (period.idle) continue;
      operations_.push_back(index);
      ++out_.operations;
      responses.push_back(period.answered_us - period.from_us);
    }
    out_.operation_ms = in_ms(std::ranges::max(responses));
    out_.accepted_ms = in_ms(stats::quantile(responses, 0.5));
  }

  Observation read() {
    std::vector<std::string> of_status;
    std::vector<Indexes> rare;
    for (const auto& [point, traffic] : traffic_) {
      if (is_only_asked(traffic)) {
        record::note_once(of_status, traffic.trigger_point);
        continue;
      }
      const bool is_step = add_steps(point, traffic);
      Indexes passes;
      for (const Indexes& some : traffic.named)
        passes.insert(passes.end(), some.begin(), some.end());
      if ((is_polled(traffic, passes) || !is_step) && recurs(passes))
        add_background(passes);
      else if (!is_step)
        rare.push_back(std::move(passes));
    }
    add_rare(rare);
    out_.longest_gap_ms = std::max(out_.longest_gap_ms, most_apart_ * out_.operation_ms);
    out_.blind_spots = recording_.blind_spots;
    out_.not_intercepted = recording_.not_intercepted;
    if (!of_status.empty())
      out_.blind_spots.push_back("passed only when the tool asks for `status`, so not a step: " +
                                 first_points(of_status));
    out_.of_status = of_status;
    for (const auto& [at_us, step] : steps_) out_.steps.push_back(step);
    for (const auto& [at_us, step] : background_) out_.background.push_back(step);
    return out_;
  }

 private:
  // The load also asks about a few operations at random, outside the recorded questions.
  [[nodiscard]] bool is_only_asked(const PointTraffic& traffic) const {
    const auto some = std::ranges::find(traffic.named, false, &Indexes::empty);
    if (some == traffic.named.end()) return true;
    if (!traffic.in_status || traffic.background || recording_.passes[some->front()].client)
      return false;
    return std::ranges::any_of(operations_,
                               [&](std::size_t period) { return traffic.named[period].empty(); });
  }

  // One sender's part of a point counts the polls of the others too.
  [[nodiscard]] bool is_polled(const PointTraffic& traffic, const Indexes& passes) const {
    const auto is_idle = [this](std::size_t index) {
      return recording_.periods[recording_.passes[index].period].idle;
    };
    return traffic.split ? std::ranges::any_of(passes, is_idle) : traffic.background;
  }

  // They join the background, so that they are tried or prevent a pass. A sync changes nothing that
  // a kill leaves, and part of a point is covered by the steps of the rest.
  void add_rare(const std::vector<Indexes>& rare) {
    std::set<std::string> known;
    for (const Timed* timed : {&steps_, &background_}) {
      for (const auto& [at_us, step] : *timed) known.insert(step.point);
    }
    for (const Indexes& passes : rare) {
      const Pass& first = recording_.passes[passes.front()];
      if (first.call == "fsync")
        out_.rare.push_back(first.point);
      else if (known.insert(first.trigger_point()).second)
        add_step(background_, first.at_us, background_step(passes), 1);
    }
  }

  [[nodiscard]] Step background_step(const Indexes& passes) const {
    Step step = step_of(recording_, passes);
    step.irreversible = std::ranges::all_of(
        passes, [this](std::size_t index) { return recording_.passes[index].spends; });
    return step;
  }

  bool add_steps(const std::string& point, const PointTraffic& traffic) {
    Indexes operations;
    for (std::size_t period = 0; period < traffic.caused.size(); ++period) {
      if (!traffic.caused[period].empty()) operations.push_back(period);
    }
    if (operations.size() < kLeastOperations) return false;
    if (traffic.background && 2 * operations.size() > operations_.size()) operations = operations_;
    const bool by_all = operations == operations_;
    bool added = false;
    for (const Selection& one : select_passes(recording_, traffic_, point, operations)) {
      // A poll follows some operations promptly by chance.
      if (!by_all && traffic.background && !has_partial_anchor(one)) continue;
      Step step = step_of(recording_, one.passes);
      const std::int64_t at_us = time_of(one);
      step.after = one.after;
      step.occurrence = one.occurrence;
      step.irreversible = is_irreversible(one.passes);
      step.at_ms = in_ms(at_us);
      step.some_operations = !by_all;
      add_step(by_all ? steps_ : background_, at_us, std::move(step), one.last_occurrence);
      note_times(one.passes, by_all);
      added = true;
    }
    return added;
  }

  // The operations that have it may be quicker than those that give its anchor its time.
  [[nodiscard]] std::int64_t time_of(const Selection& selection) const {
    if (selection.after.empty() || selection.passes.size() == operations_.size())
      return typical_us(recording_, selection.passes);
    const PassLists& anchors = traffic_.at(selection.after).counted;
    Indexes firsts;
    for (const Indexes& some : anchors) {
      if (!some.empty()) firsts.push_back(some.front());
    }
    std::vector<std::int64_t> delays;
    for (const std::size_t index : selection.passes) {
      const Pass& pass = recording_.passes[index];
      delays.push_back(pass.at_us - recording_.passes[anchors[pass.period].front()].at_us);
    }
    return typical_us(recording_, firsts) + stats::quantile(std::move(delays), 0.5);
  }

  [[nodiscard]] bool has_partial_anchor(const Selection& selection) const {
    if (selection.after.empty()) return false;
    const PassLists& passes = traffic_.at(selection.after).counted;
    return std::ranges::count(passes, false, &Indexes::empty) < std::ptrdiff_t{out_.operations};
  }

  // A later call is the same in every operation that shows one. The last messages before a
  // response race with each other.
  [[nodiscard]] bool is_irreversible(const Indexes& passes) const {
    std::size_t marked = 0;
    std::size_t with_marks = 0;
    for (const std::size_t index : passes) {
      const Pass& pass = recording_.passes[index];
      marked += pass.irreversible ? 1 : 0;
      with_marks += marked_periods_.count(pass.period);
    }
    return marked > 0 && (effect_ == Effect::Response ? 2 * marked : marked) >= with_marks;
  }

  void note_times(const Indexes& passes, bool by_all) {
    for (const std::size_t index : passes) {
      const Pass& pass = recording_.passes[index];
      const std::int64_t since_us = pass.at_us - recording_.periods[pass.period].from_us;
      out_.operation_ms = std::max(out_.operation_ms, in_ms(since_us));
    }
    for (std::size_t i = 1; i < passes.size() && !by_all; ++i) {
      const std::size_t apart =
          recording_.passes[passes[i]].period - recording_.passes[passes[i - 1]].period;
      most_apart_ = std::max(most_apart_, static_cast<std::uint32_t>(apart));
    }
  }

  [[nodiscard]] std::int64_t longest_gap_us(const Indexes& passes) const {
    std::int64_t longest = 0;
    for (std::size_t i = 1; i < passes.size(); ++i) {
      longest = std::max(
          longest, recording_.passes[passes[i]].at_us - recording_.passes[passes[i - 1]].at_us);
    }
    return longest;
  }

  // Seen in several periods, and not only at first.
  [[nodiscard]] bool recurs(const Indexes& passes) const {
    const Pass& last = recording_.passes[passes.back()];
    if (recording_.passes[passes.front()].period == last.period) return false;
    const auto last_operation = std::ranges::find(recording_.periods.rbegin(),
                                                  recording_.periods.rend(), false, &Period::idle);
    return last_operation->from_us - last.at_us <= 2 * longest_gap_us(passes);
  }

  void add_background(const Indexes& passes) {
    const Step step = background_step(passes);
    out_.longest_gap_ms = std::max(out_.longest_gap_ms, in_ms(longest_gap_us(passes)));
    // After the steps of some operations, in the order in which a poll passes them.
    add_step(background_, recording_.passes[passes.front()].at_us, step, 1);
  }

  const Recording& recording_;
  const std::map<std::string, PointTraffic> traffic_;
  Effect effect_;
  std::set<std::size_t> marked_periods_;  // that have an irreversible pass
  Indexes operations_;                    // their periods
  std::uint32_t most_apart_ = 0;  // operations from one pass of a step of only some to the next
  Observation out_;
  Timed steps_, background_;
};

// The last message of each sender on each way before the client has its response. One of them has
// the result, and others may have shares of it.
void mark_last_messages(std::span<Pass> passes, const Period& period) {
  std::map<std::tuple<std::string, StepKind, std::string, bool>, Pass*> last;
  for (Pass& pass : passes) {
    const bool is_message = !pass.is_call() || pass.call == "send";
    const bool is_request = pass.client && pass.kind == StepKind::Request;
    if (is_message && !is_request && !pass.point.empty() && !pass.continues &&
        pass.at_us <= period.answered_us)
      last[{pass.via, pass.kind, pass.sender, pass.client}] = &pass;
  }
  for (const auto& [way, pass] : last) pass->irreversible = true;
}

// Where the records leave a choice, every candidate is marked. The passes have their names.
void mark_irreversible(Recording& recording, const OperationShape& shape) {
  if (shape.mark_irreversible) {
    shape.mark_irreversible(recording);
  } else {
    for (const Period& period : recording.periods) {
      if (!period.idle) mark_last_messages(recording.passes_of(period), period);
    }
  }
  for (Pass& pass : recording.passes) {
    if (pass.is_call() || pass.client) continue;
    pass.spends = is_spending(shape, pass.access, pass.names);
    pass.irreversible = pass.irreversible || pass.spends;
    pass.access = known_access(shape, pass.access, pass.names);
  }
}

}  // namespace

record::Access known_access(const OperationShape& shape, record::Access access,
                            const std::vector<std::string>& names) {
  const auto only_reads = [&shape](const std::string& name) {
    return std::ranges::count(shape.reading_calls, name) > 0;
  };
  const bool reads = !names.empty() && std::ranges::all_of(names, only_reads);
  return access == record::Access::Unknown && reads ? record::Access::Reads : access;
}

bool is_spending(const OperationShape& shape, record::Access access,
                 const std::vector<std::string>& names) {
  return access == record::Access::Unknown &&
         std::ranges::find_first_of(names, shape.spending_calls) != names.end();
}

bool is_sync(const Step& step) {
  const std::optional<experiment::CallPoint> call = experiment::parse_call_point(step.point);
  return call && call->call == "fsync";
}

bool is_unreadable(const Step& step) {
  if (const std::optional<experiment::CallPoint> call = experiment::parse_call_point(step.point))
    return call->call == "send" && !step.client;
  const std::optional<experiment::TapPoint> point = experiment::parse_tap_point(step.point);
  return point && (experiment::names_burst(point->method) || point->method.starts_with("tls.data"));
}

std::string call_name(const Step& step) {
  const std::string name = step.point.substr(0, step.point.rfind('.'));
  return is_message(step) ? name.substr(0, name.rfind('.')) : name;
}

std::string first_points(const std::vector<std::string>& points) {
  const std::size_t shown = std::min(points.size(), kMostNamed);
  const std::vector<std::string> first(points.begin(),
                                       points.begin() + static_cast<std::ptrdiff_t>(shown));
  return joined(first, ", ") +
         (shown == points.size() ? "" : " and " + std::to_string(points.size() - shown) + " more");
}

bool has_point(const std::vector<Step>& steps, const std::string& point) {
  return std::ranges::find(steps, point, &Step::point) != steps.end();
}

std::uint32_t effect_ms(const Observation& observation) {
  std::uint32_t out = observation.accepted_ms;
  for (const Step* step : all_steps(observation))
    out = std::max(out, step->irreversible ? step->at_ms : 0);
  return out;
}

bool only_answers(const Observation& observation, const std::string& part) {
  bool answers = false;
  for (const Step* step : all_steps(observation)) {
    if (!is_message(*step) || step->client) continue;
    if (std::ranges::count(step->senders, part) > 0) return false;
    answers = answers || std::ranges::count(step->receivers, part) > 0;
  }
  return answers;
}

Result<Observation> read_observation(const std::string& run_dir,
                                     const experiment::Experiment& experiment,
                                     const OperationShape& shape) {
  if (!experiment.system) return Error{ErrorKind::Usage, "only a file with `system` is observed"};
  const experiment::SystemPlan& plan = *experiment.system;
  Result<Recording> recording = read_recording(run_dir, shape);
  if (!recording) return recording.error();
  const auto operations =
      static_cast<std::size_t>(std::ranges::count(recording->periods, false, &Period::idle));
  if (operations < kLeastOperations)
    return Error{ErrorKind::Preflight, "the run " + run_dir + " observed " +
                                           counted(operations, "operation") +
                                           ", which is too few: see its verdict"};
  name_passes(recording->passes, plan.taps);
  mark_irreversible(*recording, shape);
  split_points(*recording);
  Observation observation = Reader(*recording, shape.effect).read();
  fold_steps(observation, plan);
  note_unknown_senders(observation);
  for (const experiment::PartPlan& part : plan.parts) {
    const std::int64_t seen = recording->instances[part.name];
    if (part.target.replicated && (seen == 0 || seen > part.target.victims))
      observation.with_spare_instance.push_back(part.name);
    if (!part.is_started_by_run() && !part.target.is_container)  // the plan names those
      observation.blind_spots.push_back("the system calls of " + part.name +
                                        " were not observed: it has no `command`");
  }
  return observation;
}

}  // namespace roulette::chaos::explore
