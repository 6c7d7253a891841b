// One connection through a tap: see tap_link.h.
#include "chaos/tap/tap_link.h"

#include <array>
#include <cerrno>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace roulette::system {
namespace {

constexpr std::size_t kReadBytes = 64 * 1024;

// The other side hears a reset, as it would from the real one.
void reset(int socket) {
  const linger now{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &now, sizeof now);
}

}  // namespace

TapLink::TapLink(int client, int server, TapGate& gate)
    : client_(client), server_(server), gate_(gate) {}

TapLink::~TapLink() {
  ::close(client_);
  ::close(server_);
}

std::size_t TapLink::memory(const Pipe& pipe) {
  return pipe.withheld.size() + pipe.behind.size() + pipe.out.size() +
         pipe.framer.seen().body.size();
}
std::size_t TapLink::memory() const {
  return memory(up_) + memory(down_) + asked_calls_ * kCallBytes;
}
bool TapLink::over() const {
  return lost_ || (over(up_) && over(down_));
}

short TapLink::wants(int socket) const {
  if (lost_) return 0;
  if (connecting_) return socket == server_ ? POLLOUT : 0;
  const Pipe& in = socket == client_ ? up_ : down_;
  const Pipe& out = socket == client_ ? down_ : up_;
  short events = 0;
  if (!in.ended && !in.held && in.out.size() < kMaxUnsent) events |= POLLIN;
  if (!out.dead && !out.out.empty()) events |= POLLOUT;
  return events;
}

void TapLink::ready(int socket, short events) {
  if (connecting_) return on_connected();
  Pipe& in = socket == client_ ? up_ : down_;
  Pipe& out = socket == client_ ? down_ : up_;
  if ((events & (POLLIN | POLLHUP | POLLERR)) != 0 && (wants(socket) & POLLIN) != 0)
    read(in, socket);
  if ((events & (POLLOUT | POLLERR)) != 0) write(out, socket);
  // What was read goes on at once: a tap should cost no turn of the loop.
  if (!lost_) write(in, socket == client_ ? server_ : client_);
}

void TapLink::on_connected() {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(server_, SOL_SOCKET, SO_ERROR, &error, &size);
  connecting_ = false;
  if (error == 0) return;
  reset(client_);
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
  if (blind_.empty() && !gate_.has_room()) go_blind("more data at once than a tap keeps in memory");
  while (!data.empty()) {
    if (pipe.held) {
      pipe.behind.append(data);
      return;
    }
    if (!blind_.empty()) {
      gate_.unread(blind_);  // a connection may be older than the run that holds the tap
      pipe.out.append(data);
      return;
    }
    if (pipe.framer.between()) begin(pipe);
    // Line by line until the body begins, so that a head can go on alone.
    const std::size_t line_end = pipe.framer.in_body() ? data.npos : data.find('\n');
    const std::size_t taken =
        pipe.framer.feed(line_end == data.npos ? data : data.substr(0, line_end + 1));
    if (pipe.withholds)
      withhold(pipe, data.substr(0, taken));
    else
      pipe.out.append(data.substr(0, taken));
    data.remove_prefix(taken);
    if (pipe.framer.lost())
      go_blind(pipe.framer.why_lost());
    else if (pipe.framer.complete())
      &pipe == &up_ ? on_request(pipe) : on_answer(pipe);
  }
}

void TapLink::begin(Pipe& pipe) {
  const bool answer = &pipe == &down_;
  let_go(pipe);  // an empty line
  pipe.withholds = gate_.waits_for(answer);
  pipe.head_sent = false;
  if (answer) pipe.framer.answers_head(!asked_.empty() && asked_.front().head);
}

