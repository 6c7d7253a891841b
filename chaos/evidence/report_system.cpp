// See report_system.h.
#include "chaos/evidence/report_system.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "chaos/judge/system/system_records.h"

namespace roulette::evidence {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kClients = "clients";  // the lane of who asks

// What a lane's slice shows: the later one of these where it has several.
constexpr const char* kSteps[] = {"message", "promise", "held"};
enum Step : std::uint8_t { Message, Promise, Held };

struct Slice {
  Step step = Message;
  std::uint64_t records = 0;
  std::uint32_t line = 0;
};

class Lane {
 public:
  Lane(const check::History& history, const RunSpan& span, std::string process, const char* role)
      : history_(history), span_(span), process_(std::move(process)), role_(role) {}

  void add(std::int64_t t_us, Step step, const check::At& at) {
    if (t_us < span_.begin || t_us >= span_.end) return;
    const std::int64_t length = std::max<std::int64_t>(1, span_.end - span_.begin);
    Slice& slice = slices_[static_cast<int>((t_us - span_.begin) * kSlices / length)];
    if (slice.records++ == 0) slice.line = at.line;
    slice.step = std::max(slice.step, step);
    file_ = history_.source(at.file).file;
  }
  void away(std::int64_t from, std::int64_t to, const std::string& why, const check::At& at) {
    if (to <= span_.begin || from >= span_.end) return;
    file_ = history_.source(at.file).file;
    away_.push_back(
        {span_.ms(std::max(from, span_.begin)), span_.ms(std::min(to, span_.end)), why, at.line});
  }
  [[nodiscard]] Json json() const {
    Json slices = Json::array();
    for (const auto& [number, slice] : slices_)
      slices.push_back({number, kSteps[slice.step], slice.records, slice.line, ""});
    return {{"process", process_},
            {"role", role_},
            {"file", file_},
            {"slices", slices},
            {"away", Json(away_)}};
  }

 private:
  const check::History& history_;
  RunSpan span_;
  std::string process_;
  const char* role_;
  std::string file_;
  std::map<int, Slice> slices_;
  std::vector<Json> away_;
};

Json statuses(const std::set<int>& all) {
  return Json(std::vector<int>(all.begin(), all.end()));
}

// Whatever follows may name a customer, or be a token.
std::string without_query(const std::string& url) {
  return url.substr(0, url.find('?'));
}

}  // namespace

Json system_plan_json(const chaos::SystemPlan& plan) {
  Json parts = Json::array(), taps = Json::array();
  for (const chaos::PartPlan& part : plan.parts)
    parts.push_back({{"name", part.name},
                     {"ready", part.ready},
                     {"returns_within_ms",
                      part.returns_within_ms ? Json(*part.returns_within_ms) : Json(nullptr)}});
  for (const chaos::TapPlan& tap : plan.taps)
    taps.push_back({{"name", tap.name}, {"listen", tap.listen}, {"to", tap.to}});
  const chaos::PaymentPlan& payment = plan.payment;
  return {{"chain",
           {{"rpc", plan.chain.rpc},
            {"mine_every_ms", plan.chain.mine_every_ms},
            {"confirmations", plan.chain.confirmations}}},
          {"parts", std::move(parts)},
          {"taps", std::move(taps)},
          {"payment",
           {{"method", payment.request.method},
            {"url", without_query(payment.request.url)},
            {"accepted", statuses(payment.accepted)},
            {"refused", statuses(payment.refused)},
            {"tells_status", payment.status.has_value()},
            {"paid_within_s", payment.paid_within_s ? Json(*payment.paid_within_s) : Json(nullptr)},
            {"fee_from_amount_sat", payment.fee_from_amount_sat}}}};
}

Json system_lanes_json(const check::History& history, const RunSpan& span) {
  const chaos::SystemPlan& plan = *history.experiment.system;
  Lane clients(history, span, kClients, kClients);
  for (const check::Operation& op : history.operations) {
    if (!op.get() && check::outcome_of(op, plan.payment) == system::Outcome::Accepted)
      clients.add(op.answered_us, Promise, op.answer_at);
  }
  Json out = Json::array({clients.json()});
  for (const chaos::PartPlan& part : plan.parts) {
    Lane lane(history, span, part.name, "part");
    for (const check::FaultRecord& fault : history.faults) {
      if (fault.fired && fault.victim == part.name)
        lane.away(fault.sent_us, fault.ready_us.value_or(span.end), fault.signal, fault.at);
    }
    out.push_back(lane.json());
  }
  for (const chaos::TapPlan& tap : plan.taps) {
    Lane lane(history, span, tap.name, "tap");
    for (const check::TapSeen& seen : history.taps) {
      if (seen.tap == tap.name)
        lane.add(seen.t_us, seen.fate == "passed" ? Message : Held, seen.at);
    }
    out.push_back(lane.json());
  }
  return out;
}

Json parts_up_json(const check::History& history, const RunSpan& span) {
  std::vector<std::pair<std::int64_t, int>> changes;
  for (const check::FaultRecord& fault : history.faults) {
    if (!fault.fired || check::loses_message(fault)) continue;
    changes.emplace_back(fault.sent_us, -1);
    if (fault.ready_us) changes.emplace_back(*fault.ready_us, 1);
  }
  std::sort(changes.begin(), changes.end());
  int up = static_cast<int>(history.experiment.system->parts.size());
  Json out = Json::array({Json::array({0.0, up})});
  for (const auto& [t_us, change] : changes) {
    up += change;
    out.push_back({std::max(0.0, span.ms(t_us)), up});
  }
  return out;
}

Json stories_json(const check::Verdict& verdict, const RunSpan& span) {
  Json out = Json::array();
  for (const check::PaymentStory& story : verdict.stories) {
    Json steps = Json::array();
    for (const check::StoryStep& step : story.steps)
      steps.push_back({{"ms", step.t_us ? Json(span.ms(*step.t_us)) : Json(nullptr)},
                       {"who", step.who},
                       {"what", step.what},
                       {"record", step.record}});
    out.push_back({{"rule", story.rule},
                   {"subject", story.subject},
                   {"title", story.title},
                   {"remedy", story.remedy},
                   {"steps", std::move(steps)}});
  }
  return out;
}

}  // namespace roulette::evidence
