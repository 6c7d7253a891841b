// WebSocket in a tap (RFC 6455, 5; compression: RFC 7692). A message with all its fragments is one
// point. A JSON message is also named by its type, a JSON-RPC response by its call, and the
// acknowledgement of a Socket.IO event by that event.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <zlib.h>
#include <nlohmann/json.hpp>

#include "chaos/base/text/shallow_json.h"
#include "chaos/tap/frame_reader.h"
#include "chaos/tap/socket_io.h"
#include "chaos/tap/tap_protocol.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::uint64_t kFinalFragment = 0x80, kCompressed = 0x40, kOpcodeBits = 0x0f;
constexpr std::uint64_t kMasked = 0x80, kLengthBits = 0x7f, kLength16 = 126, kLength64 = 127;
constexpr std::uint64_t kTextFrame = 1, kBinaryFrame = 2, kCloseFrame = 8, kPongFrame = 10;
constexpr std::size_t kMaskBytes = 4;
constexpr std::size_t kMaxOpenCalls = 4096, kOpenCallBytes = 256, kMaxFieldBytes = 128;
constexpr std::size_t kInflaterBytes = 40 * 1024;
constexpr std::array<std::string_view, 7> kTypeFields{"method", "type",    "event", "op",
                                                      "action", "command", "cmd"};

// The fields of a JSON object that name a message; the first element of an array has the key "".
class TopFields final : public nlohmann::json::json_sax_t {
 public:
  std::map<std::string, std::string, std::less<>> found;
  std::optional<std::string> name_space, first_data;  // `nsp`, and the first element of `data`
  std::size_t most_depth = SIZE_MAX;

  bool null() override { return value(""); }
  bool boolean(bool truth) override { return value(truth ? "?" : ""); }
  bool number_integer(std::int64_t number) override { return value("#" + std::to_string(number)); }
  bool number_unsigned(std::uint64_t number) override {
    return value("#" + std::to_string(number));
  }
  bool number_float(double /*number*/, const std::string& text) override {
    return value("#" + text.substr(0, text.size() - (text.ends_with(".0") ? 2 : 0)));  // 7.0 is 7
  }
  bool string(std::string& text) override { return value(text); }
  bool binary(nlohmann::json::binary_t& /*bytes*/) override { return value("?"); }
  bool start_object(std::size_t /*size*/) override { return enter(); }
  bool start_array(std::size_t /*size*/) override { return enter(); }
  bool end_object() override { return --depth_ > 0; }
  bool end_array() override { return --depth_ > 0; }
  bool key(std::string& name) override {
    if (depth_ != 1) return true;
    key_ = name;
    wanted_ = name == "id" || name == "error" || std::ranges::count(kTypeFields, name) > 0;
    return true;
  }
  bool parse_error(std::size_t /*at*/, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    found.clear();
    return false;
  }

 private:
  bool enter() {
    value("?");
    return ++depth_ <= most_depth;
  }
  bool value(const std::string& text) {
    if (depth_ == 1 && key_ == "nsp") name_space = text.substr(0, kMaxFieldBytes);
    if (depth_ == 2 && key_ == "data" && !first_data) first_data = text.substr(0, kMaxFieldBytes);
    if (depth_ == 1 && std::exchange(wanted_, false) && !text.empty())
      found[key_] = text.substr(0, kMaxFieldBytes);
    return true;
  }

  std::string key_;
  std::size_t depth_ = 0;
  bool wanted_ = true;
};

// Socket.IO with its MessagePack parser: a map with `type`, `nsp`, `data` and perhaps `id`.
std::optional<SocketIoPacket> packed_socket_io_packet(std::string_view payload) {
  constexpr unsigned kMapBits = 0xf0, kSmallMap = 0x80;
  if (payload.empty() || (static_cast<unsigned char>(payload[0]) & kMapBits) != kSmallMap)
    return std::nullopt;
  TopFields fields;
  fields.most_depth = kMaxJsonDepth;  // this parser is recursive
  nlohmann::json::sax_parse(payload, &fields, nlohmann::json::input_format_t::msgpack);
  const std::string type = fields.found["type"], first = fields.first_data.value_or("");
  if ((type != "#2" && type != "#3") || !fields.name_space.value_or("").starts_with('/'))
    return std::nullopt;
  return SocketIoPacket{type == "#3", 0, fields.name_space->substr(1),
                        fields.found["id"].starts_with('#') ? fields.found["id"] : "",
                        first == "?" ? "" : first.substr(first.starts_with('#') ? 1 : 0)};
}

