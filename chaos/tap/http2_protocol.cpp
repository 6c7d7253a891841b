// HTTP/2 without TLS in a tap (RFC 9113), and gRPC on top of it. Each gRPC message is a point of
// its method. Other requests have the points of HTTP/1.x (rpc_message.h).
//
// Invariant: only the frame that completes a message is withheld. Withholding more would exhaust
// the sender's flow-control window, and the message would never end.
#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <nghttp2/nghttp2.h>

#include "chaos/base/text/words.h"
#include "chaos/tap/frame_reader.h"
#include "chaos/tap/rpc_message.h"
#include "chaos/tap/tap_protocol.h"
#include "common/base/assert.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::string_view kPreface = NGHTTP2_CLIENT_MAGIC;
constexpr std::size_t kFrameHead = 9, kGrpcHead = 5, kPriorityBytes = 5, kPromisedIdBytes = 4;
constexpr std::uint64_t kStreamIdBits = 0x7fffffff;
constexpr std::size_t kMaxStreams = 4096, kStreamBytes = 1024, kMaxHeaderValue = 64;
constexpr std::size_t kMaxHeaderTable = 1024 * 1024;  // whatever the peers agree on, up to this
constexpr const char* kMalformedFrame = "a malformed HTTP/2 frame";

struct Headers {
  std::string method, path, status, content_type, content_length, coding, grpc_status;

  // One byte of a block can stand for a field of 64 KiB, so only the start of a value is kept.
  void note(std::string_view name, std::string_view value) {
    if (name == ":path") path = path_of(value.substr(0, kMaxRouteBytes + 1));
    value = value.substr(0, kMaxHeaderValue);
    if (name == ":method") method = value;
    if (name == ":status") status = value;
    if (name == "content-type") content_type = value;
    if (name == "content-length") content_length = value;
    if (name == "content-encoding" || name == "grpc-encoding") coding = value;
    if (name == "grpc-status") grpc_status = value;
  }
};

class HeaderDecoder {
 public:
  HeaderDecoder() {
    const bool made = nghttp2_hd_inflate_new(&inflater_) == 0 &&
                      nghttp2_hd_inflate_change_table_size(inflater_, kMaxHeaderTable) == 0;
    ROULETTE_ASSERT(made);
  }
  ~HeaderDecoder() { nghttp2_hd_inflate_del(inflater_); }
  HeaderDecoder(const HeaderDecoder&) = delete;
  HeaderDecoder& operator=(const HeaderDecoder&) = delete;

  std::optional<Headers> decode(std::string_view block) {
    Headers headers;
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
      nghttp2_nv field{};
      const auto taken = nghttp2_hd_inflate_hd2(inflater_, &field, &flags,
                                                reinterpret_cast<const std::uint8_t*>(block.data()),
                                                block.size(), 1);
      if (taken < 0) return std::nullopt;
      block.remove_prefix(static_cast<std::size_t>(taken));
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0)
        headers.note({reinterpret_cast<const char*>(field.name), field.namelen},
                     {reinterpret_cast<const char*>(field.value), field.valuelen});
    }
    nghttp2_hd_inflate_end_headers(inflater_);
    return headers;
  }
  [[nodiscard]] std::size_t memory() const {
    return nghttp2_hd_inflate_get_dynamic_table_size(inflater_);
  }

 private:
  nghttp2_hd_inflater* inflater_ = nullptr;
};

// "/package.Service/Method"
MessageNames grpc_names(const std::string& path) {
  MessageNames names;
  const std::size_t slash = path.rfind('/');
  if (slash == std::string::npos || slash == 0 || path.size() > kMaxRouteBytes) {
    names.add("grpc");
    return names;
  }
  const std::string service = path.substr(1, slash - 1), method = path.substr(slash + 1);
  const std::string short_service = service.substr(service.rfind('.') + 1);
  // A path of gRPC comes from the service's definition, and holds no id.
  const bool plain = is_word_of(service + method, "._") && path.size() <= kMaxRpcMethodBytes;
  names.add(plain ? service + "/" + method : "grpc");
  for (const std::string& prefix : {service, short_service}) {
    names.alias(prefix + "/" + method);
    names.alias(prefix + "." + method);
  }
  names.alias(method);
  names.alias("grpc");
  names.alias("POST " + path);
  return names;
}

