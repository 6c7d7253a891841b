// One connection through a tap: see tap_link.h.
#include "chaos/tap/tap_link.h"

#include <array>
#include <cerrno>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

#include "common/base/assert.h"

namespace roulette::system {
namespace {

constexpr std::size_t kReadBytes = 64 * 1024;
constexpr std::int64_t kHalfOpenUs = 60 * 1'000'000;  // one side is done, the other says nothing
constexpr std::int64_t kHalfOpenAskingUs = 900 * 1'000'000;  // and has a request to answer

// The other side hears a reset, as it would from the real one.
void reset(int socket) {
  const linger now{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &now, sizeof now);
}

}  // namespace

TapLink::TapLink(int client, int server, TapGate& gate, std::span<const TapProtocolKind> protocols)
    : client_(client), server_(server), gate_(gate), untried_(protocols) {}

std::size_t TapLink::memory() const {
  std::size_t bytes = protocol_ ? protocol_->memory() : 0;
  for (const Pipe* pipe : {&up_, &down_})
    bytes += pipe->withheld.size() + pipe->behind.size() + pipe->out.size();
  return bytes;
}

bool TapLink::over() const {
  return lost_ || (over(up_) && over(down_));
}

bool TapLink::can_be_closed(std::int64_t now_us) {
  const bool held = up_.held || down_.held;
  if (held || !(over(up_) || over(down_)))
    half_closed_since_us_.reset();
  else if (!half_closed_since_us_)
    half_closed_since_us_ = now_us;
  const bool asking = protocol_ && protocol_->awaits_answer();
  const std::int64_t waited_us = now_us - half_closed_since_us_.value_or(now_us);
  return !held && (over() || waited_us > (asking ? kHalfOpenAskingUs : kHalfOpenUs));
}

short TapLink::wants(int socket) const {
  if (lost_) return 0;
  if (connecting_) return socket == server() ? POLLOUT : 0;
  const Pipe& in = socket == client() ? up_ : down_;
  const Pipe& out = socket == client() ? down_ : up_;
  short events = 0;
  if (!in.ended && !in.held && in.out.size() < kMaxUnsent) events |= POLLIN;
  if (!out.dead && !out.out.empty()) events |= POLLOUT;
  return events;
}

void TapLink::ready(int socket, short events) {
  if (connecting_) return on_connected();
  Pipe& in = socket == client() ? up_ : down_;
  Pipe& out = socket == client() ? down_ : up_;
  if ((events & (POLLIN | POLLHUP | POLLERR)) != 0 && (wants(socket) & POLLIN) != 0)
    read(in, socket);
  if ((events & (POLLOUT | POLLERR)) != 0) write(out, socket);
  // What was read goes on at once: a tap should cost no turn of the loop.
  if (!lost_) write(in, socket == client() ? server() : client());
}

void TapLink::on_connected() {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(server(), SOL_SOCKET, SO_ERROR, &error, &size);
  connecting_ = false;
  if (error == 0) return;
  reset(client());
  lost_ = true;
}

void TapLink::read(Pipe& pipe, int from) {
  static thread_local std::array<char, kReadBytes> buffer;
  const ssize_t got = ::recv(from, buffer.data(), buffer.size(), 0);
  if (got > 0) return take(pipe, {buffer.data(), static_cast<std::size_t>(got)});
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  on_end(pipe);
}

void TapLink::take(Pipe& pipe, std::string_view data) {
  if ((protocol_ || !untried_.empty()) && !gate_.has_room()) {
    untried_ = {};
    give_up("more data at once than a tap keeps in memory");
  }
  while (!data.empty() && !pipe.held) {
    for (; !protocol_ && !untried_.empty(); untried_ = untried_.subspan(1))
      protocol_ = untried_.front().open(direction_of(pipe), data);
    if (!protocol_) {
      gate_.unread(why_unread_);  // a connection may be older than the run that holds the tap
      pipe.out.append(data);
      return;
    }
    Framed framed = protocol_->read(direction_of(pipe), data);
    ROULETTE_ASSERT(framed.taken > 0 || !framed.gave_up.empty() || framed.successor);
    if (framed.begins) {
      let_go(pipe);  // bytes between messages
      pipe.withholds = gate_.waits_for(&pipe == &down_);
    }
    withhold(pipe, data.substr(0, framed.taken));
    data.remove_prefix(framed.taken);
    act_on(pipe, std::move(framed));
  }
  pipe.behind.append(data);
}

void TapLink::withhold(Pipe& pipe, std::string_view data) {
  (pipe.withholds ? pipe.withheld : pipe.out).append(data);
  if (pipe.withheld.size() <= kMaxWithheld) return;
  gate_.unread("a message of more than " + std::to_string(kMaxWithheld >> 20) + " MiB");
  let_go(pipe);
}

void TapLink::act_on(Pipe& pipe, Framed framed) {
  if (framed.urgent) pipe.out += std::exchange(pipe.withheld, {});
  if (!framed.unread.empty()) gate_.unread(framed.unread);
  if (std::optional<TapMessage>& message = framed.message) {
    message->answer = &pipe == &down_;
    message->fate = "passed";
    pipe.held = pipe.withholds && gate_.holds(*this, *message, framed.points);
    if (!pipe.held) {
      gate_.passed(*message);
      let_go(pipe);
    }
  }
  if (!framed.gave_up.empty()) give_up(std::move(framed.gave_up));
  if (framed.successor) change_protocol(std::move(framed.successor));
}

void TapLink::let_go(Pipe& pipe) {
  pipe.out += std::exchange(pipe.withheld, {});
  pipe.withholds = false;
}

void TapLink::change_protocol(std::unique_ptr<TapProtocol> next) {
  protocol_ = std::move(next);
  for (Pipe* pipe : {&up_, &down_}) {
    if (!pipe->held) let_go(*pipe);
  }
}

void TapLink::give_up(std::string why) {
  why_unread_ = std::move(why);
  gate_.unread(why_unread_);
  change_protocol(nullptr);
}

void TapLink::on_end(Pipe& pipe) {
  pipe.ended = true;
  if (protocol_ && !pipe.held) act_on(pipe, protocol_->end(direction_of(pipe)));
  if (!pipe.held) let_go(pipe);
}

void TapLink::release(bool answer) {
  Pipe& pipe = answer ? down_ : up_;
  if (!pipe.held) return;
  pipe.held = false;
  let_go(pipe);
  const std::string behind = std::exchange(pipe.behind, {});
  take(pipe, behind);
  write(pipe, answer ? client() : server());
}

// Also where something that it sent before was not read yet.
bool TapLink::client_hung_up() const {
  pollfd closed{client(), POLLRDHUP, 0};
  return ::poll(&closed, 1, 0) == 1;
}

void TapLink::lose(bool answer) {
  (answer ? down_ : up_).held = false;
  lost_ = true;
  ::shutdown(client(), SHUT_RDWR);
  ::shutdown(server(), SHUT_RDWR);
}

void TapLink::write(Pipe& pipe, int to) {
  if (pipe.dead) pipe.out.clear();
  std::size_t sent = 0;
  while (sent < pipe.out.size()) {
    const ssize_t n = ::send(to, pipe.out.data() + sent, pipe.out.size() - sent, MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno != EAGAIN) {
      pipe.dead = true;
      pipe.out.clear();
      return;
    }
    if (n < 0) break;
    sent += static_cast<std::size_t>(n);
  }
  pipe.out.erase(0, sent);
  if (!pipe.out.empty() || !pipe.ended || pipe.held || pipe.shut || pipe.dead) return;
  ::shutdown(to, SHUT_WR);
  pipe.shut = true;
}

}  // namespace roulette::system
