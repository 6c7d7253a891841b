// Nonces and slots that an earlier run of the same series has used: see signing_rules.h.
//
// Invariant: the judge has verified both signatures of a violation. One run is judged by those that
// it has copied. signing_series() does not rely on that copy.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/scratch/index.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "chaos/workload/signing/nonces.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::workload::signing {
namespace {

void report_repeat(SigningJudgement& judged, judge::Findings& findings, judge::Finding found,
                   std::size_t number, const EarlierSignature& earlier) {
  const SigningHistory& history = judged.history;
  const SignRequest& request = history.requests[number];
  const std::string& digest = history.digests[request.digest].hex;
  found.records["first"] = history.ref(earlier.at);
  found.records["at"] = history.ref(request.answer_at);
  judged.violated(findings, {found,
                             "digest " + judge::short_hash(digest),
                             "signed with what an earlier run had used",
                             {number},
                             between(request, request)});
}

class SigningSeries {
 public:
  std::vector<judge::Finding> take(const std::string& run, const SigningHistory& history) {
    if (!std::ranges::all_of(history.sources, &judge::Source::complete)) return {};
    runs_.push_back(run);
    key_ = to_hex(test_key_of(history.plan()).value().bytes());
    std::vector<judge::Finding> out;
    for (const SignRequest& request : history.requests) {
      if (!request.valid) continue;
      const Digest& digest = history.digests[request.digest];
      for (const std::string& nonce :
           all_nonces(history.plan(), request.signature, request.message, request.commitments)) {
        if (const std::string* first = earlier_run_with(nonce, digest))
          out.push_back({"nonce-of-earlier-run", {{"nonce", nonce}, {"run", *first}}});
      }
      if (!digest.slot) continue;
      if (const std::string* first =
              earlier_run_with("slot " + std::to_string(*digest.slot), digest))
        out.push_back({"slot-of-earlier-run", {{"slot", *digest.slot}, {"run", *first}}});
    }
    return out;
  }

 private:
  // Hashes, because a canary can have millions of signatures.
  using Mark = ByteArray<16>;
  struct FirstUse {
    Mark digest{};
    std::size_t run = 0;
  };

  static Mark mark_of(const std::string& text) {
    Mark out{};
    std::copy_n(crypto::sha256(as_bytes(text)).begin(), out.size(), out.begin());
    return out;
  }

  // Remembers this use. Null unless another run had the nonce or slot for another digest.
  const std::string* earlier_run_with(const std::string& used, const Digest& digest) {
    const FirstUse now{mark_of(digest.hex), runs_.size() - 1};
    const FirstUse first = uses_.emplace(mark_of(key_ + " " + used), now).first->second;
    return first.run == now.run || first.digest == now.digest ? nullptr : &runs_[first.run];
  }

  std::vector<std::string> runs_;
  std::string key_;  // of the newest run: a canary's file may change
  scratch::Index<Mark, FirstUse> uses_;
};

}  // namespace

judge::SeriesCheck signing_series() {
  return [series = std::make_shared<SigningSeries>()](const std::string& run,
                                                      const judge::RunRecords& records) {
    return series->take(run, dynamic_cast<const SigningHistory&>(records));
  };
}

void check_earlier_nonces(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  if (history.series.compared > 0)
    judged.out.state(judge::Claim::shown("earlier-runs-compared", history.series.compared));
  std::map<std::string, const EarlierSignature*> used;
  for (const EarlierSignature& one : history.earlier) {
    for (const std::string& nonce : all_nonces(history.plan(), one.line.signature, one.line.message,
                                               listed_hex(one.line.commitments)))
      used.emplace(nonce, &one);
  }
  for (std::size_t number = 0; !used.empty() && number < history.requests.size(); ++number) {
    const SignRequest& request = history.requests[number];
    if (!request.valid) continue;
    for (const std::string& nonce :
         all_nonces(history.plan(), request.signature, request.message, request.commitments)) {
      const auto first = used.find(nonce);
      if (first == used.end() || first->second->digest == history.digests[request.digest].hex)
        continue;
      report_repeat(judged, findings,
                    {"nonce-of-earlier-run", {{"nonce", nonce}, {"run", first->second->line.run}}},
                    number, *first->second);
      break;
    }
  }
}

void check_earlier_slots(SigningJudgement& judged, judge::Findings& findings) {
  std::map<std::int64_t, const EarlierSignature*> used;
  for (const EarlierSignature& one : judged.history.earlier) {
    if (one.line.slot) used.emplace(*one.line.slot, &one);
  }
  for (const Digest* digest : judged.history.wanted) {
    if (!digest->slot || !digest->signed_by) continue;
    const auto first = used.find(*digest->slot);
    if (first == used.end() || first->second->digest == digest->hex) continue;
    findings.checked();
    report_repeat(
        judged, findings,
        {"slot-of-earlier-run", {{"slot", *digest->slot}, {"run", first->second->line.run}}},
        *digest->signed_by, *first->second);
  }
}

}  // namespace roulette::chaos::workload::signing
