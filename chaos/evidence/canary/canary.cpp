// See canary.h.
#include "chaos/evidence/canary/canary.h"

#include <algorithm>
#include <ctime>
#include <iostream>

#include <unistd.h>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/exit_code.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/evidence/canary/canary_folder.h"
#include "chaos/evidence/canary/canary_metrics.h"
#include "chaos/evidence/canary/segment_check.h"
#include "chaos/evidence/canary/webhook.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/registry.h"
#include "common/crypto/hash.h"
#include "common/runtime/process.h"

namespace roulette::chaos::evidence::canary {
namespace {

constexpr Duration kChildPoll = milliseconds(100);
constexpr Duration kOrphanLimit = seconds(600);
constexpr Duration kLastDelivery = seconds(40);
constexpr int kMaxErrorsInARow = 3;
constexpr Duration kLongestBackoff = seconds(300);
constexpr std::size_t kMaxReasonBytes = 2000;

struct Segment {
  SegmentLink link;
  SegmentRecords records;
  bool resumed = false;
  bool has_doubt = false;                          // that its interruption does not explain
  std::map<std::string, std::string> alarms = {};  // by kind

  // A failure is never replaced by another result.
  void set_result(const char* result, const std::string& why) {
    if (link.result != "fail") link.result = result;
    link.reason += (link.reason.empty() ? "" : "; ") + why.substr(0, kMaxReasonBytes);
  }
};

class Canary {
 public:
  explicit Canary(const CanaryPlan& plan) : plan_(plan), root_(plan.folder) {}

  Status open() {
    if (!plan_.webhook_file.empty()) {
      const auto target = read_webhook(plan_.webhook_file);
      if (!target) return target.error();
      webhook_.emplace(loop_, *target, root_ / "outbox",
                       visible_line(plan_.experiment_name.substr(0, kMaxReasonBytes)));
    }
    const Result<fs::path> path = plan_.key.empty() ? default_key_path() : fs::path(plan_.key);
    if (!path) return path.error();
    auto key = read_operator_key(*path);
    if (!key) return key.error();
    if (!plan_.metrics.empty()) {
      const auto url = metrics_.listen(plan_.metrics);
      if (!url) return url.error();
      std::cerr << "metrics: " << *url << "\n";
    }
    auto folder =
        CanaryFolder::open(root_, std::move(key).value(), [this](const SegmentLink& link) {
          metrics_.linked(link);
          latest_ = link;
          has_worked_ = has_worked_ || !link.bundle.empty();
        });
    if (!folder) return folder.error();
    folder_.emplace(std::move(folder).value());
    return {};
  }

  int run() {
    const Status ended = run_segments();
    if (!ended) announce(latest_, "stopped", "the canary stops: " + ended.error().message);
    static_cast<void>(
        loop_.run_until([this] { return !webhook_ || !webhook_->busy(); }, kLastDelivery));
    if (failed_) return kExitFail;
    const bool cut_short = plan_.segments && passed_ < *plan_.segments;
    return !ended || doubtful_ || cut_short ? kExitInconclusive : kExitPass;
  }

 private:
  Status run_segments() {
    if (Status resumed = resume(); !resumed) return resumed;
    for (std::uint64_t count = 0; count != plan_.segments; ++count) {
      if (failed_ && plan_.stop_on_failure)
        return Error{ErrorKind::Refused, "a segment failed, and --stop-on-failure is set"};
      const Duration pause = count == 0 ? kChildPoll : std::max(seconds(plan_.pause_s), backoff_);
      if (loop_.run_until([this] { return stopping_; }, pause)) break;
      if (webhook_) webhook_->deliver();
      if (Status room = check_disk(); !room) return room;
      if (Status done = run_segment(); !done) return done;
    }
    return {};
  }

  // The run of a canary that was killed got SIGTERM, and may still be restoring its targets.
  Status resume() {
    const auto unfinished = folder_->unfinished();
    if (!unfinished) return unfinished.error();
    const std::optional<SegmentLink>& link = *unfinished;
    if (!link) return {};
    latest_ = *link;
    Segment segment{*link, SegmentRecords(kRuns.path(root_, link->segment)), true};
    std::cerr << "closing segment " << link->segment << ", which an earlier canary left open\n";
    for (const Instant limit = loop_.now() + kOrphanLimit; segment.records.in_use(); wait()) {
      if (stopping_ || loop_.now() > limit)
        return Error{ErrorKind::Preflight, segment.records.run().string() + " is still running"};
    }
    return conclude(segment);
  }

