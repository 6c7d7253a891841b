// Who receives forgeries, and when: see world_forgers.h.
#include "chaos/cluster/sim/world_forgers.h"

#include <algorithm>

#include "chaos/cluster/sim/eavesdropper.h"
#include "chaos/cluster/sim/forged_command.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"
#include "common/crypto/hash.h"
#include "common/wire/codec.h"
#include "signer/core/limits.h"

namespace roulette::chaos::cluster::sim {
namespace {

bool has_its_moment(CoordinatorLie as) {
  return as == CoordinatorLie::FalseHeads || as == CoordinatorLie::Flood ||
         as == CoordinatorLie::Drown || while_signing(as);
}

}  // namespace

// ---- coordinators: to signers ----

void Forgers::deceive(SimCoordinator& byzantine, CoordinatorLie as) {
  if (as == CoordinatorLie::AnyForgery) {
    as = static_cast<CoordinatorLie>(
        prng_.between(static_cast<std::int64_t>(kFirstForgery), kCoordinatorLies - 1));
  }
  if (has_its_moment(as)) return;
  if (to_ledger(as)) return forge_command(byzantine, as);
  const std::size_t seen = heard_.requests().size();
  const std::size_t first = seen == 0 ? 0 : prng_.below(seen);
  for (std::size_t i = 0; i < seen; ++i) {
    const auto& [from, heard] = heard_.requests()[(first + i) % seen];
    if (as == CoordinatorLie::SpentNonces && from != byzantine.name) continue;
    auto request = forged_payment(insider_, as, heard, counts_.attacks);
    const auto target = request ? whom_to_ask(byzantine, as, heard) : std::nullopt;
    if (!target || !heard_.give_session(byzantine.name.index, as, *target, *request)) continue;
    if (as == CoordinatorLie::SpentNonces) {  // the nonces of one session in another one
      for (wire::SessionSigner& signer : request->signers) {
        for (const wire::SessionSigner& spent : heard.signers) {
          if (signer.id == *target && spent.id == *target) signer = spent;
        }
      }
    }
    if (!forge_session(insider_, as, *target, *request)) return;
    return ask_signer(byzantine, *target, std::move(*request));
  }
}

void Forgers::ask_signer(SimCoordinator& byzantine, SignerId target, wire::SignRequest request) {
  const auto sent = wire::decode_message(wire::encode_message(request));
  if (!sent) return witness_.refused(Role::Signer, "codec", sent.error().message);
  heard_.forbid(request, target.value());
  ++counts_.attacks;
  const ProcessName to{Role::Signer, target.value()};
  network_.send_lie(byzantine, to, std::move(request), network_.hop(byzantine.name, to));
}

// Nothing: nobody has a reason of its own to refuse it yet.
std::optional<SignerId> Forgers::whom_to_ask(const SimCoordinator& byzantine, CoordinatorLie as,
                                             const wire::SignRequest& heard) {
  if (!about_bound(as))
    return SignerId(static_cast<std::uint16_t>(prng_.below(process_table_.signers.size())));
  std::vector<std::uint16_t> bound = heard_.bound_to(heard);
  if (as == CoordinatorLie::SpentNonces) {
    std::erase_if(bound, [&](std::uint16_t signer) {
      const auto member = std::find_if(heard.signers.begin(), heard.signers.end(),
                                       [&](const auto& m) { return m.id.value() == signer; });
      return scheme_.facts().nonce_size == 0 || member == heard.signers.end() ||
             member->epoch != heard_.incarnation_heard(byzantine.name.index, signer) ||
             !heard_.consumed(signer, heard);
    });
  }
  if (bound.empty()) return std::nullopt;
  return SignerId(bound[prng_.below(bound.size())]);
}

// The same bytes again and again, while their record is on its way to the disk: each answer waits
// for it. Behind so many the signer takes no new session, and behind more it hangs up.
void Forgers::flood(SimCoordinator& byzantine, CoordinatorLie as, std::uint16_t signer,
                    const signer::SigningRecord& signing) {
  const ProcessName to{Role::Signer, signer};
  for (const auto& [from, heard] : heard_.requests()) {
    if (heard_.digest_of(heard) != signing.session_digest) continue;
    const std::size_t times = as == CoordinatorLie::Drown ? limits::kWaitingSendsPerConnection + 1
                                                          : limits::kPendingSharesPerConnection;
    wire::SignRequest anew = heard;
    for (std::size_t i = 0; i < times; ++i) network_.send_lie(byzantine, to, heard, {});
    counts_.attacks += times;
    // The same transaction in a session of its own: signed at any other moment.
    if (heard_.give_session(byzantine.name.index, as, SignerId(signer), anew))
      network_.send_lie(byzantine, to, std::move(anew), {});
    return;
  }
}

// ---- coordinators: to the ledger ----

void Forgers::forge_command(SimCoordinator& byzantine, CoordinatorLie as) {
  const auto serving =
      std::find_if(process_table_.ledgers.begin(), process_table_.ledgers.end(),
                   [](const SimLedger& process) { return process.up && process.ready; });
  if (serving == process_table_.ledgers.end()) return;
  const std::uint64_t number = kForgedRequests + counts_.attacks;
  auto body = forged_command(insider_, as, serving->machine->state(), counts_.attacks);
  if (!body) return;
  ++counts_.attacks;
  const wire::Command command{{byzantine.name, byzantine.boot, number}, std::move(*body)};
  wire::Message message = wire::LedgerSubmit{number, command};
  if (as == CoordinatorLie::CheckpointForwarded) message = wire::LedgerForward{{command}};
  if (const auto sent = wire::decode_message(wire::encode_message(message)); !sent)
    return witness_.refused(Role::Ledger, "codec", sent.error().message);
  const std::size_t only = prng_.below(process_table_.ledgers.size());
  for (std::size_t i = 0; i < process_table_.ledgers.size(); ++i) {
    if (i == only || while_signing(as))
      network_.send_lie(byzantine, process_table_.ledgers[i].name, message, {});
  }
}

// Somebody is asking signers: what is planned is not signed yet.
void Forgers::forge_while_signing(SimCoordinator& byzantine, CoordinatorLie as) {
  if (as == CoordinatorLie::AnyForgery && prng_.below(4) == 0) {
    constexpr CoordinatorLie moments[] = {CoordinatorLie::SignedOtherTx,
                                          CoordinatorLie::SignedTooFew,
                                          CoordinatorLie::SignedOfAnother};
    as = moments[prng_.below(std::size(moments))];
  }
  if (while_signing(as)) forge_command(byzantine, as);
}

// What the ledger keeps of a signer's journal is what coordinators say of it.
void Forgers::falsify_heads(ProcessName coordinator, wire::Message& message) const {
  auto* submit = std::get_if<wire::LedgerSubmit>(&message);
  auto* done = submit == nullptr ? nullptr : std::get_if<wire::Signed>(&submit->command.body);
  const Window* lying = windows_.find(FaultKind::BadCoordinator, coordinator);
  if (done == nullptr || lying == nullptr ||
      static_cast<CoordinatorLie>(lying->fault.amount) != CoordinatorLie::FalseHeads) {
    return;
  }
  for (wire::JournalHead& head : done->journals) {
    head.length += 1'000'000;
    head.head = crypto::sha256(head.head);
  }
}

}  // namespace roulette::chaos::cluster::sim
