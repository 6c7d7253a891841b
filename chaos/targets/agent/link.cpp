// See link.h. The messages, one JSON object a line:
//   to the agent    {hello, folder, nft}   {renew}   {id, service, operation, arguments}
//   from the agent  {greeting}   {renewed, clock}   {id, result} or {id, error, kind}   {topic,
//   event}
#include "chaos/targets/agent/link.h"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "chaos/base/text/terminal_text.h"
#include "chaos/targets/agent/channel.h"
#include "chaos/targets/agent/launch.h"
#include "chaos/targets/agent/limits.h"
#include "common/base/version.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets::agent {
namespace {

Result<json> outcome_of_reply(json& reply) {
  if (!reply.contains("error")) return std::move(reply.at("result"));
  const int kind = reply.at("kind").get<int>();
  const bool known = kind >= 0 && kind <= static_cast<int>(ErrorKind::Internal);
  return Error{known ? static_cast<ErrorKind>(kind) : ErrorKind::Internal,
               reply.at("error").get<std::string>()};
}

class AgentLink final : public Link {
 public:
  AgentLink(runtime::EventLoop& loop, std::string place, std::unique_ptr<Launched> launched)
      : loop_(&loop),
        name_(std::move(place)),
        launched_(std::move(launched)),
        channel_(launched_->socket(), launched_->socket()) {}
  ~AgentLink() override {
    channel_.stop();
    if (lost_) launched_->abandon();
  }

  Status greet() {
    channel_.start({[this](json message) { receive(message); }, [this] { renew_if_due(); },
                    [this](const std::string& why) { lose(why + launched_->complaint()); }});
    channel_.send(
        {{"hello", kProtocol}, {"folder", launched_->folder()}, {"nft", launched_->nft()}});
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::microseconds(kLaunchStepLimit.us),
                      [this] { return lost_ || samples_ == kClockSamples; });
    if (!lost_ && samples_ == kClockSamples) return {};
    return Error{ErrorKind::Preflight, "its agent did not start: " + lost_.value_or("no answer")};
  }

  const std::string& name() const override { return name_; }
  const Greeting& greeting() const override { return greeting_; }

  void call(const std::string& service, const std::string& operation, const json& arguments,
            Answer answer) override {
    const std::lock_guard lock(mutex_);
    if (!lost_) {
      const std::uint64_t id = request(service, operation, arguments);
      if (answer) calls_[id] = std::move(answer);
    } else if (answer) {
      enqueue([answer, error = lost_error()] { answer(error); });
    }
  }

  Result<json> ask(const std::string& service, const std::string& operation, const json& arguments,
                   Duration limit) override {
    std::unique_lock lock(mutex_);
    if (lost_) return lost_error();
    const std::uint64_t id = request(service, operation, arguments);
    const std::optional<Result<json>>& slot = asks_[id];
    changed_.wait_for(lock, std::chrono::microseconds(limit.us),
                      [&] { return slot.has_value() || lost_.has_value(); });
    std::optional<Result<json>> outcome = std::move(asks_.extract(id).mapped());
    if (outcome) return std::move(*outcome);
    if (lost_) return lost_error();
    return Error{ErrorKind::Network, "the agent on " + name_ + " did not answer '" + operation +
                                         "' within " + std::to_string(limit.us / 1000) + " ms"};
  }

  void listen(const std::string& topic, std::function<void(const json&)> event) override {
    const std::lock_guard lock(mutex_);
    if (event)
      listeners_[topic] = std::move(event);
    else
      listeners_.erase(topic);
  }

  void listen_on_thread(const std::string& topic, std::function<void(const json&)> event) override {
    const std::lock_guard lock(mutex_);
    if (event)
      thread_listeners_[topic] = std::move(event);
    else
      thread_listeners_.erase(topic);
  }

  bool is_lost() const override {
    const std::lock_guard lock(mutex_);
    return lost_.has_value();
  }

  Status undo_all() override {
    const Result<json> undone = ask(kSessionService, kUndoOperation, json::object(), kUndoLimit);
    return undone ? Status{} : undone.error();
  }

  void move_to(runtime::EventLoop* loop) override {
    std::unique_lock lock(mutex_);
    loop_ = loop;
    queued_ = std::make_shared<std::atomic<std::size_t>>(0);
    calls_.clear();
    listeners_.clear();
    thread_listeners_.clear();
    on_lost_ = nullptr;
    if (loop == nullptr) return;
    samples_ = 0;  // two clocks drift apart over hours
    renew();
    changed_.wait(lock, [this] { return lost_ || samples_ == kClockSamples; });
  }

  void on_lost(std::function<void(const std::string&)> lost) override {
    const std::lock_guard lock(mutex_);
    on_lost_ = std::move(lost);
    if (lost_) report_loss();
  }

 private:
  // ---- on the channel's thread ----
  void renew_if_due() {
    if (greeted_ && runtime::monotonic_us() - renewed_us_ >= kRenewInterval.us) renew();
  }

  void renew() {
    renewed_us_ = runtime::monotonic_us();
    channel_.send({{"renew", renewed_us_.load()}});
  }

