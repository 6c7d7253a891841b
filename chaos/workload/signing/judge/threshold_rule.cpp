// The invariant `threshold-enforced`: see signing_rules.h.
//
// Invariant: a request without a signature proves something only with its controls. It reached a
// running member, that member came to the end of its attempt, and the signer signed before and
// after. A member's own URL, or a session at its tap, shows that it was reached.
#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/experiment/tap_plan.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

using MemberNames = std::vector<std::string>;

constexpr char kEveryMemberClaim[] = "threshold-of-every-member";
constexpr int kTooManyRequests = 429;

// How far a request came on its way to being evidence.
enum class Reach : std::uint8_t {
  Nobody,
  UnknownServer,
  SlowSigner,
  StillWaiting,
  Stalled,
  SignedByTooFew,
  NoControl,
  Evidence
};

// A stretch below the threshold.
struct Shortage {
  const Stretch& stretch;
  std::int64_t until_us = 0;  // the same members stay absent until then
  MemberNames running = {};
};

// Until when the same n-t+1 members stay absent; nothing if there are fewer. Members that are
// absent one after the other could each contribute a share.
std::optional<std::int64_t> below_threshold_until(const SigningHistory& history,
                                                  const Stretch& stretch) {
  const QuorumPlan& quorum = history.plan().quorum;
  const std::size_t spare = quorum.parts.size() - quorum.threshold;
  if (stretch.absent.size() <= spare) return std::nullopt;
  std::vector<std::int64_t> ends_us;
  for (const auto& [member, until_us] : stretch.absent) ends_us.push_back(until_us);
  std::ranges::sort(ends_us, std::greater{});
  return std::min(ends_us[spare], history.end_us);
}

// A gateway's 502 or 504 and a driver's `unknown` may only mean that the member they asked is dead.
bool is_own_answer(const SignRequest& request) {
  return request.outcome == "refused" ||
         (request.status != 0 && request.status != 502 && request.status != 504);
}

void report_below_threshold(SigningJudgement& judged, judge::Findings& findings,
                            const Digest& digest, const std::vector<std::string>& absent) {
  const SigningHistory& history = judged.history;
  const QuorumPlan& quorum = history.plan().quorum;
  const judge::Finding found("signed-below-threshold",
                             {{"digest", digest.hex},
                              {"absent", absent},
                              {"left", quorum.parts.size() - absent.size()},
                              {"threshold", quorum.threshold},
                              {"at", history.ref(history.requests[*digest.signed_by].answer_at)}});
  judged.violated(findings, {found,
                             "threshold",
                             "signed without " + joined(absent, ", "),
                             digest.requests,
                             {digest.sent_us, digest.until_us}});
}

// An address that signed while its member could not run is a gateway's, whatever `ready` says.
std::map<std::string, MemberNames> direct_endpoints(const SigningJudgement& judged) {
  std::map<std::string, MemberNames> out = judged.history.endpoint_members;
  for (const Stretch& stretch : judged.timeline) {
    if (stretch.absent.empty()) continue;
    for (const SignRequest& request : judged.history.sent_in(stretch.time)) {
      const auto known = out.find(request.coordinator.str());
      const auto was_absent = [&](const std::string& member) {
        return stretch.absent.contains(member) && request.answered_us < stretch.absent.at(member);
      };
      if (request.valid && known != out.end() && std::ranges::any_of(known->second, was_absent))
        out.erase(known);
    }
  }
  return out;
}

// In the order of time, after a first entry for the start of the run.
std::vector<std::int64_t> returns_of_members(const SigningHistory& history) {
  std::vector<std::int64_t> out{0};
  for (const judge::FaultRecord& fault : history.faults) {
    if (takes_part_down(fault) && fault.ready_us &&
        is_member(history.plan().quorum, history.part_of(fault.victim)))
      out.push_back(*fault.ready_us);
  }
  std::ranges::sort(out);
  return out;
}

// Empty if the taps saw no session at all.
std::set<std::string> members_with_taps(const SigningHistory& history) {
  std::set<std::string> out;
  if (history.sessions.empty()) return out;
  const experiment::SystemPlan& system = *history.experiment.system;
  for (const experiment::TapPlan& tap : system.taps) {
    const experiment::TapEnds ends = experiment::members_at(system, tap);
    out.insert({ends.client, ends.server});
  }
  return out;
}

class ThresholdCheck {
 public:
  ThresholdCheck(SigningJudgement& judged, judge::Findings& findings)
      : judged_(judged), history_(judged.history), findings_(findings) {}

