// See mysql_packet.h.
#include "chaos/tap/mysql_packet.h"

#include <optional>
#include <utility>
#include <vector>

namespace roulette::chaos::tap::mysql {
namespace {

constexpr std::uint64_t kTwoByteLength = 0xfc, kThreeByteLength = 0xfd, kEightByteLength = 0xfe;
constexpr std::uint64_t kEofPacketBytes = 5;  // an OK packet has at least 7
constexpr std::uint64_t kProgressCode = 0xffff;

enum class ColumnType : std::uint8_t {
  Tiny = 1,
  Short = 2,
  Long = 3,
  Float = 4,
  Double = 5,
  Null = 6,
  LongLong = 8,
  Int24 = 9,
  Year = 13
};

// Of a value in the binary protocol. Nothing: the value starts with its length.
std::optional<std::uint64_t> fixed_size(ColumnType type) {
  using enum ColumnType;
  if (type == Null) return 0;
  if (type == Tiny) return 1;
  if (type == Short || type == Year) return 2;
  if (type == Long || type == Float || type == Int24) return 4;
  if (type == LongLong || type == Double) return 8;
  return std::nullopt;
}

// MariaDB has further capabilities in bytes that MySQL reserves.
std::uint64_t with_extended(std::uint64_t capabilities, Fields& fields) {
  return (capabilities & kNotMariaDb) != 0 ? capabilities : capabilities | fields.number(4) << 32;
}

}  // namespace

std::string_view Fields::bytes(std::uint64_t size) {
  const std::string_view taken = rest.substr(0, size);
  rest.remove_prefix(taken.size());
  return taken;
}

std::uint64_t Fields::number(std::size_t size) {
  const std::string_view taken = bytes(size);
  return network_number(std::string(taken.rbegin(), taken.rend()));
}

std::uint64_t Fields::length() {
  const std::uint64_t first = number(1);
  if (first == kTwoByteLength) return number(2);
  if (first == kThreeByteLength) return number(3);
  return first == kEightByteLength ? number(8) : first;
}

bool Packet::read(std::string_view& data) {
  while (part_.read_head(data, kPacketHead) &&
         part_.read_body(data, Fields{part_.head}.number(3))) {
    const FrameReader part = std::exchange(part_, {});
    if (bytes == 0) sequence = part.field(3);
    keep_payload(payload, part.body);
    size += part.body_bytes;
    bytes += part.bytes();
    if (part.body_bytes < kFullPacket) return true;
  }
  return false;
}

bool Packet::is_progress_report() const {
  Fields fields{payload};
  return fields.number(1) == kError && fields.number(2) == kProgressCode;
}

std::uint64_t Packet::status() const {
  Fields fields{payload};
  if (fields.number(1) == kEof && size == kEofPacketBytes) {
    fields.bytes(2);  // warnings
  } else {
    fields.length();  // affected rows
    fields.length();  // last insert id
  }
  return fields.number(2);
}

std::uint64_t server_capabilities(std::string_view greeting) {
  Fields fields{greeting};
  fields.bytes(greeting.find('\0'));  // versions of the protocol and of the server
  fields.bytes(1 + 4 + 8 + 1);        // zero, connection id, start of the challenge, filler
  const std::uint64_t low = fields.number(2);
  fields.bytes(1 + 2);  // character set, status
  const std::uint64_t high = fields.number(2);
  fields.bytes(1 + 6);  // length of the challenge, reserved
  return with_extended(low | high << 16, fields);
}

std::uint64_t client_capabilities(std::string_view login) {
  Fields fields{login};
  const std::uint64_t capabilities = fields.number(4);
  fields.bytes(4 + 1 + 19);  // largest packet, character set, reserved
  return with_extended(capabilities, fields);
}

void skip_query_attributes(Fields& query) {
  const std::uint64_t count = query.length();
  query.length();  // the number of sets, which is always 1
  if (count == 0) return;
  Fields nulls{query.bytes((count - 1) / 8 + 1)};
  query.bytes(1);  // always 1: the types follow
  std::vector<ColumnType> sent;
  std::uint64_t null_bits = 0;
  for (std::uint64_t i = 0; i < count && !query.rest.empty(); ++i) {
    null_bits = i % 8 == 0 ? nulls.number(1) : null_bits >> 1;
    const auto type = static_cast<ColumnType>(query.number(1));
    query.bytes(1);               // whether it is unsigned
    query.bytes(query.length());  // its name
    if ((null_bits & 1) == 0) sent.push_back(type);
  }
  for (const ColumnType type : sent) {
    const std::optional<std::uint64_t> size = fixed_size(type);
    query.bytes(size ? *size : query.length());
  }
}

}  // namespace roulette::chaos::tap::mysql