// A frame's body without its padding and the fields before its content; nothing if it is too short.
std::optional<std::string_view> frame_content(const FrameReader& frame) {
  const std::uint64_t type = frame.field(3), flags = frame.field(4);
  const std::string_view body = frame.body;
  if (type == NGHTTP2_CONTINUATION) return body;
  const bool padded = (flags & NGHTTP2_FLAG_PADDED) != 0;
  std::size_t before = padded ? 1 : 0;
  if (type == NGHTTP2_HEADERS && (flags & NGHTTP2_FLAG_PRIORITY) != 0) before += kPriorityBytes;
  if (type == NGHTTP2_PUSH_PROMISE) before += kPromisedIdBytes;
  const std::size_t after = padded ? network_number(body.substr(0, 1)) : 0;
  if (before + after > body.size()) return std::nullopt;
  return body.substr(before, body.size() - before - after);
}

// One direction of a stream.
struct Half {
  Headers headers;
  FrameReader message;  // the gRPC message under way, or the body
  std::uint64_t bytes = 0;
  bool complete = false;  // gRPC: it has had a message
};

struct Stream {
  Half request, response;
  std::optional<RpcRequest> asked;  // once the request is complete; never for gRPC

  [[nodiscard]] bool is_grpc() const {
    return request.headers.content_type.starts_with("application/grpc");
  }
  [[nodiscard]] std::size_t memory() const {
    return kStreamBytes + request.headers.path.size() + request.message.body.size() +
           response.message.body.size() + (asked ? asked->calls.size() * kCallBytes : 0);
  }

  void on_grpc_data(Half& half, std::string_view data, Framed& out) const {
    std::string payload;
    std::uint64_t bytes = 0;
    while (half.message.read_head(data, kGrpcHead) &&
           half.message.read_body(data, half.message.field(1, 4))) {
      FrameReader message = std::exchange(half.message, {});
      bytes += message.bytes();
      if (message.truncated())
        out.unread = body_too_large();
      else if (message.field(0) != 0)
        out.unread = undo_coding(half.headers.coding, message.body);
      keep_payload(payload, message.body);
      half.complete = true;
    }
    if (bytes > 0) out.complete(grpc_names(request.headers.path), bytes, std::move(payload));
  }

  static HttpSeen take_message(Half& half) {
    half.complete = true;
    HttpSeen seen;
    seen.verb = half.headers.method;
    seen.target = half.headers.path;
    const std::string& status = half.headers.status;
    std::from_chars(status.data(), status.data() + status.size(), seen.status);
    seen.bytes = half.bytes;
    if (half.message.truncated()) seen.unread = body_too_large();
    seen.body = std::exchange(half.message, {}).body;
    if (seen.unread.empty() && !seen.body.empty() && !half.headers.coding.empty())
      seen.unread = undo_coding(half.headers.coding, seen.body);
    return seen;
  }

  // After a frame of a stream that is not gRPC. A peer may act before an empty last frame.
  void on_progress(Half& half, bool ended, Framed& out) {
    ended = ended || half.headers.content_length == std::to_string(half.message.body_bytes);
    if (half.complete) return;
    if (&half == &request) {
      if (ended) asked = frame_request(take_message(half), out);
    } else if (asked && (ended || !asked->rpc)) {  // the status alone tells the client the outcome
      frame_answer(*asked, take_message(half), out);
    }
  }

  void on_data(Half& half, std::string_view data, bool ended, Framed& out) {
    if (is_grpc()) return on_grpc_data(half, data, out);
    if (!half.complete) half.message.read_body(data, half.message.body_bytes + data.size());
    on_progress(half, ended, out);
  }

  void on_headers(Half& half, const Headers& headers, bool ended, Framed& out) {
    if (headers.status.starts_with('1')) return;  // the answer itself follows
    if (half.headers.method.empty() && half.headers.status.empty()) half.headers = headers;
    if (!is_grpc()) return on_progress(half, ended, out);
    if (&half == &response && headers.grpc_status == "0" && !half.complete)
      out.complete(grpc_names(request.headers.path), half.bytes, "");
  }
};