  void check() {
    for (const Stretch& stretch : judged_.timeline) {
      const auto until_us = below_threshold_until(history_, stretch);
      if (until_us) take_shortage({stretch, *until_us, members_without(stretch.down)});
    }
    const std::vector<ProbeRun> probes = fired_probes(history_, "threshold-enforced");
    require_evidence(
        probes, evidence_us_, idle_us_,
        [this](const ProbeRun& probe) { return why_no_evidence(probe); }, findings_);
    if (!findings_.failed()) check_signed_with_quorum(judged_, findings_);
    if (evidence_us_.empty()) return leave_untested();
    judged_.note("threshold-enforced",
                 judge::Finding("threshold-watched", {{"watched_ms", longest_us_ / 1000}}));
    if (!findings_.failed()) state_coverage();
  }

 private:
  [[nodiscard]] MemberNames members_without(const std::set<std::string>& left_out) const {
    MemberNames out = history_.plan().quorum.parts;
    std::erase_if(out, [&](const std::string& member) { return left_out.contains(member); });
    return out;
  }

  void take_shortage(const Shortage& shortage) {
    const Stretch& stretch = shortage.stretch;
    if (!can_be_asked(shortage.running)) idle_us_.push_back(stretch.time.from);
    // Without a part that is not a member, such as a relay, that may be the reason.
    const bool could_sign = stretch.others_down.empty() && !shortage.running.empty();
    for (const Digest* digest : history_.first_sent_in(stretch.time)) {
      if (digest->signed_by && digest->until_us < shortage.until_us)
        report_below_threshold(judged_, findings_, *digest,
                               absent_until(stretch, shortage.until_us));
      else if (!could_sign || !take_digest(shortage, *digest))
        continue;
      findings_.checked();
      evidence_us_.push_back(digest->sent_us);
      longest_us_ = std::max(longest_us_, shortage.until_us - digest->sent_us);
    }
    if (could_sign) take_sessions(shortage);
  }

  // Behind a gateway. The fresh digests test what it does without a quorum, and the sessions what
  // it and the survivors do when the others stop answering.
  void take_sessions(const Shortage& shortage) {
    const judge::Interval time{shortage.stretch.time.from, shortage.until_us};
    const auto is_fresh_and_sent = [&](const SignRequest& one) {
      return history_.digests[one.digest].sent_us >= time.from &&
             reached_signer(judged_, one, time.to);
    };
    if (std::ranges::none_of(history_.sent_in(time), is_fresh_and_sent)) return;
    const Reach once_waited = reach_of_sessions(time);
    for (const Session& session : history_.sessions) {
      for (const SessionMember& member : session.members) {
        if (!is_left_alone(shortage, session, member)) continue;
        const judge::Interval waited{std::max(member.first_us, time.from), time.to};
        const Reach reach = why_too_short(waited).value_or(once_waited);
        Reach& known = reaches_[time.from];
        known = std::max(known, reach);
        if (reach != Reach::Evidence) continue;
        tested_in(shortage).insert(member.member);
        by_time_ = by_time_ || member.by_time;
        findings_.checked();
        evidence_us_.push_back(time.from);
        longest_us_ = std::max(longest_us_, time.to - time.from);
      }
    }
  }

  // It was in an unsigned session during the shortage, or in the one at whose start that began.
  [[nodiscard]] bool is_left_alone(const Shortage& shortage, const Session& session,
                                   const SessionMember& member) const {
    const std::int64_t from_us = shortage.stretch.time.from;
    const auto was_cut_off = [&](const SessionMember& other) {
      return other.held && shortage.stretch.absent.contains(other.member) &&
             other.first_us <= from_us && other.last_us >= from_us - fault::kLatestAfterPoint.us;
    };
    const Digest* digest = session.digest ? &history_.digests[*session.digest] : nullptr;
    return member.first_us < shortage.until_us &&
           std::ranges::count(shortage.running, member.member) > 0 &&
           (digest == nullptr || !digest->signed_by || digest->until_us >= shortage.until_us) &&
           (is_within(member, {from_us, shortage.until_us}) ||
            std::ranges::any_of(session.members, was_cut_off));
  }

  // The messages between the first and the last may be those of an attempt after the shortage.
  static bool is_within(const SessionMember& member, const judge::Interval& time) {
    return time.contains(member.first_us, member.first_us) ||
           time.contains(member.last_us, member.last_us);
  }

