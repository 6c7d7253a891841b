// One connection through a tap: see tap_link.h.
#include "chaos/tap/tap_link.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

#include "chaos/tap/frame_reader.h"
#include "chaos/tap/tap_sockets.h"
#include "common/base/assert.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kReadBytes = 64 * 1024;
constexpr std::size_t kMaxUnrecognised = 4096;        // then no protocol reads the connection
constexpr std::int64_t kHalfOpenUs = 60 * 1'000'000;  // one side is done, the other says nothing
constexpr std::int64_t kHalfOpenAskingUs = 900 * 1'000'000;  // and has a request to answer

// The other side hears a reset, as it would from the real one.
void reset(int socket) {
  const linger now{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &now, sizeof now);
}

}  // namespace

TapLink::TapLink(int client, int server, TapGate& gate, std::span<const TapProtocolKind> protocols)
    : client_(client),
      server_(server),
      gate_(gate),
      up_(gate.network(), false),
      down_(gate.network(), true),
      untried_(protocols) {}

std::size_t TapLink::memory() const {
  std::size_t bytes = protocol_ ? protocol_->memory() : 0;
  for (const Pipe* pipe : {&up_, &down_}) {
    bytes += pipe->withheld.size() + pipe->after_held.size() + pipe->held_payload.size() +
             pipe->out.size() + (pipe->burst ? pipe->burst->bytes.size() : 0);
  }
  return bytes;
}

bool TapLink::over() const {
  return lost_ || (over(up_) && over(down_));
}

bool TapLink::can_be_closed(std::int64_t now_us) {
  const bool held = up_.held || down_.held || silent_for_.has_value();
  if (held || up_.wire.keeps_back() || down_.wire.keeps_back() || !(over(up_) || over(down_)))
    half_closed_since_us_.reset();
  else if (!half_closed_since_us_)
    half_closed_since_us_ = now_us;
  const bool asking = protocol_ && protocol_->awaits_answer();
  const std::int64_t waited_us = now_us - half_closed_since_us_.value_or(now_us);
  return !held && (over() || waited_us > (asking ? kHalfOpenAskingUs : kHalfOpenUs));
}

bool TapLink::is_read(const Pipe& pipe) {
  return !pipe.ended && !blocked(pipe) && pipe.out.size() < kMaxUnsent;
}

short TapLink::wants(int socket) const {
  if (lost_) return 0;
  if (connecting_) return socket == server() ? POLLOUT : 0;
  const Pipe& in = socket == client() ? up_ : down_;
  const Pipe& out = socket == client() ? down_ : up_;
  short events = 0;
  if (is_read(in)) events |= POLLIN;
  if (!out.dead && out.wire.wants_to_write(out.out.size())) events |= POLLOUT;
  return events;
}

void TapLink::ready(int socket, short events) {
  if (lost_) return;
  if (connecting_) return on_connected();
  Pipe& in = socket == client() ? up_ : down_;
  Pipe& out = socket == client() ? down_ : up_;
  if ((events & (POLLIN | POLLHUP | POLLERR)) != 0 && (wants(socket) & POLLIN) != 0)
    read(in, socket);
  if ((events & (POLLOUT | POLLERR)) != 0) write(out, socket);
  // What was read goes on at once: a tap should cost no turn of the loop.
  if (!lost_) write(in, socket == client() ? server() : client());
}

// While its source is not read, a pause cannot be seen.
std::optional<std::int64_t> TapLink::burst_end_us(const Pipe& pipe) {
  if (!pipe.burst || !is_read(pipe)) return std::nullopt;
  return std::min(pipe.burst->last_us + kBurstPauseUs, pipe.burst->began_us + kMaxBurstUs);
}

std::optional<std::int64_t> TapLink::deadline_us() const {
  std::optional<std::int64_t> first;
  for (const auto& due : {burst_end_us(up_), burst_end_us(down_), up_.waits_until_us,
                          up_.wire.deadline_us(), down_.wire.deadline_us()}) {
    if (due && !lost_) first = std::min(first.value_or(*due), *due);
  }
  return first;
}

