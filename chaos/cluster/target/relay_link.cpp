// See relay_link.h.
#include "chaos/cluster/target/relay_link.h"

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <utility>

#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "common/runtime/clock.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::size_t kRelayReadBytes = 64 << 10;
constexpr std::size_t kMostRelayedBytes = 4
                                          << 20;  // queued in one direction; then the sender waits
// Finds an end that gave up during a partition. The probes outlast the longest fault.
constexpr int kRelayProbeEveryS = 5;
constexpr int kRelayProbes = 127;

void tune_relayed_socket(int socket) {
  const auto set = [socket](int level, int name, int value) {
    (void)::setsockopt(socket, level, name, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kRelayProbeEveryS);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kRelayProbeEveryS);
  set(IPPROTO_TCP, TCP_KEEPCNT, kRelayProbes);
  set(SOL_SOCKET, SO_DETACH_FILTER, 0);  // an accepted socket inherits that of its listener
}

std::optional<std::uint32_t> dropped_packets(int socket) {
  std::array<std::uint32_t, SK_MEMINFO_VARS> metrics{};
  socklen_t size = sizeof metrics;
  if (::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, metrics.data(), &size) != 0) return std::nullopt;
  return metrics[SK_MEMINFO_DROPS];
}

bool drop_all_packets(int socket) {
  sock_filter accept_nothing{BPF_RET | BPF_K, 0, 0, 0};
  const sock_fprog program{1, &accept_nothing};
  return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

}  // namespace

void RelayTally::add_held(Duration held) {
  ++count;
  least = std::min(held, least.value_or(held));
}

bool RelayFault::applies(const std::string& from, const std::string& to) const {
  const auto is_victim = [this](const std::string& name) {
    return std::ranges::count(plan.victims, name) > 0;
  };
  const auto is_peer = [&](const std::string& name) {
    return !is_victim(name) && (plan.peers.empty() || std::ranges::count(plan.peers, name) > 0);
  };
  return (plan.action != fault::NetworkAction::Inbound && is_victim(from) && is_peer(to)) ||
         (plan.action != fault::NetworkAction::Outbound && is_peer(from) && is_victim(to));
}

bool RelayFault::loses_packets() const {
  return plan.action == fault::NetworkAction::Partition ||
         plan.action == fault::NetworkAction::Outbound ||
         plan.action == fault::NetworkAction::Inbound;
}

void PacketLoss::follow(int socket, const RelayFaults& faults) {
  RelayFaults next;
  std::ranges::copy_if(faults, std::back_inserter(next),
                       [](const auto& fault) { return fault->loses_packets(); });
  if (socket < 0 || (next.empty() && losing_.empty())) return;
  const std::optional<std::uint32_t> drops = dropped_packets(socket);
  for (const auto& fault : losing_) fault->met.count += drops.value_or(drops_) - drops_;
  drops_ = drops.value_or(drops_);
  losing_ = std::move(next);
  if (losing_.empty()) {
    const int unused = 0;
    (void)::setsockopt(socket, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused);
  } else if (!drops || !drop_all_packets(socket)) {
    for (const auto& fault : losing_) fault->filter_refused = true;
  }
}

void close_with_reset(runtime::Descriptor& socket) {
  const linger at_once{1, 0};
  if (socket) (void)::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  socket = runtime::Descriptor();
}

// A server learns of a connection with the third packet of the handshake.
RelayLink::RelayLink(runtime::Descriptor accepted, const sockaddr_in& server,
                     std::array<End, 2> ends, Duration round_trip, Instant now)
    : server_(server), one_way_{round_trip.us / 2}, connect_at_(now + one_way_ * 3) {
  tune_relayed_socket(accepted.get());
  sides_[0].socket = std::move(accepted);
  sides_[0].end = std::move(ends[0]);
  sides_[1].end = std::move(ends[1]);
}

void RelayLink::follow(const RelayFaults& faults) {
  if (is_closed()) return;
  for (const std::size_t side : {0U, 1U}) {
    Side& own = sides_[side];
    own.faults.clear();
    for (const auto& fault : faults)
      if (fault->applies(own.end.name, sides_[1 - side].end.name)) own.faults.push_back(fault);
    own.loss.follow(own.socket.get(), own.faults);
  }
  if (is_cut(0) || is_cut(1)) return;  // a reset does not cross a cut either
  bool reset = false;
  for (const auto& fault : sides_[0].faults) {
    if (fault->plan.action != fault::NetworkAction::Reset) continue;
    ++fault->met.count;
    reset = true;
  }
  if (reset) close_both(true);
}

bool RelayLink::is_cut(std::size_t side) const {
  return std::ranges::any_of(sides_[side].faults, [](const auto& fault) {
    return fault->loses_packets() || fault->plan.action == fault::NetworkAction::BlackHole;
  });
}

pollfd RelayLink::wanted(std::size_t side) const {
  const Side& own = sides_[side];
  const bool connecting = side == 1 && stage_ == Stage::Connecting;
  const bool reads = !connecting && !own.ended && own.queued_bytes < kMostRelayedBytes;
  const bool writes = connecting || sides_[1 - side].receiver_full;
  const auto events = static_cast<short>((reads ? POLLIN : 0) | (writes ? POLLOUT : 0));
  return {events == 0 ? -1 : own.socket.get(), events, 0};
}

