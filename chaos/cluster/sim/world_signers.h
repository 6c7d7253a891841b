// The host of signers: their starts and effects, and the disk of their journals.
//
// Invariant: a commit is atomic and takes time; what it took survives every death, what waits for
// it goes with the process. A torn transaction is none: SQLite's WAL ends at the last commit whose
// checksums hold, so a death in between leaves either all of it or nothing.
#pragma once

#include "chaos/cluster/sim/world_part.h"
#include "chaos/cluster/sim/world_seats.h"

namespace roulette::chaos::cluster::sim {

class LyingCoordinators;
class Network;
class Processes;
class Windows;
class Witness;

// What simulated signers are configured with.
[[nodiscard]] signer::Policy signing_policy(const Bytes& wallet_script);

class SignerHost : Part {
 public:
  SignerHost(Ground& ground, const Windows& windows, Network& network, Processes& processes,
             Witness& witness, LyingCoordinators& liars)
      : Part(ground),
        windows_(windows),
        network_(network),
        processes_(processes),
        witness_(witness),
        liars_(liars) {}

  // ---- for world_processes.h ----
  void start(SignerSeat& seat);
  void execute(SignerSeat& seat, signer::Effect& effect);
  void died(SignerSeat& seat);

  void write(SignerSeat& seat);  // what waits is on the disk now
  // Restores a second signer from all records, as a restart would.
  [[nodiscard]] Hash32 replayed_digest(const SignerSeat& seat) const;

 private:
  [[nodiscard]] signer::SignerConfig config(const SignerSeat& seat) const;
  void persist(SignerSeat& seat, const signer::Record& record);
  void send(SignerSeat& seat, signer::Send& order);
  void close(SignerSeat& seat, const signer::CloseConnection& order);
  void quarantine(SignerSeat& seat, const char* standing);
  void commit(SignerSeat& seat);

  const Windows& windows_;
  Network& network_;
  Processes& processes_;
  Witness& witness_;
  LyingCoordinators& liars_;
};

}  // namespace roulette::chaos::cluster::sim
