// In the agent: the parts of this host, each with the control that it would have in a local run.
//
// Invariants: every reply and every change carries the part's whole state. At the end of the lease
// it resumes what is paused, starts again what a fault ended, and stops what the run started.
#include <csignal>
#include <fstream>
#include <map>
#include <memory>
#include <utility>

#include <sys/syscall.h>

#include "chaos/targets/host/part_messages.h"
#include "chaos/targets/host/ssh_host.h"
#include "chaos/targets/system/network/part_sockets.h"
#include "chaos/targets/system/part.h"
#include "chaos/targets/system/part_software.h"
#include "chaos/targets/system/process/process_control.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::host {
namespace {

constexpr Duration kLookAfterSignal = milliseconds(5);
constexpr Duration kLookWhenIdle = milliseconds(200);
constexpr Duration kUndoStepLimit = seconds(5);
constexpr std::size_t kMaxLogChunk = 256 * 1024;

RemoteProcess remote_process(const Incarnation& one) {
  return {one.id, one.description, one.start.value_or(""), one.process ? one.process->pid : 0};
}

class ServedPart {
 public:
  ServedPart(agent::Session& session, const experiment::PartPlan& plan)
      : session_(session),
        log_(session.folder() + "/" + plan.name + ".log"),
        part_(waits_, plan, log_),
        control_(dynamic_cast<ProcessControl&>(part_.control())),
        readiness_(plan),
        timer_(session.loop(), [this] { look(); }) {}

  Result<json> handle(const std::string& operation, const json& arguments) {
    if (operation == "software") return software();
    if (operation == "log_end") return json(control_.log_end());
    if (operation == "changed_account") return json(control_.changes().account);
    if (operation == "changed_folder") return json(control_.changes().folder);
    const Status done = act(operation, arguments);
    look();
    if (!done) return done.error();
    return json{{"state", part_state_message(state_)}, {"start_by_hand", control_.start_by_hand()}};
  }

  pid_t pid() const { return static_cast<pid_t>(state_.running.pid); }  // 0: it is down

  Status resume() {
    pausing_ = false;
    return part_.go_on();
  }

  void start_again() {
    if (part_.belongs_to_run() || !faulted_) return;
    if (!within_limit([this] { return control_.survivors().empty(); }) || control_.find()) return;
    if (!launched_ && !control_.launch()) return;
    control_.expect_return(true);
    within_limit(
        [this] { return control_.find() || !control_.follow_return(false, waits_.now()); });
  }

  void stop() {
    if (!part_.end(kUndoStepLimit)) static_cast<void>(control_.signal(SIGKILL));
  }

 private:
  Status act(const std::string& operation, const json& arguments) {
    if (operation == "open") return {};
    if (operation == "check_start") return part_.check_start(arguments.at("may_execute"));
    if (operation == "check_signals") return control_.check_signals();
    if (operation == "check_ready") return check_ready();
    if (operation == "signal") return send_signal(arguments.at("number"), arguments.at("again"));
    if (operation == "resume") return resume();
    if (operation == "launch") return launch();
    if (operation == "end") return part_.end(microseconds(arguments.at("limit_us")));
    if (operation == "pause") return pause();
    if (operation == "probe") {
      probe_asked_us_ = arguments.at("asked_us");
      probe_until_ = waits_.now() + kProbeDemand;
    } else if (operation == "expect_return") {
      wait_ = arguments.at("wait");
      control_.expect_return(arguments.at("force"));
      coming_ = {};
      following_ = true;
    } else if (operation == "returned") {
      control_.returned();
      following_ = faulted_ = false;
    } else {
      return Error{ErrorKind::Usage, "there is no such operation"};
    }
    return {};
  }

  json software() const {
    json out = json::array();
    for (std::future<Software>& answer : software_of(part_)) {
      for (const SoftwareItem& item : answer.get()) out.push_back(item);
    }
    return out;
  }

  // For a dry run, which executes none of the file's commands.
  Status check_ready() const {
    experiment::PartPlan plan = part_.plan();
    plan.probe.command.clear();
    return probe_part(plan);
  }

  // `again`: for what survived the last signal. If nothing has, it must not hit the successor.
  Status send_signal(int number, bool again) {
    if (number != SIGKILL && number != SIGTERM)
      return Error{ErrorKind::Usage, "only SIGKILL and SIGTERM end a part"};
    if (again && control_.survivors().empty()) return {};
    const Result<Incarnation> hit = control_.signal(number);
    if (!hit) return hit.error();
    signalled_ = remote_process(*hit);
    faulted_ = true;
    launched_ = following_ = false;
    return {};
  }

  Status pause() {
    if (pausable_ == nullptr) return Error{ErrorKind::Refused, "it cannot be paused"};
    Status sent = pausable_->pause();
    pausing_ = sent.ok();
    return sent;
  }

  Status launch() {
    if (Status started = control_.launch(); !started) return started;
    launched_ = true;
    return part_.belongs_to_run() ? guard_command() : Status{};
  }