void RelayLink::on_ready(std::size_t side, experiment::Prng& jitter) {
  if (!sides_[side].socket) return;
  sides_[1 - side].receiver_full = false;
  if (side == 0 || stage_ != Stage::Connecting) return read_from(side, jitter);
  int failure = 0;
  socklen_t size = sizeof failure;
  (void)::getsockopt(sides_[1].socket.get(), SOL_SOCKET, SO_ERROR, &failure, &size);
  stage_ = Stage::Open;
  if (failure != 0) return refuse(Instant{runtime::monotonic_us()});
  sides_[1].loss.follow(sides_[1].socket.get(), sides_[1].faults);
}

void RelayLink::connect_to_server() {
  runtime::Descriptor& socket = sides_[1].socket;
  socket = runtime::Descriptor(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  tune_relayed_socket(socket.get());
  stage_ = Stage::Connecting;
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&server_), sizeof server_) != 0 &&
      errno != EINPROGRESS)
    refuse(connect_at_);
}

// The client is connected already, so a server that is down appears as a reset.
void RelayLink::refuse(Instant now) {
  stage_ = Stage::Open;
  sides_[1].socket = runtime::Descriptor();
  sides_[1].ended = true;
  sides_[1].queue.push_back({"", true, now, now + one_way_, {}});
}

void RelayLink::read_from(std::size_t side, experiment::Prng& jitter) {
  Side& own = sides_[side];
  if (own.ended || own.queued_bytes >= kMostRelayedBytes) return;
  std::array<char, kRelayReadBytes> buffer;
  const ssize_t got = ::recv(own.socket.get(), buffer.data(), buffer.size(), 0);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  const Instant now{runtime::monotonic_us()};
  const std::size_t size = got > 0 ? static_cast<std::size_t>(got) : 0;
  Chunk chunk{std::string(buffer.data(), size), got < 0, now, now + one_way_, {}};
  for (const auto& fault : own.faults) {
    const fault::NetworkFault& plan = fault->plan;
    if (plan.action == fault::NetworkAction::Delay) {
      chunk.due =
          chunk.due + plan.delay + Duration{jitter.between(-plan.jitter.us, plan.jitter.us)};
      chunk.delayed_by.push_back(fault);
    } else if (plan.action != fault::NetworkAction::Reset && size > 0) {
      ++fault->met.count;
    }
  }
  own.ended = size == 0;
  own.queued_bytes += size;
  own.queue.push_back(std::move(chunk));
}

std::optional<Instant> RelayLink::advance(Instant now) {
  if (is_closed()) return std::nullopt;
  if (stage_ == Stage::Waiting) {
    const auto loses = [](const auto& fault) { return fault->loses_packets(); };
    if (std::ranges::any_of(sides_[0].faults, loses) ||
        std::ranges::any_of(sides_[1].faults, loses))
      return std::nullopt;
    if (now < connect_at_) return connect_at_;
    connect_to_server();
  }
  const bool idle = sides_[0].queue.empty() && sides_[1].queue.empty();
  if (stage_ != Stage::Open || idle) return std::nullopt;
  const std::optional<Instant> out = deliver(0, now), back = deliver(1, now);
  if (std::ranges::all_of(sides_, [](const Side& one) { return one.ended && one.queue.empty(); }))
    close_both(false);
  return out && back ? std::min(out, back) : std::max(out, back);
}

std::optional<Instant> RelayLink::deliver(std::size_t side, Instant now) {
  Side& own = sides_[side];
  while (!is_closed() && !own.queue.empty() && !own.receiver_full && !is_cut(side)) {
    if (own.queue.front().due > now) return own.queue.front().due;
    if (!write_first(side)) continue;
    const Chunk& chunk = own.queue.front();
    const Duration held = now - chunk.read;
    if (own.end.sent != nullptr) own.end.sent->add_held(held);
    for (const auto& fault : chunk.delayed_by) fault->met.add_held(held - one_way_);
    own.queued_bytes -= chunk.bytes.size();
    own.written = 0;
    own.queue.pop_front();
  }
  return std::nullopt;
}

// True if all of it has left.
bool RelayLink::write_first(std::size_t side) {
  Side& own = sides_[side];
  const Chunk& chunk = own.queue.front();
  const int receiver = sides_[1 - side].socket.get();
  if (chunk.reset) {
    close_both(true);
    return false;
  }
  if (chunk.bytes.empty()) {
    (void)::shutdown(receiver, SHUT_WR);
    return true;
  }
  const ssize_t sent = ::send(receiver, chunk.bytes.data() + own.written,
                              chunk.bytes.size() - own.written, MSG_NOSIGNAL);
  if (sent >= 0) {
    own.written += static_cast<std::size_t>(sent);
  } else if (errno == EAGAIN) {
    own.receiver_full = true;
  } else if (errno != EINTR) {  // the receiver is gone; the other direction reports that
    own.ended = true;
    own.queue.clear();
    return false;
  }
  return own.written == chunk.bytes.size();
}

void RelayLink::close_both(bool reset) {
  for (Side& side : sides_) {
    side.loss.follow(side.socket.get(), {});
    if (reset) close_with_reset(side.socket);
    side.socket = runtime::Descriptor();
  }
}

}  // namespace roulette::chaos::cluster
