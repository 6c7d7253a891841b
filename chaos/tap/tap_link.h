// One connection through a tap: bytes from the client to the server and back, with whole messages
// held back where somebody waits for them.
//
// Invariant: what goes out is what came in, in order; only lose() takes anything away, and then the
// connection ends on both sides. No byte of a held message's body has passed. Once the bytes are
// not HTTP that it can read, that is reported, and they pass as they come from then on.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/judge/system/records.h"
#include "chaos/tap/http_framer.h"
#include "chaos/tap/rpc_message.h"

namespace roulette::system {

inline constexpr std::size_t kMaxWithheld = 2 * kMaxKeptBody;  // of one message
inline constexpr std::size_t kMaxUnsent = 256 * 1024;          // then its source is not read
inline constexpr std::size_t kMaxPipelined = 256;
inline constexpr std::size_t kCallBytes = 256;  // that one call takes until it is answered

class TapLink;

// Who decides about messages.
class TapGate {
 public:
  virtual ~TapGate() = default;
  // Whether some point of requests, or of answers, is armed: only then is a message held together.
  [[nodiscard]] virtual bool waits_for(bool answer) = 0;
  // Memory for messages is left.
  [[nodiscard]] virtual bool has_room() = 0;
  // A whole message that can still be held; `done` are the methods that count. True: it is held.
  [[nodiscard]] virtual bool holds(TapLink& link, const TapMessage& message,
                                   const std::vector<std::string>& done) = 0;
  virtual void passed(const TapMessage& message) = 0;
  // Traffic passed that no point can wait for. `what` is one of a few fixed texts.
  virtual void unread(const std::string& what) = 0;
};

class TapLink {
 public:
  // Takes both sockets, which do not block; `server` is still connecting.
  TapLink(int client, int server, TapGate& gate);
  ~TapLink();
  TapLink(const TapLink&) = delete;
  TapLink& operator=(const TapLink&) = delete;

  [[nodiscard]] int client() const { return client_; }
  [[nodiscard]] int server() const { return server_; }
  // What to poll for; 0: not at all, for a dead socket would be reported for ever.
  [[nodiscard]] short wants(int socket) const;
  void ready(int socket, short events);

  void release(bool answer);  // what is held goes on
  void lose();                // what is held is gone, and so is the connection
  // Who asked says no more: it is dead, or waits for its answer all the same (RFC 9112, 9.6).
  [[nodiscard]] bool client_hung_up() const;
  [[nodiscard]] bool awaits_answer() const { return !asked_.empty(); }
  [[nodiscard]] bool over() const;
  [[nodiscard]] bool half_over() const { return over(up_) || over(down_); }
  [[nodiscard]] std::size_t memory() const;

 private:
  struct Pipe {
    explicit Pipe(HttpFramer::Kind kind) : framer(kind) {}
    HttpFramer framer;
    std::string withheld;  // the message under way, or the one that is held
    std::string behind;    // what came after the one that is held
    std::string out;
    bool withholds = false, held = false;
    bool head_sent = false;  // ahead of a body that is withheld
    bool ended = false;      // its source says no more
    bool shut = false;       // and its destination knows
    bool dead = false;       // its destination takes no more
  };
  struct Asked {
    RpcRequest request;
    bool head = false;
  };
  static bool over(const Pipe& pipe) { return pipe.shut || (pipe.dead && pipe.ended); }
  static std::size_t memory(const Pipe& pipe);

  void on_connected();
  void read(Pipe& pipe, int from);
  void take(Pipe& pipe, std::string_view data);
  void begin(Pipe& pipe);
  void withhold(Pipe& pipe, std::string_view data);
  void on_request(Pipe& pipe);
  void on_answer(Pipe& pipe);
  void judge(Pipe& pipe, TapMessage message, const std::vector<std::string>& done);
  void let_go(Pipe& pipe);
  void on_end(Pipe& pipe);
  void go_blind(std::string why);
  void write(Pipe& pipe, int to);

  int client_, server_;
  TapGate& gate_;
  Pipe up_{HttpFramer::Kind::Request}, down_{HttpFramer::Kind::Response};
  std::deque<Asked> asked_;
  std::size_t asked_calls_ = 0;  // of all of them
  std::string blind_;            // why it has stopped reading along, if it has
  bool answered_early_ = false;  // the request under way has its answer already
  bool connecting_ = true, lost_ = false;
};

}  // namespace roulette::system
