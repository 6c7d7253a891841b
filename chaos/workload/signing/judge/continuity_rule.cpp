// Outages, and whether one was too long while the signer was able to sign: see signing_rules.h.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/progress.h"
#include "chaos/judge/time_search.h"
#include "chaos/record/exploration_tags.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::int64_t kLateLineUs = 5'000'000;  // from late turns to the line about them
constexpr std::int64_t kReadyLagUs =
    100'000;  // a member may sign this long before it is seen ready
constexpr std::int64_t kLeastFailoverUs = 250'000;  // a shorter wait shows nothing
// One digest in so many may stay unsigned without an excuse. A heartbeat gets no retry.
constexpr std::uint64_t kOneInLoad = 100, kOneInHeartbeats = 20;

// The part of an outage that lies within `able`. One that began earlier counts from the first
// request in that time: a client that still waits on a dead connection shows nothing.
std::optional<judge::Interval> counted_part(const SigningHistory& history,
                                            const judge::Interval& outage,
                                            const judge::Interval& able) {
  judge::Interval out{outage.from, std::min(outage.to, able.to)};
  if (out.to <= able.from) return std::nullopt;
  if (out.from < able.from) {
    const auto next =
        std::ranges::lower_bound(history.requests, able.from, {}, &SignRequest::invoked_us);
    out.from = next == history.requests.end() ? judge::kForever : next->invoked_us;
  }
  return out.from < out.to ? std::optional(out) : std::nullopt;
}

// The first digest of the outage, and the first one after it that was signed.
std::vector<std::size_t> requests_around(const SigningHistory& history,
                                         const judge::ServiceOutage& outage) {
  const Digest* first = history.wanted[outage.first];
  std::vector<std::size_t> out = first->requests;
  for (const Digest* digest : history.first_sent_in({outage.time.from, judge::kForever})) {
    if (digest == first || !digest->signed_by || digest->until_us < outage.time.to) continue;
    out.push_back(*digest->signed_by);
    break;
  }
  return out;
}

void report_outage(SigningJudgement& judged, judge::Findings& findings,
                   const judge::ServiceOutage& outage, const judge::Interval& part,
                   std::int64_t length_us) {
  const SigningHistory& history = judged.history;
  if (const std::optional<judge::Finding> doubt = outage_doubt(judged, part, length_us)) {
    if (findings.usable()) findings.inconclusive(*doubt);  // once is enough
    return;
  }
  const bool open = outage.open && part.to >= std::min(outage.time.to, history.end_us);
  judge::Finding found(open ? "signing-never-resumed" : "signing-outage",
                       {{"outage_ms", length_us / 1000},
                        {"objective_ms", history.plan().objectives.outage_ms},
                        {"at", history.ref(history.wanted[outage.first]->at)}});
  std::int64_t last_fault_us = 0;  // the likely cause, even if it was over by then
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired && fault.sent_us <= part.from)
      last_fault_us = std::max(last_fault_us, fault.sent_us);
  }
  judged.violated(
      findings,
      {found, "signing",
       "no signature for " + std::to_string(length_us / 1000) + " ms although a quorum was up",
       requests_around(history, outage), judge::Interval{last_fault_us, part.to},
       outage_cause(history, part.from)});
}

// Returns the longest outage that counts.
std::int64_t check_outages(SigningJudgement& judged, judge::Findings& findings,
                           const judge::Interval& able) {
  const SigningHistory& history = judged.history;
  std::int64_t longest_us = 0, reported_until_us = 0;
  for (const judge::ServiceOutage& outage : judge::outages_after(judged.outages, able.from)) {
    if (outage.time.from >= able.to) break;
    const auto part = counted_part(history, outage.time, able);
    if (!part) continue;
    const std::int64_t length_us = judged.tool_time.counted_us(*part);
    longest_us = std::max(longest_us, length_us);
    if (length_us <= history.outage_limit_us() || part->from < reported_until_us) continue;
    report_outage(judged, findings, outage, *part, length_us);
    if (findings.failed()) reported_until_us = part->to;
  }
  return longest_us;
}