// The messages of one direction share a window, so none can be read after one that was skipped.
class MessageInflater {
 public:
  MessageInflater() : usable_(inflateInit2(&stream_, -MAX_WBITS) == Z_OK) {}
  ~MessageInflater() { ::inflateEnd(&stream_); }
  MessageInflater(const MessageInflater&) = delete;
  MessageInflater& operator=(const MessageInflater&) = delete;

  // False: `payload` cannot be decompressed, and is empty now.
  bool undo(std::string& payload) {
    usable_ = usable_ && payload.size() < kMaxKeptBody;
    std::string packed = std::exchange(payload, {}) + std::string("\0\0\xff\xff", 4);  // 7.2.2
    stream_.next_in = reinterpret_cast<Bytef*>(packed.data());
    stream_.avail_in = static_cast<uInt>(packed.size());
    std::array<char, 16 * 1024> buffer{};
    for (bool more = usable_; more;) {
      stream_.next_out = reinterpret_cast<Bytef*>(buffer.data());
      stream_.avail_out = static_cast<uInt>(buffer.size());
      int result = ::inflate(&stream_, Z_SYNC_FLUSH);
      if (result == Z_STREAM_END) result = ::inflateResetKeep(&stream_);
      payload.append(buffer.data(), buffer.size() - stream_.avail_out);
      usable_ = (result == Z_OK || result == Z_BUF_ERROR) && payload.size() <= kMaxKeptBody;
      more = usable_ && (stream_.avail_in > 0 || stream_.avail_out == 0);
    }
    if (!usable_) payload.clear();
    return usable_;
  }

 private:
  z_stream stream_{};
  bool usable_;
};

std::size_t length_bytes(const FrameReader& frame) {
  const std::uint64_t length = frame.field(1) & kLengthBits;
  return length == kLength64 ? 8 : length == kLength16 ? 2 : 0;
}

// True when the frame is complete. Its body is then unmasked.
bool read_websocket_frame(FrameReader& frame, std::string_view& data) {
  if (!frame.read_head(data, 2)) return false;
  const std::size_t extended = length_bytes(frame);
  const bool masked = (frame.field(1) & kMasked) != 0;
  if (!frame.read_head(data, 2 + extended + (masked ? kMaskBytes : 0)) ||
      !frame.read_body(data,
                       extended > 0 ? frame.field(2, extended) : frame.field(1) & kLengthBits))
    return false;
  for (std::size_t i = 0; masked && i < frame.body.size(); ++i)
    frame.body[i] = static_cast<char>(frame.body[i] ^ frame.head[2 + extended + i % kMaskBytes]);
  return true;
}

class WebSocketProtocol final : public TapProtocol {
 public:
  Framed read(Direction direction, std::string_view data) override {
    Side& side = sides_.at(static_cast<std::size_t>(direction));
    Framed out{.begins = side.frame.head.empty() && side.first == 0};
    std::string_view rest = data;
    if (read_websocket_frame(side.frame, rest)) on_frame(side, out);
    out.taken = data.size() - rest.size();
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return !sides_[0].calls.empty(); }
  [[nodiscard]] std::size_t memory() const override {
    std::size_t bytes = 0;
    for (const Side& side : sides_) {
      bytes += side.frame.body.size() + side.payload.size() + side.packet_text.size() +
               side.calls.size() * kOpenCallBytes + (side.inflater ? kInflaterBytes : 0);
    }
    return bytes;
  }

 private:
  struct Side {
    FrameReader frame;
    std::uint64_t first = 0;  // the first byte of the message that is under way
    std::uint64_t bytes = 0;
    std::string payload;
    std::unique_ptr<MessageInflater> inflater;
    std::map<std::string, std::string> calls;  // that this side made: methods by id
    SocketIoPacket packet;                     // the latest; it may still wait for attachments
    std::string packet_text;                   // while it does
  };

  void on_frame(Side& side, Framed& out) {
    FrameReader frame = std::exchange(side.frame, {});
    const std::uint64_t opcode = frame.field(0) & kOpcodeBits;
    if (opcode >= kCloseFrame && opcode <= kPongFrame) {
      if (side.first != 0) return;  // between fragments, it waits with them
      constexpr std::array kControls{"ws.close", "ws.ping", "ws.pong"};
      MessageNames names;
      names.add(kControls.at(opcode - kCloseFrame));
      const std::uint64_t bytes = frame.bytes();
      return out.complete(std::move(names), bytes, std::move(frame.body));
    }
    if (opcode > kBinaryFrame || (opcode == 0) != (side.first != 0)) {
      out.gave_up = "a malformed WebSocket frame";
      return;
    }
    if (opcode != 0) side.first = frame.field(0);
    side.bytes += frame.bytes();
    keep_payload(side.payload, frame.body);
    if ((frame.field(0) & kFinalFragment) != 0) on_message(side, out);
  }