void TapLink::tick(std::int64_t now_us) {
  if (lost_) return;
  for (Pipe* pipe : {&up_, &down_}) {
    if (const auto due = pipe->wire.deadline_us(); due && *due <= now_us)
      write(*pipe, pipe == &down_ ? client() : server());
    if (const auto due = burst_end_us(*pipe); !due || now_us < *due) continue;
    end_burst(*pipe);
    if (pipe == &down_ && up_.waits_until_us) up_.waits_until_us = now_us;  // the reply is over
  }
  if (!up_.waits_until_us || now_us < *up_.waits_until_us) return;
  up_.waits_until_us.reset();
  resume(up_);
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
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (got <= 0) return on_end(pipe);
  if (closing_) return;  // a close with unread bytes would be a reset, and lose the last answer
  const std::string_view data(buffer.data(), static_cast<std::size_t>(got));
  end_burst(&pipe == &up_ ? down_ : up_);
  const bool keeps_bytes =
      protocol_ || !untried_.empty() || (pipe.burst && !pipe.burst->bytes.empty());
  if (keeps_bytes && !gate_.has_room()) {
    give_up("more data at once than a tap keeps in memory");
    end_burst(pipe);
  }
  if (!untried_.empty()) choose_protocol(pipe, data);
  add_to_burst(pipe, data);
}

void TapLink::choose_protocol(Pipe& pipe, std::string_view data) {
  pipe.first.append(data);
  Recognised found = Recognised::No;
  while (!untried_.empty() &&
         (found = untried_.front().recognise(up_.first, down_.first)) == Recognised::No)
    untried_ = untried_.subspan(1);
  if (found == Recognised::NotYet && pipe.first.size() <= kMaxUnrecognised) return;
  if (found == Recognised::Yes) protocol_ = untried_.front().open();
  untried_ = {};
  catch_up(down_);
  catch_up(up_);
}

// The protocol reads what passed before it was known.
void TapLink::catch_up(Pipe& pipe) {
  std::string().swap(pipe.first);
  const std::string unparsed = std::exchange(pipe.unparsed, {});
  for (std::string_view data = unparsed; protocol_ && !data.empty();) {
    Framed framed = protocol_->read(direction_of(pipe), data);
    data.remove_prefix(framed.taken);
    pipe.withholds = !framed.message && gate_.waits_for(&pipe == &down_);
    act_on(pipe, std::move(framed));
  }
}

void TapLink::add_to_burst(Pipe& pipe, std::string_view data) {
  const std::int64_t now_us = runtime::monotonic_us();
  const bool begins = !pipe.burst;
  Burst& burst = begins ? pipe.burst.emplace(Burst{}) : *pipe.burst;
  if (begins) {
    ++pipe.bursts;
    burst.began_us = now_us;
    burst.message.answer = &pipe == &down_;
    burst.message.fate = "passed";
    burst.withheld = !pipe.held && gate_.waits_for_whole_burst(burst.message.answer, !protocol_) &&
                     gate_.has_room();
    if (protocol_) protocol_->burst_begins(direction_of(pipe));
    // It can be held only at its beginning, so only its first read is searched.
    if (FollowedOperations* followed = protocol_ ? nullptr : gate_.followed())
      calls_.describe(burst.message, burst_names(pipe, burst), data, *followed);
  }
  burst.last_us = now_us;
  burst.message.bytes += std::ssize(data);
  if (burst.withheld || !gate_.own_points().empty()) burst.bytes.append(data);
  if (!burst.withheld) {
    if (begins && !pipe.held) offer_burst(pipe, burst, burst_names(pipe, burst));
    take(pipe, data);
  }
  if (burst.message.bytes >= static_cast<std::int64_t>(kMaxKeptBody)) end_burst(pipe);
}

// Where a protocol reads the connection, a burst is recorded only if a point matches it.
MessageNames TapLink::burst_names(const Pipe& pipe, const Burst& burst) const {
  MessageNames names{std::vector<std::string>(2, "tcp"), burst.message.method};
  names.points.back().append(".").append(std::to_string(pipe.bursts));
  if (!protocol_) list_name(names.recorded, "tcp");
  return names;
}

void TapLink::offer_burst(Pipe& pipe, Burst& burst, MessageNames names) {
  burst.message.method = std::move(names.recorded);
  pipe.held = pipe.held_as_burst = burst.was_held = gate_.holds(*this, burst.message, names.points);
}

void TapLink::end_burst(Pipe& pipe) {
  if (!pipe.burst) return;
  const bool nameless =
      protocol_ && pipe.burst->message.method.empty() && gate_.own_points().empty();
  if (nameless && !pipe.burst->withheld) return pipe.burst.reset();
  Burst burst = std::move(*pipe.burst);
  pipe.burst.reset();
  MessageNames names = burst_names(pipe, burst);
  add_own_names(gate_.own_points(), burst.bytes, burst.message.bytes, !protocol_, names);
  burst.message.method = names.recorded;
  burst.message.at_us = burst.began_us;
  gate_.seen(*this, burst.message, names);
  if (burst.withheld) offer_burst(pipe, burst, std::move(names));
  if (!burst.was_held && !burst.message.method.empty()) gate_.passed(burst.message);
  if (burst.withheld) take(pipe, burst.bytes);
}

