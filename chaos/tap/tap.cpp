// The tap's loop, its lease and its control channel: see tap.h.
#include "chaos/tap/tap.h"

#include <algorithm>
#include <cerrno>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/base/process/held_process.h"
#include "chaos/record/undelivered_request.h"
#include "chaos/tap/link_watch.h"
#include "chaos/tap/record_budget.h"
#include "chaos/tap/tap_address.h"
#include "chaos/tap/tap_link.h"
#include "chaos/tap/tap_network.h"
#include "chaos/tap/tap_sockets.h"
#include "common/base/bytes.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::tap {
namespace {

using runtime::Descriptor;
using runtime::monotonic_us;

constexpr std::size_t kMaxOrderBytes = 8192;               // a line of the holder's
constexpr std::size_t kMaxUnsentBytes = 16 * 1024 * 1024;  // for a holder that does not read

struct Point {
  std::int64_t id = 0;
  std::string method;
  bool answer = false;
  std::int64_t occurrence = 1, passes = 0;  // see kHolderCounts
  TapLink* holds = nullptr;
  record::TapMessage message = {};         // that it holds
  std::vector<std::int64_t> matches = {};  // the points for whose count it holds it
  std::int64_t own_since_us = 0;           // see TapHolder::arm()
};

// Whoever speaks on the control channel.
struct Speaker {
  Descriptor socket;
  std::string in, out;
};

}  // namespace

struct Tap::State final : TapGate {
  TapPlace place;
  std::vector<SocketAddress> to;
  std::vector<Descriptor> listeners;
  Descriptor control;
  std::size_t most_links = room_for_links();
  std::set<std::string> warned, reported;  // limits: to its user, and to the present holder
  TapNetwork faults;
  std::list<TapLink> links;
  std::size_t memory = 0;  // of all links when the turn began, plus their growth since then
  std::vector<Descriptor> cut_off;       // clients that connected during a partition or an outage
  std::map<std::int64_t, bool> outages;  // machines without power, and whether each has the server
  std::list<Speaker> speakers;
  Speaker* holder = nullptr;
  std::int64_t lease_until = 0, last_extra_point = 0;
  std::string lease_key;  // lets the holder begin a network fault on another connection
  std::vector<Point> points;
  std::vector<experiment::OwnPoint> own;  // of the holder's file
  RecordBudget budget;
  std::optional<LinkWatch> observed;  // if the holder has asked for it
  FollowedOperations operations;
  std::optional<SessionWatch> session_watch;  // likewise
  std::vector<HeldProcess> paused;            // or about to be
  bool stopped = false;

  ~State() override {
    let_go_on();
    links.clear();
    listeners.clear();  // first: who sees the control socket go may listen on the same port
    if (control) ::unlink(place.control.c_str());
  }

