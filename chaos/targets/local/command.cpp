// A part that the run starts from its `command`, restarts after a fault, and stops at its end.
//
// Invariant: signals reach all that the command started, also what has detached from it.
#include <csignal>
#include <memory>
#include <utility>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/local/command.schema.json.h"
#include "chaos/targets/local/plug_in.h"
#include "chaos/targets/system/call_watch.h"
#include "chaos/targets/system/left_parts.h"
#include "chaos/targets/system/process/process_control.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::local {
namespace {

experiment::PartTarget read_command(const json& part, const experiment::PlacePlans& /*places*/) {
  experiment::PartTarget out;
  out.started_by_run = out.pausable = out.upgradable = true;
  out.supervised = false;
  out.can_stay_down = true;
  part.at("command").get_to(out.start_words);
  out.program = part.at("command").at(0);
  out.location = "started by the run: " + out.program;
  out.restart_command = joined(out.start_words, " ", shell_word);
  out.agent_keys = json_line(json{{"command", out.start_words}});
  return out;
}

class CommandControl final : public PausableProcessControl,
                             public Interceptable,
                             public Stoppable,
                             public Upgradable {
 public:
  explicit CommandControl(const PartContext& context)
      : PausableProcessControl(context, new_lineage()),
        watch_(plan_.needs.watches_calls() ? std::make_unique<CallWatch>(plan_) : nullptr) {}
  CallWatch* call_watch() override { return watch_.get(); }
  bool has_exited() const override { return exited_.has_value(); }

  Status switch_build(const std::vector<std::string>& command) override {
    Status used = use_words(command.empty() ? plan_.target.start_words : command);
    if (used) is_upgraded_ = !command.empty();
    return used;
  }
  bool is_upgraded() const override { return is_upgraded_; }

  Status check_start() const override {
    Status startable = ProcessControl::check_start();
    return startable && watch_ ? watch_->check() : startable;
  }

  Status launch() override {
    if (find()) return {};  // it runs, but was not ready in time
    if (Status started = ProcessControl::launch(); !started) return started;
    const Result<HeldProcess> now = HeldProcess::hold(latest_);
    return note(now ? now->facts() : ProcessFacts{latest_, 0, 0, 0, {}, {}});
  }

  Status end(runtime::EventLoop& loop, Duration limit) override {
    reap();
    Processes roots = detached();
    if (runs()) {
      Result<HeldProcess> root = HeldProcess::hold_unread(latest_);
      if (root) roots.push_back(std::move(root).value());
    }
    Processes all;
    const Status sent = signal_trees(std::move(roots), SIGTERM, all);
    const auto over = [&] {
      reap();
      return pids_of(all).empty();
    };
    for (const Instant until = loop.now() + limit; !over() && loop.now() < until;)
      static_cast<void>(loop.run_until(over, find_interval()));
    if (!sent) return sent.error().with_context("part " + plan_.name + " still runs");
    if (const std::string left = pids_of(all); !left.empty())
      return Error{ErrorKind::Preflight,
                   plan_.name + " did not stop after SIGTERM: stop process " + left + " yourself"};
    forget_part(plan_);
    return {};
  }

 private:
  // It is not reaped, so its pid is still its own.
  bool runs() const { return latest_ >= 0 && !exited_; }

  Result<HeldProcess> hold() override {
    if (runs()) return HeldProcess::hold(latest_);
    if (!exited_) return Error{ErrorKind::Preflight, "it does not run"};
    const std::string left = pids_of(roots_of(lineage_));
    const std::string daemon =
        left.empty() ? ""
                     : " and left process " + left +
                           " in the background: a `command` must stay in the foreground (no "
                           "-daemon, no &), or use `pid_file` with `start`";
    return Error{ErrorKind::Preflight,
                 "its command " + exit_in_words(*exited_) + daemon + "; " + log_report()};
  }

  // What the command started and is no longer its descendant. Containers are their engine's.
  Processes detached() const override {
    Processes out = roots_of(lineage_);
    std::erase_if(out, [this](const HeldProcess& root) {
      return (runs() && root.facts().pid == latest_) || is_engine_helper(root.facts().pid);
    });
    return out;
  }

  std::unique_ptr<CallWatch> watch_;
  bool is_upgraded_ = false;
};

}  // namespace

void register_command(experiment::Registry& registry) {
  registry.add("command", experiment::PartKind{.schema = embedded::kCommandSchema,
                                               .read = read_command,
                                               .on_hosts = true,
                                               .named_in_terms = false});
  registry.add("command", PartRunner{make_control<CommandControl>});
  registry.add("command", experiment::RetestKeys{.program_keys = {"command"}});
}

}  // namespace roulette::chaos::targets::local