  // Stops the command's process group if the agent is killed.
  Status guard_command() {
    const Result<Incarnation> now = control_.find();
    if (!now || !now->process) return {};  // it has exited already
    const pid_t group = now->process->pid;
    const Result<HeldProcess> root = HeldProcess::hold_unread(group);
    if (!root) return {};
    const int pidfd = root->pidfd();
    auto standby = Standby::start({pidfd}, [&] {
      if (::syscall(SYS_pidfd_send_signal, pidfd, 0, nullptr, 0) != 0) return;
      ::kill(-group, SIGTERM);
      ::kill(-group, SIGCONT);
    });
    if (!standby) return standby.error();
    stopper_ = std::move(standby).value();
    return {};
  }

  RemotePartState observe() {
    RemotePartState now;
    now.signalled = signalled_;
    now.survivors = control_.survivors();
    const Result<Incarnation> found = control_.find();
    if (found) now.running = remote_process(*found);
    if (!found) now.why_down = found.error().message;
    if (!found) now.why_unknown = control_.why_unknown();
    now.left_down = !found && control_.is_left_down();
    now.terms = control_.terms();
    now.exited = control_.has_exited();
    now.paused = pausing_ && pausable_->is_paused();
    now.probe_asked_us = probe_asked_us_;
    now.ready = found && is_probed() && readiness_.passes(found->id, waits_.now());
    now.why_not_ready = readiness_.failure();
    if (!now.ready && (is_probed() || following_)) now.launch_report = control_.launch_report();
    if (following_ && coming_) coming_ = control_.follow_return(found.ok(), waits_.now());
    now.wait = wait_;
    now.return_error = coming_ ? "" : coming_.error().message;
    now.return_refused = !coming_ && coming_.error().kind == ErrorKind::Refused;
    return now;
  }

  void look() {
    RemotePartState now = observe();
    now.sequence = state_.sequence;
    if (now != state_) {
      ++now.sequence;
      state_ = std::move(now);
      session_.emit("state/" + part_.plan().name, part_state_message(state_));
    }
    const bool more_log = forward_log();
    const bool urgent = !state_.survivors.empty() || (pausing_ && !state_.paused) || more_log;
    const bool awaited = (following_ && coming_) || (is_probed() && !state_.ready);
    timer_.arm(waits_.now() + (urgent    ? kLookAfterSignal
                               : awaited ? control_.find_interval()
                                         : kLookWhenIdle));
  }

  // Whether there may be more.
  bool forward_log() {
    std::ifstream in(log_, std::ios::binary);
    if (!in.seekg(forwarded_) || in.peek() == std::ifstream::traits_type::eof()) return false;
    std::string text(kMaxLogChunk, '\0');
    in.read(text.data(), std::ssize(text));
    text.resize(static_cast<std::size_t>(in.gcount()));
    forwarded_ += in.gcount();
    session_.emit("log/" + part_.plan().name, text);
    return text.size() == kMaxLogChunk;
  }

  bool is_probed() const { return waits_.now() < probe_until_; }

  bool within_limit(const std::function<bool()>& done) {
    for (const Instant until = waits_.now() + kUndoStepLimit; !done();) {
      if (waits_.now() >= until) return false;
      static_cast<void>(waits_.run_until([] { return false; }, control_.find_interval()));
    }
    return true;
  }

  agent::Session& session_;
  runtime::EventLoop waits_;  // for calls that wait: the agent's own loop must not be re-entered
  const std::string log_;
  Part part_;
  ProcessControl& control_;                       // see PartKind::on_hosts
  Pausable* pausable_ = control_.as<Pausable>();  // may be null, unless `pausing_`
  Readiness readiness_;
  runtime::Timer timer_;
  std::unique_ptr<Standby> stopper_;
  RemotePartState state_;  // as last sent
  RemoteProcess signalled_;
  std::streamoff forwarded_ = 0;
  Instant probe_until_;
  std::int64_t probe_asked_us_ = 0;
  std::uint64_t wait_ = 0;
  Status coming_;
  bool pausing_ = false, following_ = false;
  bool faulted_ = false, launched_ = false;  // and has not returned; since it was struck
};

class PartService final : public agent::Service {
 public:
  explicit PartService(agent::Session& session) : session_(session) {}
  ~PartService() override {
    for (auto& [name, part] : parts_) static_cast<void>(part.resume());
    for (auto& [name, part] : parts_) part.start_again();
    for (auto& [name, part] : parts_) part.stop();
  }

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    if (operation == "await_loss") return;  // the link answers it
    if (operation == "sockets") return reply(sockets());
    const std::string name = arguments.at("part");
    if (operation == "open") {
      const Result<experiment::PartPlan> plan = read_part_plan(arguments.at("plan"));
      if (!plan) return reply(plan.error());
      parts_.try_emplace(name, session_, *plan);
    }
    const auto part = parts_.find(name);
    if (part == parts_.end()) return reply(Error{ErrorKind::Usage, "the part was not opened"});
    reply(part->second.handle(operation, arguments));
  }

 private:
  json sockets() const {
    std::vector<pid_t> roots;
    for (const auto& [name, part] : parts_) {
      if (part.pid() != 0) roots.push_back(part.pid());
    }
    return part_sockets(roots);
  }

  agent::Session& session_;
  std::map<std::string, ServedPart> parts_;
};

}  // namespace

std::unique_ptr<agent::Service> part_service(agent::Session& session) {
  return std::make_unique<PartService>(session);
}

}  // namespace roulette::chaos::targets::host
