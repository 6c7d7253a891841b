// Reads a signing run and verifies its signatures: see signing_records.h.
#include "chaos/workload/signing/judge/signing_records.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "chaos/base/files/record_file.h"
#include "chaos/base/signature/public_key.h"
#include "chaos/base/signature/test_digest.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/record_reader.h"
#include "chaos/record/history_lines.h"
#include "chaos/workload/signing/nonces.h"
#include "chaos/workload/signing/signing_lines.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::signing {
namespace {

bool asks_for(judge::Fields& invoke, const Digest& digest) {
  SigningPayload payload{.in_invoke = true};
  invoke.read_only(payload, payload.digest);
  if (payload.digest != digest.hex) return false;
  invoke.read_only(payload, payload.slot);
  return payload.slot == digest.slot;
}

class SigningReader final : public judge::ClientReader {
 public:
  explicit SigningReader(SigningHistory& history) : history_(history) {}

 private:
  void take_key(judge::Fields& fields, const std::string& key) override {
    Digest digest;
    digest.at = fields.at();
    const auto payload = fields.read<SigningPayload>();
    digest.hex = payload.digest;
    digest.purpose = payload.purpose;
    digest.slot = payload.slot;
    record::KeyLine line;
    fields.read_only(line, line.replaces);
    const scratch::Text replaces(line.replaces);
    if (!fields.good()) return;
    static const std::set<std::string> kPurposes{"", "first", "heartbeat", "check", "conflict"};
    if (!kPurposes.contains(digest.purpose))
      return fields.fail("unknown purpose '" + digest.purpose + "'");
    if (to_hex(signature::test_digest(payload.preimage)) != digest.hex)
      return fields.fail("the digest is not the tagged hash of its preimage");
    if (!replaces.empty() && !by_key_.contains(replaces))
      return fields.fail("key " + key + " replaces an unknown key");
    // Otherwise a stored signature could pass for a new one.
    if (!used_.insert(digest.hex).second) return fields.fail("the digest was used before");
    if (!replaces.empty()) history_.digests[by_key_.at(replaces)].replaced = true;
    by_key_.emplace(key, history_.digests.size());
    history_.digests.push_back(std::move(digest));
  }

  void take_request(judge::Fields& fields, const judge::ClientRequest& sent) override {
    SignRequest out;
    static_cast<judge::ClientRequest&>(out) = sent;
    out.digest = by_key_.at(sent.key);
    Digest& digest = history_.digests[out.digest];
    if (!sent.get() && !asks_for(fields, digest))
      fields.fail("the request has another digest or slot than its key");
    if (!history_.requests.empty() && sent.invoked_us < history_.requests.back().invoked_us)
      fields.fail("the requests are not in the order of time");
    if (!fields.good()) return;
    digest.requests.push_back(history_.requests.size());
    history_.requests.push_back(std::move(out));
  }

  judge::ClientRequest& request(std::size_t number) override { return history_.requests[number]; }

  void take_result(judge::Fields& fields, std::size_t number) override {
    SignRequest& out = history_.requests[number];
    if (out.outcome != "accepted" && out.outcome != "refused" && out.outcome != "unknown")
      fields.fail("field 'told' is not accepted, refused or unknown");
    if (record::history_time_us(fields) < out.invoked_us)
      fields.fail("the answer precedes its request");
    auto result = fields.read<SigningResult>();
    out.signature = std::move(result.signature);
    out.recovery_id = result.recovery_id;
    out.job = std::move(result.job);
    out.load_percent = result.load_percent;
    out.message = std::move(result.message);
    out.undecodable = std::move(result.undecodable).value_or("");
    out.commitments = listed_hex(result.commitments.value_or(""));
  }

