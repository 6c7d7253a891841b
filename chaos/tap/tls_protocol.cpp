// TLS in a tap, without decryption (RFC 8446, 5.1; RFC 5246, 6.2). The first record of each run of
// handshake records is the point `tls.handshake`, and that of application data is `tls.data`.
//
// TLS 1.3 disguises the end of the handshake as application data. In doubt a record counts as
// handshake: a fault then waits on, whereas it would test nothing at a session ticket.
#include <array>
#include <string>
#include <utility>

#include "chaos/tap/frame_reader.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kRecordHead = 5;
constexpr std::uint64_t kChangeCipherSpec = 20, kHandshakeRecord = 22, kApplicationData = 23,
                        kHeartbeat = 24;
constexpr std::uint64_t kEncryptedAlertBytes = 19;  // 2, the content type and a tag of 16
constexpr std::size_t kSessionIdAt = 38;            // in a ServerHello
constexpr int kMaxClientFlight = 3;                 // Certificate, CertificateVerify, Finished

// A header of 4, SHA-256 or SHA-384, the content type and a tag of 16. Java pads with 16 more.
bool has_size_of_finished(std::uint64_t bytes) {
  return bytes == 53 || bytes == 69 || bytes == 85;
}

// The cipher suites of TLS 1.3 are 0x13XX (B.4).
bool selects_tls13(const std::string& server_hello) {
  if (server_hello.size() <= kSessionIdAt) return false;
  const std::size_t suite = kSessionIdAt + 1 + network_number(server_hello.substr(kSessionIdAt, 1));
  return suite < server_hello.size() && server_hello[suite] == '\x13';
}

class TlsProtocol final : public TapProtocol {
 public:
  Framed read(Direction direction, std::string_view data) override {
    FrameReader& record = side(direction).record;
    Framed out{.begins = record.head.empty()};
    std::string_view rest = data;
    if (record.read_head(rest, kRecordHead)) {
      if (record.field(0) < kChangeCipherSpec || record.field(0) > kHeartbeat ||
          record.field(1) != 3)
        out.gave_up = "a malformed TLS record";
      else if (record.read_body(rest, record.field(3, 2)))
        on_record(direction, std::exchange(record, {}), out);
    }
    out.taken = data.size() - rest.size();
    return out;
  }

  void burst_begins(Direction direction) override { side(direction).run = Content::Other; }
  [[nodiscard]] bool awaits_answer() const override { return asked_; }
  [[nodiscard]] std::size_t memory() const override {
    return sides_[0].record.body.size() + sides_[1].record.body.size();
  }

 private:
  enum class Content : std::uint8_t { Other, Handshake, Data };
  struct Side {
    FrameReader record;
    Content run = Content::Other;  // of the records since the last pause or change of direction
    std::uint64_t data_runs = 0;
  };
  Side& side(Direction direction) { return sides_.at(static_cast<std::size_t>(direction)); }

  void on_record(Direction direction, const FrameReader& record, Framed& out) {
    const bool client = direction == Direction::ToServer;
    if (!client && !std::exchange(server_spoke_, true)) tls13_ = selects_tls13(record.body);
    const Content content = content_of(client, record, out);
    if (content == Content::Data) asked_ = client;
    Side& own = side(direction);
    out.urgent = content == Content::Other || content == std::exchange(own.run, content);
    if (out.urgent) return;
    sides_.at(client ? 1 : 0).run = Content::Other;
    MessageNames names;
    names.add(content == Content::Data ? "tls.data" : "tls.handshake");
    if (content == Content::Data) names.alias("tls.data." + std::to_string(++own.data_runs));
    out.complete(std::move(names), record.bytes(), "");
  }

  Content content_of(bool client, const FrameReader& record, Framed& out) {
    if (record.field(0) == kHandshakeRecord) return Content::Handshake;
    if (record.field(0) != kApplicationData) return Content::Other;
    if (!server_spoke_) return Content::Handshake;  // early data
    if (!tls13_) return Content::Data;
    // Two bytes of data, such as "OK", look the same. A close must not count as an answer.
    if (record.body_bytes == kEncryptedAlertBytes) return Content::Other;
    if (!client) {
      // A pause does not end the client's flight: it may be signing its CertificateVerify.
      client_finished_ = client_finished_ || client_flight_ > 0;
      return sides_[0].data_runs > 0 ? Content::Data : Content::Handshake;
    }
    if (client_finished_) return Content::Data;
    client_finished_ =
        ++client_flight_ == kMaxClientFlight || has_size_of_finished(record.body_bytes);
    out.awaits_reply = client_finished_;  // session tickets (4.6.1)
    return Content::Handshake;
  }

  std::array<Side, 2> sides_;  // by Direction
  int client_flight_ = 0;      // its encrypted handshake records
  bool server_spoke_ = false, tls13_ = false, client_finished_ = false;
  bool asked_ = false;  // the latest data came from the client
};

Recognised recognise_tls(std::string_view client, std::string_view server) {
  return server.empty() ? recognise_prefix(client, "\x16\x03") : Recognised::No;
}

}  // namespace

extern const TapProtocolKind kTlsProtocol{"TLS", recognise_tls, open_protocol<TlsProtocol>};

}  // namespace roulette::chaos::tap