// From when on too few members were up for the rest of the run.
std::int64_t quorum_lost_us(const SigningJudgement& judged) {
  const QuorumPlan& quorum = judged.history.plan().quorum;
  std::int64_t out = judge::kForever;
  for (auto last = judged.timeline.rbegin(); last != judged.timeline.rend(); ++last) {
    if (quorum.parts.size() - last->down.size() >= quorum.threshold) break;
    out = last->time.from;
  }
  return out;
}

// A heartbeat is sent once, so the last few may just have gone to members that are down.
bool ended_during_outage(const SigningHistory& history) {
  std::size_t heartbeats = 0;
  for (auto last = history.wanted.rbegin(); last != history.wanted.rend(); ++last) {
    if ((*last)->signed_by || (*last)->purpose == "first") break;
    if ((*last)->purpose != "heartbeat" || ++heartbeats >= history.plan().quorum.parts.size())
      return true;
  }
  return false;
}

// No outage was too long. That is a pass only if the signer was also seen to sign after each fault.
void check_signs_again(const SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const std::int64_t lost_us = quorum_lost_us(judged);
  if (lost_us != judge::kForever)
    judged.waive("quorum-returns", "faults", judge::Finding("quorum-lost-for-good"));
  if (lost_us == judge::kForever && ended_during_outage(history)) {
    const auto& last = *std::ranges::find(judged.outages, true, &judge::ServiceOutage::open);
    return findings.inconclusive(
        {"ended-during-outage", {{"outage_ms", (last.time.to - last.time.from) / 1000}}});
  }
  for (const judge::FaultRecord& fault : history.faults) {
    const std::int64_t from_us = fault.reaped_us.value_or(fault.sent_us);
    if (!fault.fired || history.next_signature_us(from_us)) continue;
    const bool took_quorum =
        std::ranges::any_of(history.faults, [&](const judge::FaultRecord& other) {
          return other.fired && other.fault_id == fault.fault_id && other.sent_us >= lost_us;
        });
    if (!took_quorum)
      return findings.inconclusive({"nothing-signed-after-fault", {{"fault", fault.fault_id}}});
  }
}

// A fault that takes the quorum may also restart a group that hung, and so hide a long outage. A
// wait of a quarter of the objective, and longer than a usual signature, is taken as a sign of
// that.
void check_not_hidden(const SigningHistory& history, const judge::Interval& able,
                      std::int64_t to_sign_us, judge::Findings& findings) {
  if (able.to >= history.end_us) return;
  const std::int64_t least_us = std::max(history.outage_limit_us() / 4, to_sign_us);
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    for (const std::int64_t from_us :
         {fault.reaped_us.value_or(fault.sent_us), fault.ready_us.value_or(judge::kForever)}) {
      if (!able.contains(from_us, from_us)) continue;
      const auto first = std::ranges::lower_bound(history.wanted, from_us, {}, &Digest::sent_us);
      if (first == history.wanted.end() || able.to - (*first)->sent_us <= least_us ||
          history.next_signature_us(from_us).value_or(judge::kForever) < able.to)
        continue;
      return findings.inconclusive({"outage-cut-short", {{"fault", fault.fault_id}}});
    }
  }
}

bool signing_waited(const SigningHistory& history, const judge::Interval& time,
                    std::int64_t least_us) {
  return std::ranges::any_of(history.first_sent_in(time), [&](const Digest* one) {
    const std::int64_t signed_us =
        history.next_signature_us(one->sent_us).value_or(judge::kForever);
    return std::min(signed_us, time.to) - one->sent_us > least_us;
  });
}