  // ---- TapGate
  bool waits_for(bool answer) override {
    return any_waiting(answer, [&](const Point& point) {
      const experiment::OwnPoint* defined = own_point(point);
      return !experiment::names_burst(defined != nullptr ? defined->of : point.method);
    });
  }
  bool waits_for_one_of(bool answer, std::span<const std::string> names) override {
    return any_waiting(answer, [&](const Point& point) {
      const experiment::OwnPoint* defined = own_point(point);
      if (defined == nullptr) return any_name_matches(point.method, names);
      return defined->of.empty() || any_name_matches(defined->of, names);
    });
  }
  bool waits_for_whole_burst(bool answer, bool unread) override {
    return any_waiting(answer, [&](const Point& point) {
      const experiment::OwnPoint* defined = own_point(point);
      return defined != nullptr &&
             (defined->of.empty() ? unread : experiment::names_burst(defined->of));
    });
  }
  std::span<const experiment::OwnPoint> own_points() override { return own; }
  TapNetwork* network() override { return &faults; }
  FollowedOperations* followed() override {
    return operations.newest() == 0 ? nullptr : &operations;
  }
  SessionWatch* sessions() override { return session_watch ? &*session_watch : nullptr; }
  bool observes() override { return observed.has_value(); }
  bool has_room() override { return memory < kMaxTapMemory; }
  bool holds(TapLink& link, record::TapMessage& message,
             const std::vector<std::string>& names) override {
    bool leased = false;  // the clock is read once, and only for a message that matches
    Point* hit = nullptr;
    std::vector<std::int64_t> matches;
    for (Point& point : points) {
      const bool counts = point.answer == message.answer && point.holds == nullptr &&
                          message.operation_us >= point.own_since_us &&
                          any_name_matches(point.method, names);
      if (counts && !leased && lapsed()) return false;  // nobody would say when it goes on
      leased = leased || counts;
      // The judges look for the name as the experiment file has it.
      if (counts) list_name(message.method, point.method);
      if (point.occurrence == kHolderCounts) {
        if (counts) matches.push_back(point.id);
        continue;
      }
      // A message can be held once: who would hold it too waits for the next one.
      if (!counts || (hit != nullptr && point.passes + 1 >= point.occurrence)) continue;
      if (++point.passes >= point.occurrence) hit = &point;
    }
    if (hit == nullptr && !matches.empty()) {
      hit = &points.emplace_back(Point{--last_extra_point, "", message.answer});
      hit->matches = std::move(matches);
    }
    if (hit == nullptr) return false;
    hit->holds = &link;
    hit->message = message;
    hit->message.fate = "held";
    report_message("hit", hit->message, hit);
    return true;
  }
  void passed(const record::TapMessage& message) override {
    if (holder == nullptr) return;
    if (budget.admits(message, monotonic_us())) return report_message("message", message, nullptr);
    if (reported.insert("sampled").second) say(*holder, {{"told", "sampled"}});
  }
  void seen(const TapLink& link, const record::TapMessage& message,
            const MessageNames& names) override {
    if (!observed) return;
    const json line = observed->seen(link, message, names, operations.newest());
    if (!line.is_null()) say(*holder, line);
  }
  void unread(const std::string& what) override {
    report("unread", what, "passed unread, so it has only raw TCP points: " + what);
  }

  template <class Test>
  [[nodiscard]] bool any_waiting(bool answer, const Test& test) const {
    const auto waits = [&](const Point& point) {
      return point.answer == answer && point.holds == nullptr && test(point);
    };
    return std::ranges::any_of(points, waits) && !lapsed();
  }
  [[nodiscard]] const experiment::OwnPoint* own_point(const Point& point) const {
    if (own.empty()) return nullptr;
    const auto found =
        std::ranges::find(own, lower_case(point.method), &experiment::OwnPoint::name);
    return found == own.end() ? nullptr : &*found;
  }

  void report(const char* kind, const std::string& what, const std::string& warning) {
    if (warned.insert(what).second && place.warn) place.warn(warning);
    if (holder != nullptr && reported.insert(what).second)
      say(*holder, {{"told", kind}, {"what", what}});
  }
  void interfered(const std::string& what) override { report("interfered", what, what); }

  void report_message(const char* what, const record::TapMessage& message, const Point* of) {
    if (holder == nullptr) return;
    json line{{"told", what},
              {"t_us", monotonic_us()},
              {"method", message.method},
              {"answer", message.answer},
              {"status", message.status},
              {"bytes", message.bytes},
              {"txid", message.txid},
              {"fate", message.fate}};
    if (!message.transactions.empty()) line["transactions"] = message.transactions;
    if (message.transactions_omitted) line["transactions_omitted"] = true;
    if (message.failed) line["failed"] = true;
    if (message.access != record::Access::Unknown)
      line["access"] = std::string(record::access_name(message.access));
    if (message.operation_us != 0) line["operation_us"] = message.operation_us;
    if (!message.error.empty()) line["error"] = message.error;
    if (!message.ids.empty()) line["ids"] = message.ids;
    if (!message.nonce.empty()) line["nonce"] = message.nonce;
    if (of != nullptr) {
      if (!message.errors.empty()) line["errors"] = message.errors;
      line["point"] = of->id;
      line["route"] = addresses_of(*of->holds);
      if (!of->matches.empty()) line["matches"] = of->matches;
    }
    say(*holder, line);
  }

  [[nodiscard]] bool lapsed() const { return holder == nullptr || monotonic_us() >= lease_until; }
  // A lapse that touched nobody costs its holder nothing: its points wait on when it is back.
  [[nodiscard]] bool keeps_somebody() const {
    return !paused.empty() || !faults.is_idle() || !outages.empty() ||
           std::any_of(points.begin(), points.end(),
                       [](const Point& point) { return point.holds != nullptr; });
  }