  bool take_other(judge::Fields& fields, const std::string& type) override {
    if (type == record::SkippedLine::kType) take_skipped(fields);
    if (type != record::LateTurnsLine::kType) return type == record::SkippedLine::kType;
    const auto line = fields.read<record::LateTurnsLine>();
    // The other cause is the limit of requests in flight, which a slow signer uses up.
    if (line.cause == record::LateTurnsLine::kGenerator)
      judge::keep(fields, history_.late, {line.t_us, line.longest_us, line.turns});
    return true;
  }

  void take_skipped(judge::Fields& fields) {
    const auto line = fields.read<record::SkippedLine>();
    const std::uint64_t turns = line.turns;
    const std::int64_t first = line.first_intended_us, last = line.last_intended_us;
    if (turns > kMaxSkippedTurns - history_.skipped_us.size() || last < first)
      fields.fail("too many skipped turns, or their times are not in order");
    if (!fields.good()) return;
    const auto count = static_cast<std::int64_t>(turns);
    const std::int64_t step = (last - first) / std::max<std::int64_t>(1, count - 1);
    for (std::int64_t i = 0; i < count; ++i) history_.skipped_us.push_back(first + i * step);
  }

  SigningHistory& history_;
  scratch::Index<scratch::Text, std::size_t> by_key_;
  scratch::Set<scratch::Text> used_;
};

void verify_signatures(SigningHistory& history) {
  const AnswerCheck check(test_key_of(history.plan()).value(), history.plan());
  for (SignRequest& request : history.requests) {
    if (!request.answered) continue;
    const Digest& asked = history.digests[request.digest];
    const Hash32 digest = array_from_hex<32>(asked.hex).value_or(Hash32{});
    request.signed_hash = check.signed_hash(digest, request.message);
    request.defect = check.defect(digest, asked.slot, request.signature, request.message);
    request.valid = request.defect == AnswerDefect::None;
    if (request.valid) history.signed_us[request.coordinator.str()].push_back(request.answered_us);
  }
  for (auto& [endpoint, times_us] : history.signed_us) std::ranges::sort(times_us);
}

void read_earlier_signatures(const std::string& run_dir, SigningHistory& history) {
  if (!files::record_exists(run_dir + "/" + kEarlierSignaturesRecord.path)) return;
  const AnswerCheck check(test_key_of(history.plan()).value(), history.plan());
  const auto take = [&](judge::Fields& fields, const std::string& kind, std::int64_t /*t_us*/) {
    if (kind == SeriesTotals::kKind) {
      history.series = fields.read<SeriesTotals>();
      return;
    }
    if (kind != SeriesSignature::kKind) return fields.fail("unknown record '" + kind + "'");
    auto line = fields.read<SeriesSignature>();
    const Hash32 digest = signature::test_digest(line.preimage);
    if (check.defect(digest, line.slot, line.signature, line.message) != AnswerDefect::None)
      fields.fail("the signature does not verify");
    judge::keep(fields, history.earlier, {fields.at(), to_hex(digest), std::move(line)});
  };
  judge::read_counted_file(run_dir, kEarlierSignaturesRecord, history, take);
}

void sum_up(const scratch::Stored<SignRequest>& requests, Digest& digest) {
  digest.intended_us = requests[digest.requests.front()].intended_us;
  digest.until_us = digest.sent_us = requests[digest.requests.front()].invoked_us;
  for (const std::size_t number : digest.requests) {
    const SignRequest& request = requests[number];
    if (request.valid && (!digest.signed_by || request.answered_us < digest.until_us)) {
      digest.signed_by = number;
      digest.until_us = request.answered_us;
      digest.refused = false;
    } else if (!digest.signed_by && !request.get()) {
      digest.until_us = std::max(digest.until_us, request.answered_us);
      digest.refused = digest.refused || request.outcome == "refused";
    }
  }
}

}  // namespace

std::span<const Digest* const> SigningHistory::first_sent_in(const judge::Interval& time) const {
  const auto first = std::ranges::lower_bound(wanted, time.from, {}, &Digest::sent_us);
  return {first, std::ranges::lower_bound(first, wanted.end(), time.to, {}, &Digest::sent_us)};
}

