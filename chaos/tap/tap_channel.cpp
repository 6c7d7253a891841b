// The channel to a tap on this machine: see tap_channel.h.
#include "chaos/tap/tap_channel.h"

#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include <sys/socket.h>

#include "chaos/tap/running_taps.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxReportBytes = 2 * 1024 * 1024;  // of one line, with its transactions

class LocalTapChannel final : public TapChannel {
 public:
  LocalTapChannel(runtime::EventLoop& loop, std::string control, runtime::Descriptor socket)
      : loop_(loop), control_(std::move(control)), socket_(std::move(socket)) {}
  ~LocalTapChannel() override {
    watch_.reset();
    ::shutdown(socket_.get(), SHUT_RDWR);
  }

  void listen(Listener listener) override {
    listener_ = std::move(listener);
    watch_.emplace(loop_, socket_.get(), [this] { on_readable(); });
  }
  bool send(const json& order) override { return write_line(order); }
  // One short send on a Unix socket is never interleaved with another.
  void renew_from_thread() const override { write_line({{"do", "lease"}}); }

  // On a connection of its own, so that the lines of the holder's connection stay in order.
  Status begin_fault(const json& order) override {
    const Result<json> reply = ask_tap(control_, order);
    if (!reply) return reply.error();
    if (reply->value("told", "") == "begun") return {};
    return Error{ErrorKind::Refused, reply->value("why", "it refused the fault")};
  }

 private:
  bool write_line(const json& order) const {
    const std::string line = order.dump() + "\n";
    return ::send(socket_.get(), line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT) ==
           static_cast<ssize_t>(line.size());
  }

  // The listener may destroy this object.
  void on_readable() {
    const Listener listener = listener_;
    std::array<char, 64 * 1024> buffer{};
    const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got > 0) in_.append(buffer.data(), static_cast<std::size_t>(got));
    const std::string lines = in_.substr(0, in_.rfind('\n') + 1);
    in_.erase(0, lines.size());
    if (got <= 0 || in_.size() > kMaxReportBytes) {
      watch_.reset();
      return listener.on_end(got <= 0 ? "its process has ended"
                                      : "it sent a control message that is too long");
    }
    for (std::size_t from = 0, end; (end = lines.find('\n', from)) != std::string::npos;
         from = end + 1)
      listener.on_line(json::parse(lines.substr(from, end - from), nullptr, false));
  }

  runtime::EventLoop& loop_;
  std::string control_, in_;
  runtime::Descriptor socket_;
  Listener listener_;
  std::optional<runtime::ReadWatch> watch_;
};

}  // namespace

Result<std::unique_ptr<TapChannel>> local_tap_channel(runtime::EventLoop& loop,
                                                      const std::string& control) {
  Result<runtime::Descriptor> socket = connect_tap(control);
  if (!socket) return socket.error();
  return std::unique_ptr<TapChannel>(
      std::make_unique<LocalTapChannel>(loop, control, std::move(socket).value()));
}

}  // namespace roulette::chaos::tap
