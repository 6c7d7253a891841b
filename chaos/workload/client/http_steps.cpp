// An operation as one or more HTTP requests: `request`, then each entry of `then`.
//
// Invariants, unless repeating is harmless: a retry continues at the first step that has not
// succeeded, with the values saved so far; a step that may have arrived is sent again only if
// ClientPlan::can_repeat(); an attempt is "not sent" only if none of its steps left.
#include <algorithm>
#include <charconv>
#include <ctime>
#include <map>
#include <optional>
#include <utility>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/http/redirects.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/workload/client/limits.h"
#include "chaos/workload/client/response_error.h"
#include "chaos/workload/client/response_meaning.h"
#include "chaos/workload/client/saved_values.h"
#include "chaos/workload/client/service_json.h"
#include "chaos/workload/client/transports.h"

namespace roulette::chaos::workload {
namespace {

using runtime::HttpResponse;

constexpr int kHighestStatus = 599;  // RFC 9110, 15; the records hold no other
constexpr Duration kSecretsMaxAge = seconds(1);

// How far an operation has come, over all its attempts.
struct Progress {
  std::size_t next = 0;  // the first step that has not succeeded
  bool sent = false;     // that step may have arrived
  std::size_t open_attempts = 0;
  RequestValues saved;
};

struct Attempt {
  std::size_t endpoint = 0, step = 0;
  RequestValues values;          // the workload's, and the saved ones
  Progress* progress = nullptr;  // null where repeating is harmless
  bool sent = false;             // one of its requests may have arrived
  bool own_connection = false;
  std::string url;   // of its latest request
  Instant deadline;  // of the step, with all its polls
  std::optional<runtime::Timer> poll;
  ServiceClient::Replied done;
};

RequestValues values_of(const ServiceCall& call) {
  RequestValues out{{"id", call.key}};
  for (const auto& [name, value] : call.values) {
    const auto* const text = std::get_if<std::string>(&value);
    out[name] = text != nullptr ? *text : std::to_string(std::get<std::int64_t>(value));
  }
  return out;
}

// The first saved value that a URL's path has is taken for the service's id of the operation. A
// link is not: it may have a credential.
std::string handle_name(const experiment::ClientPlan& plan) {
  std::string paths;
  const auto add = [&](const std::string& url) { paths += url.substr(0, url.find('?')); };
  for (const experiment::RequestStep& step : plan.then) add(step.url);
  if (plan.status) add(plan.status->request.url);
  std::string out;
  std::size_t first = std::string::npos;
  bool under_way = false;  // what a login returns is a credential
  for (std::size_t i = 0; i < plan.steps(); ++i) {
    under_way = under_way || plan.describes_operation(i);
    for (const auto& [name, source] : plan.step(i).save) {
      const std::size_t at = std::min(paths.find("{" + name + "}"), paths.find("{" + name + "|"));
      if (!under_way || at >= first || names_a_secret(name) || plan.follows(name)) continue;
      first = at;
      out = name;
    }
  }
  return out;
}

Result<HttpResponse> with_valid_status(Result<HttpResponse> response) {
  if (!response || response->status <= kHighestStatus) return response;
  return Error{ErrorKind::Network,
               std::to_string(response->status) + " is not a valid HTTP status"};
}

// RFC 9110, 10.2.3: seconds, or a date.
Duration retry_after_of(const HttpResponse& response) {
  const std::string text(runtime::find_field(response.headers, "retry-after"));
  std::int64_t wait_s = 0;
  if (std::tm date{}; ::strptime(text.c_str(), "%a, %d %b %Y %T GMT", &date) != nullptr)
    wait_s = ::timegm(&date) - std::time(nullptr);
  else
    std::from_chars(text.data(), text.data() + text.size(), wait_s);
  return seconds(std::clamp<std::int64_t>(wait_s, 0, kLongestRetryAfter.us / 1'000'000));
}

Reply reply_of(HttpResponse& response, json body, ReplyOutcome outcome, std::string problem) {
  Reply out;
  out.outcome = outcome;
  out.status = response.status;
  if (out.status == kTooManyRequests) out.retry_after = retry_after_of(response);
  out.is_json = !body.is_discarded();
  out.result = out.is_json ? std::move(body) : json(std::move(response.body));
  out.problem = std::move(problem);
  return out;
}

class HttpSteps final : public ServiceClient {
 public:
  HttpSteps(runtime::EventLoop& loop, experiment::ClientPlan plan, ClientOptions options);
  void submit(std::size_t endpoint, const ServiceCall& call, Replied done) override;
  bool may_retry(const std::string& key) const override {
    const auto found = progress_.find(key);
    return found == progress_.end() || why_not_again(found->second).empty();
  }
  void ask_status(std::size_t endpoint, const ServiceCall& call, Replied done) override;
  std::string problem() const override;
  bool broken() const override { return !problem().empty(); }
  std::string quote(const std::string& text) override { return quoted_line(text, secrets({}, {})); }

