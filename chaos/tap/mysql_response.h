// Where the server's response to one command of MySQL or MariaDB ends. No packet says so by
// itself: that follows from the command, the capabilities and the packets before it.
#pragma once

#include <cstdint>
#include <optional>

#include "chaos/tap/mysql_packet.h"

namespace roulette::chaos::tap::mysql {

// What the next packet of a response is.
enum class Expected : std::uint8_t {
  Login,      // any step of an authentication
  OnePacket,  // the whole response
  Result,     // the start of one of a statement's results
  Columns,    // the description of a column, or the EOF packet after the last
  Rows,
  Prepared,     // the start of the response to COM_STMT_PREPARE
  Definitions,  // its rest
};

enum class ResponseState : std::uint8_t {
  Continues,
  AwaitsLogin,  // the client may have to answer this packet
  AwaitsFile,   // LOAD DATA LOCAL INFILE: the client sends packets, up to an empty one
  Succeeded,
  Failed,
};

class Response {
 public:
  explicit Response(Expected first) : next_(first) {}

  [[nodiscard]] ResponseState read(const Packet& packet, std::uint64_t capabilities);

  [[nodiscard]] std::optional<std::uint64_t> status() const { return status_; }  // its latest
  // Of a response to COM_STMT_PREPARE.
  [[nodiscard]] std::uint64_t statement_id() const { return statement_id_; }

 private:
  ResponseState begin_result(const Packet& packet, std::uint64_t capabilities);
  ResponseState read_column(const Packet& packet);
  ResponseState end_result(const Packet& packet);
  ResponseState begin_prepared(const Packet& packet, std::uint64_t capabilities);

  Expected next_;
  std::uint64_t packets_left_ = 0;  // of Columns or Definitions
  std::uint64_t statement_id_ = 0;
  std::optional<std::uint64_t> status_;
};

}  // namespace roulette::chaos::tap::mysql
