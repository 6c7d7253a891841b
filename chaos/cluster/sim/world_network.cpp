// What travels between processes, and when it arrives: see world_network.h.
#include "chaos/cluster/sim/world_network.h"

#include "chaos/cluster/sim/fifo.h"
#include "chaos/cluster/sim/lying_signers.h"
#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_adversaries.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"
#include "common/wire/codec.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr Duration kReconnect = milliseconds(5);
constexpr Range kLate{milliseconds(200), milliseconds(600)};  // a segment is sent again
constexpr Range kRetransmit{{}, milliseconds(200)};   // after a partition heals

// As the live hosts: a coordinator calls signers and replicas; of equals the higher number calls.
bool dials(const ProcessName& from, const ProcessName& to) {
  if (from.role == Role::Coordinator && to.role != Role::Coordinator) return true;
  return from.role == to.role && from.role != Role::Signer && from.index > to.index;
}

}  // namespace

struct Link {     // one TCP connection
  SimProcess* ends[2];  // the first one called
  ConnectionId ids[2];
  bool open[2]{true, true};  // false: that end is told or gone
  struct Item {
    Instant due;
    std::optional<wire::Message> message;  // nothing: the connection's end
  };
  struct Way {  // to that end
    Fifo<Item> under_way;
    Instant last;          // when the last one is due
    Instant silent_until;  // nothing arrives before
    bool ended = false;
  };
  Way ways[2];
};

Duration Network::hop(ProcessName from, ProcessName to) {
  Duration delay = draw(options_.hop);
  if (options_.spread > 1) {
    const auto low = std::min(from, to);
    const auto high = std::max(from, to);
    const auto pair = (static_cast<std::uint64_t>(low.role) << 24 | low.index << 16 |
                       static_cast<std::uint64_t>(high.role) << 8 | high.index);
    const std::uint64_t mixed = (pair ^ options_.seed) * 0x9e3779b97f4a7c15;
    delay = delay * static_cast<std::int64_t>(1 + (mixed >> 33) % options_.spread);
  }
  if (options_.late_per_mille > 0 && prng_.below(1000) < options_.late_per_mille) {
    delay = delay + draw(kLate);
  }
  return windows_.slowed(delay, from, to);
}

// ---- connections ----

void Network::call_peers(SimProcess& seat) {
  process_table_.each([&](SimProcess& other) {
    if (dials(seat.name, other.name)) dial_later(seat, other, {});
    if (dials(other.name, seat.name)) dial_later(other, seat, {});
  });
}

void Network::dial_later(SimProcess& from, SimProcess& to, Duration delay) {
  agenda_.after(delay + hop(from.name, to.name), [this, &from, &to] { dial(from, to); });
}

// Nothing is retried here: a boot, a resume, a lost connection and a healed partition dial again.
void Network::dial(SimProcess& from, SimProcess& to) {
  if (!from.up || !to.up || from.paused || to.paused) return;
  if (windows_.separated(from.name, to.name)) return;
  for (const auto& [id, link] : from.links) {
    if (link->ends[0] == &from && link->ends[1] == &to) return;  // it knows of no end yet
  }
  auto link = std::make_shared<Link>();
  SimProcess* ends[2] = {&from, &to};
  for (std::size_t end = 0; end < 2; ++end) {
    link->ends[end] = ends[end];
    link->ids[end] = ConnectionId(next_connection_++);
    ends[end]->links[link->ids[end]] = link;
  }
  // The acceptor may still hold an older connection of the same peer: a real one would, too.
  for (const auto& [id, other] : to.links) {
    if (other != link && other->ends[0] == &from) probes_.hit(Probe::SecondConnection);
  }
  const BootId boots[2] = {from.boot, to.boot};
  for (std::size_t end = 0; end < 2; ++end) {
    if (!link->open[end]) continue;
    const SimProcess& other = *ends[1 - end];
    processes_.when_running(*ends[end],
                            [this, end = ends[end], &other] { witness_.reconnected(*end, other); });
    processes_.step_any<signer::PeerConnected, coordinator::PeerConnected, ledger::PeerConnected>(
        *ends[end], link->ids[end], other.name, boots[1 - end]);
  }
}

