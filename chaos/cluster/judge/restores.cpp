// See restores.h.
#include "chaos/cluster/judge/restores.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "chaos/judge/fault_proof.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster {
namespace {

bool empties(const judge::FaultRecord& fault) {
  return fault.fired && fault.recover == targets::recover_name(targets::RecoverHow::Renewed);
}

const Journal* journal_of(const History& history, const std::string& signer) {
  const auto found = std::find_if(history.journals.begin(), history.journals.end(),
                                  [&](const Journal& one) { return one.signer == signer; });
  return found == history.journals.end() ? nullptr : &*found;
}

const ShareEpochs* share_epochs_of(const History& history, const std::string& signer) {
  const auto found = std::find_if(history.shares.begin(), history.shares.end(),
                                  [&](const ShareEpochs& one) { return one.signer == signer; });
  return found == history.shares.end() || found->epochs.empty() ? nullptr : &*found;
}

// The signatures that the ledger applied with a share of this signer, whose record is in its
// journal, and for which `counts(txid, head)` holds.
template <class Counts>
std::uint64_t applied_shares(const History& history, const Journal& journal, const Counts& counts) {
  const Replica* replica = history.reference();
  if (replica == nullptr) return 0;
  std::uint64_t out = 0;
  for (const LedgerEntry& entry : replica->entries) {
    for (const LedgerCommand& command : entry.commands) {
      if (command.command != "signed" || command.outcome != "applied") continue;
      const bool took_part = std::ranges::any_of(command.journals, [&](const JournalHead& head) {
        return head.signer == journal.signer && head.length != 0 &&
               head.length <= journal.heads.size() && journal.heads[head.length - 1] == head.head &&
               counts(command.txid, head);
      });
      out += took_part ? 1 : 0;
    }
  }
  return out;
}

bool asked_since(const History& history, const judge::FaultRecord& fault) {
  const auto& opened = history.events.opened;
  return std::any_of(opened.begin(), opened.end(), [&](const SessionOpened& e) {
    return e.t_us > *fault.ready_us &&
           std::count(e.signers.begin(), e.signers.end(), fault.victim) > 0;
  });
}

// ---- `renewed` ----

std::uint64_t signatures_of(const History& history, const Journal& journal, std::uint64_t epoch) {
  return applied_shares(history, journal, [&](scratch::Text, const JournalHead& head) {
    return head.share_epoch == epoch;
  });
}

class Drill {
 public:
  Drill(const History& history, const judge::FaultRecord& fault, judge::Reasons& reasons)
      : history_(history), fault_(fault), reasons_(reasons) {}

  void weigh() {
    if (!fault_.ready_us)
      return fail({"renewed-never-back", {{"signer", fault_.victim}, {"why", fault_.stays_away}}});
    const Journal* journal = journal_of(history_, fault_.victim);
    if (journal == nullptr || !history_.source(journal->source).complete())
      return open({"renewed-journal-unreadable", {{"signer", fault_.victim}}});
    const ShareEpochs* shares = share_epochs_of(history_, fault_.victim);
    if (shares == nullptr || !shares->founded)
      return fail({"renewed-journal-not-derived", {{"signer", fault_.victim}}});
    const std::uint64_t epoch = shares->epochs.back().share_epoch;
    if (shares->taken >= epoch)
      return fail({"renewed-with-old-epoch", {{"signer", fault_.victim}, {"epoch", epoch}}});
    for (const Journal& other : history_.journals) check_left_behind(other, epoch);
    check_old_shares(epoch);
    if (signatures_of(history_, *journal, epoch) > 0) return;
    if (asked_since(history_, fault_))
      return fail({"renewed-does-not-sign", {{"signer", fault_.victim}}});
    open({"renewed-not-asked", {{"signer", fault_.victim}}});
  }

 private:
  void fail(const judge::Finding& why) { reasons_.fail.push_back(why); }
  void open(const judge::Finding& why) { reasons_.inconclusive.push_back(why); }

  // t that kept the shares from before could sign with them for ever.
  void check_left_behind(const Journal& journal, std::uint64_t epoch) {
    if (!history_.source(journal.source).complete()) return;  // its own invariants say so
    const ShareEpochs* shares = share_epochs_of(history_, journal.signer);
    if (shares == nullptr || shares->epochs.back().share_epoch != epoch)
      fail({"signer-kept-old-epoch", {{"signer", journal.signer}, {"epoch", epoch}}});
  }

  void check_old_shares(std::uint64_t epoch) {
    for (const ShareEvent& share : history_.events.released) {
      if (share.t_us < *fault_.ready_us) continue;
      const ShareEpochs* shares = share_epochs_of(history_, share.signer);
      if (shares == nullptr || share.journal_length == 0) continue;
      std::uint64_t of = 0;
      for (const ShareEpochs::Epoch& began : shares->epochs)
        if (began.sequence <= share.journal_length) of = began.share_epoch;
      if (of >= epoch) continue;
      return fail({"signed-with-old-epoch",
                   {{"signer", share.signer},
                    {"old_epoch", of},
                    {"renewed", fault_.victim},
                    {"epoch", epoch},
                    {"share", history_.ref(share.at)}}});
    }
  }