  // ---- control
  static void say(Speaker& speaker, const json& line) { speaker.out += json_line(line) + "\n"; }

  void settle(const Point& settled, bool lose) {
    Point point = settled;
    std::erase_if(points, [&](const Point& other) { return other.id == point.id; });
    if (point.holds == nullptr) return;
    if (!lose) return point.holds->release(point.answer);
    point.holds->lose(point.answer);
    point.message.fate = "lost";
    report_message("lost", point.message, &point);
  }

  // Where the connection no longer allows the error, the message goes on, and the report has none.
  void replace(const Point& settled, const std::string& error) {
    Point point = settled;
    std::erase_if(points, [&](const Point& other) { return other.id == point.id; });
    if (point.holds == nullptr) return;
    if (std::ranges::count(point.message.errors, error) > 0)
      point.message.error = point.holds->answer_with(point.answer, error);
    if (!point.message.error.empty()) point.message.fate = record::TapMessage::kReplaced;
    report_message("replaced", point.message, &point);
    if (point.message.error.empty()) point.holds->release(point.answer);
  }

  void let_go_on() {
    for (HeldProcess& process : std::exchange(paused, {})) continue_tree(std::move(process));
  }

  // It is to be paused, and goes on with the lease's end at the latest.
  std::string guard(Speaker& speaker, const json& order) {
    const auto pid = order.at("pid").get<pid_t>();
    Result<HeldProcess> held = HeldProcess::hold(pid);
    if (!held) return held.error().message;
    if (held->facts().start_ticks != order.at("start_ticks").get<std::uint64_t>())
      return "process " + std::to_string(pid) + " has ended, and its pid was reused";
    if (paused.size() >= kMaxTapPoints) return "too many processes are paused";
    paused.push_back(std::move(held).value());
    say(speaker, {{"told", "guarded"}, {"pid", pid}});
    return "";
  }

  std::string define(const json& order) {
    if (own.size() >= kMaxTapPoints) return "too many points are defined";
    experiment::OwnPoint point{order.at("name"), order.at("of"), order.at("min_bytes"),
                               order.at("max_bytes")};
    for (const json& hex : order.at("contains")) {
      const std::optional<Bytes> bytes = from_hex(hex.get<std::string>());
      if (!bytes) return "`contains` is not hexadecimal";
      point.contains.emplace_back(bytes->begin(), bytes->end());
    }
    own.push_back(std::move(point));
    return "";
  }

  // A long list of clients comes in several orders.
  std::string begin_outage(Speaker& speaker, const json& order) {
    const auto id = order.at("outage").get<std::int64_t>();
    const auto clients = order.at("clients").get<std::set<std::string>>();
    const bool of_server = order.at("server").get<bool>();
    if (!outages.contains(id) && outages.size() >= kMaxTapPoints)
      return "too many machines are without power";
    outages[id] = of_server;
    for (TapLink& link : links) {
      if (!link.over() && (of_server || clients.contains(remote_address(link.client()))))
        link.fall_silent(id);
    }
    say(speaker, {{"told", "silent"}, {"outage", id}});
    return "";
  }

  // A host that has booted resets the connections that it does not know.
  void end_outage(std::int64_t id) {
    outages.erase(id);
    for (TapLink& link : links) {
      if (link.is_silent_for(id)) link.abort();
    }
  }

  [[nodiscard]] bool is_server_cut_off() const {
    return faults.does(fault::NetworkAction::Partition) ||
           std::ranges::any_of(outages, [](const auto& one) { return one.second; });
  }

  void end_lease() {
    if (holder != nullptr) say(*holder, {{"told", "lapsed"}});
    holder = nullptr;
    reported.clear();
    own.clear();
    faults.clear();
    while (!outages.empty()) end_outage(outages.begin()->first);
    lease_key.clear();
    budget = {};
    observed.reset();
    operations = {};
    session_watch.reset();
    let_go_on();
    // Without points nothing that is released can be held again.
    std::vector<Point> left = std::exchange(points, {});
    for (const Point& point : left) {
      if (point.holds != nullptr) point.holds->release(point.answer);
    }
  }

