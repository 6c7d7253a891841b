// See lost_shares.h.
#include "chaos/judge/cluster/lost_shares.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>

#include "chaos/judge/fault_proof.h"

namespace roulette::check {
namespace {

bool takes_share(const FaultRecord& fault) {
  return fault.fired && fault.recover == chaos::recover_name(chaos::RecoverHow::Restored);
}

std::optional<std::int64_t> told(const History& history, const FaultRecord& fault,
                                 const char* moment) {
  for (const FaultMoment& e : history.events.moments)
    if (e.fault_id == fault.fault_id && e.name == fault.victim && e.moment == moment) return e.t_us;
  return std::nullopt;
}

const Journal* journal_of(const History& history, const std::string& signer) {
  const auto found = std::find_if(history.journals.begin(), history.journals.end(),
                                  [&](const Journal& one) { return one.signer == signer; });
  return found == history.journals.end() ? nullptr : &*found;
}

// The ledger took a signature for which this signer released a share then or later: the record
// behind the share stands in its journal.
bool signed_since(const History& history, const Journal& journal, std::int64_t t_us) {
  const Replica* replica = history.reference();
  if (replica == nullptr) return false;
  const auto released = [&](const std::string& txid, std::uint64_t length) {
    const auto& shares = history.events.released;
    return std::any_of(shares.begin(), shares.end(), [&](const ShareEvent& share) {
      return share.signer == journal.signer && share.txid == txid &&
             share.journal_length == length && share.t_us >= t_us;
    });
  };
  for (const LedgerEntry& entry : replica->entries) {
    for (const LedgerCommand& command : entry.commands) {
      if (command.command != "signed" || command.outcome != "applied") continue;
      for (const JournalHead& head : command.journals) {
        const bool known = head.signer == journal.signer && head.length != 0 &&
                           head.length <= journal.heads.size() &&
                           journal.heads[head.length - 1] == head.head;
        if (known && released(command.txid, head.length)) return true;
      }
    }
  }
  return false;
}

// What shows that the share was away and is back; whether it signs comes after that.
std::optional<Finding> unreturned_share(const History& history, const FaultRecord& fault) {
  const auto gone = told(history, fault, "share_gone");
  const auto back = told(history, fault, "share_restored");
  if (!gone || !fault.reaped_us || *gone < *fault.reaped_us)
    return Finding("share-loss-not-logged");
  if (!back || *back < *gone || !fault.ready_us || *back > *fault.ready_us)
    return Finding("share-restore-not-logged");
  return std::nullopt;
}

bool asked_since(const History& history, const FaultRecord& fault) {
  const auto& opened = history.events.opened;
  return std::any_of(opened.begin(), opened.end(), [&](const SessionOpened& e) {
    return e.t_us > *fault.ready_us &&
           std::count(e.signers.begin(), e.signers.end(), fault.victim) > 0;
  });
}

// Nothing, or what it did wrong.
std::optional<Finding> failure_of(const History& history, const FaultRecord& fault) {
  if (!fault.ready_us)
    return Finding("restored-never-back", {{"signer", fault.victim}, {"why", fault.stays_away}});
  const auto gone = told(history, fault, "share_gone");
  const auto back = told(history, fault, "share_restored");
  for (const ShareEvent& share : history.events.released) {
    if (gone && back && share.signer == fault.victim && share.t_us > *gone && share.t_us < *back)
      return Finding("signed-without-share",
                     {{"signer", fault.victim}, {"share", history.ref(share.at)}});
  }
  const bool idle = !unreturned_share(history, fault) && unrestored_share(history, fault);
  if (!idle || !asked_since(history, fault)) return std::nullopt;
  return Finding("restored-does-not-sign", {{"signer", fault.victim}});
}

}  // namespace

std::optional<Finding> unrestored_share(const History& history, const FaultRecord& fault) {
  if (!takes_share(fault)) return std::nullopt;
  if (auto missing = unreturned_share(history, fault)) return missing;
  const Journal* journal = journal_of(history, fault.victim);
  if (journal == nullptr || !history.source(journal->source).whole())
    return Finding("restored-journal-unreadable");
  if (signed_since(history, *journal, *fault.ready_us)) return std::nullopt;
  return Finding("restored-share-unused");
}

void weigh_lost_shares(const History& history, Reasons& reasons) {
  if (history.interrupted) return;  // they may have been on their way
  for (const FaultRecord& fault : history.faults) {
    if (!takes_share(fault) || proof_defect(fault)) continue;
    if (const auto why = failure_of(history, fault)) reasons.fail.push_back(*why);
  }
}

std::string told_of_lost_shares(const History& history) {
  std::map<std::string, bool> lost;  // whether it signs again, whenever it lost its share
  std::int64_t last_gone_us = 0, first_back_us = INT64_MAX;
  for (const FaultRecord& fault : history.faults) {
    if (!takes_share(fault)) continue;
    bool& signs = lost.emplace(fault.victim, true).first->second;
    signs = signs && !unrestored_share(history, fault);
    last_gone_us = std::max(last_gone_us, told(history, fault, "share_gone").value_or(INT64_MAX));
    first_back_us =
        std::min(first_back_us, told(history, fault, "share_restored").value_or(INT64_MAX));
  }
  if (lost.empty()) return "";
  const bool one = lost.size() == 1;
  std::string out = one ? "; " + lost.begin()->first + " lost its share"
                        : "; " + std::to_string(lost.size()) + " signers lost their shares";
  if (!one && last_gone_us < first_back_us) out += " at once";
  const auto sign = std::count_if(lost.begin(), lost.end(), [](const auto& e) { return e.second; });
  if (sign == std::ssize(lost)) return out + (one ? " and signs again" : " and sign again");
  return out + ", " + std::to_string(sign) + (sign == 1 ? " SIGNS AGAIN" : " SIGN AGAIN");
}

}  // namespace roulette::check
