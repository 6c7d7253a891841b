// What the ceremonies of a key prove: see key_history.h.
#include "chaos/cluster/ceremony/key_history.h"

#include <algorithm>
#include <array>
#include <ctime>

#include "chaos/evidence/bundle_files.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster {
namespace {

Error unproven(const std::string& why) {
  return {ErrorKind::Corrupt, why};
}

std::string receipt_time(std::time_t time_s) {
  std::tm parts{};
  ::gmtime_r(&time_s, &parts);
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%F %T UTC", &parts);
  return text.data();
}

class HistoryProver {
 public:
  explicit HistoryProver(const KeyHistory& history) : history_(history) {}

  Result<ProvenHistory> prove() {
    if (history_.ceremonies.empty()) return unproven("there is no ceremony");
    const auto wallet = crypto::frost::TweakContext::key_path_only(history_.key);
    if (!wallet) return unproven("the threshold key is not a valid key");
    out_.lines = {"wallet output key: " + to_hex(wallet->output_key())};
    const std::set<std::uint32_t>& configured = history_.configured_epochs;
    const std::uint32_t last = std::max(history_.ceremonies.rbegin()->first,
                                        configured.empty() ? 0 : *configured.rbegin());
    for (std::uint32_t epoch = 1; epoch <= last; ++epoch) {
      if (const Status added = add_epoch(epoch); !added)
        return unproven("share epoch " + std::to_string(epoch) + ": " + added.error().message);
    }
    for (const runtime::RestoreReceipt& receipt : history_.restores) {
      if (const Status added = add_restore(receipt); !added) return added.error();
    }
    const std::string epochs = joined(configured, ", ", [](auto n) { return std::to_string(n); });
    out_.lines.push_back("share epochs in the signers' configurations, as the operator states: " +
                         (epochs.empty() ? "unknown" : epochs));
    out_.results.configuration = evidence::kCeremoniesFile;
    if (out_.results.warned.empty()) out_.results.verdict = judge::VerdictKind::Pass;
    return out_;
  }

 private:
  Status add_epoch(std::uint32_t epoch) {
    const std::string name = "share epoch " + std::to_string(epoch);
    const auto proof = history_.ceremonies.find(epoch);
    if (proof == history_.ceremonies.end()) {
      out_.results.warned.push_back(name);
      out_.lines.push_back(name + ": NO CEREMONY (dealt, abandoned or left out)");
      return {};
    }
    const Result<crypto::chilldkg::Params> members = check_ceremony(epoch, proof->second);
    if (!members) return members.error();
    const auto& keys = members->host_keys;
    if (epoch > 1) ++out_.renewals;
    out_.results.passed.push_back(name);
    out_.lines.push_back(name + (epoch == 1 ? ": generation, " : ": renewal, ") +
                         std::to_string(members->t) + " of " + std::to_string(keys.size()));
    for (std::size_t i = 0; i < keys.size(); ++i)
      out_.lines.push_back("  host key of signer-" + std::to_string(i) + ": " + to_hex(keys[i]));
    return {};
  }

  Result<crypto::chilldkg::Params> check_ceremony(std::uint32_t epoch,
                                                  const crypto::KeyProof& proof) {
    crypto::KeyPlan plan;
    if (epoch > 1) plan.renews = {history_.key, epoch};
    const auto opened =
        crypto::chilldkg::recover(nullptr, crypto::session_of(proof.kept, plan.renews));
    if (const auto* failure = std::get_if<crypto::chilldkg::Failure>(&opened))
      return unproven(failure->what);
    const auto& session = std::get<crypto::chilldkg::Recovered>(opened);
    // With an offset of zero, the generation would pass for a renewal.
    if ((session.output.threshold_key == history_.key) != (epoch == 1))
      return unproven(epoch == 1 ? "it made a different key" : "it is not a renewal");
    plan.params = session.params;
    const Result<crypto::frost::Group> group = crypto::proven_group(plan, proof);
    if (!group) return group.error();
    if (!sessions_.insert(session.output.threshold_key).second)
      return unproven("it repeats an earlier ceremony");
    shares_[epoch] = group->public_shares();
    return plan.params;
  }

  Status add_restore(const runtime::RestoreReceipt& receipt) {
    const std::string name = "restore of signer-" + std::to_string(receipt.signer) +
                             " in share epoch " + std::to_string(receipt.share_epoch) + " at " +
                             receipt_time(receipt.time_s);
    const std::vector<crypto::PubKey33>& shares = shares_[receipt.share_epoch];
    if (receipt.signer >= shares.size()) return unproven(name + ": no ceremony made that share");
    if (!crypto::schnorr_verify(crypto::xonly(shares[receipt.signer]), receipt.message(),
                                receipt.signature))
      return unproven(name + ": the receipt is not signed with that share");
    out_.results.passed.push_back(name);
    out_.lines.push_back(name);
    return {};
  }

  const KeyHistory& history_;
  std::set<crypto::PubKey33> sessions_;
  std::map<std::uint32_t, std::vector<crypto::PubKey33>> shares_;  // public, by share epoch
  ProvenHistory out_;
};

}  // namespace

Result<ProvenHistory> prove_history(const KeyHistory& history) {
  return HistoryProver(history).prove();
}

}  // namespace roulette::chaos::cluster
