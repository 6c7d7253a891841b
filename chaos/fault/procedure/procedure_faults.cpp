// The faults `procedure`, `undo-procedure` and `interrupt-procedure`.
//
// Invariants: a program is run again only when no other fault lasts, as an operator would. A
// command that has reported success is never run again, so a repetition cannot hide a false report.
// A program is killed with its group at its timeout, and when the run ends.
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <memory>

#include <sys/wait.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"
#include "chaos/fault/procedure/step_record.h"

namespace roulette::chaos::fault::procedure {
namespace {

// So that the point of the fault after it is armed before the first message.
constexpr Duration kLeadTime = milliseconds(150);
constexpr Duration kQuickestLook = milliseconds(10), kSlowestLook = milliseconds(500);
constexpr std::int64_t kLooksPerAge = 50;
constexpr char kSeenKilledUs[] = "killed_us";

// The workload holds blocks and watches as after any fault, but not for the whole procedure, which
// may itself wait for a block.
int mark_disturbance(Injection& run) {
  const int allowed = run.begin_workload_fault();
  if (allowed == 0) run.end_workload_fault();
  return allowed;
}

// The injection's timers keep it alive.
class ProcedureRun final : public std::enable_shared_from_this<ProcedureRun> {
 public:
  ProcedureRun(Injection& run, const ProcedurePlan& plan, const char* goal)
      : run_(run), plan_(plan), goal_(goal), step_{goal, ""} {}
  ~ProcedureRun() { static_cast<void>(kill_program()); }
  ProcedureRun(const ProcedureRun&) = delete;
  ProcedureRun& operator=(const ProcedureRun&) = delete;

  void begin() {
    run_.facts.seen.texts[kSeenCommand] = quoted_command(words());
    run_.interrupt = [this] { return interrupt(); };
    not_before_ = run_.now() + kLeadTime;
    look();
  }

 private:
  [[nodiscard]] const Words& words() const {
    if (step_.program == kCommandStep) return plan_.command;
    return step_.program == kCheckStep ? plan_.check : plan_.undo;
  }

  void look() {
    if (pid_ >= 0) collect();
    if (!run_.over && run_.run_is_ending) finish();
    if (!run_.over && pid_ < 0 && may_launch()) launch();
    if (run_.over) return;
    const Duration pause{(run_.now().us - run_.facts.sent_us) / kLooksPerAge};
    run_.undo_after(std::clamp(pause, kQuickestLook, kSlowestLook),
                    [self = shared_from_this()] { self->look(); });
  }

  // Two procedures must not wait for each other.
  [[nodiscard]] bool may_launch() const {
    const auto lasts = [](const Injection* other) {
      return !other->over && other->facts.send_result == 0 && !other->kind->is_activity;
    };
    return run_.now() >= not_before_ && (steps_ == 0 || std::ranges::none_of(run_.others(), lasts));
  }

  [[nodiscard]] bool was_disturbed() const {
    return std::ranges::any_of(run_.others(), [this](const Injection* other) {
      const FaultFacts& facts = other->facts;
      const std::int64_t end_us = facts.ready_us.value_or(facts.reaped_us.value_or(facts.sent_us));
      return facts.send_result == 0 && (!other->over || end_us >= step_.from_us);
    });
  }

  void launch() {
    std::error_code no_log_yet;
    log_from_ = std::filesystem::file_size(log_, no_log_yet);
    if (no_log_yet) log_from_ = 0;
    step_.from_us = run_.now().us;
    run_.has_begun = true;
    const Result<Spawned> child = spawn({.argv = words(),
                                         .environment = own_environment(),
                                         .output_path = log_,
                                         .lookup = Lookup::Shell});
    if (!child) return end_step(kFailed, "it could not be started: " + child.error().message);
    pid_ = child->pid;
  }

