// One TCP connection through the relay (relay.h): two sockets, and a queue for each direction.
//
// Invariant: while the connection lasts, no byte is lost or reordered. Nothing crosses a fault that
// cuts its direction, not even the end of the stream. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <netinet/in.h>
#include <poll.h>

#include "chaos/experiment/prng.h"
#include "chaos/fault/network_control.h"
#include "common/base/time.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::cluster {

// How much traffic was counted, and the shortest time for which any of it was held.
struct RelayTally {
  std::int64_t count = 0;
  std::optional<Duration> least = {};
  void add_held(Duration held);
};

struct RelayFault {
  fault::NetworkFault plan;
  RelayTally met = {};
  bool filter_refused = false;  // by the kernel: data was held, and no packet dropped
  std::string problem = {};

  [[nodiscard]] bool applies(const std::string& from, const std::string& to) const;
  [[nodiscard]] bool loses_packets() const;
};
using RelayFaults = std::vector<std::shared_ptr<RelayFault>>;

// Makes the kernel drop every packet for one socket while a partition applies, and counts them.
class PacketLoss {
 public:
  // Credits the drops so far to the previous faults, then follows `faults`.
  void follow(int socket, const RelayFaults& faults);

 private:
  RelayFaults losing_;
  std::uint32_t drops_ = 0;
};

// Closes the socket so that its peer sees a reset.
void close_with_reset(runtime::Descriptor& socket);

class RelayLink {
 public:
  struct End {
    std::string name;
    RelayTally* sent = nullptr;  // of what it sends to another site; outlives the link
  };
  RelayLink(runtime::Descriptor accepted, const sockaddr_in& server, std::array<End, 2> ends,
            Duration round_trip, Instant now);

  // To be called at first, and whenever the faults in effect change.
  void follow(const RelayFaults& faults);
  // What to wait for on side 0 (the client) or 1 (the server).
  [[nodiscard]] pollfd wanted(std::size_t side) const;
  void on_ready(std::size_t side, experiment::Prng& jitter);
  // Connects and delivers what is due. Returns when it is to be called again at the latest.
  std::optional<Instant> advance(Instant now);
  [[nodiscard]] bool is_closed() const { return !sides_[0].socket; }

 private:
  enum class Stage : std::uint8_t { Waiting, Connecting, Open };
  struct Chunk {
    std::string bytes;  // empty: the end of the stream
    bool reset = false;
    Instant read = {}, due = {};
    RelayFaults delayed_by = {};
  };
  // A socket, and what was read from it for the other side.
  struct Side {
    End end = {};
    runtime::Descriptor socket{};
    PacketLoss loss = {};
    RelayFaults faults = {};  // of this direction
    std::deque<Chunk> queue = {};
    std::size_t queued_bytes = 0, written = 0;  // `written`: of the first chunk
    bool ended = false, receiver_full = false;
  };

  [[nodiscard]] bool is_cut(std::size_t side) const;
  void connect_to_server();
  void refuse(Instant now);
  void read_from(std::size_t side, experiment::Prng& jitter);
  std::optional<Instant> deliver(std::size_t side, Instant now);
  [[nodiscard]] bool write_first(std::size_t side);
  void close_both(bool reset);

  sockaddr_in server_;
  Duration one_way_;
  Instant connect_at_;
  Stage stage_ = Stage::Waiting;
  std::array<Side, 2> sides_;
};

}  // namespace roulette::chaos::cluster