  void on_message(Side& side, Framed& out) {
    const std::uint64_t first = std::exchange(side.first, 0);
    std::string payload = std::exchange(side.payload, {});
    if (payload.size() >= kMaxKeptBody) out.unread = body_too_large();
    if ((first & kCompressed) != 0) {
      if (!side.inflater) side.inflater = std::make_unique<MessageInflater>();
      if (!side.inflater->undo(payload))
        out.unread = "a compressed WebSocket message that is damaged or too large";
    }
    MessageNames names;
    names.add("ws");
    const bool is_text = (first & kOpcodeBits) == kTextFrame;
    names.alias(is_text ? "ws.text" : "ws.binary");
    if (!name_socket_io(side, is_text, payload, names, out)) name_json(side, payload, names, out);
    out.complete(std::move(names), std::exchange(side.bytes, 0), std::move(payload));
  }

  // False if the message is not part of a Socket.IO event. An event takes effect with its last
  // attachment, so that message gets its names, and its text for `contains`.
  bool name_socket_io(Side& side, bool is_text, std::string& payload, MessageNames& names,
                      Framed& out) {
    SocketIoPacket& packet = side.packet;
    if (!is_text && packet.attachments > 0) {
      if (--packet.attachments == 0) payload.insert(0, std::exchange(side.packet_text, {}));
    } else if (auto read = is_text ? socket_io_packet(payload) : packed_socket_io_packet(payload)) {
      packet = std::move(*read);
      side.packet_text = packet.attachments > 0 ? payload : "";
    } else {
      return false;
    }
    if (packet.attachments > 0) return true;
    const std::string id = "/" + packet.name_space + "," + packet.ack_id;
    if (packet.is_ack) {
      if (const auto call = other_than(side).calls.extract(id)) {
        name_event(packet.name_space, call.mapped(), names);
        name_call(other_than(side), id, names);
      }
      if (!packet.event.empty()) names.alias("ws." + packet.event);  // as any other array
    } else {
      name_event(packet.name_space, packet.event, names);
      if (!packet.ack_id.empty()) remember_call(side, id, packet.event, names, out);
    }
    return true;
  }

  Side& other_than(const Side& side) { return sides_.at(&side == sides_.data() ? 1 : 0); }

  // Pairs a call of the client with its answer: see session_watch.cpp.
  void name_call(const Side& caller, const std::string& id, MessageNames& names) const {
    if (&caller == sides_.data()) names.alias("call#" + id);
  }

  void remember_call(Side& side, const std::string& id, const std::string& name,
                     MessageNames& names, Framed& out) const {
    name_call(side, id, names);
    if (side.calls.size() < kMaxOpenCalls)
      side.calls[id] = name;
    else
      out.unread = "more than " + std::to_string(kMaxOpenCalls) + " unanswered WebSocket calls";
  }

  void name_json(Side& side, std::string_view payload, MessageNames& names, Framed& out) {
    // Engine.IO puts its packet type first: 4{"type": ...}
    payload.remove_prefix(std::min(payload.size(), payload.find_first_not_of("0123456789 \t\r\n")));
    if (!payload.starts_with('{') && !payload.starts_with('[')) return;
    TopFields fields;
    nlohmann::json::sax_parse(payload, &fields);
    const auto id = fields.found.extract("id");
    const bool failed = fields.found.erase("error") > 0;
    for (const auto& [field, word] : fields.found) name_word(word, field == "method", names);
    if (!id) return;
    if (const auto method = fields.found.find("method"); method != fields.found.end())
      return remember_call(side, id.mapped(), method->second, names, out);
    const auto call = other_than(side).calls.extract(id.mapped());
    if (!call || failed) return;
    name_word(call.mapped(), true, names);
    name_call(other_than(side), id.mapped(), names);
  }

  static void name_word(const std::string& word, bool is_method, MessageNames& names) {
    if (word.starts_with('#') || word == "?") return;  // not a string
    if (is_plain_word(word)) names.add("ws." + lower_case(word));
    names.alias("ws." + word);
    if (is_method) names.alias(word);
  }

  std::array<Side, 2> sides_;  // by Direction
};

// It only ever follows an HTTP upgrade.
Recognised recognise_websocket(std::string_view /*client*/, std::string_view /*server*/) {
  return Recognised::No;
}

}  // namespace

extern const TapProtocolKind kWebSocketProtocol{"WebSocket", recognise_websocket,
                                                open_protocol<WebSocketProtocol>};

}  // namespace roulette::chaos::tap
