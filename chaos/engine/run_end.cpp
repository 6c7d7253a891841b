// Healing, records and verdict of a run: see run.h.
#include <algorithm>
#include <memory>

#include "chaos/base/attestation/run_identity.h"
#include "chaos/engine/run.h"
#include "chaos/judge/run_journal.h"

namespace roulette::chaos::engine {
namespace {

constexpr Duration kNextQuestion = milliseconds(200);
constexpr Duration kLastAnswer = seconds(25);   // to a question that is still under way
constexpr Duration kLastRefusals = seconds(3);  // that clients are still waiting for
constexpr Duration kResolveLimit = seconds(30);

}  // namespace

// Victims come back, clients get their answers, every accepted operation completes.
void Run::heal() {
  if (facts_.interrupted) return;
  phase("drain");
  watcher_.say("load ended; waiting for targets to recover and for the last responses");
  // A sequence that has stopped has already given the system its time.
  const bool gave_up = sequence_ && !sequence_->problem().empty();
  const auto over = [this, gave_up] {
    if (health_.stays_down && is_ended_by_death()) return true;
    return stopped_ || (faults_->settled() && (gave_up || load_->drained() || quorum_is_gone()));
  };
  const Duration limit = subject_->return_limit();
  tick_ = std::make_unique<runtime::Timer>(folder_->loop(), [this] {
    stop_if_hopeless();
    tick_->arm(folder_->loop().now() + kNextQuestion);
  });
  tick_->arm(folder_->loop().now());
  const bool drained = folder_->run_until(over, limit);
  tick_->cancel();
  if (stopped_) return;
  if (!drained || health_.stays_down) faults_->withdraw_waiting();  // nothing below would wait
  if (!drained) {
    facts_.problems.push_back("after " + std::to_string(limit.us / 1000000) +
                              " s a target had not recovered or a request had no response");
  }
  quorum_is_gone() ? heal_without_quorum() : await_completion();
}

// Waiting cannot undo it. Should the judge not find it, the run is inconclusive.
bool Run::has_seen_violation() {
  if (!sequence_) return false;
  const std::string violation = workload_->outcomes().violation;
  if (!violation.empty() && sequence_->problem().empty())
    facts_.problems.push_back("the run ended early: " + violation);
  return !violation.empty();
}

void Run::await_completion() {
  watcher_.say(workload_->labels().waiting);
  runtime::EventLoop& loop = folder_->loop();
  // An answer may come when nobody waits here any more.
  struct Question {
    bool complete = false;
    bool asking = false;
  };
  const auto question = std::make_shared<Question>();
  const Duration bound =
      settings_.heal_s ? seconds(*settings_.heal_s) : workload_->completion_limit();
  const Instant from = loop.now();
  const Duration paused = folder_->paused();
  const auto late = [&] {
    return loop.now() >=
           from + bound + (folder_->paused() - paused) + workload_->suspended_since(from);
  };
  while (!question->complete && !stopped_ && !late()) {
    if (has_seen_violation()) return;
    if (!question->asking) {
      question->asking = true;
      workload_->ask_complete([question](Result<bool> all) {
        question->asking = false;
        question->complete = all.ok() && *all;
      });
    }
    // A short wait between questions, cut short by the answer that ends it.
    [[maybe_unused]] const bool done =
        loop.run_until([&] { return question->complete || stopped_; }, kNextQuestion);
  }
  const bool was_cut_short = stopped_ && !late();
  [[maybe_unused]] const bool answered =
      loop.run_until([&] { return !question->asking; }, kLastAnswer);
  if (question->complete) return;
  facts_.problems.push_back(workload_->labels().incomplete);
  if (was_cut_short) facts_.problems_after_stop.push_back(facts_.problems.back());
}

// Declared (`expect: refusal`), and nobody is on the way back: too few members stay for good.
bool Run::quorum_is_gone() {
  if (e_.expect != experiment::Expectation::Refusal || !faults_->settled()) return false;
  const targets::QuorumStatus quorum = subject_->quorum_status();
  return quorum.up < quorum.needed;
}

// What needs no quorum any more completes; the rest stays open, and the checkers name it.
void Run::heal_without_quorum() {
  watcher_.say(workload_->labels().quorum_lost);
  [[maybe_unused]] const bool early = folder_->loop().run_until(
      [this] { return stopped_; }, workload_->completion_without_quorum() + kLastRefusals);
}

// A stop shortens none of these steps, so it excuses none of their problems. The subject also
// reports here what went wrong during the load.
void Run::finish(bool load_was_cut_short) {
  // The subject now restores members that a fault left down, and no record shows when. A late
  // result would look as if it had been made without them.
  if (workload_->lifetime() == workload::Lifetime::Immediate) load_->close();
  look_at_disk();
  disk_->free_for_records();
  phase("settle");
  health_look_->cancel();
  faults_->undo_all();  // of a run that was stopped: the steps below would wait for them
  for (record::UntappedEvent& one : subject_->untapped_connections())
    record::write_event(folder_->log(), record::UntappedEvent::kEvent, one);
  const auto last_questions = [this] {
    const Status resolved = resolve();
    return targets::both(resolved, workload_->last_questions(say_));
  };
  const auto export_records = [this] { return workload_->export_records(say_); };
  const targets::LastSteps steps{last_questions, export_records, load_was_cut_short};
  if (const Status finished = subject_->finish(steps, say_); !finished)
    facts_.problems.push_back("end of run: " + finished.error().message);
  report_deaths();
  if (!health_.fatal_death.empty())
    facts_.problems.insert(facts_.problems.begin(), health_.fatal_death);
  load_->close();
  std::string text;
  for (const std::string& line : faults_->records()) text += line + "\n";
  if (const Status written = folder_->write("faults.ndjson", text); !written)
    facts_.problems.push_back(written.error().message);
  if (governed_) close_log();
}

// The log up to this run's end goes into its folder, where the journal lists it.
void Run::close_log() {
  rules_->cancel();
  const auto log = governed_->ended(folder_->path(), facts_.interruption);
  const Status written = log ? folder_->write(evidence::govern::kLogFile, *log) : log.error();
  if (!written)
    facts_.problems.push_back("the end of the run could not be written to the audit log: " +
                              written.error().message);
}

Status Run::resolve() {
  const auto done = std::make_shared<bool>(false);  // as above
  load_->resolve([done] { *done = true; });
  const Duration limit = health_.stays_down ? kLastRefusals : kResolveLimit;
  if (folder_->loop().run_until([done] { return *done; }, limit)) return {};
  return Error{ErrorKind::Network, "timed out while asking for the outcome of unanswered requests"};
}

Result<judge::Verdict> Run::judge() {
  targets::SubjectFacts seen = subject_->facts();
  facts_.unasked_exits = std::move(seen.unasked_exits);
  facts_.memory_mb = std::move(seen.memory_mb);
  facts_.unscheduled = faults_->unscheduled();
  look_at_disk();
  disk_->free_for_verdict();
  Result<judge::Verdict> verdict = written_verdict();
  // A folder that cannot be written or was taken away: not our error, and no verdict.
  if (!verdict) {
    std::string why = "there is no verdict: " + verdict.error().message;
    if (facts_.interrupted) why += "; " + facts_.interruption;
    for (const std::string& problem : facts_.problems) why += "; " + problem;
    return Error{ErrorKind::Preflight, why};
  }
  // Without a file the run cannot be repeated, so work/ stays unless it passed.
  const bool expendable = !e_.text.empty() || verdict->verdict == judge::VerdictKind::Pass;
  if (!settings_.keep && expendable) folder_->drop_work();
  return verdict;
}

// The verdict last: where something went wrong before it, there is none.
Result<judge::Verdict> Run::written_verdict() {
  Result<judge::Verdict> verdict = judge_records();
  // The run saw a violation that the judge does not find in the final records.
  if (verdict && verdict->verdict != judge::VerdictKind::Fail && !alarms_.empty()) {
    for (const std::string& alarm : alarms_)
      facts_.problems.push_back("no failed invariant explains the alarm " + alarm);
    verdict = judge_records();
  }
  if (!verdict) return verdict;
  const std::string text = judge::verdict_json(*verdict);
  if (!journal_.empty()) {
    const auto vouched = subject_->vouch(journal_, text);
    if (!vouched) return vouched.error();
    if (*vouched)
      if (const Status written = folder_->write(kIdentityFile, **vouched); !written)
        return written.error();
  }
  if (const Status written = folder_->write("verdict.json", text); !written) return written.error();
  return verdict;
}

Result<judge::Verdict> Run::judge_records() {
  if (e_.text.empty()) return judge::judge(folder_->path(), e_, facts_);
  auto journal =
      judge::run_journal_json(folder_->path(), e_, facts_, {started_s_, std::time(nullptr)});
  if (!journal) return journal.error();
  journal_ = std::move(journal).value();
  if (const Status written = folder_->write("journal.json", journal_); !written)
    return written.error();
  return judge::judge_folder(folder_->path());
}

}  // namespace roulette::chaos::engine