// A dead member refuses connections, and a silent one times out. A signer may handle only one.
void state_failover(const SigningJudgement& judged, const std::set<std::string>& while_dead,
                    const std::set<std::string>& while_silent) {
  constexpr char kClaim[] = "failover-of-every-member";
  std::map<std::string, std::vector<std::string>> gaps;  // by the code of their finding
  for (const std::string& member : judged.history.plan().quorum.parts) {
    const bool dead = while_dead.contains(member), silent = while_silent.contains(member);
    if (dead && silent)
      judged.out.state(judge::Claim::shown(kClaim, 1));
    else
      gaps[dead     ? "failover-never-silent"
           : silent ? "failover-never-dead"
                    : "failover-not-shown"]
          .push_back(member);
  }
  for (const auto& [code, members] : gaps)
    judged.waive(kClaim, "faults", judge::Finding(code.c_str(), {{"members", members}}));
}

// A quick restart ends an outage in time even in a group that has no failover at all.
void check_failover(const SigningJudgement& judged, const std::vector<judge::Interval>& able,
                    judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const QuorumPlan& quorum = history.plan().quorum;
  if (quorum.threshold == quorum.parts.size()) return;
  const std::int64_t least_us = std::max(kLeastFailoverUs, time_to_sign_us(history));
  std::set<std::string> while_dead, while_silent, awaited;
  for (const judge::FaultRecord& fault : history.faults) {
    const std::string part = history.part_of(fault.victim);
    if (!takes_part_down(fault) || !is_member(quorum, part)) continue;
    const bool is_silent = judge::pauses_victim(fault) || judge::hits_network(fault);
    std::set<std::string>& shown = is_silent ? while_silent : while_dead;
    const std::int64_t from_us = fault.reaped_us.value_or(fault.sent_us);
    const std::int64_t to_us = fault.ready_us.value_or(judge::kForever) - kReadyLagUs;
    const std::int64_t signed_us = history.next_signature_us(from_us).value_or(judge::kForever);
    // A container's end and return may be reported seconds late, so the member may have signed
    // between them, unless its target has recorded until when it had no process.
    if (fault.seen.texts.contains("container_id")) {
      const auto down = fault.seen.numbers.find(record::kSeenDownUntilUs);
      if (down != fault.seen.numbers.end() && signed_us < std::min(down->second, to_us))
        shown.insert(part);
      const auto waited = [&](const judge::Interval& one) {
        return signing_waited(history, {std::max(one.from, fault.sent_us), std::min(one.to, to_us)},
                              least_us);
      };
      if (std::ranges::any_of(able, waited)) awaited.insert(part);
      continue;
    }
    if (signed_us < to_us) shown.insert(part);
    const auto first = std::ranges::lower_bound(history.wanted, from_us, {}, &Digest::sent_us);
    if (first != history.wanted.end() && to_us - (*first)->sent_us > least_us &&
        judge::one_contains(able, from_us, to_us))
      awaited.insert(part);
  }
  state_failover(judged, while_dead, while_silent);
  // An exploration has a long absence of each member, which may be in another of its runs.
  if (history.experiment.sequence && record::is_explored(history.experiment.tags)) return;
  for (const std::string& member : quorum.parts) {
    if (while_dead.contains(member) || while_silent.contains(member)) continue;
    if (awaited.contains(member))
      return findings.inconclusive({"signing-waited-for-member", {{"member", member}}});
  }
}

// When a correct signer may fail a request: from each fault, and from each return of a part, until
// the next fresh digest is signed.
std::vector<judge::Interval> unsettled_times(const SigningHistory& history) {
  std::vector<judge::Interval> out;
  const auto add = [&](std::int64_t from_us, std::int64_t fresh_us) {
    out.push_back({from_us, history.next_signature_us(fresh_us).value_or(judge::kForever)});
  };
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    add(fault.sent_us, fault.reaped_us.value_or(fault.sent_us));
    if (fault.ready_us) add(*fault.ready_us - kReadyLagUs, *fault.ready_us);
  }
  return out;
}

