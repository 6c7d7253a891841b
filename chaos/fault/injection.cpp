// The steps that kinds of fault share: see injection.h.
#include "chaos/fault/injection.h"

#include <cerrno>
#include <cstring>
#include <utility>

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
  const Status taken = victims.take_records(victim, recover.how, fault_id);
  report("take_records_failed", taken);
  records_taken = taken.ok();
  if (!taken) doubt("its records were not taken: " + taken.error().message);
  if (taken && recover.how == targets::RecoverHow::Restored) log("share_gone");
}

void Injection::restart() {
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
  sent(victims.begin_workload_fault());
  return !over;
}

void Injection::finish() {
  victims.end_workload_fault();
  recovered("ready");
}

void Injection::give_up(std::string why) {
  doubt(std::move(why));
  over = true;
}

}  // namespace roulette::chaos::fault