  Status check_disk() {
    const auto bytes = folder_->bytes();
    if (!bytes) return bytes.error();
    const std::uint64_t limit = std::uint64_t{plan_.max_disk_mib} << 20;
    metrics_.disk(*bytes, limit);
    if (*bytes <= limit) return {};
    return Error{ErrorKind::Preflight,
                 root_.string() + " holds " + std::to_string(*bytes >> 20) +
                     " MiB. Failures are never deleted: archive them, or raise --max-disk"};
  }

  Status run_segment() {
    // With another mask key, the experiment would seem to have changed.
    if (Status kept = keep_mask_key(root_ / experiment::kMaskKeyFile); !kept) return kept;
    ::setenv(kMaskKeyVariable, (root_ / experiment::kMaskKeyFile).c_str(), 1);
    const std::string file = experiment::masked_file(plan_.experiment_text);
    const auto link = folder_->begin(to_hex(crypto::sha256(as_bytes(file))));
    if (!link) return link.error();
    latest_ = *link;
    metrics_.began(*link);
    const fs::path runs = kRuns.path(root_, link->segment);
    Segment segment{*link, SegmentRecords(runs)};
    std::cerr << "\n== segment " << link->segment << ", seed " << link->seed << "\n";
    auto words = with_actor_flags({"run", "--seed", std::to_string(link->seed), "--runs", runs,
                                   "--series", root_ / "series"});
    words.insert(words.end(), plan_.run_arguments.begin(), plan_.run_arguments.end());
    bool signalled = false;
    const Status ran = call(words, [&](pid_t child) {
      if (stopping_ && !std::exchange(signalled, true)) ::kill(child, SIGTERM);
      segment.records.read_alarms(alarms_of(segment));
    });
    return conclude(segment, ran);
  }

  // Writes the segment's link. An error ends the canary.
  Status conclude(Segment& segment, const Status& ran = {}) {
    SegmentLink& link = segment.link;
    segment.records.read_alarms(alarms_of(segment));
    link.run = segment.records.run().filename();
    link.ended = segment.resumed ? std::max(link.started, segment.records.last_request_s())
                                 : static_cast<std::uint64_t>(std::time(nullptr));
    const Result<SegmentVerdict> verdict = segment.records.verdict();
    const bool stopped_by_us = stopping_ || segment.resumed;
    if (verdict)
      take_verdict(segment, *verdict);
    else
      segment.set_result(stopped_by_us ? "interrupted" : "error", verdict.error().message);
    if (!ran && (link.result == "pass" || link.result == "error"))
      segment.set_result("error", ran.error().message);
    if (segment.resumed && link.result == "interrupted")
      segment.set_result("interrupted", "the canary was killed or crashed");
    count_error(segment);
    if (Status published = publish(segment); !published) return published;
    if (verdict && verdict->interruption && !stopped_by_us)
      return Error{ErrorKind::Refused, "the run was stopped: " + *verdict->interruption};
    if (errors_in_a_row_ >= kMaxErrorsInARow)
      return Error{ErrorKind::Preflight,
                   std::to_string(errors_in_a_row_) + " segments in a row ended with an error"};
    return {};
  }

  // A system that has worked with this chain is having an outage, which the canary must outlast.
  // One that never did is more likely set up wrongly.
  void count_error(const Segment& segment) {
    const bool is_error = segment.link.result == "error";
    has_worked_ = has_worked_ || !segment.link.bundle.empty();
    const bool is_outage = is_error && has_worked_ && segment.records.why_not_started();
    backoff_ = is_outage ? std::clamp(backoff_ * 2, seconds(1), kLongestBackoff) : Duration{};
    if (!is_outage) errors_in_a_row_ = is_error ? errors_in_a_row_ + 1 : 0;
  }

  void take_interruption(Segment& segment) const {
    segment.link.result = "interrupted";
    if (!stopping_) return;  // any other interruption is reported anyway
    const Result<std::string> doubt = segment.records.doubt_besides_stop();
    if (doubt && doubt->empty()) return;
    segment.has_doubt = true;
    segment.set_result("interrupted", doubt ? "a doubt remains: " + *doubt : doubt.error().message);
  }

  void take_verdict(Segment& segment, const SegmentVerdict& verdict) {
    SegmentLink& link = segment.link;
    const fs::path run = segment.records.run();
    metrics_.judged(verdict);
    segment.set_result(verdict.verdict.c_str(), verdict.reason);
    if (verdict.interruption && link.result != "fail") take_interruption(segment);
    for (const auto& [name, check] : experiment::registry().all<SegmentCheck>()) {
      const Status compared =
          check->compare(root_, link.segment, run, link.result == "pass", alarms_of(segment));
      if (!compared) segment.set_result("error", compared.error().message);
    }
    if (const Status bundled = bundle(link, run); !bundled)
      segment.set_result(link.result == "interrupted" ? "interrupted" : "error",
                         bundled.error().message);
  }