void TapLink::withhold(Pipe& pipe, std::string_view data) {
  pipe.withheld.append(data);
  if (pipe.withheld.size() > kMaxWithheld) {
    gate_.unread("a message of more than " + std::to_string(kMaxWithheld >> 20) + " MiB");
    return let_go(pipe);
  }
  // Both may wait for the other side: a client of another protocol, and one that expects
  // "100 Continue" before it sends its body.
  const bool expects = pipe.framer.seen().waits && pipe.framer.in_body() && !pipe.head_sent;
  if (!expects && !(&pipe == &up_ && pipe.framer.in_first_line())) return;
  pipe.head_sent = expects;
  pipe.out += std::exchange(pipe.withheld, {});
}

void TapLink::on_request(Pipe& pipe) {
  const HttpSeen seen = pipe.framer.take();
  Asked asked{request_of(seen), seen.verb == "HEAD"};
  if (!asked.request.unread.empty()) gate_.unread(asked.request.unread);
  TapMessage message;
  message.method = asked.request.methods_text();
  message.bytes = static_cast<std::int64_t>(seen.bytes);
  const std::vector<std::string> methods = asked.request.methods();
  if (std::exchange(answered_early_, false)) {
    let_go(pipe);  // it was refused already, so it is no point
  } else {
    asked_calls_ += asked.request.calls.size();
    asked_.push_back(std::move(asked));
  }
  judge(pipe, std::move(message), methods);
  if (asked_.size() > kMaxPipelined)
    go_blind("more than " + std::to_string(kMaxPipelined) + " pipelined requests");
}

void TapLink::on_answer(Pipe& pipe) {
  const HttpSeen seen = pipe.framer.take();
  if (seen.status < 200) return let_go(pipe);  // the answer itself follows
  if (asked_.empty()) {
    // A server may refuse a request before its end, and close an idle connection with a 408.
    if (seen.status < 300) return go_blind("an answer before the end of its request");
    answered_early_ = !up_.framer.in_first_line();
    return let_go(pipe);
  }
  const RpcRequest request = std::move(asked_.front().request);
  asked_.pop_front();
  asked_calls_ -= request.calls.size();
  RpcAnswer answer = answer_of(request, seen);
  if (!answer.unread.empty()) gate_.unread(answer.unread);
  TapMessage message;
  message.answer = true;
  message.method = request.methods_text();
  message.status = seen.status;
  message.bytes = static_cast<std::int64_t>(seen.bytes);
  message.txid = std::move(answer.txid);
  judge(pipe, std::move(message), answer.done);
}

void TapLink::judge(Pipe& pipe, TapMessage message, const std::vector<std::string>& done) {
  message.fate = "passed";
  if (pipe.withholds && gate_.holds(*this, message, done)) {
    pipe.held = true;
    return;
  }
  gate_.passed(message);
  let_go(pipe);
}

void TapLink::let_go(Pipe& pipe) {
  pipe.out += std::exchange(pipe.withheld, {});
  pipe.withholds = false;
}

void TapLink::go_blind(std::string why) {
  blind_ = std::move(why);
  gate_.unread(blind_);
  for (Pipe* pipe : {&up_, &down_}) {
    if (!pipe->held) let_go(*pipe);
    static_cast<void>(pipe->framer.take());  // nobody reads on
  }
  asked_.clear();
  asked_calls_ = 0;
}

void TapLink::on_end(Pipe& pipe) {
  pipe.ended = true;
  if (pipe.held) return;
  pipe.framer.end();
  if (blind_.empty() && &pipe == &down_ && pipe.framer.complete()) on_answer(pipe);
  if (!pipe.held) let_go(pipe);
}

void TapLink::release(bool answer) {
  Pipe& pipe = answer ? down_ : up_;
  if (!pipe.held) return;
  pipe.held = false;
  let_go(pipe);
  const std::string behind = std::exchange(pipe.behind, {});
  take(pipe, behind);
  write(pipe, answer ? client_ : server_);
}

// Also where something that it sent before was not read yet.
bool TapLink::client_hung_up() const {
  pollfd closed{client_, POLLRDHUP, 0};
  return ::poll(&closed, 1, 0) == 1;
}

void TapLink::lose() {
  lost_ = true;
  ::shutdown(client_, SHUT_RDWR);
  ::shutdown(server_, SHUT_RDWR);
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
