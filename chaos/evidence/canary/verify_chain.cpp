// See verify_chain.h.
#include "chaos/evidence/canary/verify_chain.h"

#include <algorithm>
#include <iostream>

#include "chaos/base/text/exit_code.h"
#include "chaos/base/text/terminal_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::canary {
namespace {

class ChainCheck {
 public:
  explicit ChainCheck(const ChainRequest& request) : request_(request) {}

  Status run() {
    const auto key = chain_key(request_.folder);
    if (!key) return broken(key.error());
    signer_ = fingerprint(*key);
    if (!request_.trusted.empty() && signer_ != request_.trusted)
      findings_.push_back("the chain is signed by " + signer_ + ", not by the trusted key");
    const auto read =
        read_chain(request_.folder, *key, [this](const SegmentLink& link) { take(link); });
    if (!read) return broken(read.error());
    if (last_.segment == 0) findings_.emplace_back("the chain has no link");
    if (newest_absent_ > last_.pruned_through) find(newest_absent_, "its bundle is missing");
    if (!request_.head.empty() && !has_head_)
      findings_.emplace_back("no link has the hash of --head: the chain was cut off or replaced");
    if (has_bundle(last_.segment + 1))
      unchecked_.push_back(about(last_.segment + 1,
                                 "it has a bundle and no link. The canary has "
                                 "not finished it, or the link was removed"));
    return {};
  }

  int exit_code() const {
    if (!findings_.empty()) return kExitFail;
    return unchecked_.empty() && against_pass_.empty() ? kExitPass : kExitInconclusive;
  }

  void print_json() const {
    const json out{{"consistent", exit_code() == kExitPass},
                   {"chain", last_.chain},
                   {"head", last_.digest},
                   {"head_pinned", has_head_},
                   {"signer", signer_},
                   {"pinned", !signer_.empty() && signer_ == request_.trusted},
                   {"segments", last_.segment},
                   {"results", results_},
                   {"not_passed", not_passed_},
                   {"under_current_rules", changed_today_},
                   {"against_pass", against_pass_},
                   {"changes", changes_},
                   {"pruned", pruned_},
                   {"longest_pause_s", longest_pause_s_},
                   {"unchecked", unchecked_},
                   {"findings", findings_}};
    std::cout << out.dump(2, ' ', false, json::error_handler_t::replace) << "\n";
  }

  void print_text() const {
    print("NOT AUTHENTIC  ", findings_);
    if (!findings_.empty()) return;
    std::cout << "a chain of " << counted(last_.segment, "segment") << ", "
              << (request_.trusted.empty() ? "signer not pinned: " : "signed by the trusted key ")
              << signer_ << "\nhead: " << last_.digest
              << (has_head_ ? "" : " (without --head, later segments may have been removed)")
              << "\nlongest pause between segments: " << longest_pause_s_
              << " s\npasses whose bundle was pruned, covered by the signature only: " << pruned_
              << "\n";
    print("", changes_);
    print("", not_passed_);
    for (const auto& [result, count] : results_) std::cout << result << ": " << count << "\n";
    print("under today's rules, where the worse result counts: ", changed_today_);
    print("PASS NOT CONFIRMED: ", against_pass_);
    print("CHECKED IN PART: ", unchecked_);
  }

 private:
  static void print(const char* prefix, const std::vector<std::string>& lines) {
    for (const std::string& line : lines) std::cout << prefix << visible_line(line) << "\n";
  }
  static std::string about(std::uint64_t segment, const std::string& text) {
    return "segment " + std::to_string(segment) + ": " + text;
  }
  void find(std::uint64_t segment, const std::string& text) {
    findings_.push_back(about(segment, text));
  }
  Status broken(const Error& error) {
    if (error.kind != ErrorKind::Corrupt && findings_.empty()) return error;
    findings_.push_back(error.message);
    return {};
  }
  bool has_bundle(std::uint64_t segment) const {
    std::error_code unused;
    return fs::is_regular_file(kBundles.path(request_.folder, segment), unused);
  }

  void take(const SegmentLink& link) {
    if (last_.segment > 0 && link.started > last_.ended)
      longest_pause_s_ = std::max(longest_pause_s_, link.started - last_.ended);
    if (last_.segment > 0 && link.experiment != last_.experiment)
      changes_.push_back(about(link.segment, "the experiment changed"));
    last_ = link;
    has_head_ = has_head_ || link.digest == request_.head;
    ++results_[link.result];
    if (link.result != "pass")
      not_passed_.push_back(about(link.segment, link.result + ": " + link.reason));
    if (has_bundle(link.segment)) return check_bundle(link);
    if (link.bundle.empty()) return;
    if (link.result != "pass") return find(link.segment, "its bundle is missing");
    newest_absent_ = link.segment;
    ++pruned_;
  }

  void check_bundle(const SegmentLink& link) {
    const fs::path file = kBundles.path(request_.folder, link.segment);
    const auto digest = file_sha256(file);
    if (digest && *digest != link.bundle)
      return find(link.segment, "its bundle is not the one that its link names");
    const auto bundle = digest ? request_.verify_bundle(file) : digest.error();
    if (!bundle) return unchecked_.push_back(about(link.segment, bundle.error().message));
    for (const std::string& finding : bundle->findings) find(link.segment, finding);
    if (!bundle->findings.empty()) return;
    if (bundle->signer != signer_ || bundle->run != link.run || bundle->seed != link.seed)
      find(link.segment, "its bundle has another signer, run or seed than its link");
    const bool states_verdict = link.result != "error" && link.result != "interrupted";
    if (states_verdict ? bundle->verdict != link.result : bundle->verdict == "fail")
      find(link.segment, "its link says " + link.result + ", its records " + bundle->verdict);
    if (!bundle->against_earlier.empty())
      changed_today_.push_back(about(link.segment, "fail: " + bundle->against_earlier));
    else if (bundle->verdict_today != bundle->verdict)
      changed_today_.push_back(about(link.segment, bundle->verdict_today));
    if (!bundle->against_earlier.empty() && link.result == "pass")
      against_pass_.push_back(about(link.segment, "it contradicts an earlier segment"));
    if (bundle->is_unconfirmed)
      against_pass_.push_back(about(link.segment, "today's rules do not confirm its pass"));
    if (!bundle->complete)
      unchecked_.push_back(about(link.segment, "verify " + file.string() + " for the details"));
  }

  const ChainRequest& request_;
  std::string signer_;
  SegmentLink last_;
  bool has_head_ = false;
  std::uint64_t newest_absent_ = 0, pruned_ = 0, longest_pause_s_ = 0;
  std::map<std::string, std::uint64_t> results_;
  std::vector<std::string> findings_, unchecked_, not_passed_, changes_, changed_today_,
      against_pass_;
};

}  // namespace

Result<int> verify_chain(const ChainRequest& request) {
  if (!request.head.empty() &&
      to_hex(array_from_hex<32>(request.head).value_or(Hash32{})) != request.head)
    return Error{ErrorKind::Usage, "--head: expected 64 lower-case hex digits"};
  ChainCheck check(request);
  if (const Status checked = check.run(); !checked) return checked.error();
  request.json ? check.print_json() : check.print_text();
  return check.exit_code();
}

}  // namespace roulette::chaos::evidence::canary
