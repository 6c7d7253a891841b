// The control of a part on another host. Its agent does the work (part_service.cpp) and reports
// each change, so questions are answered at once and only actions wait for the network.
//
// Invariant: an end, a pause and readiness are reported only as the agent has stated them. A lost
// agent proves nothing.
#include <memory>
#include <optional>
#include <utility>

#include <fcntl.h>

#include "chaos/base/text/terminal_text.h"
#include "chaos/targets/host/part_messages.h"
#include "chaos/targets/host/ssh_host.h"
#include "chaos/targets/system/part_software.h"
#include "common/json/json.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets::host {
namespace {

constexpr Duration kHostCheckLimit = seconds(60);        // a check may run every probe once
constexpr Duration kHostTextLimit = milliseconds(1500);  // blocks the loop: below a tap's lease
constexpr Duration kAskForProbes = milliseconds(250);

// What the link's callbacks write; they may outlive the control.
struct HostPartView {
  RemotePartState state;
  std::optional<Error> lost;
  void update(RemotePartState next) {
    if (next.sequence > state.sequence) state = std::move(next);
  }
};

Software software_in(const Result<json>& reply) {
  if (!reply) return {{"executable", "", "", reply.error().message}};
  try {
    return reply->get<Software>();
  } catch (const json::exception&) {
    return {{"executable", "", "", "the agent sent a malformed reply"}};
  }
}

// The answer arrives on the link's loop.
std::future<Software> remote_software(agent::Link& link, const std::string& part) {
  const auto promise = std::make_shared<std::promise<Software>>();
  link.call(kPartService, "software", {{"part", part}},
            [promise](const Result<json>& reply) { promise->set_value(software_in(reply)); });
  return promise->get_future();
}

class HostControl final : public PartControl,
                          public Checkable,
                          public Identifiable,
                          public ReportsReadiness,
                          public Pausable,
                          public Located,
                          public Launchable,
                          public Logged,
                          public Restartable,
                          public Stoppable {
 public:
  explicit HostControl(const PartContext& context)
      : plan_(context.plan), places_(*context.places), log_(context.log) {}

  Result<Incarnation> find() override {
    if (const Status opened = open(); !opened) return opened.error();
    if (view_->lost) return *view_->lost;
    if (state().running.id.empty())
      return Error{ErrorKind::Preflight, "on " + place() + ": " + state().why_down};
    return incarnation_of(state().running);
  }
  std::string why_unknown() const override {
    if (const Status opened = open(); !opened) return opened.error().message;
    return view_->lost ? view_->lost->message : state().why_unknown;
  }
  std::string terms() const override { return state().terms; }
  bool is_left_down() override { return state().left_down; }
  std::string log_end() override { return visible_line(ask_text("log_end")); }
  Changes changes() override { return {ask_text("changed_account"), ask_text("changed_folder")}; }

  PendingSoftware software() override {
    PendingSoftware out;
    if (open()) out.push_back(remote_software(*link_, plan_.name));
    return out;
  }

  Status check_start() const override {
    return ask("check_start", {{"may_execute", !places_.is_dry_run()}}, kHostCheckLimit);
  }
  Status check_signals() override { return ask("check_signals", {}, kHostCheckLimit); }

  std::vector<std::string> warnings() override {
    const Status probed = places_.is_dry_run() ? ask("check_ready", {}, kHostCheckLimit) : Status{};
    if (probed) return {};
    return {"not ready: " + probed.error().message};
  }

  // Only the answer to a recent request counts, so a silent agent is not taken for a ready part.
  Status ready(const Incarnation& now) override {
    const Instant asked = places_.loop().now();
    if (asked - probe_asked_ >= kAskForProbes) {
      probe_asked_ = asked;
      notify("probe", {{"asked_us", asked.us}});
    }
    const bool recent = asked - Instant{state().probe_asked_us} <= kProbeDemand;
    if (recent && !view_->lost && state().ready && state().running.id == now.id) return {};
    const bool failed = recent && !state().why_not_ready.empty();
    return Error{ErrorKind::Preflight,
                 "on " + place() + ": " +
                     (failed ? state().why_not_ready : "its agent has not reported it ready")};
  }

  std::vector<Location> locations() override {
    agent::Link* link = host_link();
    if (link == nullptr) return {};
    return {{place(), link, "", "", link->greeting().addresses}};
  }

  Result<Incarnation> signal(int number) override {
    const Status sent = ask("signal", {{"number", number}, {"again", !state().survivors.empty()}});
    if (!sent) return sent.error();
    return incarnation_of(state().signalled);
  }
  std::string survivors() override {
    if (state().survivors.empty()) return "";
    return state().survivors + " on " + place() + (view_->lost ? ", whose agent was lost" : "");
  }
  std::map<std::string, std::string> proof() const override {
    return {{"host", plan_.host}, {"pid", std::to_string(state().signalled.pid)}};
  }
  Status pause() override { return ask("pause", {}); }
  bool is_paused() const override { return state().paused && !view_->lost; }
  Status resume() override { return ask("resume", {}); }

  Status launch() override {
    if (places_.is_dry_run()) return Error{ErrorKind::Refused, "a dry run starts no part"};
    return ask("launch", {});
  }
  void expect_return(bool force) override {
    notify("expect_return", {{"wait", ++wait_}, {"force", force}});
  }
  Status follow_return(bool /*found*/, Instant /*now*/) override {
    if (view_->lost) return *view_->lost;
    if (state().wait != wait_ || state().return_error.empty()) return {};
    return Error{state().return_refused ? ErrorKind::Refused : ErrorKind::Preflight,
                 state().return_error};
  }
  void returned() override { notify("returned", {}); }
  bool has_exited() const override { return state().exited || view_->lost.has_value(); }
  std::string launch_report() const override { return state().launch_report; }
  std::string start_by_hand() const override {
    return start_by_hand_.empty() ? "" : start_by_hand_ + " (on " + place() + ")";
  }

  Status end(runtime::EventLoop& loop, Duration limit) override {
    if (link_ == nullptr) return {};
    const auto outcome = std::make_shared<std::optional<Status>>();
    link_->call(
        kPartService, "end", {{"part", plan_.name}, {"limit_us", limit.us}},
        [outcome](const Result<json>& reply) { *outcome = reply ? Status{} : reply.error(); });
    if (loop.run_until([&] { return outcome->has_value(); }, limit + agent::kLease))
      return **outcome;
    return Error{ErrorKind::Network, "the agent on " + place() + " did not stop " + plan_.name};
  }

 private:
  const RemotePartState& state() const { return view_->state; }
  std::string place() const { return "host " + plan_.host; }
  // Null until the host is connected.
  agent::Link* host_link() const {
    const auto found = places_.hosts().find(plan_.host);
    return found == places_.hosts().end() ? nullptr : found->second.get();
  }

  Incarnation incarnation_of(const RemoteProcess& process) const {
    return {process.id, process.description + ", on " + place(),
            process.start.empty() ? std::nullopt : std::optional(process.start), std::nullopt};
  }

  Status open() const {
    if (link_ != nullptr) return opened_;
    link_ = host_link();
    if (link_ == nullptr) return Error{ErrorKind::Preflight, place() + " is not connected"};
    link_->listen("state/" + plan_.name,
                  [view = view_](const json& event) { view->update(read_part_state(event)); });
    link_->listen("log/" + plan_.name, [log = log_](const json& event) {
      const std::string text = event;
      const runtime::Descriptor file(
          ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
      [[maybe_unused]] const ssize_t written = ::write(file.get(), text.data(), text.size());
    });
    link_->call(kPartService, "await_loss", {}, [view = view_](const Result<json>& reply) {
      if (!reply) view->lost = reply.error();
    });
    opened_ = ask("open", {{"plan", part_plan_message(plan_)}}, kHostCheckLimit);
    return opened_;
  }

  Status ask(const std::string& operation, json arguments, Duration limit = agent::kLease) const {
    if (Status opened = open(); !opened) return opened;
    arguments["part"] = plan_.name;
    const Result<json> reply = link_->ask(kPartService, operation, arguments, limit);
    if (!reply) return on_host(reply.error());
    try {
      view_->update(read_part_state(reply->at("state")));
      start_by_hand_ = reply->at("start_by_hand");
    } catch (const json::exception&) {
      return Error{ErrorKind::Corrupt, "the agent on " + place() + " sent a malformed reply"};
    }
    return {};
  }

  // Empty without an answer.
  std::string ask_text(const std::string& operation) const {
    if (!open()) return "";
    const auto reply = link_->ask(kPartService, operation, {{"part", plan_.name}}, kHostTextLimit);
    return reply && reply->is_string() ? reply->get<std::string>() : "";
  }

  // Our caller names the part, so the agent's mention of it is dropped. That changes only the
  // wording: the kind of the error decides what happens.
  Error on_host(Error error) const {
    const std::string named = "part " + plan_.name + ": ";
    if (error.message.starts_with(named)) error.message.erase(0, named.size());
    return error.kind == ErrorKind::Network ? error : error.with_context("on " + place());
  }

  void notify(const std::string& operation, json arguments) {
    arguments["part"] = plan_.name;
    if (open()) link_->call(kPartService, operation, arguments, nullptr);
  }

  const experiment::PartPlan plan_;
  Places& places_;
  const std::string log_;
  const std::shared_ptr<HostPartView> view_ = std::make_shared<HostPartView>();
  // Set by the first call, whichever it is: `places_` is not open before.
  mutable agent::Link* link_ = nullptr;
  mutable Status opened_;
  mutable std::string start_by_hand_;
  Instant probe_asked_;
  std::uint64_t wait_ = 0;
};

}  // namespace

std::unique_ptr<PartControl> host_control(const PartContext& context) {
  return std::make_unique<HostControl>(context);
}

}  // namespace roulette::chaos::targets::host