  Status bundle(SegmentLink& link, const fs::path& run) {
    const auto experiment = file_sha256(run / "experiment.yaml");
    if (!experiment) return experiment.error();
    link.experiment = *experiment;
    const fs::path file = kBundles.path(root_, link.segment);
    const Status made = call(with_actor_flags({"bundle", run, "--compress", "--out", file}));
    // A bundle is written even if its time stamp is refused.
    const auto digest = file_sha256(file);
    if (digest) link.bundle = *digest;
    return made && !digest ? digest.error() : made;
  }

  // The notification is saved before the link, so that a crash between them cannot lose it.
  Status publish(Segment& segment) {
    SegmentLink& link = segment.link;
    link.alarms = segment.alarms.size();
    if (link.alarms > 0 && link.result != "fail")
      segment.set_result("error", "alarm: " + segment.alarms.begin()->second);
    const bool passed = link.result == "pass";
    // Without a bundle, nobody knows whether the segment was failing when it was stopped.
    const bool as_ordered = link.result == "interrupted" && stopping_ && !segment.resumed &&
                            !link.bundle.empty() && !segment.has_doubt;
    if (passed && !segment.resumed) ++passed_;
    failed_ = failed_ || link.result == "fail" || link.alarms > 0;
    if (!passed && !as_ordered) {
      doubtful_ = true;
      announce(link, link.result, link.result + ": " + link.reason);
    }
    if (Status appended = folder_->append(link, plan_.keep); !appended) return appended;
    metrics_.linked(link);
    std::cout << "segment " << link.segment << " " << link.result << " " << link.digest
              << std::endl;
    if (passed || link.bundle.empty()) return {};
    if (const Status packed = call({"compress", segment.records.run()}); !packed)
      std::cerr << "warning: " << packed.error().message << "\n";
    return {};
  }

  record::Raise alarms_of(Segment& segment) {
    return [this, &segment](const record::Alarm& alarm) {
      if (!segment.alarms.emplace(alarm.kind, alarm.text).second) return;
      metrics_.alarm();
      if (segment.alarms.size() == 1)
        announce(segment.link, "alarm", "alarm " + alarm.kind + ": " + alarm.text);
    };
  }

  void announce(const SegmentLink& link, const std::string& event, const std::string& text) {
    const std::string line = "segment " + std::to_string(link.segment) + ": " +
                             visible_line(text.substr(0, kMaxReasonBytes));
    std::cerr << line << "\n";
    if (webhook_) webhook_->notify(link, event, line);
  }

  std::vector<std::string> with_actor_flags(std::vector<std::string> words) const {
    if (!plan_.key.empty()) words.push_back("--key=" + plan_.key);
    if (!plan_.govern.empty()) words.push_back("--govern=" + plan_.govern);
    return words;
  }

  // Runs a command of this program, and serves metrics and the webhook until it has ended.
  Status call(std::vector<std::string> words, const std::function<void(pid_t)>& meanwhile = {}) {
    const std::string name = "`roulette " + words.front() + "`";
    words.insert(words.begin(), program_);
    const auto child = spawn({.argv = words,
                              .environment = own_environment(),
                              .stdout_fd = STDERR_FILENO,
                              .death_signal = SIGTERM});
    if (!child) return child.error().with_context(name);
    int status = -1;
    for (; still_runs(child->pid, &status); wait())
      if (meanwhile) meanwhile(child->pid);
    if (status == 0) return {};
    return Error{ErrorKind::Preflight, name + " " + exit_in_words(status)};
  }

  void wait() {
    static_cast<void>(loop_.run_until([] { return false; }, kChildPoll));
  }

  const CanaryPlan& plan_;
  const fs::path root_;
  const std::string program_ = fs::read_symlink("/proc/self/exe");
  runtime::EventLoop loop_;
  runtime::TerminationSignals signals_{loop_, [this] { stopping_ = true; }};
  std::optional<Webhook> webhook_;
  CanaryMetrics metrics_{loop_, [this] { return webhook_ ? webhook_->pending() : 0; }};
  std::optional<CanaryFolder> folder_;
  SegmentLink latest_;
  std::uint64_t passed_ = 0;
  int errors_in_a_row_ = 0;
  Duration backoff_;
  bool has_worked_ = false;  // a segment of the chain was judged
  bool stopping_ = false, failed_ = false, doubtful_ = false;
};

}  // namespace

Result<int> run_canary(const CanaryPlan& plan) {
  Canary canary(plan);
  const Status opened = canary.open();
  if (opened) return canary.run();
  if (opened.error().kind == ErrorKind::Usage) return opened.error();
  return Error{ErrorKind::Preflight, opened.error().message};
}

}  // namespace roulette::chaos::evidence::canary
