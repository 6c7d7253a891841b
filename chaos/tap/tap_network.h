// The network faults that act on all connections of a tap, and the count of what met them.
//
// Invariants: a fault ends when its length has passed, whether or not anybody asks. It only decides
// when bytes are written, so it loses and reorders none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "chaos/fault/network_action.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxTapNetworkFaults = 64;

// `answer` is the direction from the server to the client.
class TapNetwork {
 public:
  // Bytes that were ready to be written at one time.
  struct Piece {
    std::size_t bytes = 0;
    std::int64_t since_us = 0, due_us = 0;
    std::vector<std::int64_t> delays = {};  // the faults that made it late
  };

  // Returns what is wrong with the order, or nothing.
  [[nodiscard]] std::string begin(const json& order, std::int64_t now_us);
  void end(std::int64_t id);
  void clear() { faults_.clear(); }
  void expire(std::int64_t now_us);
  // The evidence of each fault for which end() was called and that delays nothing any more.
  [[nodiscard]] std::vector<json> take_reports(std::int64_t now_us);
  [[nodiscard]] std::optional<std::int64_t> deadline_us() const;
  [[nodiscard]] bool is_idle() const { return faults_.empty(); }

  [[nodiscard]] bool does(fault::NetworkAction action) const;
  [[nodiscard]] bool blocks(bool answer) const;
  void count_connection(fault::NetworkAction action);
  [[nodiscard]] Piece admit(std::size_t bytes, bool answer, std::int64_t now_us);
  // A piece is due at once if the lease of its delays has ended.
  [[nodiscard]] std::int64_t due_us(const Piece& piece) const;
  void count_delivery(const Piece& piece, std::int64_t now_us);

 private:
  struct Fault {
    fault::NetworkAction action = fault::NetworkAction::Partition;
    std::int64_t until_us = 0, delay_us = 0, jitter_us = 0;
    std::int64_t affected = 0, least_delay_us = 0, last_due_us = 0;
    bool active = true, ended = false;
    [[nodiscard]] bool blocks(bool answer) const;
  };
  std::map<std::int64_t, Fault> faults_;
  std::minstd_rand jitter_;
};

// One direction of one connection: how much of its unsent data may be written.
class TapWire {
 public:
  TapWire(TapNetwork* network, bool answer) : network_(network), answer_(answer) {}

  // `unsent` counts the bytes of earlier calls, too, unless written() has reported them.
  [[nodiscard]] std::size_t writable(std::size_t unsent, std::int64_t now_us);
  void written(std::size_t bytes) { due_ -= bytes; }
  void clear();
  [[nodiscard]] bool wants_to_write(std::size_t unsent) const;
  [[nodiscard]] bool is_blocked() const { return network_ != nullptr && network_->blocks(answer_); }
  [[nodiscard]] bool keeps_back() const { return was_blocked_ || !pieces_.empty(); }
  // When writable() should be called again.
  [[nodiscard]] std::optional<std::int64_t> deadline_us() const;

 private:
  TapNetwork* network_;  // may be null
  bool answer_;
  bool was_blocked_ = false;
  std::size_t due_ = 0, waiting_ = 0;  // the first unsent bytes, and those of `pieces_` after them
  std::deque<TapNetwork::Piece> pieces_;
};

}  // namespace roulette::chaos::tap
