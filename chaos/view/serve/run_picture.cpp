// See run_picture.h.
#include "chaos/view/serve/run_picture.h"

#include <algorithm>
#include <array>
#include <utility>

#include "chaos/base/stats/quantile.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/history_lines.h"
#include "chaos/view/serve/limits.h"

namespace roulette::chaos::view::serve {
namespace {

constexpr std::size_t kMaxWordsKept = 200;  // of a reason

// Payments and keys are told apart by 64 bits of their names: of 65,536 at once two are the same
// once in ten thousand million runs, and then a figure is off by one.
std::uint64_t hash_of_text(std::string_view text) {
  return std::hash<std::string_view>()(text);
}

std::string shortened(std::string_view text) {
  return std::string(text.substr(0, kMaxWordsKept));
}

bool asks_for_payment(std::string_view intent) {
  return intent == "new" || intent == "retry" || intent == "duplicate";
}

}  // namespace

const char* process_status_name(ProcessStatus status) {
  constexpr std::array kNames{"starting", "up", "away", "ended"};
  return kNames.at(static_cast<std::size_t>(status));
}

std::int64_t RunPicture::since_begin(std::int64_t t_us) {
  if (t_us <= 0) return 0;
  if (begin_us_ == 0) begin_us_ = t_us;
  const std::int64_t since = std::max<std::int64_t>(t_us - begin_us_, 0);
  taken_us_ = since;
  last_us_ = std::max(last_us_, since);
  return since;
}

void RunPicture::count(PaymentStep step, std::int64_t at_us, std::uint32_t number) {
  const auto index = static_cast<std::size_t>(step);
  totals_[index] += number;
  series_.at(at_us).counts[index] += number;
  if (Bucket* second = recent_.at(at_us)) second->counts[index] += number;
  figures_.count(step, at_us, number);
}

std::uint64_t RunPicture::total(PaymentStep step) const {
  if (step != PaymentStep::Confirmed) return totals_[static_cast<std::size_t>(step)];
  return settled_below(1);
}

// Payments in blocks that have at least so many on them, their own among them.
std::uint64_t RunPicture::settled_below(std::uint32_t depth) const {
  std::uint64_t payments = buried_;
  for (const Block& block : blocks_)
    if (block.height + depth <= height() + 1) payments += block.payments;
  return payments;
}

// ---- events ----

void RunPicture::take_event(std::string_view text) {
  record::FieldReader line = parser_.parse(text);
  const auto prefix = line.read<record::EventPrefix>();
  const std::string_view event = prefix.event;
  if (event.empty()) return;  // the heading
  const std::int64_t at = since_begin(prefix.t_us);
  const bool of_tool = prefix.process.starts_with("tool-");
  (of_tool ? heard_.tool : heard_.daemons) = at;
  if (begin_wall_us_ == 0) begin_wall_us_ = prefix.wall_us;
  const PaymentNews news = source_->read_event(event, line);
  if (const auto* payment = std::get_if<SignedPayment>(&news)) return take_signed(*payment, at);
  if (const auto* block = std::get_if<AppliedBlock>(&news)) return take_block(*block, at);
  if (of_tool) take_tool_event(event, line, at);
}

void RunPicture::take_tool_event(std::string_view event, record::FieldReader& line,
                                 std::int64_t at) {
  if (event == record::PhaseEvent::kEvent) {
    const auto phase = line.read<record::PhaseEvent>();
    if (plan_ && phase.seed) {  // experiment.yaml does not show --seed and --duration
      plan_->seed = *phase.seed;
      plan_->workload.duration_s = static_cast<std::uint32_t>(phase.duration_s.value_or(0));
    }
    enter_phase(shortened(phase.name), at);
  } else if (event == record::FaultEvent::kEvent) {
    take_fault(line.read<record::FaultEvent>(), at);
  } else if (event == record::AlarmEvent::kEvent) {
    if (alarm_.empty()) alarm_ = shortened(line.read<record::AlarmEvent>().why);
  } else if (event == record::NotStartedEvent::kEvent) {
    not_started_ = shortened(line.read<record::NotStartedEvent>().why);
  } else if (event == record::SpawnedEvent::kEvent) {
    const std::string name = shortened(line.read<record::SpawnedEvent>().name);
    supervised_ = true;
    if (Process* one = process(name, at); one != nullptr && one->absences == 0)
      change(name, ProcessStatus::Starting, "starting", 0);  // nor was it up before
  } else if (event == record::UpDownEvent::kUp) {
    change(shortened(line.read<record::UpDownEvent>().name), ProcessStatus::Up, "", at);
    mark_unusable(at);
  } else if (event == record::UpDownEvent::kDown) {
    const auto down = line.read<record::UpDownEvent>();
    if (!source_->only_waits(down)) leave(shortened(down.name), shortened(down.why), at);
  } else if (event == record::HealthEvent::kEvent) {
    take_health(line.read<record::HealthEvent>(), at);
  } else if (event == record::ExitedEvent::kEvent) {
    take_exit(line.read<record::ExitedEvent>(), at);
  }
}

void RunPicture::take_exit(const record::ExitedEvent& exited, std::int64_t at) {
  const std::string name = shortened(exited.name);
  // No `down` is written for a process that was not ready when it ended.
  if (const Process* known = process(name, at);
      known != nullptr && (known->status == ProcessStatus::Up || known->unusable))
    leave(name, record::UpDownEvent::kExited, at);
  Process* one = process(name, at);
  if (one == nullptr || exited.asked) return;
  ++one->unasked_exits;
  one->faulted = false;
  if (ProcessAbsence* absence = changed_absence(*one)) absence->planned = false;
}

bool RunPicture::takes_nothing_down(std::uint64_t fault_id) const {
  // A schedule numbers its faults from 1.
  return schedule_ && fault_id - 1 < schedule_->instances.size() &&
         schedule_->instances[fault_id - 1].fault->takes_nothing_down();
}

void RunPicture::take_fault(const record::FaultEvent& fault, std::int64_t at) {
  const std::string name = shortened(fault.name);
  const std::string_view moment = fault.moment;
  if (moment == "sent") {
    last_injected_ = static_cast<std::int64_t>(fault.fault_id);
    if (injected_.size() < kMaxFaultsFollowed) injected_.insert(*last_injected_);
  }
  if (!supervised_) {
    if (takes_nothing_down(fault.fault_id)) return;
    if (moment == "sent" || moment == "reaped" || moment == "stopped")
      change(name, ProcessStatus::Away, "fault injected", at);
    if (moment == "ready" || moment == "continued") change(name, ProcessStatus::Up, "", at);
  }
  const auto found = processes_.find(name);
  if (found == processes_.end()) return;
  Process& one = found->second;
  if (moment == "ready" || moment == "continued" || moment == "token_back") one.faulted = false;
  if (moment != "sent" && moment != "hit") return;
  if (one.status == ProcessStatus::Up) one.faulted = moment == "sent";  // `down` may follow
  if (one.status != ProcessStatus::Away || at - one.since_us > kDownBeforeFault.us) return;
  if (ProcessAbsence* absence = changed_absence(one)) absence->planned = true;
}

void RunPicture::take_health(const record::HealthEvent& health, std::int64_t at) {
  ++version_;
  health_.push_back({at, shortened(health.state), shortened(health.why),
                     static_cast<std::uint32_t>(health.threshold),
                     static_cast<std::uint32_t>(health.signers)});
  if (health_.size() > kMaxHealthChanges) health_.pop_front();
  unusable_.clear();
  for (const auto& [name, why] : health.unusable)
    if (processes_.contains(name)) unusable_[name] = shortened(why);
  mark_unusable(at);
}

void RunPicture::enter_phase(const std::string& name, std::int64_t at) {
  ++version_;
  figures_.enter(name, at);
  if (plan_ && !schedule_ && load_begin_us()) schedule_ = experiment::draw_schedule(*plan_);
  if (phases_.size() < kMaxPhases) phases_.push_back({name, at});
}

// ---- who is up ----

Process* RunPicture::process(const std::string& name, std::int64_t at) {
  const auto found = processes_.find(name);
  if (found != processes_.end()) return &found->second;
  if (name.empty() || processes_.size() >= kMaxProcesses) return nullptr;
  Process& made = processes_[name];
  made.since_us = at;
  return &made;
}

void RunPicture::change(const std::string& name, ProcessStatus status, const std::string& why,
                        std::int64_t at) {
  Process* one = process(name, at);
  if (one == nullptr) return;
  one->unusable = false;
  if (one->status == status && (status == ProcessStatus::Up || one->open_absence)) return;
  ++version_;
  if (ProcessAbsence* absence = changed_absence(*one)) absence->to_us = at;
  one->open_absence.reset();
  const bool planned = std::exchange(one->faulted, false) && status == ProcessStatus::Away;
  one->status = status;
  one->since_us = at;
  one->why = why;
  if (status == ProcessStatus::Up) return;
  if (status == ProcessStatus::Away) ++one->absences;
  one->open_absence = next_absence_++;
  absences_.push_back({*one->open_absence, name, why, status, at, std::nullopt, version_, planned});
  if (absences_.size() <= kMaxAbsences) return;
  absences_.pop_front();
  ++absences_left_out_;
}

void RunPicture::leave(const std::string& name, const std::string& why, std::int64_t at) {
  const bool over = !phases_.empty() && phases_.back().name == "settle";
  change(name, over ? ProcessStatus::Ended : ProcessStatus::Away, why, at);
}

// A process is up only if the supervisor says so and the last probes did not find it unusable.
void RunPicture::mark_unusable(std::int64_t at) {
  for (auto& [name, one] : processes_) {
    const auto found = unusable_.find(name);
    if (found == unusable_.end()) {
      if (one.unusable) change(name, ProcessStatus::Up, "", at);
    } else if (one.status == ProcessStatus::Up) {
      change(name, ProcessStatus::Away, found->second, at);
      one.unusable = true;
    }
  }
}

// Its open absence, which the caller changes; null if there is none, or it is no longer kept.
ProcessAbsence* RunPicture::changed_absence(const Process& one) {
  if (!one.open_absence || absences_.empty() || *one.open_absence < absences_.front().id)
    return nullptr;
  ProcessAbsence& absence =
      absences_[static_cast<std::size_t>(*one.open_absence - absences_.front().id)];
  absence.changed = ++version_;
  return &absence;
}

// ---- payments: the clients' word ----

void RunPicture::take_client_record(std::string_view text) {
  record::FieldReader line = parser_.parse(text);
  const std::string_view type = record::history_type(line);
  if (type.empty() || type == record::kClientType) return;
  const std::int64_t at = since_begin(record::history_time_us(line));
  heard_.clients = at;
  if (type == record::KeyLine::kType) {
    const auto made = line.read<record::KeyLine>();
    count(PaymentStep::Asked, at);
    if (!made.replaces.empty()) asked_.erase(hash_of_text(made.replaces));
    if (asked_.size() < kMaxOpenPayments)
      asked_[hash_of_text(made.key)] = {at, at};
    else
      ++given_up_;
  } else if (type == record::InvokeLine::kType) {
    const auto invoke = line.read<record::InvokeLine>();
    const std::uint64_t key = hash_of_text(invoke.key);
    const auto found = asked_.find(key);
    if (!asks_for_payment(invoke.intent) || found == asked_.end()) return;
    found->second.intended_us = invoke.intended_us - begin_us_;
    if (creates_.size() < 2 * kMaxOpenPayments) creates_[invoke.op] = key;
  } else if (type == record::AnswerLine::kType || type == record::NoAnswerLine::kType) {
    take_answer(line, at);
  }
}

void RunPicture::take_answer(record::FieldReader& line, std::int64_t at) {
  const auto answer = line.read<record::AnswerLine>();
  const std::int64_t status = answer.status;        // 0: no answer came
  const std::string_view outcome = answer.outcome;  // where the status does not say it
  const bool unknown = outcome.empty() ? status == 0 || status >= 500 : outcome == "unknown";
  note_outcome(at, unknown);
  const auto create = creates_.find(line.read<record::RequestEnd>().op);
  if (create == creates_.end()) return;
  const std::uint64_t key = create->second;
  creates_.erase(create);
  const auto asked = asked_.find(key);
  if (asked == asked_.end()) return;  // a duplicate's answer
  if (unknown) return count(status == 0 ? PaymentStep::NoAnswer : PaymentStep::TurnedAway, at);
  if (outcome.empty() ? status < 300 : outcome == "accepted") return accepted(key, answer.id, at);
  count(PaymentStep::Refused, at);
  asked_.erase(asked);
}

void RunPicture::accepted(std::uint64_t key, std::string_view id, std::int64_t at) {
  const std::int64_t took = at - asked_.at(key).intended_us;
  asked_.erase(key);
  count(PaymentStep::Accepted, at);
  last_accepted_us_ = std::max(last_accepted_us_, at);
  series_.at(at).latencies.add(took);
  if (Bucket* second = recent_.at(at)) second->latencies.add(took);
  figures_.add_wait(at - took, at);
  newest_ms_.push_back(static_cast<double>(took) / 1000.0);
  if (newest_ms_.size() > kLatencyWindow) newest_ms_.pop_front();
  if (id.empty()) return;  // no later step can be matched to it
  const std::uint64_t payment = hash_of_text(id);
  const auto early = early_.find(payment);
  const Early seen = early == early_.end() ? Early() : early->second;
  early_.erase(payment);
  if (seen.is_signed) count(PaymentStep::Signed, at);
  if (seen.sent) {
    last_sent_us_ = std::max(last_sent_us_, seen.at_us);
    count(PaymentStep::Sent, at);
  } else if (accepted_.size() < kMaxOpenPayments) {
    accepted_[payment] = {at, seen.is_signed};
  } else {
    ++given_up_;
  }
}

void RunPicture::note_outcome(std::int64_t at, bool error) {
  outcomes_.emplace_back(at, error);
  while (outcomes_.front().first + 1'000'000 < at || outcomes_.size() > kMaxOpenPayments)
    outcomes_.pop_front();
}

// ---- payments: the word of the system's processes ----

void RunPicture::take_signed(const SignedPayment& news, std::int64_t at) {
  const std::uint64_t payment = hash_of_text(news.id);
  const auto found = accepted_.find(payment);
  if (found == accepted_.end()) return remember_early(payment, at, news.sent);
  if (!found->second.is_signed) count(PaymentStep::Signed, at);
  found->second.is_signed = true;
  if (!news.sent) return;
  count(PaymentStep::Sent, at);
  last_sent_us_ = std::max(last_sent_us_, at);
  accepted_.erase(found);
}

// Its client does not know yet that it was accepted; or it is sent once more, and counts no more.
void RunPicture::remember_early(std::uint64_t payment, std::int64_t at, bool sent) {
  const auto [seen, made] = early_.try_emplace(payment, Early{at, false, false});
  if (!with_clients_ && !seen->second.is_signed) count(PaymentStep::Signed, at);
  if (!with_clients_ && sent && !seen->second.sent) {
    count(PaymentStep::Sent, at);
    last_sent_us_ = std::max(last_sent_us_, at);
  }
  seen->second.is_signed = true;
  if (sent) seen->second.sent = true;
  if (made) early_order_.emplace_back(at, payment);
  while (!early_order_.empty() && (early_order_.front().first + kEarlySendKept.us < at ||
                                   early_order_.size() > kMaxEarlySends)) {
    early_.erase(early_order_.front().second);
    early_order_.pop_front();
  }
}

// After a reorganisation, a block replaces those at its height and above.
void RunPicture::take_block(const AppliedBlock& block, std::int64_t at) {
  const auto [index, height, payments] = block;
  const bool next_in_entry = index == last_block_index_ && height > this->height();
  if (index <= last_block_index_ && !next_in_entry) return;
  last_block_index_ = index;
  while (!blocks_.empty() && blocks_.back().height >= height) blocks_.pop_back();
  blocks_.push_back({height, payments});
  count(PaymentStep::Confirmed, at, payments);
  if (blocks_.size() <= kMaxBlocksKept) return;
  buried_ += blocks_.front().payments;
  blocks_.pop_front();
}

// ---- what waits, and the stop rules' figures ----

RunPicture::Waiting RunPicture::unanswered() const {
  Waiting out{asked_.size(), 0};
  for (const auto& [key, asked] : asked_)
    if (out.oldest_us == 0 || asked.asked_us < out.oldest_us) out.oldest_us = asked.asked_us;
  return out;
}

RunPicture::Waiting RunPicture::unsent() const {
  Waiting out{accepted_.size(), 0};
  for (const auto& [id, accepted] : accepted_)
    if (out.oldest_us == 0 || accepted.accepted_us < out.oldest_us)
      out.oldest_us = accepted.accepted_us;
  return out;
}

double RunPicture::error_rate() const {
  if (outcomes_.empty()) return 0;
  const auto errors =
      std::count_if(outcomes_.begin(), outcomes_.end(), [](const auto& one) { return one.second; });
  return static_cast<double>(errors) / static_cast<double>(outcomes_.size());
}

double RunPicture::p99_ms() const {
  return stats::quantile(std::vector(newest_ms_.begin(), newest_ms_.end()), 0.99,
                         stats::Tie::Upper);
}

}  // namespace roulette::chaos::view::serve