  const History& history_;
  const judge::FaultRecord& fault_;
  judge::Reasons& reasons_;
};

// ---- `restored` ----

bool takes_share(const judge::FaultRecord& fault) {
  return fault.fired && fault.recover == targets::recover_name(targets::RecoverHow::Restored);
}

std::optional<std::int64_t> logged_at_us(const History& history, const judge::FaultRecord& fault,
                                         const char* moment) {
  for (const judge::FaultMoment& e : history.events.moments)
    if (e.fault_id == fault.fault_id && e.name == fault.victim && e.moment == moment) return e.t_us;
  return std::nullopt;
}

// The ledger took a signature for which this signer released a share then or later.
bool signed_since(const History& history, const Journal& journal, std::int64_t t_us) {
  scratch::Set<std::pair<scratch::Text, std::uint64_t>> shares;  // txid, length of the journal
  for (const ShareEvent& share : history.events.released) {
    if (share.signer == journal.signer && share.t_us >= t_us)
      shares.emplace(share.txid, share.journal_length);
  }
  const auto released = [&](scratch::Text txid, const JournalHead& head) {
    return shares.contains({txid, head.length});
  };
  return applied_shares(history, journal, released) > 0;
}

// What shows that the share was away and is back; whether it signs comes after that.
std::optional<judge::Finding> unreturned_share(const History& history,
                                               const judge::FaultRecord& fault) {
  const auto gone = logged_at_us(history, fault, "share_gone");
  const auto back = logged_at_us(history, fault, "share_restored");
  if (!gone || !fault.reaped_us || *gone < *fault.reaped_us)
    return judge::Finding("share-loss-not-logged");
  if (!back || *back < *gone || !fault.ready_us || *back > *fault.ready_us)
    return judge::Finding("share-restore-not-logged");
  return std::nullopt;
}

// Nothing, or what it did wrong.
std::optional<judge::Finding> failure_of(const History& history, const judge::FaultRecord& fault) {
  if (!fault.ready_us)
    return judge::Finding("restored-never-back",
                          {{"signer", fault.victim}, {"why", fault.stays_away}});
  const auto gone = logged_at_us(history, fault, "share_gone");
  const auto back = logged_at_us(history, fault, "share_restored");
  for (const ShareEvent& share : history.events.released) {
    if (gone && back && share.signer == fault.victim && share.t_us > *gone && share.t_us < *back)
      return judge::Finding("signed-without-share",
                            {{"signer", fault.victim}, {"share", history.ref(share.at)}});
  }
  const bool idle = !unreturned_share(history, fault) && unrestored_share(history, fault);
  if (!idle || !asked_since(history, fault)) return std::nullopt;
  return judge::Finding("restored-does-not-sign", {{"signer", fault.victim}});
}

}  // namespace

void weigh_restores(const History& history, judge::Reasons& reasons) {
  if (history.interrupted) return;  // it may have been on its way
  for (const judge::FaultRecord& fault : history.faults)
    if (empties(fault) && !judge::proof_defect(fault)) Drill(history, fault, reasons).weigh();
}

std::uint64_t epoch_at(const History& history, const std::string& process, std::int64_t t_us) {
  std::uint64_t epoch = 0;
  for (const GoesOver& e : history.gone_over)
    if (e.name == process && e.t_us <= t_us) epoch = e.share_epoch;
  return epoch;
}

bool renewed_at(const History& history, const std::string& signer, std::int64_t restarted_us) {
  return std::any_of(
      history.faults.begin(), history.faults.end(), [&](const judge::FaultRecord& fault) {
        return empties(fault) && fault.victim == signer && fault.restarted_us == restarted_us;
      });
}

std::string describe_restores(const History& history) {
  std::string out;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!empties(fault)) continue;
    const Journal* journal = journal_of(history, fault.victim);
    const ShareEpochs* shares = share_epochs_of(history, fault.victim);
    const std::uint64_t signatures =
        fault.ready_us && journal != nullptr && shares != nullptr
            ? signatures_of(history, *journal, shares->epochs.back().share_epoch)
            : 0;
    out += "; " + fault.victim + " lost everything and ";
    out += signatures == 0 ? "SIGNED NOTHING SINCE"
                           : "signed " + counted(signatures, "payment") + " since";
  }
  return out;
}

std::optional<judge::Finding> unrestored_share(const History& history,
                                               const judge::FaultRecord& fault) {
  if (!takes_share(fault)) return std::nullopt;
  if (auto missing = unreturned_share(history, fault)) return missing;
  const Journal* journal = journal_of(history, fault.victim);
  if (journal == nullptr || !history.source(journal->source).complete())
    return judge::Finding("restored-journal-unreadable");
  if (signed_since(history, *journal, *fault.ready_us)) return std::nullopt;
  return judge::Finding("restored-share-unused");
}

void weigh_lost_shares(const History& history, judge::Reasons& reasons) {
  if (history.interrupted) return;  // they may have been on their way
  for (const judge::FaultRecord& fault : history.faults) {
    if (!takes_share(fault) || judge::proof_defect(fault)) continue;
    if (const auto why = failure_of(history, fault)) reasons.fail.push_back(*why);
  }
}

std::string describe_lost_shares(const History& history) {
  std::map<std::string, bool> lost;  // whether it signs again, whenever it lost its share
  std::int64_t last_gone_us = 0, first_back_us = INT64_MAX;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!takes_share(fault)) continue;
    bool& signs = lost.emplace(fault.victim, true).first->second;
    signs = signs && !unrestored_share(history, fault);
    last_gone_us =
        std::max(last_gone_us, logged_at_us(history, fault, "share_gone").value_or(INT64_MAX));
    first_back_us =
        std::min(first_back_us, logged_at_us(history, fault, "share_restored").value_or(INT64_MAX));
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

}  // namespace roulette::chaos::cluster