  void collect() {
    siginfo_t ended{};
    if (::waitid(P_PID, static_cast<id_t>(pid_), &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
        ended.si_pid == pid_) {
      // What a failed program has started must not work beside its repetition. Until the program is
      // reaped, the id of its group is not given to another.
      if (ended.si_code != CLD_EXITED || ended.si_status != 0) ::kill(-pid_, SIGKILL);
      const int status = wait_for_exit(std::exchange(pid_, -1));
      return status == 0 ? end_step(kSucceeded) : end_step(kFailed, exit_in_words(status));
    }
    const bool is_overdue = run_.now() - Instant{step_.from_us} >= milliseconds(plan_.timeout_ms);
    if (!is_overdue && !run_.run_is_ending) return;
    static_cast<void>(kill_program());
    end_step(is_overdue ? kTimedOut : kKilled);
  }

  bool interrupt() {
    if (pid_ >= 0) collect();
    if (pid_ < 0) return false;
    const bool killed = kill_program();
    end_step(kKilled);
    return killed;
  }

  // With its process group. Returns whether it died of that.
  [[nodiscard]] bool kill_program() {
    return pid_ >= 0 && kill_with_group(std::exchange(pid_, -1));
  }

  void end_step(const char* result, const std::string& ending = "") {
    step_.result = result;
    step_.to_us = run_.now().us;
    record_step(step_, run_.facts.seen);
    const bool has_room = ++steps_ < kMostSteps;
    const bool goes_on = step_.result == kSucceeded ? after_success() : after_failure(ending);
    if (!goes_on || !has_room) finish();
  }

  // Both choose the next step, and return whether there is one.
  bool after_success() {
    if (step_.program == kUndoStep && goal_ == kCommandStep)
      step_.program = kCommandStep;
    else if (step_.program == kCommandStep && !plan_.check.empty())
      step_.program = kCheckStep;
    else
      return false;
    return true;
  }

  bool after_failure(const std::string& ending) {
    const std::string said = quoted_log(log_, log_from_);
    run_.facts.seen.texts[kSeenOutput] = said.empty() ? ending : said;
    if (step_.result != kKilled && !was_disturbed() &&
        (step_.result == kTimedOut || ++failures_[step_.program] >= plan_.attempts))
      return false;
    if (step_.program == kCommandStep && plan_.undoes_failure) step_.program = kUndoStep;
    not_before_ = run_.now() + milliseconds(plan_.retry_after_ms);
    return true;
  }

  void finish() {
    static_cast<void>(mark_disturbance(run_));  // it was allowed at the beginning, and stays so
    run_.recovered("ready");
  }

  Injection& run_;
  const ProcedurePlan& plan_;
  const std::string goal_;
  // No part or tap has a dot in its name.
  const std::string log_ = run_.victims.log_path("procedure." + std::to_string(run_.fault_id));
  ProcedureStep step_;  // the present one, or the next
  std::size_t steps_ = 0;
  std::map<std::string, std::uint32_t> failures_;  // by program, while no other fault lasted
  pid_t pid_ = -1;                                 // it is not reaped
  std::uintmax_t log_from_ = 0;
  Instant not_before_;
};

FaultTraits of_procedure(FaultTraits traits) {
  traits.effect = FaultEffect::Workload;
  traits.targets = {FaultTarget::Workload};
  traits.recoveries = {targets::RecoverHow::None};
  traits.workload_target = kTargetKey;
  traits.names_target = true;
  return traits;
}

class RunProcedure final : public FaultKind {
 public:
  RunProcedure(const char* goal, FaultTraits traits)
      : FaultKind(of_procedure(std::move(traits))), goal_(goal) {
    proof = "The record has each program that was run, with its times and its result.";
    is_activity = true;
  }

  void inject(Injection& run) const override {
    const ProcedurePlan* plan =
        run.system == nullptr ? nullptr : maintenance_of(*run.system).procedure_of(run.victim.name);
    if (plan == nullptr) return run.give_up("this run has no such procedure");
    run.sent(mark_disturbance(run));
    if (!run.over) std::make_shared<ProcedureRun>(run, *plan, goal_)->begin();
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    const std::vector<ProcedureStep> steps = steps_of(facts);
    if (!steps.empty() && steps.front().program == goal_) return std::nullopt;
    return ProofDefect{"procedure-steps-malformed"};
  }

 private:
  const char* goal_;
};

class InterruptProcedure final : public FaultKind {
 public:
  InterruptProcedure()
      : FaultKind(of_procedure({.name = kInterrupt,
                                .summary = "Kill the program that a procedure is running.",
                                .proof = "The program died of signal 9.",
                                .verb = "Kill the command of",
                                .noun = "interrupted procedure",
                                .in_timeline = "loses its command",
                                .targets = {},
                                .recoveries = {}})) {
    waits_for_points = true;
  }

  void inject(Injection& run) const override {
    const std::vector<Injection*> others = run.others();
    const auto interrupts = [&run](const Injection* other) {
      return other->victim == run.victim && !other->over && other->interrupt && other->interrupt();
    };
    if (std::ranges::none_of(others, interrupts))
      return run.give_up("no program of the procedure was running");
    run.facts.seen.numbers[kSeenKilledUs] = run.now().us;
    if (run.take_effect()) run.finish();
  }

  [[nodiscard]] std::optional<ProofDefect> defect(const FaultFacts& facts,
                                                  const ProofTerms& /*terms*/) const override {
    if (facts.ready_us && facts.seen.numbers.contains(kSeenKilledUs)) return std::nullopt;
    return ProofDefect{"procedure-not-interrupted"};
  }
};

}  // namespace

void register_procedure_faults(experiment::Registry& registry) {
  add_fault(registry,
            std::make_shared<RunProcedure>(
                kCommandStep,
                FaultTraits{.name = kRun,
                            .summary = "Run a procedure, and repeat it if a fault interrupts it.",
                            .proof = {},
                            .verb = "Run",
                            .noun = "procedure",
                            .in_timeline = "begins",
                            .targets = {},
                            .recoveries = {}}));
  add_fault(registry, std::make_shared<RunProcedure>(
                          kUndoStep, FaultTraits{.name = kUndo,
                                                 .summary = "Run the `undo` of a procedure.",
                                                 .proof = {},
                                                 .verb = "Undo",
                                                 .noun = "procedure",
                                                 .in_timeline = "is undone",
                                                 .targets = {},
                                                 .recoveries = {}}));
  add_fault(registry, std::make_shared<InterruptProcedure>());
}

}  // namespace roulette::chaos::fault::procedure