  // A member may sign alone only when it has given up on its peers.
  [[nodiscard]] std::optional<Reach> why_too_short(const judge::Interval& waited) const {
    const std::int64_t over_us = judged_.tool_time.counted_us(waited) - history_.outage_limit_us();
    if (over_us <= 0) return Reach::StillWaiting;
    if (over_us <= judged_.tool_time.doubtful_us(waited)) return Reach::Stalled;
    return std::nullopt;
  }

  [[nodiscard]] Reach reach_of_sessions(const judge::Interval& shortage) const {
    const std::size_t threshold = history_.plan().quorum.threshold;
    // An earlier digest may have been signed by a fallback, in a session that never showed it.
    const auto is_unexplained = [&](const Digest* digest) {
      return digest->signed_by && shortage.contains(digest->until_us, digest->until_us) &&
             digest->until_us - shortage.from > enough_us_ &&
             (!digest->session ||
              history_.sessions[*digest->session].signers(threshold).size() < threshold);
    };
    if (std::ranges::any_of(history_.wanted, is_unexplained)) return Reach::SignedByTooFew;
    const std::int64_t returned_us =
        *std::prev(std::ranges::upper_bound(returns_us_, shortage.from));
    const bool has_controls =
        history_.next_signature_us(returned_us).value_or(judge::kForever) <= shortage.from &&
        history_.next_signature_us(shortage.to);
    return has_controls ? Reach::Evidence : Reach::NoControl;
  }

  [[nodiscard]] std::set<std::string>& tested_in(const Shortage& shortage) {
    return shortage.stretch.has_paused ? with_silent_peers_ : with_dead_peers_;
  }

  // Whether one of them has a URL of its own that signs, as a standby's does not.
  [[nodiscard]] bool can_be_asked(const MemberNames& running) const {
    return std::ranges::any_of(direct_, [&](const auto& endpoint) {
      return std::ranges::find_first_of(endpoint.second, running) != endpoint.second.end() &&
             history_.last_signature_at(endpoint.first, first_fault_us_).has_value();
    });
  }

  // Returns whether it is evidence.
  bool take_digest(const Shortage& shortage, const Digest& digest) {
    Reach furthest = Reach::Nobody;
    for (const std::size_t number : digest.requests) {
      const SignRequest& request = history_.requests[number];
      const Reach reach = reach_of(shortage, request);
      furthest = std::max(furthest, reach);
      if (reach == Reach::Evidence) credit(shortage, request);
    }
    Reach& known = reaches_[shortage.stretch.time.from];
    known = std::max(known, furthest);
    return furthest == Reach::Evidence;
  }

  [[nodiscard]] Reach reach_of(const Shortage& shortage, const SignRequest& request) const {
    if (!reached_signer(judged_, request, shortage.until_us)) return Reach::Nobody;
    const judge::Interval waited{request.invoked_us,
                                 std::min(request.answered_us, shortage.until_us)};
    const bool has_ended = request.answered_us < shortage.until_us;
    const bool names_member = has_ended && has_member_error(shortage, request);
    // A member that is busy with earlier requests has made no attempt at this one.
    const bool was_busy = request.status == kTooManyRequests;
    const bool declined = names_member || (has_ended && !was_busy && is_own_answer(request));
    if (const std::int64_t waited_us = waited.to - waited.from;
        !declined && waited_us < enough_us_) {
      if (was_busy) return Reach::StillWaiting;
      const bool is_slow = enough_us_ != judge::kForever && waited_us > history_.outage_limit_us();
      return is_slow ? Reach::SlowSigner : Reach::Nobody;
    }
    if (!names_member && !direct_.contains(request.coordinator.str())) return Reach::UnknownServer;
    if (const std::optional<Reach> why = why_too_short(waited); why && !declined) return *why;
    return has_controls(shortage, request.coordinator.str()) ? Reach::Evidence : Reach::NoControl;
  }

  // A gateway may have the same words, so the sessions decide for the members with a tap.
  [[nodiscard]] bool has_member_error(const Shortage& shortage, const SignRequest& request) const {
    const std::string& text = history_.plan().member_error;
    return !text.empty() && request.problem.str().find(text) != std::string::npos &&
           !std::ranges::all_of(shortage.running,
                                [this](const std::string& one) { return tapped_.contains(one); });
  }

  // A member that has just returned may still refuse everything.
  [[nodiscard]] bool has_controls(const Shortage& shortage, const std::string& endpoint) const {
    const std::int64_t from_us = shortage.stretch.time.from;
    const std::int64_t returned_us = *std::prev(std::ranges::upper_bound(returns_us_, from_us));
    return history_.last_signature_at(endpoint, from_us) >= returned_us &&
           history_.last_signature_at(endpoint, judge::kForever) >= shortage.until_us;
  }