// Decides whether a digest that was never signed is held against the signer.
struct Excuses {
  const SigningJudgement& judged;
  const std::vector<judge::Interval>& able;
  const SigningHistory& history = judged.history;
  std::vector<judge::Interval> unsettled = unsettled_times(history);
  std::int64_t enough_us = std::max(kLeastFailoverUs, time_to_sign_us(history));

  // A fault that comes after the signer had enough time does not explain a request that hangs.
  [[nodiscard]] bool is_in_baseline(const SignRequest& request) const {
    const std::int64_t from_us = request.invoked_us;
    const std::int64_t to_us = from_us + std::min(request.answered_us - from_us, enough_us);
    const auto meets = [&](const judge::Interval& one) {
      return one.from <= to_us && from_us < one.to;
    };
    return reached_signer(judged, request, history.end_us - history.outage_limit_us()) &&
           judge::one_contains(able, from_us, to_us) && std::ranges::none_of(unsettled, meets);
  }

  // The objective allows errors for this long, also while other endpoints already sign.
  [[nodiscard]] bool follows_change(const SignRequest& request) const {
    return std::ranges::any_of(unsettled, [&](const judge::Interval& time) {
      return time.from <= request.invoked_us &&
             request.invoked_us - time.from <= history.outage_limit_us();
    });
  }

  // Another request for the same or a higher slot may have arrived first.
  [[nodiscard]] bool may_be_overtaken(const Digest& digest) const {
    const std::size_t next = digest.requests.back() + 1;
    return digest.slot && next < history.requests.size() &&
           history.requests[next].invoked_us <= digest.until_us;
  }

  [[nodiscard]] bool cover(const Digest& digest) const {
    const bool overtaken = may_be_overtaken(digest);
    std::size_t baseline = 0;
    for (const std::size_t number : digest.requests) {
      const SignRequest& request = history.requests[number];
      if (!is_in_baseline(request)) continue;
      ++baseline;
      const bool waited = digest.until_us - request.invoked_us > history.outage_limit_us();
      if (!digest.refused && (waited || (!overtaken && !follows_change(request)))) return false;
    }
    // A signer may refuse to repeat work that a fault interrupted.
    return !digest.refused || overtaken || baseline < digest.requests.size();
  }
};

// A signer that serves some requests and fails the rest never has a long outage.
void check_served(const SigningJudgement& judged, const std::vector<judge::Interval>& able,
                  judge::Findings& findings) {
  struct Tally {
    std::uint64_t all = 0, failed = 0;
  };
  Tally load, heartbeats;
  const Excuses excuses{judged, able};
  for (const Digest* digest : judged.history.wanted) {
    const bool heartbeat = digest->purpose == "heartbeat";
    if ((!heartbeat && !digest->purpose.empty()) || digest->replaced) continue;
    if (!digest->signed_by && excuses.cover(*digest)) continue;
    Tally& tally = heartbeat ? heartbeats : load;
    ++tally.all;
    if (!digest->signed_by) ++tally.failed;
  }
  if (load.failed * kOneInLoad > load.all ||
      (heartbeats.failed > 1 && heartbeats.failed * kOneInHeartbeats > heartbeats.all))
    findings.inconclusive(
        {"many-unsigned",
         {{"count", load.failed + heartbeats.failed}, {"of", load.all + heartbeats.all}}});
}

// Whether the signer went on answering every request promptly, with an error.
bool kept_failing(const SigningJudgement& judged, const judge::Interval& overrun) {
  std::vector<judge::Exchange> exchanges;
  for (const SignRequest& request : judged.history.sent_in(overrun)) {
    if (reached_signer(judged, request, overrun.to))
      exchanges.push_back({{request.invoked_us, request.answered_us},
                           request.answered && !request.valid && !request.load_percent});
  }
  return judge::answers_in_vain(exchanges, overrun, judged.history.outage_limit_us());
}

