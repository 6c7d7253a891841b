// NATS in a tap. A published message is a request, and a delivered message is an answer. Each is
// named after its subject. The other operations are not points.
//
// Invariant: no credential, inbox or token that may be an id is part of a recorded name.
#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "chaos/base/text/words.h"
#include "chaos/tap/frame_reader.h"
#include "chaos/tap/tap_protocol.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxNatsLine = 1024 * 1024;  // INFO lists the servers of a cluster
constexpr std::string_view kNatsLineEnd = "\r\n";
constexpr char kTlsHandshakeRecord = 0x16;

// PUB subject [reply] size          HPUB subject [reply] header-size size
// MSG subject sid [reply] size      HMSG subject sid [reply] header-size size
struct NatsMessage {
  MessageNames names;
  std::uint64_t header_bytes = 0, bytes = 0;  // `bytes` includes the headers
};

bool read_nats_size(const std::string& word, std::uint64_t& out) {
  std::uint32_t size = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), size);
  out = size;
  return error == std::errc() && end == word.data() + word.size();
}

// Nothing if the line is malformed.
std::optional<NatsMessage> read_nats_message(const std::vector<std::string>& words) {
  const std::string operation = lower_case(words.front());
  const bool has_headers = operation.starts_with('h');
  const std::size_t reply = operation.ends_with("msg") ? 3 : 2;
  const std::size_t least = reply + (has_headers ? 2 : 1);
  NatsMessage out;
  if ((words.size() != least && words.size() != least + 1) ||
      !read_nats_size(words.back(), out.bytes) ||
      (has_headers && !read_nats_size(words[words.size() - 2], out.header_bytes)) ||
      out.header_bytes > out.bytes)
    return std::nullopt;
  out.names.add(recorded_subject(words[1]));
  out.names.alias(words[1]);
  if (words.size() > least) out.names.alias(words[reply]);
  out.names.alias("nats");
  return out;
}

class NatsProtocol final : public TapProtocol {
 public:
  Framed read(Direction direction, std::string_view data) override {
    const bool request = direction == Direction::ToServer;
    if (request && !std::exchange(client_spoke_, true) && data[0] == kTlsHandshakeRecord)
      return {.successor = kTlsProtocol.open()};
    Side& side = sides_.at(request ? 0 : 1);
    Framed out{.begins = side.frame.head.empty()};
    std::string_view rest = data;
    if (!side.message) read_line(side, request, rest, out);
    if (side.message && side.frame.read_body(rest, side.message->bytes + kNatsLineEnd.size()))
      finish(side, out);
    out.taken = data.size() - rest.size();
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return false; }
  [[nodiscard]] std::size_t memory() const override {
    std::size_t out = 0;
    for (const Side& side : sides_) out += 2 * side.frame.head.size() + side.frame.body.size();
    return out;
  }

 private:
  struct Side {
    FrameReader frame;                   // its head is the control line
    std::optional<NatsMessage> message;  // whose payload is being read
  };

  static void read_line(Side& side, bool request, std::string_view& data, Framed& out) {
    std::string& line = side.frame.head;
    const std::size_t size = std::min(data.find('\n'), data.size() - 1) + 1;
    line.append(data.substr(0, size));
    data.remove_prefix(size);
    if (line.size() > kMaxNatsLine) out.gave_up = "a NATS control line of more than 1 MiB";
    if (!out.gave_up.empty() || !line.ends_with('\n')) return;
    std::ranges::replace_if(
        line, [](char c) { return c == '\t' || c == '\r' || c == '\n'; }, ' ');
    std::vector<std::string> words = split_at(line, ' ');
    std::erase(words, "");
    const std::string operation = words.empty() ? "" : lower_case(words.front());
    const std::string plain = request ? "pub" : "msg";
    if (operation == plain || operation == "h" + plain) {
      side.message = read_nats_message(words);
      if (!side.message) out.gave_up = "a malformed NATS message";
    } else if (operation == "rmsg" || operation == "lmsg") {
      out.gave_up = "NATS between servers";
    } else {
      out.urgent = true;
      side = {};
    }
  }

  static void finish(Side& side, Framed& out) {
    Side done = std::exchange(side, {});
    NatsMessage message = std::move(done.message).value_or(NatsMessage{});
    std::string& body = done.frame.body;
    if (done.frame.truncated()) {
      out.unread = body_too_large();
    } else if (!body.ends_with(kNatsLineEnd)) {
      out.gave_up = "a malformed NATS message";
      return;
    }
    const std::size_t begin = std::min<std::size_t>(message.header_bytes, body.size());
    out.complete(std::move(message.names), done.frame.bytes(),
                 body.substr(begin, message.bytes - begin));
  }

  std::array<Side, 2> sides_;
  bool client_spoke_ = false;
};

// The server sends INFO first, but a client need not wait for it.
Recognised recognise_nats(std::string_view client, std::string_view server) {
  return server.empty() ? recognise_prefix(client, "CONNECT {")
                        : recognise_prefix(server, "INFO {");
}

}  // namespace

extern const TapProtocolKind kNatsProtocol{"NATS", recognise_nats, open_protocol<NatsProtocol>};

}  // namespace roulette::chaos::tap
