// See restores.h.
#include "chaos/judge/cluster/restores.h"

#include <algorithm>

#include "chaos/judge/fault_proof.h"

namespace roulette::check {
namespace {

bool empties(const FaultRecord& fault) {
  return fault.fired && fault.recover == chaos::recover_name(chaos::RecoverHow::Renewed);
}

const Journal* journal_of(const History& history, const std::string& signer) {
  const auto found = std::find_if(history.journals.begin(), history.journals.end(),
                                  [&](const Journal& one) { return one.signer == signer; });
  return found == history.journals.end() ? nullptr : &*found;
}

const ShareEpochs* shares_of(const History& history, const std::string& signer) {
  const auto found = std::find_if(history.shares.begin(), history.shares.end(),
                                  [&](const ShareEpochs& one) { return one.signer == signer; });
  return found == history.shares.end() || found->epochs.empty() ? nullptr : &*found;
}

// Payments whose signature the ledger took with a share of this signer, of that epoch.
std::uint64_t signatures_of(const History& history, const Journal& journal, std::uint64_t epoch) {
  const Replica* replica = history.reference();
  if (replica == nullptr) return 0;
  std::uint64_t out = 0;
  for (const LedgerEntry& entry : replica->entries) {
    for (const LedgerCommand& command : entry.commands) {
      if (command.command != "signed" || command.outcome != "applied") continue;
      out += std::any_of(command.journals.begin(), command.journals.end(),
                         [&](const JournalHead& told) {
                           return told.signer == journal.signer && told.share_epoch == epoch &&
                                  told.length != 0 && told.length <= journal.heads.size() &&
                                  journal.heads[told.length - 1] == told.head;
                         })
                 ? 1
                 : 0;
    }
  }
  return out;
}

class Drill {
 public:
  Drill(const History& history, const FaultRecord& fault, Reasons& reasons)
      : history_(history), fault_(fault), reasons_(reasons) {}

  void weigh() {
    if (!fault_.ready_us)
      return fail({"renewed-never-back", {{"signer", fault_.victim}, {"why", fault_.stays_away}}});
    const Journal* journal = journal_of(history_, fault_.victim);
    if (journal == nullptr || !history_.source(journal->source).whole())
      return open({"renewed-journal-unreadable", {{"signer", fault_.victim}}});
    const ShareEpochs* shares = shares_of(history_, fault_.victim);
    if (shares == nullptr || !shares->founded)
      return fail({"renewed-journal-not-derived", {{"signer", fault_.victim}}});
    const std::uint64_t epoch = shares->epochs.back().share_epoch;
    if (shares->taken >= epoch)
      return fail({"renewed-with-old-epoch", {{"signer", fault_.victim}, {"epoch", epoch}}});
    for (const Journal& other : history_.journals) check_left_behind(other, epoch);
    check_old_shares(epoch);
    if (signatures_of(history_, *journal, epoch) > 0) return;
    const bool asked = std::any_of(
        history_.events.opened.begin(), history_.events.opened.end(), [&](const SessionOpened& e) {
          return e.t_us > *fault_.ready_us &&
                 std::count(e.signers.begin(), e.signers.end(), fault_.victim) > 0;
        });
    if (asked) return fail({"renewed-does-not-sign", {{"signer", fault_.victim}}});
    open({"renewed-not-asked", {{"signer", fault_.victim}}});
  }

 private:
  void fail(const Finding& why) { reasons_.fail.push_back(why); }
  void open(const Finding& why) { reasons_.inconclusive.push_back(why); }

  // t that kept the shares from before could sign with them for ever.
  void check_left_behind(const Journal& journal, std::uint64_t epoch) {
    if (!history_.source(journal.source).whole()) return;  // its own invariants say so
    const ShareEpochs* shares = shares_of(history_, journal.signer);
    if (shares == nullptr || shares->epochs.back().share_epoch != epoch)
      fail({"signer-kept-old-epoch", {{"signer", journal.signer}, {"epoch", epoch}}});
  }

  void check_old_shares(std::uint64_t epoch) {
    for (const ShareEvent& share : history_.events.released) {
      if (share.t_us < *fault_.ready_us) continue;
      const ShareEpochs* shares = shares_of(history_, share.signer);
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
  const FaultRecord& fault_;
  Reasons& reasons_;
};

}  // namespace

void weigh_restores(const History& history, Reasons& reasons) {
  if (history.interrupted) return;  // it may have been on its way
  for (const FaultRecord& fault : history.faults)
    if (empties(fault) && !proof_defect(fault)) Drill(history, fault, reasons).weigh();
}

std::uint64_t epoch_at(const History& history, const std::string& process, std::int64_t t_us) {
  std::uint64_t epoch = 0;
  for (const GoesOver& e : history.gone_over)
    if (e.name == process && e.t_us <= t_us) epoch = e.share_epoch;
  return epoch;
}

bool renewed_at(const History& history, const std::string& signer, std::int64_t restarted_us) {
  return std::any_of(history.faults.begin(), history.faults.end(), [&](const FaultRecord& fault) {
    return empties(fault) && fault.victim == signer && fault.restarted_us == restarted_us;
  });
}

std::string told_of_restores(const History& history) {
  std::string out;
  for (const FaultRecord& fault : history.faults) {
    if (!empties(fault)) continue;
    const Journal* journal = journal_of(history, fault.victim);
    const ShareEpochs* shares = shares_of(history, fault.victim);
    const std::uint64_t signatures =
        fault.ready_us && journal != nullptr && shares != nullptr
            ? signatures_of(history, *journal, shares->epochs.back().share_epoch)
            : 0;
    out += "; " + fault.victim + " lost everything and ";
    out += signatures == 0 ? "SIGNED NOTHING SINCE"
                           : "signed " + std::to_string(signatures) +
                                 (signatures == 1 ? " payment since" : " payments since");
  }
  return out;
}

}  // namespace roulette::check
