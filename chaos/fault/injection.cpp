// The steps that kinds of fault share: see injection.h.
#include "chaos/fault/injection.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include "chaos/fault/fault_kind.h"
#include "chaos/record/fault_line.h"
#include "chaos/targets/victim_capabilities.h"

namespace roulette::chaos::fault {

void Injection::sent(int result) {
  facts.send_result = result;
  facts.sent_us = now().us;
  log("sent");
  if (result != 0) failed(result);
}

void Injection::failed(int result) {
  facts.send_result = result;
  doubt(result == -EAGAIN ? "it was due before a first operation had verifiably succeeded"
                          : std::string("the signal could not be sent: ") + std::strerror(-result));
  over = true;
}

void Injection::record_end(const targets::End& end) {
  facts.reaped_us = end.at.us;
  facts.wtermsig = end.signal;
  facts.exit_code = end.code;
  facts.dropped = end.lost;
  facts.seen.texts.insert(end.proof.begin(), end.proof.end());
  log("reaped");
}

void Injection::take_records() {
  if (!targets::takes_records(recover.how)) return;
  Status taken =
      Error{ErrorKind::Refused, "the records of " + victim.name + " are not ours to take"};
  if (auto* data = victims.as<targets::TakesRecords>())
    taken = data->take_records(victim, recover.how, fault_id);
  report("take_records_failed", taken);
  records_taken = taken.ok();
  if (!taken) doubt("its records were not taken: " + taken.error().message);
  if (taken && recover.how == targets::RecoverHow::Restored) log("share_gone");
}

void Injection::record_absence() {
  if (kind->effect != FaultEffect::Kills || !recover.keeps_down || !facts.reaped_us ||
      facts.restarted_us)
    return;
  const Instant asked = now();
  if (victims.is_still_down(victim)) facts.seen.numbers[record::kSeenDownUntilUs] = asked.us;
}

void Injection::restart() {
  record_absence();
  const Status back = victims.bring_back(victim);
  report("restart_failed", back);
  if (back && recover.how == targets::RecoverHow::Restored) log("share_restored");
  facts.restarted_us = now().us;
  log("restarted");
}

void Injection::recovered(const std::string& moment) {
  facts.ready_us = now().us;
  log(moment);
  over = true;
}

bool Injection::take_effect() {
  if (run_is_ending) {
    give_up("the run ended before it could begin");
    return false;
  }
  sent(begin_workload_fault());
  return !over;
}

void Injection::finish() {
  end_workload_fault();
  recovered("ready");
}

void Injection::give_up(std::string why) {
  doubt(std::move(why));
  over = true;
}

int Injection::begin_workload_fault() {
  auto* tracker = victims.as<targets::TracksWorkloadFaults>();
  return tracker == nullptr ? 0 : tracker->begin_workload_fault();
}

void Injection::end_workload_fault() {
  if (auto* tracker = victims.as<targets::TracksWorkloadFaults>()) tracker->end_workload_fault();
}

}  // namespace roulette::chaos::fault
