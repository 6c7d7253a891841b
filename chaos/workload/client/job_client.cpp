// See job_client.h.
#include "chaos/workload/client/job_client.h"

#include <algorithm>
#include <utility>

#include "chaos/workload/client/limits.h"
#include "chaos/workload/client/response_meaning.h"

namespace roulette::chaos::workload {

JobClient::JobClient(runtime::EventLoop& loop, const experiment::ClientPlan& plan,
                     std::unique_ptr<ServiceClient> service)
    : loop_(loop),
      status_(plan.status.value()),
      endpoints_(status_.request.urls.size()),
      service_(std::move(service)) {}

bool JobClient::has_ended(Reply& reply) const {
  if (all_hold(status_.paid, reply.result, reply.text)) return true;
  if (!all_hold(status_.failed, reply.result, reply.text)) return false;
  reply.outcome = ReplyOutcome::Unknown;
  reply.job = kJobFailed;
  if (reply.problem.empty()) reply.problem = "the job failed";
  return true;
}

void JobClient::submit(std::size_t endpoint, const ServiceCall& call, Replied done) {
  auto follow = [this, endpoint, call, done = std::move(done)](const Result<Reply>& first) {
    if (!first || first->outcome != ReplyOutcome::Accepted) return done(first);
    Reply reply = *first;
    if (has_ended(reply)) return done(reply);
    const std::uint64_t number = ++accepted_;
    Job& job = jobs_[number];
    job.call = call;
    for (const auto& [name, value] : reply.saved) job.call.values[name] = value;
    job.accepted_at = job.endpoint = endpoint % endpoints_;
    job.since = loop_.now();
    job.last.status = reply.status;
    job.last.handle = reply.handle;
    job.last.job = kJobSilent;
    job.done = done;
    job.timer = std::make_unique<runtime::Timer>(loop_, [this, number] { poll(number); });
    poll_later(number, {});
  };
  service_->submit(endpoint, call, std::move(follow));
}

// A queue resumes with its oldest or its newest job, so those show when an outage ends.
void JobClient::poll_later(std::uint64_t number, Duration least) {
  Job& job = jobs_.at(number);
  Duration pause =
      std::clamp(Duration{(loop_.now() - job.since).us / 10}, kJobPollShare, kLongestJobPollPause);
  if (number != jobs_.begin()->first && number != jobs_.rbegin()->first)
    pause = std::max(pause, kJobPollShare * static_cast<std::int64_t>(jobs_.size()));
  job.is_due_early = least == Duration{};
  job.timer->arm(loop_.now() + std::max(pause, least));
}

void JobClient::poll(std::uint64_t number) {
  Job& job = jobs_.at(number);
  job.is_due_early = false;
  service_->ask_status(job.endpoint, job.call,
                       [this, number](const Result<Reply>& reply) { on_status(number, reply); });
}

void JobClient::on_status(std::uint64_t number, const Result<Reply>& reply) {
  const auto found = jobs_.find(number);
  if (found == jobs_.end()) return;
  Job& job = found->second;
  const int status = reply ? reply->status : 0;
  if (!reply || reply->outcome != ReplyOutcome::Accepted) {
    // Another server may not share the queue.
    if (job.endpoint == job.accepted_at)
      job.last.job = status == 404 || status == 410 ? kJobUnknown : kJobSilent;
    else if (job.last.job == kJobOpen)
      job.last.job = kJobSilent;
    job.endpoint = (job.endpoint + 1) % endpoints_;
    if (status != kTooManyRequests) return poll_later(number, {});
    return poll_later(number,
                      std::clamp(reply->retry_after, kLongestJobPollPause, kLongestPollRetryAfter));
  }
  job.last.job = kJobOpen;
  Reply last = *reply;
  if (!has_ended(last)) return poll_later(number, {});
  last.handle = job.last.handle;
  const Replied done = std::move(job.done);
  const auto next = jobs_.erase(found);
  if (next != jobs_.end() && next->second.is_due_early) next->second.timer->arm(loop_.now());
  done(last);
}

bool JobClient::has_open_jobs() const {
  return std::ranges::any_of(jobs_,
                             [](const auto& one) { return one.second.last.job != kJobUnknown; });
}

void JobClient::stop_following() {
  for (auto& [number, job] : std::exchange(jobs_, {})) {
    job.last.problem = "the run stopped following the job";
    job.last.retry_after = kLongestRetryAfter;
    job.done(job.last);
  }
}

}  // namespace roulette::chaos::workload