// An outage that the objective does not count is still reported.
void report_excused(const SigningJudgement& judged, std::int64_t counted_us) {
  const judge::Interval* longest = nullptr;
  for (const judge::ServiceOutage& outage : judged.outages) {
    if (longest == nullptr || outage.time.to - outage.time.from > longest->to - longest->from)
      longest = &outage.time;
  }
  if (longest == nullptr || longest->to - longest->from <= counted_us) return;
  std::set<std::string> down;
  for (const Stretch& stretch : judged.timeline) {
    if (stretch.time.to <= longest->from || stretch.time.from >= longest->to) continue;
    down.insert(stretch.down.begin(), stretch.down.end());
    down.insert(stretch.others_down.begin(), stretch.others_down.end());
  }
  if (down.empty()) return;
  judged.note("quorum-continuity",
              judge::Finding("outage-excused",
                             {{"outage_ms", (longest->to - longest->from) / 1000},
                              {"parts", std::vector<std::string>(down.begin(), down.end())}}));
}

}  // namespace

// While the tool is too slow to send, it is also too slow to read answers. A line about late turns
// is written after them, so the first one after this time belongs to it.
std::optional<judge::Finding> outage_doubt(const SigningJudgement& judged,
                                           const judge::Interval& time, std::int64_t length_us) {
  const SigningHistory& history = judged.history;
  if (std::optional<judge::Finding> doubt = never_worked(history)) return doubt;
  if (history.experiment.system->observed) return judge::Finding("slow-while-observed");
  std::int64_t own_us = 0;
  for (const RecordedLateTurns& late : history.late) {
    if (late.t_us > time.to + kLateLineUs) break;
    if (late.t_us >= time.from) own_us = std::max(own_us, late.longest_us);
    if (late.t_us >= time.to) break;
  }
  const std::int64_t stalled_us = judged.tool_time.doubtful_us(time);
  if (std::min(time.to - time.from - own_us, length_us - stalled_us) > history.outage_limit_us())
    return std::nullopt;
  if (kept_failing(judged, {time.to - (length_us - history.outage_limit_us()), time.to}))
    return std::nullopt;
  return judge::Finding("outage-unclear", {{"outage_ms", length_us / 1000},
                                           {"late_ms", std::max(own_us, stalled_us) / 1000}});
}

// Backwards in time, so that the first signature for any later digest is known. An outage ends with
// that signature, or earlier if nothing was being requested any more when its digest was sent.
std::vector<judge::ServiceOutage> signing_outages(const SigningHistory& history) {
  std::vector<judge::Wait> waits;
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < history.wanted.size(); ++i) {
    const Digest& digest = *history.wanted[i];
    if (digest.purpose == "first") continue;  // before the load, the signer may still be starting
    waits.push_back({digest.sent_us, digest.until_us, !digest.signed_by});
    places.push_back(i);
  }
  std::vector<judge::ServiceOutage> out = judge::service_outages(waits);
  for (judge::ServiceOutage& outage : out) outage.first = places[outage.first];
  return out;
}

void quorum_continuity(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  std::int64_t longest_us = 0;
  const std::vector<judge::Interval> times = able_to_sign(history.plan().quorum, judged.timeline);
  const std::int64_t to_sign_us = time_to_sign_us(history);
  for (const judge::Interval& able : times) {
    findings.checked(history.first_sent_in(able).size());
    longest_us = std::max(longest_us, check_outages(judged, findings, able));
    if (!findings.failed()) check_not_hidden(history, able, to_sign_us, findings);
  }
  if (!findings.failed()) {
    check_signs_again(judged, findings);
    check_failover(judged, times, findings);
    check_served(judged, times, findings);
    check_cuts_are_clear(judged, findings);
  }
  report_excused(judged, longest_us);
  judged.out.verdict.objectives.push_back(
      {"longest outage while a quorum was up",
       "at most " + std::to_string(history.plan().objectives.outage_ms) + " ms",
       std::to_string(longest_us / 1000) + " ms", longest_us <= history.outage_limit_us()});
}

}  // namespace roulette::chaos::workload::signing
