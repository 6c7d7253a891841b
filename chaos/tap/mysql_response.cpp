// See mysql_response.h.
#include "chaos/tap/mysql_response.h"

namespace roulette::chaos::tap::mysql {

ResponseState Response::read(const Packet& packet, std::uint64_t capabilities) {
  using enum ResponseState;
  if (packet.is_progress_report()) return Continues;
  if (packet.type() == kError) return Failed;  // no row and no column starts like that
  switch (next_) {
    case Expected::Login:
      return packet.type() == kOk ? end_result(packet) : AwaitsLogin;
    case Expected::OnePacket:
      if (packet.type() == kOk) status_ = packet.status();
      return Succeeded;
    case Expected::Result:
      return begin_result(packet, capabilities);
    case Expected::Columns:
      return read_column(packet);
    case Expected::Rows:
      return packet.ends_rows() ? end_result(packet) : Continues;
    case Expected::Prepared:
      return begin_prepared(packet, capabilities);
    case Expected::Definitions:
      break;
  }
  return --packets_left_ == 0 ? Succeeded : Continues;
}

ResponseState Response::begin_result(const Packet& packet, std::uint64_t capabilities) {
  if (packet.type() == kOk || packet.ends_rows()) return end_result(packet);
  if (packet.type() == kLocalInfile) return ResponseState::AwaitsFile;
  Fields fields{packet.payload};
  const std::uint64_t columns = fields.length();
  const bool described =
      (capabilities & (kCacheMetadata | kOptionalMetadata)) == 0 || fields.number(1) != 0;
  packets_left_ = (described ? columns : 0) + ((capabilities & kDeprecateEof) == 0 ? 1U : 0U);
  next_ = packets_left_ == 0 ? Expected::Rows : Expected::Columns;
  return ResponseState::Continues;
}

// The rows of a cursor come later, in response to COM_STMT_FETCH.
ResponseState Response::read_column(const Packet& packet) {
  if (packet.ends_rows() && (packet.status() & kCursorExists) != 0) return end_result(packet);
  if (--packets_left_ == 0) next_ = Expected::Rows;
  return ResponseState::Continues;
}

ResponseState Response::end_result(const Packet& packet) {
  status_ = packet.status();
  if (next_ == Expected::Login || (packet.status() & kMoreResults) == 0)
    return ResponseState::Succeeded;
  next_ = Expected::Result;
  return ResponseState::Continues;
}

ResponseState Response::begin_prepared(const Packet& packet, std::uint64_t capabilities) {
  Fields fields{packet.payload};
  fields.bytes(1);
  statement_id_ = fields.number(4);
  const std::uint64_t columns = fields.number(2), parameters = fields.number(2);
  fields.bytes(1 + 2);  // filler, warnings
  if ((capabilities & kOptionalMetadata) != 0 && fields.number(1) == 0)
    return ResponseState::Succeeded;
  const std::uint64_t eof = (capabilities & kDeprecateEof) == 0 ? 1 : 0;
  packets_left_ = (columns > 0 ? columns + eof : 0) + (parameters > 0 ? parameters + eof : 0);
  next_ = Expected::Definitions;
  return packets_left_ == 0 ? ResponseState::Succeeded : ResponseState::Continues;
}

}  // namespace roulette::chaos::tap::mysql