  std::string begin_fault(Speaker& speaker, const json& order) {
    if (holder == nullptr || order.at("key") != lease_key) return "the run does not hold this tap";
    lease_until = monotonic_us() + place.lease.us;
    if (std::string wrong = faults.begin(order, monotonic_us()); !wrong.empty()) return wrong;
    for (TapLink& link : links) {
      if (!faults.does(fault::NetworkAction::Reset) || link.over()) continue;
      link.abort();
      faults.count_connection(fault::NetworkAction::Reset);
    }
    say(speaker, {{"told", "begun"}});
    return "";
  }

  // What is wrong with the order; empty when it was carried out.
  std::string obey(Speaker& speaker, const json& order) {
    const std::string what = order.value("do", "");
    if (what == "status") {
      say(speaker, {{"told", "status"},
                    {"protocol", kTapProtocol},
                    {"listen", place.listen},
                    {"to", place.to},
                    {"pid", ::getpid()},
                    {"links", links.size()},
                    {"held", holder != nullptr}});
      return "";
    }
    if (what == "begin-fault") return begin_fault(speaker, order);
    if (holder != nullptr && holder != &speaker) {
      if (!lapsed()) return "another run holds this tap";
      end_lease();
    }
    if (what == "stop") {
      stopped = true;
      return "";
    }
    holder = &speaker;
    lease_until = monotonic_us() + place.lease.us;
    lease_key = order.value("key", lease_key);
    if (what == "end-fault") faults.end(order.at("fault").get<std::int64_t>());
    if (what == "end-outage") end_outage(order.at("outage").get<std::int64_t>());
    if (what == "lease" || what == "end-fault" || what == "end-outage") return "";
    if (what == "begin-outage") return begin_outage(speaker, order);
    if (what == "observe" || what == "traced") {
      if (!observed) observed.emplace();
      observed->traced(order.value("link", std::int64_t{0}));
      return "";
    }
    if (what == "follow") {
      operations.follow(order.at("t_us").get<std::int64_t>(),
                        order.at("marks").get<std::vector<std::string>>());
      return "";
    }
    if (what == "watch-sessions") {
      session_watch.emplace(order.at("nonce_field").get<std::string>());
      return "";
    }
    if (what == "define") return define(order);
    if (what == "guard") return guard(speaker, order);
    if (what == "unguard") {
      std::erase_if(paused, [pid = order.at("pid").get<pid_t>()](const HeldProcess& process) {
        return process.facts().pid == pid;
      });
      return "";
    }
    const std::int64_t id = order.at("point").get<std::int64_t>();
    const auto found = std::find_if(points.begin(), points.end(),
                                    [&](const Point& point) { return point.id == id; });
    if (what == "arm") {
      if (found != points.end()) return "this point is armed already";
      if (points.size() >= kMaxTapPoints) return "too many points are armed";
      points.push_back({id, order.at("method").get<std::string>(), order.at("answer").get<bool>(),
                        order.at("occurrence").get<std::int64_t>()});
      points.back().own_since_us = order.value("own_since_us", std::int64_t{0});
      return "";
    }
    if (what != "release" && what != "lose" && what != "replace") return "unknown control command";
    if (found == points.end()) return "";
    if (what == "replace") {
      replace(*found, order.at("error").get<std::string>());
      return "";
    }
    if (order.value("expects_server", false) && found->holds != nullptr &&
        found->holds->server_hung_up())
      interfered(record::undelivered_request());
    const bool of_the_dead = order.value("after_kill", false) && found->holds != nullptr &&
                             !found->answer && found->holds->client_hung_up();
    settle(*found, what == "lose" || of_the_dead);
    return "";
  }

  void hear(Speaker& speaker, const std::string& line) {
    std::string wrong = "the control command is not a JSON object";
    const json order = json::parse(line, nullptr, false);
    try {
      if (order.is_object()) wrong = obey(speaker, order);
    } catch (const json::exception& error) {
      wrong = error.what();
    }
    if (!wrong.empty()) say(speaker, {{"told", "refused"}, {"why", wrong}});
  }

  // False: it is gone.
  bool converse(Speaker& speaker, short events) {
    if ((events & (POLLIN | POLLHUP | POLLERR)) != 0) {
      char buffer[kMaxOrderBytes];
      const ssize_t got = ::recv(speaker.socket.get(), buffer, sizeof buffer, 0);
      if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return false;
      if (got > 0) speaker.in.append(buffer, static_cast<std::size_t>(got));
      for (std::size_t end; (end = speaker.in.find('\n')) != std::string::npos;) {
        const std::string line = speaker.in.substr(0, end);
        speaker.in.erase(0, end + 1);
        hear(speaker, line);
      }
      if (speaker.in.size() > kMaxOrderBytes) return false;
    }
    return speak(speaker);
  }