void Network::send(SimProcess& from, ConnectionId connection, wire::Message&& message) {
  const auto known = from.links.find(connection);
  if (known == from.links.end()) return;
  const LinkPtr& link = known->second;
  const std::size_t to = link->ends[0] == &from ? 1 : 0;
  const SimProcess& receiver = *link->ends[to];
  if (plants_.lose && plants_.lose(from.name, receiver.name, message)) return;
  if (!link->open[to]) return;
  Duration delay = hop(from.name, receiver.name);
  if (options_.signing_cost > Duration{} && std::holds_alternative<wire::SignRequest>(message)) {
    Instant& done = busy_until_[receiver.name];
    done = std::max(done, agenda_.now() + delay) + options_.signing_cost;
    delay = done - agenda_.now();
  }
  if (from.name.role == Role::Signer && lying_signers_.any()) {
    if (lying_signers_.answers_twice(from.name, message)) put(link, to, message, delay);
    if (auto said = lying_signers_.lie(from.name, message))
      put(link, to, travel(std::move(*said)), delay);
    return;
  }
  if (from.name.role == Role::Coordinator) lying_coordinators_.see_sent(from.name, message);
  put(link, to, travel(std::move(message)), delay);
}

// Every kCodecEvery-th message goes through its bytes.
wire::Message Network::travel(wire::Message&& message) {
  if (++messages_ % kCodecEvery != 0) return std::move(message);
  ++counts_.encoded_messages;
  auto decoded = wire::decode_message(wire::encode_message(message));
  if (decoded && *decoded == message) return std::move(decoded).value();
  incidents_.push_back(std::string("the codec changed a ") + wire::message_name(message));
  return std::move(message);
}

void Network::put(const LinkPtr& link, std::size_t to, std::optional<wire::Message> message,
                  Duration delay) {
  Link::Way& way = link->ways[to];
  if (way.ended) return;
  way.ended = !message.has_value();
  way.last = std::max(way.last, agenda_.now() + delay);
  way.under_way.push_back({way.last, std::move(message)});
  if (way.under_way.size() == 1) carry(link, to, way.last);
}

void Network::carry(const LinkPtr& link, std::size_t to, Instant when) {
  agenda_.at(when, [this, link, to] { arrive(link, to); });
}

void Network::arrive(const LinkPtr& link, std::size_t to) {
  Link::Way& way = link->ways[to];
  if (!link->open[to] || way.under_way.empty()) return way.under_way.clear();
  SimProcess& receiver = *link->ends[to];
  auto held = windows_.blocked(link->ends[1 - to]->name, receiver.name);
  if (!held && way.silent_until > agenda_.now()) held = way.silent_until;
  if (held) return carry(link, to, *held + draw(kRetransmit));
  auto item = std::move(way.under_way.front());
  way.under_way.pop_front();
  if (!way.under_way.empty()) carry(link, to, way.under_way.front().due);
  if (!item.message) return lose_end(link, to);
  if (receiver.name.role == Role::Coordinator) {
    note_arrival(static_cast<SimCoordinator&>(receiver), link->ends[1 - to]->name, *item.message);
  }
  processes_
      .step_any<signer::MessageReceived, coordinator::MessageReceived, ledger::MessageReceived>(
          receiver, link->ids[to], std::move(*item.message));
}

void Network::note_arrival(SimCoordinator& receiver, ProcessName from,
                           const wire::Message& message) {
  lying_coordinators_.see_received(receiver.name, from, message);
  // A paused one hears it after what it was about to do.
  if (!receiver.paused) return witness_.heard(receiver, from, message);
  processes_.when_running(
      receiver, [this, &receiver, from, message] { witness_.heard(receiver, from, message); });
}

