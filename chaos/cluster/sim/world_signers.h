// The host of signers: their starts and effects, and the disk of their journals.
//
// Invariant: a commit is atomic and takes time; what it took survives every death, what waits for
// it goes with the process. A torn transaction is none: SQLite's WAL ends at the last commit whose
// checksums hold, so a death in between leaves either all of it or nothing.
#pragma once

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class LyingCoordinators;
class Network;
class Processes;
class Windows;
class Witness;

// What simulated signers are configured with.
[[nodiscard]] signer::Policy signing_policy(const Bytes& wallet_script);

class SignerHost : WorldPart {
 public:
  SignerHost(Ground& ground, const Windows& windows, Network& network, Processes& processes,
             Witness& witness, LyingCoordinators& byzantine)
      : WorldPart(ground),
        windows_(windows),
        network_(network),
        processes_(processes),
        witness_(witness),
        byzantine_(byzantine) {}

  // ---- for world_processes.h ----
  void start(SimSigner& process);
  void execute(SimSigner& process, signer::Effect& effect);
  void died(SimSigner& process);

  void write(SimSigner& process);  // what waits is on the disk now
  // Restores a second signer from all records, as a restart would.
  [[nodiscard]] Hash32 replayed_digest(const SimSigner& process) const;

 private:
  [[nodiscard]] signer::SignerConfig config(const SimSigner& process) const;
  void persist(SimSigner& process, const signer::Record& record);
  void send(SimSigner& process, signer::Send& order);
  void close(SimSigner& process, const signer::CloseConnection& order);
  void quarantine(SimSigner& process, const char* journal_state);
  void commit(SimSigner& process);

  const Windows& windows_;
  Network& network_;
  Processes& processes_;
  Witness& witness_;
  LyingCoordinators& byzantine_;
};

}  // namespace roulette::chaos::cluster::sim
