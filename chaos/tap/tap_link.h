// One connection through a tap: bytes from the client to the server and back, with whole messages
// held back where somebody waits for them.
//
// Invariant: what goes out is what came in, in order; only lose() and abort() take anything away,
// and then the connection ends on both sides; only answer_with() adds anything. No byte of a held
// message's body has passed. It knows no protocol (tap_protocol.h). Bytes pass two stages, each of
// which can hold them: first as bursts, which are the points of raw TCP, and then as the messages
// of the protocol, if one reads them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/tap/error_answers.h"
#include "chaos/tap/link_calls.h"
#include "chaos/tap/session_watch.h"
#include "chaos/tap/tap_network.h"
#include "chaos/tap/tap_protocol.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxWithheld = 32 * 1024 * 1024;  // of one message
inline constexpr std::size_t kMaxUnsent = 256 * 1024;          // then its source is not read
inline constexpr std::int64_t kBurstPauseUs = 20'000;
inline constexpr std::int64_t kMaxBurstUs = 250'000;
inline constexpr std::int64_t kMaxReplyWaitUs = 200'000;  // for Framed::awaits_reply

class TapLink;

// Who decides about messages.
class TapGate {
 public:
  virtual ~TapGate() = default;
  // Whether some point of requests, or of answers, is armed: only then is a message held together.
  [[nodiscard]] virtual bool waits_for(bool answer) = 0;
  // The same for a message that can only have some of these names. An endless response that no
  // point concerns, such as a stream of events, must keep flowing.
  [[nodiscard]] virtual bool waits_for_one_of(bool answer, std::span<const std::string> /*names*/) {
    return waits_for(answer);
  }
  // Whether an armed point tests a burst's size or content: only then is it held together.
  // `unread`: no protocol reads the connection.
  [[nodiscard]] virtual bool waits_for_whole_burst(bool /*answer*/, bool /*unread*/) {
    return false;
  }
  [[nodiscard]] virtual std::span<const experiment::OwnPoint> own_points() { return {}; }
  // Null: there are no network faults.
  [[nodiscard]] virtual TapNetwork* network() { return nullptr; }
  // Null: no operation is followed.
  [[nodiscard]] virtual FollowedOperations* followed() { return nullptr; }
  // Null: no member of a quorum is at this tap.
  [[nodiscard]] virtual SessionWatch* sessions() { return nullptr; }
  // Whether seen() needs a message's `errors`. Otherwise only one that can be held has them.
  [[nodiscard]] virtual bool observes() { return false; }
  // Memory for messages is left.
  [[nodiscard]] virtual bool has_room() = 0;
  // A message or burst that can still be held; `points` are its names. True: it is held. It may add
  // to the message's recorded names.
  [[nodiscard]] virtual bool holds(TapLink& link, record::TapMessage& message,
                                   const std::vector<std::string>& points) = 0;
  virtual void passed(const record::TapMessage& message) = 0;
  // Every message, and every burst that may be recorded, before holds() or passed(). Its time is
  // set.
  virtual void seen(const TapLink& /*link*/, const record::TapMessage& /*message*/,
                    const MessageNames& /*names*/) {}
  // Traffic passed that no point can wait for. `what` is one of a few fixed texts.
  virtual void unread(const std::string& what) = 0;
  // The tap has changed what its clients see, and no fault asked for that.
  virtual void interfered(const std::string& /*what*/) {}
};

class TapLink {
 public:
  // Takes both sockets, which do not block; `server` is still connecting.
  TapLink(int client, int server, TapGate& gate,
          std::span<const TapProtocolKind> protocols = tap_protocols());
  TapLink(const TapLink&) = delete;
  TapLink& operator=(const TapLink&) = delete;

  [[nodiscard]] int client() const { return client_.get(); }
  [[nodiscard]] int server() const { return server_.get(); }
  // What to poll for; 0: not at all, for a dead socket would be reported for ever.
  [[nodiscard]] short wants(int socket) const;
  void ready(int socket, short events);
  // When tick() is due, on the monotonic clock.
  [[nodiscard]] std::optional<std::int64_t> deadline_us() const;
  // Ends pauses. The sockets were polled, and ready() was called, since `now_us`.
  void tick(std::int64_t now_us);