std::span<const SignRequest> SigningHistory::sent_in(const judge::Interval& time) const {
  const auto first = std::ranges::lower_bound(requests, time.from, {}, &SignRequest::invoked_us);
  return {first,
          std::ranges::lower_bound(first, requests.end(), time.to, {}, &SignRequest::invoked_us)};
}

std::optional<std::int64_t> SigningHistory::next_signature_us(std::int64_t from_us) const {
  std::optional<std::int64_t> out;
  auto next = std::ranges::lower_bound(wanted, from_us, {}, &Digest::sent_us);
  for (; next != wanted.end() && (*next)->sent_us < out.value_or(judge::kForever); ++next) {
    if ((*next)->signed_by) out = std::min(out.value_or(judge::kForever), (*next)->until_us);
  }
  return out;
}

std::optional<std::int64_t> SigningHistory::last_signature_at(const std::string& endpoint,
                                                              std::int64_t until_us) const {
  const auto times = signed_us.find(endpoint);
  if (times == signed_us.end()) return std::nullopt;
  const auto next = std::ranges::upper_bound(times->second, until_us);
  return next == times->second.begin() ? std::nullopt : std::optional(*std::prev(next));
}

// Its lines only add evidence or violations, and a file that names a nonce needs them for a pass.
void read_sessions(const std::string& run_dir, SigningHistory& history) {
  if (!files::record_exists(run_dir + "/" + record::kSessionsRecord.path)) return;
  std::map<std::string, std::size_t> digests;  // by key
  for (const SignRequest& request : history.requests) digests[request.key.str()] = request.digest;
  std::vector<Session>& sessions = history.sessions;
  const auto take = [&](judge::Fields& fields, const std::string& kind, std::int64_t /*t_us*/) {
    history.sessions_are_cut = kind == record::SessionLimitLine::kKind;
    if (history.sessions_are_cut) return;
    if (kind != record::SessionLine::kKind) return fields.fail("unknown record '" + kind + "'");
    SessionMember line{fields.read<record::SessionLine>(), fields.at()};
    if (!fields.good()) return;
    if (sessions.empty() || sessions.back().members.back().session != line.session) {
      sessions.emplace_back();
      if (const auto digest = digests.find(line.key); digest != digests.end()) {
        sessions.back().digest = digest->second;
        history.digests[digest->second].session = sessions.size() - 1;
      }
    }
    sessions.back().members.push_back(std::move(line));
  };
  judge::read_counted_file(run_dir, record::kSessionsRecord, history, take);
}

void read_signing_run(const std::string& run_dir, SigningHistory& history) {
  SigningReader(history).read(run_dir, history);
  judge::read_common_records(run_dir, history, history.events);
  verify_signatures(history);
  read_earlier_signatures(run_dir, history);
  read_sessions(run_dir, history);
  const auto terms = json::parse(experiment::terms_json(*history.experiment.system));
  history.endpoint_members = terms.value("endpoint_members", history.endpoint_members);
  history.tap_members = terms.value("tap_members", history.tap_members);
  history.replicated = terms.value("replicated", history.replicated);
  note_resharings(history);
  const auto is_to_removed = [&](std::size_t one) { return history.requests[one].to_removed; };
  std::int64_t last_us = 0;
  for (Digest& digest : history.digests) {
    if (digest.requests.empty()) continue;
    sum_up(history.requests, digest);
    last_us = std::max(last_us, digest.until_us);
    if (std::ranges::all_of(digest.requests, is_to_removed)) continue;
    if ((digest.purpose != "conflict" && digest.purpose != "check") || digest.signed_by)
      history.wanted.push_back(&digest);
  }
  std::ranges::stable_sort(history.wanted, {}, &Digest::sent_us);
  // From `settle` on, the run restores every part, also one that was to stay down.
  history.end_us = judge::phases_of(history.events).settle.value_or(last_us);
}

}  // namespace roulette::chaos::workload::signing