  static bool speak(Speaker& speaker) {
    if (speaker.out.empty()) return true;
    const ssize_t sent =
        ::send(speaker.socket.get(), speaker.out.data(), speaker.out.size(), MSG_NOSIGNAL);
    if (sent > 0) speaker.out.erase(0, static_cast<std::size_t>(sent));
    return (sent >= 0 || errno == EAGAIN || errno == EINTR) &&
           speaker.out.size() <= kMaxUnsentBytes;
  }

  void forget(std::list<Speaker>::iterator speaker) {
    if (holder == &*speaker) end_lease();
    speakers.erase(speaker);
  }

  // ---- connections
  void accept_link(int listener) {
    Descriptor client(::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (client) admit(std::move(client));
  }

  [[nodiscard]] std::vector<SocketAddress> servers_for(int client) const {
    if (!place.named_servers) return to;
    if (!place.listen.empty()) return place.named_servers();
    const std::optional<SocketAddress> chosen = original_address(client);
    return chosen ? std::vector{*chosen} : std::vector<SocketAddress>{};
  }

  void admit(Descriptor client) {
    faults.count_connection(fault::NetworkAction::Reset);
    if (faults.does(fault::NetworkAction::Reset)) return abort_connection(client.get());
    faults.count_connection(fault::NetworkAction::Partition);
    if (is_server_cut_off()) return cut_off.push_back(std::move(client));
    Descriptor server = connect_first(servers_for(client.get()), place.mark);
    if (!server) return;
    send_at_once(client.get());
    send_at_once(server.get());
    links.emplace_back(client.release(), server.release(), *this);
  }

  void accept_speaker() {
    Descriptor socket(::accept4(control.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (socket) speakers.push_back({std::move(socket), "", ""});
  }

  // Of a connection that waits while the holder looks for its processes.
  [[nodiscard]] std::optional<std::int64_t> traced_by_us(const TapLink& link,
                                                         std::int64_t now_us) const {
    return observed && !lapsed() ? observed->waits_until_us(link, now_us) : std::nullopt;
  }

  void on_link(TapLink& link, const pollfd& socket) {
    if (observed && (socket.revents & POLLIN) != 0 && observed->is_new(link, socket.fd))
      return say(*holder, observed->report(link, monotonic_us()));
    const std::size_t before = link.memory();
    link.ready(socket.fd, socket.revents);
    memory += std::max(link.memory(), before) - before;
  }

  [[nodiscard]] int wait_ms(std::int64_t now_us) const {
    std::int64_t due_us = lapsed() ? now_us + 1'000'000 : lease_until;
    due_us = std::min(due_us, faults.deadline_us().value_or(due_us));
    for (const TapLink& link : links) {
      due_us = std::min({due_us, link.deadline_us().value_or(due_us),
                         traced_by_us(link, now_us).value_or(due_us)});
    }
    return static_cast<int>(std::clamp<std::int64_t>((due_us - now_us + 999) / 1000, 0, 1000));
  }

  void admit_cut_off() {
    if (is_server_cut_off()) return;
    for (Descriptor& client : std::exchange(cut_off, {})) admit(std::move(client));
  }

  void turn(int stop_fd) {
    admit_cut_off();
    std::vector<pollfd> sockets;
    std::vector<TapLink*> of_link;
    sockets.reserve(2 * links.size() + listeners.size() + speakers.size() + 2);
    of_link.reserve(sockets.capacity());
    const auto watch = [&](int socket, short events, TapLink* link) {
      if (events == 0) return;
      sockets.push_back({socket, events, 0});
      of_link.push_back(link);
    };
    watch(control.get(), POLLIN, nullptr);
    if (links.size() + cut_off.size() < most_links) {
      for (const Descriptor& listener : listeners) watch(listener.get(), POLLIN, nullptr);
    } else {
      interfered("the limit of " + std::to_string(most_links) +
                 " open connections was reached, and further ones had to wait");
    }
    if (stop_fd >= 0) watch(stop_fd, POLLIN, nullptr);
    for (const Speaker& speaker : speakers)
      watch(speaker.socket.get(),
            static_cast<short>(speaker.out.empty() ? POLLIN : POLLIN | POLLOUT), nullptr);
    const std::int64_t polled_us = monotonic_us();
    memory = 0;
    for (TapLink& link : links) {
      memory += link.memory();
      if (traced_by_us(link, polled_us)) continue;
      watch(link.client(), link.wants(link.client()), &link);
      watch(link.server(), link.wants(link.server()), &link);
    }
    if (::poll(sockets.data(), sockets.size(), wait_ms(polled_us)) < 0) return;
    faults.expire(monotonic_us());
    for (std::size_t i = 0; i < sockets.size(); ++i) {
      const pollfd& socket = sockets[i];
      if (socket.revents == 0) continue;
      if (of_link[i] != nullptr)
        on_link(*of_link[i], socket);
      else if (std::ranges::count(listeners, socket.fd, &Descriptor::get) > 0)
        accept_link(socket.fd);
      else if (socket.fd == control.get())
        accept_speaker();
      else if (socket.fd == stop_fd)
        stopped = true;
      else
        on_speaker(socket);
    }
    for (TapLink& link : links) link.tick(polled_us);
    for (const json& evidence : faults.take_reports(polled_us)) say(*holder, evidence);
    for (auto speaker = speakers.begin(); speaker != speakers.end();) {
      const auto next = std::next(speaker);
      if (!speak(*speaker)) forget(speaker);
      speaker = next;
    }
    const std::int64_t now = monotonic_us();
    if (lapsed() && keeps_somebody()) end_lease();
    links.remove_if([this, now](TapLink& link) {
      const bool closes = link.can_be_closed(now);
      if (closes && observed) observed->forget(link);
      return closes;
    });
  }

  void on_speaker(const pollfd& socket) {
    const auto speaker = std::find_if(speakers.begin(), speakers.end(), [&](const Speaker& known) {
      return known.socket.get() == socket.fd;
    });
    if (speaker != speakers.end() && !converse(*speaker, socket.revents)) forget(speaker);
  }
};

Tap::Tap(std::unique_ptr<State> state) : state_(std::move(state)) {}
Tap::~Tap() = default;

Status Tap::check(const std::string& listen, const std::string& to) {
  for (const std::string* place : {&listen, &to}) {
    if (const auto addresses = loopback_addresses(*place); !addresses) return addresses.error();
  }
  if (!same_place(listen, to)) return {};
  return Error{ErrorKind::Usage,
               "a tap at " + listen + " would connect to itself: let it listen on another port"};
}

Status Tap::check_beside(const std::string& listen, const std::string& to) {
  if (const auto server = server_addresses(to); !server && !has_server_name(to))
    return server.error();
  if (listen.empty()) return {};
  if (loopback_addresses(to)) return check(listen, to);
  const auto addresses = loopback_addresses(listen);
  return addresses ? Status{} : addresses.error();
}

Result<std::unique_ptr<Tap>> Tap::open(const TapPlace& place) {
  if (const Status usable =
          place.beside ? check_beside(place.listen, place.to) : check(place.listen, place.to);
      !usable)
    return usable.error();
  auto state = std::make_unique<State>();
  state->place = place;
  ROULETTE_ASSERT(has_server_name(place.to) == static_cast<bool>(place.named_servers));
  // A name may come to have addresses of both families.
  state->to = server_addresses(place.named_servers ? "localhost:1" : place.to).value();
  auto listeners = listen_on_all(place.listen.empty() ? free_loopback_ports(state->to)
                                                      : loopback_addresses(place.listen).value());
  if (!listeners) return listeners.error();
  state->listeners = std::move(listeners).value();
  Result<Descriptor> control = listen_control(place.control);
  if (!control) return control.error();
  state->control = std::move(control).value();
  return std::unique_ptr<Tap>(new Tap(std::move(state)));
}

std::vector<std::string> Tap::addresses() const {
  std::vector<std::string> out;
  for (const Descriptor& listener : state_->listeners) out.push_back(local_address(listener.get()));
  return out;
}

void Tap::run(int stop_fd) {
  while (!state_->stopped) state_->turn(stop_fd);
}

}  // namespace roulette::chaos::tap