// That end hears of the connection's end, and its process calls again if it had called.
void Network::lose_end(const LinkPtr& link, std::size_t end) {
  if (!link->open[end]) return;
  link->open[end] = false;
  link->ways[end].under_way.clear();
  SimProcess& seat = *link->ends[end];
  seat.links.erase(link->ids[end]);
  processes_.when_running(
      seat, [this, &seat, &other = *link->ends[1 - end]] { witness_.reconnected(seat, other); });
  processes_.step_any<signer::PeerLost, coordinator::PeerLost, ledger::PeerLost>(
      seat, link->ids[end]);
  if (end == 0) dial_later(seat, *link->ends[1], kReconnect);
}

// That end closes the connection; the other one reads what was sent before, and then its end.
void Network::hang_up(SimProcess& seat, ConnectionId connection) {
  const auto known = seat.links.find(connection);
  if (known == seat.links.end()) return;
  const std::shared_ptr<Link> link = known->second;
  const std::size_t own = link->ends[0] == &seat ? 0 : 1;
  link->open[own] = false;
  link->ways[own].under_way.clear();
  seat.links.erase(known);
  if (link->open[1 - own])
    put(link, 1 - own, std::nullopt, hop(seat.name, link->ends[1 - own]->name));
}

// A reset: of what is under way to that end, a drawn prefix still arrives.
void Network::cut_short(const LinkPtr& link, std::size_t end) {
  Link::Way& way = link->ways[end];
  if (way.under_way.empty() || way.ended) return;
  way.under_way.keep(prng_.below(way.under_way.size() + 1));
}

// The process is gone. Its kernel sends what it took before, unless there was something unread:
// then it resets (RFC 1122 4.2.2.13), and unsent bytes are lost with it.
void Network::leave(SimProcess& seat) {
  for (const auto& [id, link] : std::exchange(seat.links, {})) {
    const std::size_t own = link->ends[0] == &seat ? 0 : 1;
    const bool unread = !link->ways[own].under_way.empty();
    link->open[own] = false;
    if (!link->open[1 - own]) continue;
    if (unread && prng_.below(2) == 0) cut_short(link, 1 - own);
    put(link, 1 - own, std::nullopt, hop(seat.name, link->ends[1 - own]->name));
  }
}

void Network::send_lie(SimCoordinator& liar, ProcessName to, wire::Message message,
                       Duration delay) {
  for (const auto& [id, link] : liar.links) {
    if (link->ends[1]->name != to || !link->open[1]) continue;
    return put(link, 1, travel(std::move(message)), delay);
  }
}

bool Network::cut(ProcessName from, ProcessName to) {
  const auto link = find(from, to);
  if (!link) return false;
  trace_.note(agenda_.now(), from, "cut", role_name(to.role), to.index);
  ++counts_.cut_links;
  for (std::size_t end = 0; end < 2; ++end) {
    if (!link->open[end]) continue;
    cut_short(link, end);
    put(link, end, std::nullopt, hop(from, to));
  }
  return true;
}

// `a` is told at once, as by a reset; `b` only when its own packets are answered by one.
bool Network::half_open(ProcessName a, ProcessName b, Duration down) {
  const auto link = find(a, b);
  if (!link) return false;
  const std::size_t own = link->ends[0]->name == a ? 0 : 1;
  if (!link->open[0] || !link->open[1]) return false;
  trace_.note(agenda_.now(), a, "half open", role_name(b.role), b.index);
  ++counts_.half_open;
  Link::Way& way = link->ways[1 - own];
  cut_short(link, 1 - own);
  way.silent_until = agenda_.now() + down;
  put(link, 1 - own, std::nullopt, hop(a, b));
  processes_.when_running(*link->ends[own], [this, link, own] { lose_end(link, own); });
  return true;
}

// The newest connection of the two that both still hold.
Network::LinkPtr Network::find(ProcessName a, ProcessName b) {
  SimProcess* from = process_table_.find(a);
  if (from == nullptr || a == b) return nullptr;
  std::shared_ptr<Link> found;
  for (const auto& [id, link] : from->links) {
    const bool theirs = link->ends[0]->name == b || link->ends[1]->name == b;
    if (theirs && link->open[0] && link->open[1]) found = link;
  }
  return found;
}

}  // namespace roulette::chaos::cluster::sim
