// The packets of the MySQL and MariaDB protocol, and the fields in them ("Protocol Basics" in
// MySQL's source documentation, "Client/Server Protocol" in MariaDB's).
//
// Invariant: no function reads beyond its bytes. A field that is missing is zero or empty.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "chaos/tap/frame_reader.h"

namespace roulette::chaos::tap::mysql {

inline constexpr std::size_t kPacketHead = 4;
inline constexpr std::uint64_t kFullPacket = 0xffffff;  // the payload continues in the next one

// Capabilities. Those of MariaDB's second field are shifted by 32 bits.
inline constexpr std::uint64_t kNotMariaDb = 1, kZlib = 1U << 5, kProtocol41 = 1U << 9;
inline constexpr std::uint64_t kSsl = 1U << 11, kDeprecateEof = 1U << 24;
inline constexpr std::uint64_t kOptionalMetadata = 1U << 25, kZstd = 1U << 26;
inline constexpr std::uint64_t kQueryAttributes = 1U << 27, kCacheMetadata = 1ULL << 36;

// The server's status.
inline constexpr std::uint64_t kInTransaction = 1, kAutocommit = 2, kMoreResults = 1U << 3;
inline constexpr std::uint64_t kCursorExists = 1U << 6, kNoBackslashEscapes = 1U << 9;

// The first byte of a server's packet.
inline constexpr std::uint64_t kOk = 0x00, kGreeting = 0x0a, kLocalInfile = 0xfb, kEof = 0xfe;
inline constexpr std::uint64_t kError = 0xff;

// Takes fields from the front of a payload.
struct Fields {
  std::string_view rest;

  std::string_view bytes(std::uint64_t size);
  std::uint64_t number(std::size_t size);  // little-endian
  std::uint64_t length();                  // "length-encoded"
};

// One payload, which may span several packets. At most kMaxKeptBody of it is kept.
class Packet {
 public:
  // Takes bytes from the front of `data`, and returns whether the payload is complete.
  bool read(std::string_view& data);

  [[nodiscard]] bool is_begun() const { return bytes > 0 || !part_.head.empty(); }
  [[nodiscard]] std::uint64_t type() const { return Fields{payload}.number(1); }
  // A row also starts with kEof if its first value has 16 MiB or more.
  [[nodiscard]] bool ends_rows() const { return type() == kEof && size < kFullPacket; }
  [[nodiscard]] bool is_progress_report() const;
  [[nodiscard]] std::uint64_t status() const;  // of an OK or an EOF packet
  [[nodiscard]] std::size_t memory() const { return payload.size() + part_.body.size(); }

  std::string payload;
  std::uint64_t size = 0, bytes = 0;  // of the payload, and on the wire
  std::uint64_t sequence = 0;         // of its first packet

 private:
  FrameReader part_;
};

[[nodiscard]] std::uint64_t server_capabilities(std::string_view greeting);
[[nodiscard]] std::uint64_t client_capabilities(std::string_view login);
// Of a COM_QUERY under kQueryAttributes: takes the attributes, which precede the SQL.
void skip_query_attributes(Fields& query);

}  // namespace roulette::chaos::tap::mysql