void TapLink::take(Pipe& pipe, std::string_view data) {
  while (!data.empty() && !blocked(pipe)) {
    if (!protocol_) {
      if (untried_.empty())
        gate_.unread(why_unread_);  // a connection may be older than the run that holds the tap
      else
        pipe.unparsed.append(data);
      pipe.out.append(data);
      return;
    }
    Framed framed = protocol_->read(direction_of(pipe), data);
    ROULETTE_ASSERT(framed.taken > 0 || !framed.gave_up.empty() || framed.successor);
    if (framed.begins) {
      let_go(pipe);  // bytes between messages
      pipe.withholds = framed.possible_names.empty()
                           ? gate_.waits_for(&pipe == &down_)
                           : gate_.waits_for_one_of(&pipe == &down_, framed.possible_names);
    }
    pipe.withholds = pipe.withholds || (replacing_ && &pipe == &down_);
    withhold(pipe, data.substr(0, framed.taken));
    data.remove_prefix(framed.taken);
    act_on(pipe, std::move(framed), data);
  }
  pipe.after_held.append(data);
}

void TapLink::withhold(Pipe& pipe, std::string_view data) {
  (pipe.withholds ? pipe.withheld : pipe.out).append(data);
  if (pipe.withheld.size() <= kMaxWithheld) return;
  gate_.unread("a message of more than " + std::to_string(kMaxWithheld >> 20) + " MiB");
  let_go(pipe);
}

void TapLink::act_on(Pipe& pipe, Framed&& framed, std::string_view behind) {
  if (framed.replacement) replace_answer(*framed.replacement);
  if (framed.urgent) pipe.out += std::exchange(pipe.withheld, {});
  if (!framed.unread.empty()) gate_.unread(framed.unread);
  if (std::optional<record::TapMessage>& message = framed.message) {
    message->answer = &pipe == &down_;
    if (FollowedOperations* followed = gate_.followed())
      calls_.describe(*message, framed.names, framed.payload, *followed);
    if (SessionWatch* sessions = gate_.sessions())
      sessions->describe(*message, framed.names, framed.payload, unanswered_,
                         protocol_->awaits_answer());
    // A failed answer has no built-in point, and so none of the file's own.
    add_own_names(gate_.own_points(), framed.payload, message->bytes, !framed.names.points.empty(),
                  framed.names);
    message->fate = "passed";
    message->failed = message->answer && framed.names.points.empty();
    message->at_us = runtime::monotonic_us();
    const bool is_intact = std::ssize(pipe.withheld) == message->bytes;
    if (!message->failed && (pipe.withholds ? is_intact : gate_.observes())) {
      for (const TapError error : errors_for(pipe, behind))
        message->errors.push_back(record::tap_error_name(error));
    }
    gate_.seen(*this, *message, framed.names);
    message->method = std::move(framed.names.recorded);
    pipe.held = pipe.withholds && gate_.holds(*this, *message, framed.names.points);
    if (pipe.held && !message->errors.empty()) pipe.held_payload = std::move(framed.payload);
    if (!pipe.held) {
      gate_.passed(*message);
      let_go(pipe);
    }
  }
  if (framed.awaits_reply && &pipe == &up_ && !pipe.held && gate_.waits_for(true))
    pipe.waits_until_us = runtime::monotonic_us() + kMaxReplyWaitUs;
  if (!framed.gave_up.empty()) give_up(std::move(framed.gave_up));
  if (framed.successor) change_protocol(std::move(framed.successor));
}

// The protocol does not know what waits in the other direction.
std::vector<TapError> TapLink::errors_for(const Pipe& pipe, std::string_view behind) const {
  const auto* answers = dynamic_cast<const ErrorAnswers*>(protocol_.get());
  const Pipe& other = &pipe == &up_ ? down_ : up_;
  if (answers == nullptr || lost_ || replacing_ || down_.dead || (&pipe == &up_ && down_.ended) ||
      blocked(other) || (other.burst && other.burst->withheld))
    return {};
  return answers->errors(direction_of(pipe), behind);
}

