// The signer's own part of its host: its journal, its key, and how its effects are done. The rest
// is common/runtime/daemon_host.h.
//
// Invariant: a step's records are committed, in one transaction with all others of the batch,
// before RecordDurable is stepped; every record of evidence is written before the send it
// announces; a failed commit ends the process at once.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/runtime/daemon_host.h"
#include "common/runtime/journal.h"
#include "signer/app/key_material.h"
#include "signer/app/settings.h"
#include "signer/app/signer_metrics.h"
#include "signer/core/signer.h"

namespace roulette::signer {

class LiveSigner final : public runtime::MachineHost<LiveSigner, Signer, Event, Effects> {
 public:
  LiveSigner(runtime::DaemonProcess& process, const Settings& settings, KeyProbe probe);

  // Journal, machine, listeners. After an error nothing was announced.
  [[nodiscard]] Status start(SignerConfig config);

 private:
  friend MachineHost;
  using DaemonHost::perform;

  [[nodiscard]] Status open_journal(SignerConfig config);
  // Ready is who serves: its journal was checked, its key is at hand, it does not stop.
  void tell_readiness();
  void look_at_key();

  void hear(wire::HostEvent event) override;
  void perform(const Persist& effect);
  void perform(const Send& effect);
  void perform(const CloseConnection& effect);
  void perform(const StandingChanged& effect);
  void perform(const Fact& effect);
  void log_answer(const ProcessName& coordinator, const Send& effect);
  void end_batch() override;

  [[nodiscard]] runtime::DaemonMetrics& metrics() override { return metrics_; }
  [[nodiscard]] std::string figures() override;
  void add_state(runtime::EventFields& fields) const override;

  const Settings& settings_;
  SignerMetrics metrics_;
  std::unique_ptr<runtime::Journal> journal_;
  runtime::Timer key_timer_;
  // Arrival of each unanswered SignRequest; answers keep the order.
  std::map<ConnectionId, std::deque<Instant>> asked_;
  std::vector<runtime::JournalRecord> uncommitted_;
  std::uint64_t last_uncommitted_ = 0;
  std::string standing_;     // why it does not serve but for its key; empty: it does
  KeyProbe probe_;           // none: there is no token
  crypto::KeySharePtr key_;  // the machine's, where there is a token to look at
};

}  // namespace roulette::signer