 private:
  using Secrets = std::vector<std::string>;
  std::string why_not_again(const Progress& progress) const;
  void begin_step(Attempt& attempt);
  void send(Attempt& attempt);
  void on_error(Attempt& attempt, const Error& error);
  void on_response(Attempt& attempt, HttpResponse& response, const Secrets& sent);
  bool poll_again(Attempt& attempt);
  Status complete_step(Attempt& attempt, const HttpResponse& response, const json& body) const;
  std::string step_label(const Attempt& attempt) const;
  void finish(Attempt& attempt, Result<Reply> reply);
  Secrets secrets(Secrets sent, const RequestValues& values);

  runtime::EventLoop& loop_;
  const experiment::ClientPlan plan_;
  const std::string handle_name_ = handle_name(plan_);
  const bool can_duplicate_ = plan_.can_duplicate();
  std::vector<bool> can_repeat_;                        // by step
  std::vector<std::vector<RequestTemplate>> requests_;  // by step and URL
  std::vector<std::string> saved_names_;
  std::vector<RequestTemplate> with_secrets_;
  Secrets known_secrets_;
  std::optional<Instant> secrets_read_;
  std::map<std::string, Progress> progress_;  // by key
  std::map<const Attempt*, std::unique_ptr<Attempt>> attempts_;
  NotSent not_sent_{loop_};
  CurlClient operations_{loop_}, states_{loop_};  // their callbacks end with them
};

HttpSteps::HttpSteps(runtime::EventLoop& loop, experiment::ClientPlan plan, ClientOptions options)
    : loop_(loop), plan_(std::move(plan)), with_secrets_(std::move(options.other_secrets)) {
  for (std::size_t i = 0; i < plan_.steps(); ++i) {
    const experiment::RequestStep& step = plan_.step(i);
    const RequestTemplate& request = step;
    can_repeat_.push_back(plan_.can_repeat(i));
    requests_.emplace_back();
    for (const std::string& url : step.urls) {
      requests_.back().emplace_back(request).url = url;
      with_secrets_.push_back(requests_.back().back());
    }
    for (const auto& [name, source] : step.save)
      saved_names_.insert(saved_names_.end(), {name, name + kLinkFilter});
  }
  if (plan_.status) with_secrets_.emplace_back(plan_.status->request);
}

// Those that were sent, the saved values but for the handle, and all others of the file, which the
// service also knows. The files are not read again for each error of an outage.
HttpSteps::Secrets HttpSteps::secrets(Secrets sent, const RequestValues& values) {
  if (!secrets_read_ || loop_.now() - *secrets_read_ >= kSecretsMaxAge) {
    secrets_read_ = loop_.now();
    known_secrets_.clear();
    for (const RequestTemplate& request : with_secrets_) {
      if (const Result<FilledRequest> filled = render(request, {}))
        known_secrets_.insert(known_secrets_.end(), filled->secrets.begin(), filled->secrets.end());
    }
  }
  sent.insert(sent.end(), known_secrets_.begin(), known_secrets_.end());
  for (const std::string& name : saved_names_) {
    const auto found = values.find(name);
    if (found != values.end() && name != handle_name_)
      sent.insert(sent.end(), {found->second, percent_encoded(found->second)});
  }
  return sent;
}

// A dropped response may have shown a violation, and its absence would count as an outage.
std::string HttpSteps::problem() const {
  const std::string& why = (operations_.dropped().empty() ? states_ : operations_).dropped();
  if (why.empty()) return "";
  return "the run dropped a response, because " + why +
         ": make the service send smaller responses (docs/reference/limits.md)";
}

std::string HttpSteps::why_not_again(const Progress& progress) const {
  if (can_duplicate_) return "";
  const bool complete = progress.next == plan_.steps();
  if (!complete && progress.open_attempts == 0 && (!progress.sent || can_repeat_[progress.next]))
    return "";
  return "the service could not recognise a repetition, so the request is sent only once: add "
         "{id} to it, or `idempotent: true` if repeating it is safe";
}

void HttpSteps::submit(std::size_t endpoint, const ServiceCall& call, Replied done) {
  if (attempts_.size() >= kMaxOpenCalls)
    return not_sent_.report(std::to_string(kMaxOpenCalls) + " requests are waiting for a response",
                            std::move(done));
  auto attempt = std::make_unique<Attempt>();
  attempt->endpoint = endpoint;
  attempt->values = values_of(call);
  attempt->own_connection = call.own_connection;
  if (!plan_.operation.harmless_to_repeat) {
    Progress& progress = progress_[call.key];
    if (const std::string why = why_not_again(progress); !why.empty())
      return not_sent_.report(why, std::move(done));
    ++progress.open_attempts;
    attempt->progress = &progress;
    attempt->step = progress.next % plan_.steps();  // a duplicate of a complete one starts anew
    attempt->values.insert(progress.saved.begin(), progress.saved.end());
  }
  attempt->done = std::move(done);
  Attempt& stored = *attempt;
  attempts_.emplace(&stored, std::move(attempt));
  begin_step(stored);
}

void HttpSteps::begin_step(Attempt& attempt) {
  attempt.deadline = loop_.now() + milliseconds(plan_.step(attempt.step).timeout_ms);
  send(attempt);
}

void HttpSteps::send(Attempt& attempt) {
  const std::vector<RequestTemplate>& requests = requests_[attempt.step];
  Result<FilledRequest> filled =
      render(requests[attempt.endpoint % requests.size()], attempt.values);
  if (!filled) {
    return not_sent_.report(filled.error().message,
                            [this, &attempt](const Error& error) { on_error(attempt, error); });
  }
  attempt.url = filled->request.url;
  if (attempt.poll) filled->request.timeout = attempt.deadline - loop_.now();
  // A request that cannot be repeated must not meet a connection that the server is closing.
  filled->request.own_connection = attempt.own_connection || !can_repeat_[attempt.step];
  call_with_redirects(
      operations_, std::move(filled->request), plan_.step(attempt.step).redirects,
      [this, &attempt, sent = std::move(filled->secrets)](Result<HttpResponse> got) {
        Result<HttpResponse> response = with_valid_status(std::move(got));
        if (response || !CurlClient::not_sent(response.error())) {
          attempt.sent = true;
          if (attempt.progress != nullptr && attempt.progress->next == attempt.step)
            attempt.progress->sent = true;
        }
        response ? on_response(attempt, *response, sent) : on_error(attempt, response.error());
      });
}

std::string HttpSteps::step_label(const Attempt& attempt) const {
  return plan_.then.empty() ? "" : "step " + std::to_string(attempt.step + 1) + ": ";
}

// Once an earlier step or poll has left, the error does not have `not_sent`.
void HttpSteps::on_error(Attempt& attempt, const Error& error) {
  finish(attempt, attempt.sent ? Error{error.kind, step_label(attempt) + error.message} : error);
}

void HttpSteps::on_response(Attempt& attempt, HttpResponse& response, const Secrets& sent) {
  json body = parse_service_json(response.body);
  ReplyOutcome outcome =
      response_meaning(plan_, attempt.step, response, body, attempt.poll.has_value());
  const experiment::JsonTests& until = plan_.step(attempt.step).until;
  std::string problem;
  if (outcome == ReplyOutcome::Accepted && !until.empty() &&
      !all_hold(until, body, response.body)) {
    if (poll_again(attempt)) return;
    outcome = ReplyOutcome::Unknown;
    problem = "`until` did not hold within timeout_ms: ";
  }
  if (outcome == ReplyOutcome::Accepted) {
    const Status completed = complete_step(attempt, response, body);
    if (completed && attempt.step < plan_.steps()) return begin_step(attempt);
    if (completed) return finish(attempt, reply_of(response, std::move(body), outcome, ""));
    // Without the body: it may have the credential that was to be saved.
    problem = step_label(attempt) + completed.error().message;
    return finish(attempt, reply_of(response, std::move(body), ReplyOutcome::Unknown, problem));
  }
  RequestValues values = attempt.values;  // and those that this step would have saved
  for (const auto& [name, source] : plan_.step(attempt.step).save) {
    if (const auto value = saved_value(source, response, body)) values.emplace(name, *value);
  }
  problem = step_label(attempt) + problem + error_text(response, secrets(sent, values));
  if (response.status / 100 != 2)
    problem += encoded_slashes_hint(plan_.step(attempt.step).url, attempt.values);
  finish(attempt, reply_of(response, std::move(body), outcome, problem));
}

bool HttpSteps::poll_again(Attempt& attempt) {
  const Duration pause = milliseconds(plan_.step(attempt.step).every_ms);
  if (loop_.now() + pause + pause >= attempt.deadline) return false;
  if (!attempt.poll) attempt.poll.emplace(loop_, [this, &attempt] { send(attempt); });
  attempt.poll->arm(loop_.now() + pause);
  return true;
}

Status HttpSteps::complete_step(Attempt& attempt, const HttpResponse& response,
                                const json& body) const {
  RequestValues saved;
  for (const auto& [name, source] : plan_.step(attempt.step).save) {
    const Result<std::string> value = saved_value(source, response, body);
    if (!value) return value.error();
    saved[name] = attempt.values[name] = *value;
    if (!plan_.follows(name)) continue;
    const Result<std::string> target = link_target(*value, attempt.url);
    if (!target)
      return Error{ErrorKind::Corrupt, "`save`: {" + name + "} " + target.error().message};
    saved[name + kLinkFilter] = attempt.values[name + kLinkFilter] = *target;
  }
  attempt.poll.reset();
  ++attempt.step;
  if (Progress* const progress = attempt.progress;
      progress != nullptr && progress->next < attempt.step) {
    progress->next = attempt.step;
    progress->sent = false;
    progress->saved.merge(saved);
  }
  return {};
}

void HttpSteps::finish(Attempt& attempt, Result<Reply> reply) {
  if (Progress* const progress = attempt.progress; progress != nullptr) {
    --progress->open_attempts;
    if (reply) reply->saved.insert(progress->saved.begin(), progress->saved.end());
  }
  for (const std::string& name : saved_names_) {
    if (reply && plan_.status && attempt.values.contains(name))
      reply->saved.emplace(name, attempt.values.at(name));
  }
  if (const auto handle = attempt.values.find(handle_name_);
      reply && handle != attempt.values.end())
    reply->handle = masked(quote(handle->second));
  const Replied done = std::move(attempt.done);
  attempts_.erase(&attempt);
  done(reply);
}

void HttpSteps::ask_status(std::size_t endpoint, const ServiceCall& call, Replied done) {
  ROULETTE_ASSERT(plan_.status.has_value());
  RequestValues values = values_of(call);
  if (const auto found = progress_.find(call.key); found != progress_.end())
    values.insert(found->second.saved.begin(), found->second.saved.end());
  experiment::RequestStep request = plan_.status->request;
  request.url = request.url_at(endpoint);
  for (const std::string& name : saved_names_) {
    if (request.uses(name) && !values.contains(name))
      return not_sent_.report("no response has given {" + name + "}, which `status` needs",
                              std::move(done));
  }
  Result<FilledRequest> filled = render(request, values);
  if (!filled) return not_sent_.report(filled.error().message, std::move(done));
  auto read = [this, values, sent = std::move(filled->secrets),
               done = std::move(done)](Result<HttpResponse> got) {
    Result<HttpResponse> response = with_valid_status(std::move(got));
    if (!response) return done(response.error());
    json body = parse_service_json(response->body);
    const bool success = response->status / 100 == 2;
    const bool plain = success && !body.is_discarded() && !reports_error(body);
    std::string problem = plain ? "" : error_text(*response, secrets(sent, values));
    if (!success) problem += encoded_slashes_hint(plan_.status->request.url, values);
    std::string text = plan_.status->reads_text() ? response->body : "";
    Reply reply = reply_of(*response, std::move(body),
                           success ? ReplyOutcome::Accepted : ReplyOutcome::Unknown, problem);
    reply.text = std::move(text);
    done(reply);
  };
  call_with_redirects(states_, std::move(filled->request), request.redirects, std::move(read));
}

}  // namespace

std::unique_ptr<ServiceClient> open_http_steps(runtime::EventLoop& loop,
                                               const experiment::ClientPlan& plan,
                                               ClientOptions options) {
  return std::make_unique<HttpSteps>(loop, plan, std::move(options));
}

}  // namespace roulette::chaos::workload