std::string TapLink::answer_with(bool answer, const std::string& error) {
  Pipe& pipe = answer ? down_ : up_;
  const std::vector<TapError> errors = errors_for(pipe, pipe.after_held);
  const auto wanted = std::ranges::find(errors, error, record::tap_error_name);
  if (!pipe.held || pipe.held_as_burst || wanted == errors.end()) return "";
  const ErrorAnswer made = dynamic_cast<ErrorAnswers&>(*protocol_)
                               .answer_with(*wanted, direction_of(pipe), pipe.held_payload);
  pipe.withheld.resize(made.kept_bytes);
  pipe.withheld += made.substitute;
  pipe.after_held.clear();
  replacing_ = !made.substitute.empty();
  if (!replacing_) close_after(made.last_answer);
  release(answer);
  return made.name;
}

void TapLink::replace_answer(const Replacement& replacement) {
  if (down_.withheld.size() < replacement.replaced_bytes) return abort_replacing();
  down_.withheld.resize(down_.withheld.size() - replacement.replaced_bytes);
  down_.withheld += replacement.error;
  replacing_ = false;
}

// The client would take the answer to the substitute for that to its own request.
void TapLink::abort_replacing() {
  if (!std::exchange(replacing_, false)) return;
  gate_.interfered("a connection was reset, because its error answer could not be delivered");
  abort();
}

void TapLink::close_after(const std::string& last_answer) {
  closing_ = up_.dead = down_.ended = true;
  up_.out.clear();
  up_.wire.clear();
  ::shutdown(server(), SHUT_RDWR);
  down_.out += last_answer;
  write(down_, client());
}

void TapLink::let_go(Pipe& pipe) {
  if (!pipe.held_payload.empty()) std::string().swap(pipe.held_payload);
  if (!pipe.withheld.empty()) pipe.out += std::exchange(pipe.withheld, {});
  pipe.withholds = false;
}

void TapLink::change_protocol(std::unique_ptr<TapProtocol> next) {
  abort_replacing();
  protocol_ = std::move(next);
  for (Pipe* pipe : {&up_, &down_}) {
    if (!pipe->held || pipe->held_as_burst) let_go(*pipe);
  }
}

void TapLink::give_up(std::string why) {
  untried_ = {};
  why_unread_ = std::move(why);
  gate_.unread(why_unread_);
  change_protocol(nullptr);
}

void TapLink::on_end(Pipe& pipe) {
  end_burst(pipe);
  if (blocked(pipe)) return;  // its end is read again later
  pipe.ended = true;
  if (&pipe == &down_) abort_replacing();
  if (protocol_) act_on(pipe, protocol_->end(direction_of(pipe)));
  if (!pipe.held) let_go(pipe);
}

void TapLink::release(bool answer) {
  Pipe& pipe = answer ? down_ : up_;
  if (!std::exchange(pipe.held, false) || lost_) return;
  if (!std::exchange(pipe.held_as_burst, false)) let_go(pipe);
  resume(pipe);
}

void TapLink::resume(Pipe& pipe) {
  const std::string behind = std::exchange(pipe.after_held, {});
  take(pipe, behind);
  write(pipe, &pipe == &down_ ? client() : server());
}

// Also where something that it sent before was not read yet.
bool TapLink::client_hung_up() const {
  pollfd closed{client(), POLLRDHUP, 0};
  return ::poll(&closed, 1, 0) == 1;
}

bool TapLink::server_hung_up() const {
  pollfd closed{server(), POLLRDHUP, 0};
  return ::poll(&closed, 1, 0) == 1;
}

void TapLink::lose(bool answer) {
  (answer ? down_ : up_).held = false;
  lost_ = true;
  if (silent_for_) return;
  ::shutdown(client(), SHUT_RDWR);
  ::shutdown(server(), SHUT_RDWR);
}

void TapLink::abort() {
  lost_ = true;
  silent_for_.reset();
  abort_connection(client());
  abort_connection(server());
}

void TapLink::write(Pipe& pipe, int to) {
  if (lost_) return;
  if (pipe.dead) pipe.out.clear();
  const std::size_t due = pipe.wire.writable(pipe.out.size(), runtime::monotonic_us());
  std::size_t sent = 0;
  while (sent < due) {
    const ssize_t n = ::send(to, pipe.out.data() + sent, due - sent, MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno != EAGAIN) {
      pipe.dead = true;
      pipe.out.clear();
      pipe.wire.clear();
      return;
    }
    if (n < 0) break;
    sent += static_cast<std::size_t>(n);
  }
  pipe.out.erase(0, sent);
  pipe.wire.written(sent);
  if (pipe.wire.is_blocked() || silent_for_) return;  // the end of the stream waits, too
  if (!pipe.out.empty() || !pipe.ended || pipe.held || pipe.shut || pipe.dead) return;
  ::shutdown(to, SHUT_WR);
  pipe.shut = true;
}

}  // namespace roulette::chaos::tap