class Http2Protocol final : public TapProtocol {
 public:
  Framed read(Direction direction, std::string_view data) override {
    const bool request = direction == Direction::ToServer;
    if (request && preface_left_ > 0) {
      const std::size_t taken = std::min(preface_left_, data.size());
      preface_left_ -= taken;
      return {.taken = taken, .urgent = true};
    }
    Side& side = request ? client_ : server_;
    Framed out{.begins = side.frame.head.empty() && !side.block_start};
    std::string_view rest = data;
    if (side.frame.read_head(rest, kFrameHead) &&
        side.frame.read_body(rest, side.frame.field(0, 3))) {
      on_frame(side, std::exchange(side.frame, {}), out);
      out.urgent = !out.message && !side.block_start;
    }
    out.taken = data.size() - rest.size();
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return !streams_.empty(); }
  [[nodiscard]] std::size_t memory() const override {
    std::size_t bytes = 0;
    for (const Side* side : {&client_, &server_})
      bytes += side->frame.body.size() + side->block.size() + side->decoder.memory();
    for (const auto& [id, stream] : streams_) bytes += stream.memory();
    return bytes;
  }

 private:
  struct Side {
    FrameReader frame;
    HeaderDecoder decoder;
    std::optional<FrameReader> block_start;  // of the header block that is under way
    std::string block;
  };
  static std::uint64_t stream_id(const FrameReader& frame) {
    return frame.field(5, 4) & kStreamIdBits;
  }

  void on_frame(Side& side, const FrameReader& frame, Framed& out) {
    const std::uint64_t type = frame.field(3);
    if (type == NGHTTP2_RST_STREAM) streams_.erase(stream_id(frame));
    const bool starts_block = type == NGHTTP2_HEADERS || type == NGHTTP2_PUSH_PROMISE;
    const bool continues = type == NGHTTP2_CONTINUATION;
    if (!starts_block && !continues && type != NGHTTP2_DATA && !side.block_start) return;
    const std::optional<std::string_view> content = frame_content(frame);
    if (!content || continues != side.block_start.has_value()) {
      out.gave_up = kMalformedFrame;
      return;
    }
    if (type == NGHTTP2_DATA) return on_stream(side, frame, nullptr, *content, out);
    if (starts_block) side.block_start = FrameReader{frame.head, "", 0};
    side.block.append(*content);
    if (side.block.size() > kMaxHead)
      out.gave_up = "HTTP headers of more than " + std::to_string(kMaxHead >> 10) + " KiB";
    else if ((frame.field(4) & NGHTTP2_FLAG_END_HEADERS) != 0)
      on_block(side, out);
  }

  void on_block(Side& side, Framed& out) {
    const FrameReader start = std::exchange(side.block_start, {}).value_or(FrameReader{});
    const std::string block = std::exchange(side.block, {});
    const std::optional<Headers> headers = side.decoder.decode(block);
    if (!headers) {
      out.gave_up = "HTTP/2 headers that cannot be decoded";
      return;
    }
    if (start.field(3) != NGHTTP2_HEADERS) return;
    if (&side == &client_ && !headers->method.empty()) streams_.try_emplace(stream_id(start));
    if (streams_.size() > kMaxStreams)
      out.gave_up = "more than " + std::to_string(kMaxStreams) + " open HTTP/2 streams";
    on_stream(side, start, &*headers, block, out);
  }

  // `content` is the encoded block if there are `headers`, and data otherwise.
  void on_stream(const Side& side, const FrameReader& frame, const Headers* headers,
                 std::string_view content, Framed& out) {
    const auto found = streams_.find(stream_id(frame));
    if (found == streams_.end()) return;  // reset, pushed or answered already
    Stream& stream = found->second;
    Half& half = &side == &client_ ? stream.request : stream.response;
    const bool ended = (frame.field(4) & NGHTTP2_FLAG_END_STREAM) != 0;
    half.bytes += kFrameHead + content.size();
    if (headers != nullptr)
      stream.on_headers(half, *headers, ended, out);
    else
      stream.on_data(half, content, ended, out);
    if (out.message && stream.is_grpc())  // see session_watch.cpp
      out.names.alias("call#" + std::to_string(found->first));
    if (ended && &side == &server_) streams_.erase(found);
  }

  std::size_t preface_left_ = kPreface.size();
  Side client_, server_;
  std::map<std::uint64_t, Stream> streams_;
};

// The server may send its SETTINGS before it has the preface (3.4).
Recognised recognise_http2(std::string_view client, std::string_view /*server*/) {
  return recognise_prefix(client, kPreface);
}

}  // namespace

extern const TapProtocolKind kHttp2Protocol{"HTTP/2", recognise_http2,
                                            open_protocol<Http2Protocol>};

}  // namespace roulette::chaos::tap