  void release(bool answer);  // what is held goes on
  void lose(bool answer);     // what is held is gone, and so is the connection
  void abort();               // resets the connection on both sides
  // The client gets an error for what is held. `error` is one of the message's `errors`. Returns
  // the name of the protocol's error; empty if the connection no longer allows it: nothing has
  // changed.
  [[nodiscard]] std::string answer_with(bool answer, const std::string& error);
  // One end is about to lose its power. Until abort(), neither side learns that the other has gone.
  void fall_silent(std::int64_t outage) { silent_for_ = outage; }
  [[nodiscard]] bool is_silent_for(std::int64_t outage) const { return silent_for_ == outage; }
  // Who asked says no more: it is dead, or waits for its answer all the same (RFC 9112, 9.6).
  [[nodiscard]] bool client_hung_up() const;
  [[nodiscard]] bool server_hung_up() const;
  [[nodiscard]] bool over() const;
  // It is over, or has been half closed for long. Never while a message is held, and that time does
  // not count. To be asked in every turn of the loop.
  [[nodiscard]] bool can_be_closed(std::int64_t now_us);
  [[nodiscard]] std::size_t memory() const;

 private:
  struct Burst {
    record::TapMessage message;
    std::string bytes;  // if it is withheld, or own points may search it
    std::int64_t began_us = 0, last_us = 0;
    bool withheld = false;  // until its end
    bool was_held = false;
  };
  struct Pipe {
    Pipe(TapNetwork* network, bool answer) : wire(network, answer) {}
    TapWire wire;                // between `out` and the socket
    std::optional<Burst> burst;  // under way
    std::uint64_t bursts = 0;
    std::string first, unparsed;  // until the protocol is known: what came, and what went on
    std::optional<std::int64_t> waits_until_us;  // for the other side's reply
    std::string withheld;                        // the message under way, or the one that is held
    std::string after_held;                      // what came after the one that is held
    std::string held_payload;                    // if an error can take its place
    std::string out;
    bool withholds = false, held = false;
    bool held_as_burst = false;
    bool ended = false;  // its source says no more
    bool shut = false;   // and its destination knows
    bool dead = false;   // its destination takes no more
  };
  static bool over(const Pipe& pipe) { return pipe.shut || (pipe.dead && pipe.ended); }
  static bool blocked(const Pipe& pipe) { return pipe.held || pipe.waits_until_us.has_value(); }
  static bool is_read(const Pipe& pipe);
  static std::optional<std::int64_t> burst_end_us(const Pipe& pipe);
  [[nodiscard]] Direction direction_of(const Pipe& pipe) const {
    return &pipe == &up_ ? Direction::ToServer : Direction::ToClient;
  }

  void on_connected();
  void read(Pipe& pipe, int from);
  void choose_protocol(Pipe& pipe, std::string_view data);
  void catch_up(Pipe& pipe);
  void add_to_burst(Pipe& pipe, std::string_view data);
  [[nodiscard]] MessageNames burst_names(const Pipe& pipe, const Burst& burst) const;
  void offer_burst(Pipe& pipe, Burst& burst, MessageNames names);
  void end_burst(Pipe& pipe);
  void resume(Pipe& pipe);
  void take(Pipe& pipe, std::string_view data);
  void withhold(Pipe& pipe, std::string_view data);
  void act_on(Pipe& pipe, Framed&& framed, std::string_view behind = {});
  [[nodiscard]] std::vector<TapError> errors_for(const Pipe& pipe, std::string_view behind) const;
  void replace_answer(const Replacement& replacement);
  void abort_replacing();
  void close_after(const std::string& last_answer);
  static void let_go(Pipe& pipe);
  void on_end(Pipe& pipe);
  void change_protocol(std::unique_ptr<TapProtocol> next);
  void give_up(std::string why);
  void write(Pipe& pipe, int to);

  runtime::Descriptor client_, server_;
  TapGate& gate_;
  Pipe up_, down_;
  std::unique_ptr<TapProtocol> protocol_;
  LinkCalls calls_;
  UnansweredCalls unanswered_;
  std::span<const TapProtocolKind> untried_;        // empty once the protocol has been decided
  std::string why_unread_ = "an unknown protocol";  // while there is no protocol
  std::optional<std::int64_t> half_closed_since_us_;
  std::optional<std::int64_t> silent_for_;
  bool connecting_ = true, lost_ = false;
  bool replacing_ = false;  // the server has a substitute, whose answer the client must not get
  bool closing_ = false;    // the tap has given the last answer
};

}  // namespace roulette::chaos::tap