  // An error that came through a gateway does not say which of several members it is from.
  void credit(const Shortage& shortage, const SignRequest& request) {
    std::set<std::string>& tested = tested_in(shortage);
    if (const auto known = direct_.find(request.coordinator.str()); known != direct_.end())
      tested.insert(known->second.begin(), known->second.end());
    else if (shortage.running.size() == 1)
      tested.insert(shortage.running.front());
  }

  [[nodiscard]] judge::Finding why_no_evidence(const ProbeRun& probe) const {
    Reach furthest = Reach::Nobody;
    for (const auto& [from_us, reach] : reaches_) {
      if (probe.time.contains(from_us, from_us)) furthest = std::max(furthest, reach);
    }
    if (furthest == Reach::UnknownServer) return judge::Finding("threshold-endpoint-unknown");
    if (furthest == Reach::StillWaiting) return judge::Finding("member-still-waiting");
    if (furthest == Reach::Stalled) return judge::Finding("probe-stalled");
    if (furthest == Reach::SlowSigner)
      return {"probe-shorter-than-signing", {{"needed_ms", enough_us_ / 1000}}};
    if (furthest == Reach::SignedByTooFew) return judge::Finding("signed-by-too-few");
    if (furthest == Reach::NoControl) return judge::Finding("refusal-without-control");
    return judge::Finding("nothing-fresh-reached-signer");
  }

  void leave_untested() {
    findings_.not_exercised({"never-below-threshold"}, "faults");
    if (history_.plan().quorum.threshold > 1) add_to_headline();
  }

  void add_to_headline() {
    const std::string untested = threshold_untested(judged_.out.stated);
    if (!untested.empty()) judged_.out.outcome += "; " + untested;
  }

  void state_coverage() {
    std::set<std::string> tested = with_dead_peers_;
    tested.insert(with_silent_peers_.begin(), with_silent_peers_.end());
    judged_.out.state(judge::Claim::shown(kEveryMemberClaim, tested.size()));
    const auto waive = [&](judge::Finding untested) {
      judged_.out.state(judge::Claim::waived(kEveryMemberClaim, "faults", std::move(untested)));
    };
    if (const MemberNames members = members_without(tested); !members.empty())
      waive({"threshold-members-untested", {{"members", members}}});
    if (with_dead_peers_ != tested)
      waive({"threshold-peers-never-dead", {{"members", members_without(with_dead_peers_)}}});
    if (with_silent_peers_ != tested)
      waive({"threshold-peers-never-silent", {{"members", members_without(with_silent_peers_)}}});
    if (by_time_) waive(judge::Finding("threshold-by-time"));
    add_to_headline();
  }

  SigningJudgement& judged_;
  const SigningHistory& history_;
  judge::Findings& findings_;
  const std::int64_t enough_us_ = time_to_sign_us(history_);
  const std::int64_t first_fault_us_ = first_fault_us(history_);
  const std::map<std::string, MemberNames> direct_ = direct_endpoints(judged_);
  const std::vector<std::int64_t> returns_us_ = returns_of_members(history_);
  const std::set<std::string> tapped_ = members_with_taps(history_);
  std::vector<std::int64_t> evidence_us_, idle_us_;
  std::map<std::int64_t, Reach> reaches_;  // the furthest, by the start of a stretch
  std::set<std::string> with_dead_peers_, with_silent_peers_;  // the members that declined
  std::int64_t longest_us_ = 0;
  bool by_time_ = false;  // some evidence is of a session without readable ids
};

}  // namespace

std::string threshold_untested(const std::vector<judge::Claim>& claims) {
  const judge::Claim* claim = judge::find_claim(claims, kEveryMemberClaim);
  if (claim == nullptr) return "threshold not tested";
  const auto words = [](const judge::Finding& gap) -> std::string {
    if (gap.code == "threshold-by-time") return "beyond the times of messages";
    if (gap.code == "threshold-peers-never-dead") return "with dead peers";
    if (gap.code == "threshold-peers-never-silent") return "with silent peers";
    return "for " + joined(std::get<MemberNames>(gap.arguments.at("members")), ", ");
  };
  if (claim->waivers.empty()) return "";
  return "threshold not tested " + joined(claim->waivers, ", or ", words);
}

void threshold_enforced(SigningJudgement& judged, judge::Findings& findings) {
  ThresholdCheck(judged, findings).check();
}

}  // namespace roulette::chaos::workload::signing