  void receive(json& message) {
    const std::lock_guard lock(mutex_);
    if (message.contains("renewed")) return sample_clock(message);
    if (message.contains("greeting")) return read_greeting(message.at("greeting"));
    if (message.contains("topic")) return queue_event(message.at("topic"), message.at("event"));
    const auto id = message.at("id").get<std::uint64_t>();
    Result<json> outcome = outcome_of_reply(message);
    if (const auto asked = asks_.find(id); asked != asks_.end()) {
      asked->second = std::move(outcome);
      changed_.notify_all();
    } else if (auto called = calls_.extract(id)) {
      enqueue(
          [answer = std::move(called.mapped()), result = std::move(outcome)] { answer(result); });
    }
  }

  void read_greeting(const json& said) {
    if (greeted_) return channel_.fail("it greeted twice");
    if (said.at("protocol") != kProtocol || said.at("version") != ROULETTE_VERSION)
      return channel_.fail("it is another version of roulette than " ROULETTE_VERSION);
    greeting_.host_name = visible_line(said.at("host_name").get<std::string>());
    greeting_.machine_id = visible_line(said.at("machine_id").get<std::string>());
    said.at("version").get_to(greeting_.version);
    said.at("uid").get_to(greeting_.uid);
    said.at("addresses").get_to(greeting_.addresses);
    said.at("ssh_connection").get_to(greeting_.ssh_connection);
    greeting_.copied = launched_->copied();
    greeted_ = true;
    renew();
  }

  // Cristian's algorithm: the agent read its clock within the round trip. The shortest one counts.
  void sample_clock(const json& reply) {
    if (!greeted_ || samples_ == kClockSamples) return;
    const auto sent_us = reply.at("renewed").get<std::int64_t>();
    const std::int64_t half_us = (runtime::monotonic_us() - sent_us) / 2 + 1;
    if (samples_ == 0 || half_us < greeting_.clock_error_us) {
      greeting_.clock_error_us = half_us;
      greeting_.clock_offset_us = reply.at("clock").get<std::int64_t>() - (sent_us + half_us);
    }
    if (++samples_ < kClockSamples) renew();
    changed_.notify_all();
  }

  void lose(const std::string& why) {
    const std::lock_guard lock(mutex_);
    lost_ = why;
    report_loss();
    for (auto& waiting : std::exchange(calls_, {}))
      enqueue([answer = std::move(waiting.second), error = lost_error()] { answer(error); });
    changed_.notify_all();
  }

  // ---- with the mutex held ----
  Error lost_error() const {
    return {ErrorKind::Network, "the agent on " + name_ + " was lost: " + *lost_};
  }

  std::uint64_t request(const std::string& service, const std::string& operation,
                        const json& arguments) {
    channel_.send({{"id", ++last_id_},
                   {"service", service},
                   {"operation", operation},
                   {"arguments", arguments}});
    return last_id_;
  }

  void queue_event(const std::string& topic, json& event) {
    if (const auto direct = thread_listeners_.find(topic); direct != thread_listeners_.end())
      return direct->second(event);
    if (!listeners_.contains(topic)) return;
    enqueue([this, topic, content = std::move(event)] {
      std::unique_lock lock(mutex_);
      const auto found = listeners_.find(topic);
      if (found == listeners_.end()) return;
      const auto listener = found->second;
      lock.unlock();
      try {
        listener(content);
      } catch (const json::exception&) {
        channel_.fail("a malformed event was received");
      }
    });
  }

  void report_loss() {
    if (!on_lost_) return;
    enqueue([this, why = *lost_] {
      std::unique_lock lock(mutex_);
      const auto lost = std::exchange(on_lost_, nullptr);
      lock.unlock();
      if (lost) lost(why);
    });
  }

  // A callback may destroy this link, so each has a task of its own.
  void enqueue(std::function<void()> callback) {
    if (loop_ == nullptr) return;
    if (++*queued_ > kMaxQueuedCallbacks) channel_.fail("it wrote faster than the run reads");
    loop_->post([queued = std::weak_ptr(queued_), run = std::move(callback)] {
      if (queued.expired()) return;
      --*queued.lock();
      run();
    });
  }

  runtime::EventLoop* loop_;  // null between two runs
  const std::string name_;
  const std::unique_ptr<Launched> launched_;
  std::shared_ptr<std::atomic<std::size_t>> queued_ = std::make_shared<std::atomic<std::size_t>>(0);
  bool greeted_ = false;
  std::atomic<std::int64_t> renewed_us_ = 0;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  Greeting greeting_;  // constant during a run
  int samples_ = 0;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Answer> calls_;
  std::map<std::uint64_t, std::optional<Result<json>>> asks_;
  std::map<std::string, std::function<void(const json&)>> listeners_, thread_listeners_;
  std::function<void(const std::string&)> on_lost_;
  std::optional<std::string> lost_;
  Channel channel_;
};

}  // namespace

Result<std::unique_ptr<Link>> Link::open(runtime::EventLoop& loop, const Transport& transport) {
  Result<std::unique_ptr<Launched>> launched = Launched::start(transport);
  if (!launched) return launched.error().with_context(transport.name);
  auto link = std::make_unique<AgentLink>(loop, transport.name, std::move(launched).value());
  if (const Status greeted = link->greet(); !greeted)
    return greeted.error().with_context(transport.name);
  return std::unique_ptr<Link>(std::move(link));
}

}  // namespace roulette::chaos::targets::agent
