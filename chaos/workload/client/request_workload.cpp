// See request_workload.h.
#include "chaos/workload/client/request_workload.h"

#include <algorithm>
#include <utility>

#include "chaos/judge/success_rate.h"
#include "chaos/record/flat_fields.h"
#include "chaos/record/history_lines.h"
#include "chaos/targets/system/system_subject.h"
#include "chaos/workload/client/service_client.h"

namespace roulette::chaos::workload {
namespace {

constexpr Duration kFirstOperationLimit = seconds(30);
constexpr Duration kFirstOperationPause = milliseconds(250);

Error no_operation_accepted(const Result<Answer>& last) {
  const std::string why =
      last ? "status " + std::to_string(last->status) + " " + last->problem : last.error().message;
  return {ErrorKind::Preflight, "the service accepted no operation (last result: " + why + ")"};
}

}  // namespace

// The service remembers what it was sent, so each run of a file has a seed of its own.
RequestWorkload::RequestWorkload(const WorkloadContext& context)
    : loop_(context.loop),
      system_(context.system),
      run_dir_(context.run_dir),
      seed_(context.experiment.seed ^ std::hash<std::string>()(run_dir_)),
      endpoints_(experiment::endpoint_names(system_.plan().workload->client_plan())),
      taps_created_(taps_.create(run_dir_, record::kTapsRecord)),
      recovery_(microseconds(judge::kRecoveryGraceUs)) {
  system_.observe(*this);
}

RequestWorkload::~RequestWorkload() = default;

// The client is made only now, because a part may write the secret that it needs.
Status RequestWorkload::start(const targets::Say& /*say*/) {
  if (!taps_created_) return taps_created_;
  auto service =
      open_client(loop_, system_.plan().workload->client_plan(), {run_dir_ + kDriverLog});
  if (!service) return service.error();
  service_ = std::move(service).value();
  return {};
}

Status RequestWorkload::first_operation(ExtraOperations& extra, const targets::Say& /*say*/,
                                        const std::function<bool()>& cancelled) {
  extra_ = &extra;
  experiment::Prng prng(seed_);
  const Instant until = loop_.now() + kFirstOperationLimit;
  while (true) {
    // The response may come after this function has returned.
    const auto response = std::make_shared<std::optional<Result<Answer>>>();
    send_extra("first", next(0, prng), [response](const Result<Answer>& got) { *response = got; });
    const auto is_over = [&] { return response->has_value() || cancelled(); };
    static_cast<void>(loop_.run_until(is_over, kFirstOperationLimit));
    const Result<Answer> answer = response->value_or(Error{ErrorKind::Network, "timed out"});
    if (answer && answer->outcome == ReplyOutcome::Accepted) return {};
    if (loop_.now() >= until || loop_.run_until(cancelled, kFirstOperationPause))
      return no_operation_accepted(answer);
  }
}

void RequestWorkload::begin() {
  system_.allow_faults();
}

std::optional<std::string> RequestWorkload::hopeless(bool /*rejecting*/) {
  return service_->broken() ? std::optional(service_->problem()) : std::nullopt;
}

bool RequestWorkload::needs_more_load() {
  return recovery_.needs_requests(loop_.now());
}

WorkloadLabels RequestWorkload::labels() const {
  return {"waiting for the workload's checks", "the workload's checks did not finish in time",
          "too few members remain; waiting for the last responses", "accepted"};
}

void RequestWorkload::ask_complete(std::function<void(Result<bool>)> done) {
  loop_.post([complete = finish_checks(), done = std::move(done)] { done(complete); });
}

Status RequestWorkload::export_records(const targets::Say& /*say*/) {
  if (const std::string problem = service_->problem(); !problem.empty()) system_.trouble(problem);
  exported_ = true;
  return taps_.end(loop_.now().us);
}

void RequestWorkload::send_check(RecordFields payload, std::function<void(bool)> done) {
  send_extra("check", std::move(payload), [done = std::move(done)](const Result<Answer>& answer) {
    done(answer && answer->outcome == ReplyOutcome::Accepted);
  });
}

std::string RequestWorkload::quote(const std::string& text) const {
  return service_->quote(text);
}

void RequestWorkload::send_extra(const char* purpose, RecordFields payload, Answered done) {
  for (const auto& [name, value] : record::flatten(record::RequestPurpose{purpose}))
    payload[name] = value;
  extra_->send_once(extras_sent_++ % endpoints_.size(), {"", std::move(payload)}, std::move(done));
}

void RequestWorkload::submit(std::size_t endpoint, const Operation& operation, Answered done) {
  if (system_.plan().sequence) first_sent_.emplace(operation.key, loop_.now());
  const auto take = [this, operation, sent = loop_.now(),
                     done = std::move(done)](const Result<Reply>& reply) {
    recovery_.note_ended(sent, reply.ok() && reply->outcome == ReplyOutcome::Accepted);
    if (!reply) return done(reply.error());
    Answer answer{reply->outcome, reply->status, reply->handle, "", reply->problem, {}};
    if (reply->outcome != ReplyOutcome::Accepted) return done(answer);
    answer.result = accepted(operation, *reply);
    if (const auto first = first_sent_.find(operation.key); first != first_sent_.end())
      outcomes_.newest_success =
          std::max(outcomes_.newest_success.value_or(Instant{}), first->second);
    done(answer);
  };
  service_->submit(endpoint, {operation.key, operation.payload, operation.own_connection}, take);
}

RecordFields RequestWorkload::conflicting(const RecordFields& /*payload*/) {
  assertion_failed("the load sends no conflict for Immediate operations", __FILE__, __LINE__);
}

void RequestWorkload::query(std::size_t /*endpoint*/, const std::string& /*key*/,
                            const std::string& /*id*/, Answered /*done*/) {
  assertion_failed("the load does not query Immediate operations", __FILE__, __LINE__);
}

void RequestWorkload::recovered() {
  recovery_.note_change(loop_.now());
}

void RequestWorkload::record(const record::TapMessage& message) {
  if (!exported_) record::write_tap_message(taps_, message);
}

}  // namespace roulette::chaos::workload
