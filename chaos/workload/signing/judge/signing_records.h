// The records of a run that asks a user's own signer for signatures, and its list of checkers.
//
// Invariant: a signature counts only if the judge itself verified it for its digest under the test
// key. What the client or a driver made of an answer never makes a digest signed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "chaos/experiment/system_plan.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/client_record.h"
#include "chaos/judge/quorum_claims.h"
#include "chaos/judge/run_judge.h"
#include "chaos/judge/wording.h"
#include "chaos/record/session_lines.h"
#include "chaos/workload/signing/answer_check.h"
#include "chaos/workload/signing/signing_lines.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

inline constexpr std::uint64_t kMaxSkippedTurns = 20'000'000;  // of one run

struct SignRequest : judge::ClientRequest {
  std::size_t digest = 0;                // index into SigningHistory::digests
  std::string signature;                 // 64 bytes in hex; empty where the answer has none
  std::string undecodable;               // what a success had instead
  std::vector<std::string> commitments;  // to the members' nonces, where a driver reports them
  std::optional<std::int64_t> recovery_id;
  std::string job;                           // the last state of a job that was not signed
  std::optional<std::int64_t> load_percent;  // set if the answer was back-pressure
  SignedMessage message;
  Hash32 signed_hash{};  // the digest, or AnswerCheck::signed_hash() of a real message
  AnswerDefect defect = AnswerDefect::Signature;
  bool valid = false;
  bool to_removed = false;  // it failed at the URL of a member that had been told to leave
};

// One digest, over all requests for it.
struct Digest {
  judge::At at;
  std::string hex;
  std::string purpose;  // empty for the load; "first", "heartbeat", "check" or "conflict"
  std::optional<std::int64_t> slot;
  bool replaced = false;              // its slot was overtaken, and another digest took its place
  std::vector<std::size_t> requests;  // indexes into SigningHistory::requests
  // The rest is set if there is a request.
  std::int64_t intended_us = 0, sent_us = 0;  // of the first request
  std::int64_t until_us = 0;             // of the first valid signature, else of the last outcome
  std::optional<std::size_t> signed_by;  // the request that got that signature
  std::optional<std::size_t> session;    // index into SigningHistory::sessions
  bool refused = false;                  // and never signed
};

// Turns of the load that the tool itself sent late.
struct RecordedLateTurns {
  std::int64_t t_us = 0, longest_us = 0;
  std::uint64_t turns = 0;
};

// A valid signature of an earlier run of the same series.
struct EarlierSignature {
  judge::At at;
  std::string digest;  // in hex
  SeriesSignature line;
};

struct SessionMember : record::SessionLine {
  judge::At at;
};

// The members' messages for one digest, over all attempts at it.
struct Session {
  std::optional<std::size_t> digest;  // nothing: it ended before its messages showed one
  std::vector<SessionMember> members;
  // The members that sent a message, without those that a quorum left behind in an early round.
  [[nodiscard]] std::vector<std::string> signers(std::size_t threshold) const;
};

struct SigningHistory : judge::RunRecords {
  judge::Events events;
  scratch::Stored<Digest> digests;
  scratch::Stored<SignRequest> requests;  // in the order in which they were sent
  // The digests that the signer was to sign, in the order of `sent_us`. A conflicting request for a
  // slot, and the check of an endpoint, are among them only if they were signed.
  std::vector<const Digest*> wanted;
  std::map<std::string, std::vector<std::int64_t>> signed_us;  // by endpoint, in the order of time
  // The members that an endpoint is known to lead to. A proxy or a driver has no entry.
  std::map<std::string, std::vector<std::string>> endpoint_members;
  // A tap that carries the traffic of one member counts as that member.
  std::map<std::string, std::string> tap_members;
  [[nodiscard]] std::string part_of(const std::string& victim) const {
    return tap_members.contains(victim) ? tap_members.at(victim) : victim;
  }
  std::vector<std::string> replicated;  // parts whose other pods have to take over
  // The end of each resharing, as a fault from which each member has returned.
  std::vector<judge::FaultRecord> reshared;
  std::vector<Session> sessions;
  bool sessions_are_cut = false;  // later messages are missing from them
  std::vector<EarlierSignature> earlier;
  SeriesTotals series;  // `earlier` has those of the compared signatures that match
  std::vector<RecordedLateTurns> late;
  std::vector<std::int64_t> skipped_us;  // when the turns were due that were never sent
  std::int64_t end_us = 0;               // when the run stopped watching

  [[nodiscard]] const judge::Events& log() const override { return events; }
  [[nodiscard]] const SigningPlan& plan() const { return signing_plan(*experiment.system); }
  // Also with a driver.
  [[nodiscard]] bool has_one_endpoint() const { return plan().client.request.urls.size() <= 1; }
  [[nodiscard]] std::int64_t outage_limit_us() const {
    return std::int64_t{plan().objectives.outage_ms} * 1000;
  }
  [[nodiscard]] std::span<const Digest* const> first_sent_in(const judge::Interval& time) const;
  [[nodiscard]] std::span<const SignRequest> sent_in(const judge::Interval& time) const;
  // When the first valid signature came for a digest that was first sent at `from_us` or later.
  [[nodiscard]] std::optional<std::int64_t> next_signature_us(std::int64_t from_us) const;
  // When a valid signature last came from this endpoint, up to that time.
  [[nodiscard]] std::optional<std::int64_t> last_signature_at(const std::string& endpoint,
                                                              std::int64_t until_us) const;
};

// After the requests. A session of an operation that is not among them has no digest.
void read_sessions(const std::string& run_dir, SigningHistory& history);
// After the requests and the faults. Sets `reshared` and `to_removed`.
void note_resharings(SigningHistory& history);
// See judge::QuorumClaims.
void state_quorum_claims(const judge::RunRecords& records,
                         const std::vector<judge::QuorumOperation>& operations,
                         judge::Assessment& out);
void read_signing_run(const std::string& run_dir, SigningHistory& history);
[[nodiscard]] judge::CheckerList signing_checkers(const experiment::Experiment& experiment);

// For the headline of a group that needs several members: "threshold not tested for m3". Empty if
// these claims of a run show the threshold of every member.
[[nodiscard]] std::string threshold_untested(const std::vector<judge::Claim>& claims);

[[nodiscard]] std::span<const judge::Wording> signing_wording();
// For a verifier, which has the records of every run and so needs no copies.
[[nodiscard]] judge::SeriesCheck signing_series();

}  // namespace roulette::chaos::workload::signing
