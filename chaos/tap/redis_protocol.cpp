// Redis in a tap. A command is a point, and so is its reply if the server has carried it out.
// Replies come in the order of their commands, and pushes may come between them.
//
// Invariant: no key or password is part of a recorded name, and no argument but a plain channel.
#include <algorithm>
#include <array>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include <openssl/sha.h>

#include "chaos/tap/error_answers.h"
#include "chaos/tap/resp_reader.h"
#include "chaos/tap/tap_protocol.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxPendingCommands = 100'000, kCommandBytes = 256;
constexpr std::size_t kScriptDigits = 8;
constexpr std::size_t kMaxFirstInline = 4096;
// Their second word is a subcommand or a function, and never a key.
constexpr std::string_view kTwoWordCommands =
    " acl client cluster command config fcall fcall_ro function memory module object pubsub script "
    "xgroup xinfo ";
// A null reply to one of these means that nothing was done. SET with GET is the exception, but SET
// with NX is how a lock is taken.
constexpr std::string_view kNullIsFailure =
    " exec blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin lmove lmpop lpop rpop "
    "rpoplpush set spop xadd xread xreadgroup zmpop ";
// An inline command is plain text, so only a known one identifies the protocol.
constexpr std::string_view kFirstInlineCommands =
    " auth blpop brpop client config dbsize decr del echo eval evalsha exists expire get hello "
    "hget "
    "hgetall hset incr incrby info lpop lpush mget mset multi ping psubscribe publish rpop rpush "
    "sadd script select set setex setnx subscribe watch xadd zadd ";
constexpr std::string_view kSubscriptions =
    " subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe ";
// The server runs these while it loads its data, in some version.
constexpr std::string_view kRunWhileLoading =
    " acl auth client cluster command config debug discard echo exec function hello info lastsave "
    "latency module multi ping publish pubsub quit readonly readwrite reset role script select "
    "shutdown slowlog spublish time unwatch watch ";
constexpr const char* kLoadingError = "-LOADING Redis is loading the dataset in memory\r\n";
constexpr const char* kExecAbortError =
    "-EXECABORT Transaction discarded because of: LOADING Redis is loading the dataset in "
    "memory\r\n";

bool is_listed(std::string_view list, const std::string& word) {
  return word.find(' ') == std::string::npos && list.find(" " + word + " ") != std::string::npos;
}

std::string lower_word(const RespValue& value, std::size_t i) {
  return i < value.words.size() ? lower_case(value.words[i].substr(0, kCommandBytes)) : "";
}

// Redis identifies a script by its SHA-1.
std::string script_hash(const std::string& script) {
  std::array<std::uint8_t, SHA_DIGEST_LENGTH> digest{};
  ::SHA1(reinterpret_cast<const unsigned char*>(script.data()), script.size(), digest.data());
  return to_hex(digest);
}

// A channel's name is often built like a key, so only a word of letters is recorded.
void add_channel(const RespValue& value, std::size_t i, MessageNames& names) {
  const std::string channel = lower_word(value, i);
  if (is_plain_word(channel) && consists_of(channel, "abcdefghijklmnopqrstuvwxyz_-"))
    names.add("publish." + channel);
  if (!channel.empty()) names.alias("publish." + value.words[i].substr(0, kCommandBytes));
}

MessageNames command_names(const RespValue& command) {
  const std::string name = lower_word(command, 0), second = lower_word(command, 1);
  MessageNames names;
  if (name.starts_with("eval") && !second.empty()) {
    const std::string hash = name.starts_with("evalsha") ? second : script_hash(command.words[1]);
    const std::string digits = hash.substr(0, kScriptDigits);
    names.add(consists_of(digits, "0123456789abcdef") ? "eval." + digits : "eval");
    names.alias("eval");
  } else if (is_listed(kTwoWordCommands, name) && is_plain_word(second)) {
    names.add(name + "." + second);
  } else {
    names.add(is_plain_word(name) ? name : "redis");
  }
  if (is_listed(" publish spublish ", name)) add_channel(command, 1, names);
  names.alias(name);
  names.alias("redis");
  return names;
}

class RedisProtocol final : public TapProtocol, public ErrorAnswers {
 public:
  Framed read(Direction direction, std::string_view data) override {
    const bool request = direction == Direction::ToServer;
    RespReader& reader = request ? commands_ : replies_;
    Framed out{.begins = reader.between()};
    std::string_view rest = data;
    const RespReader::Progress progress = reader.feed(rest);
    out.taken = data.size() - rest.size();
    if (progress == RespReader::Progress::Malformed) out.gave_up = "a malformed Redis message";
    if (progress != RespReader::Progress::Complete) return out;
    RespValue value = reader.take();
    MessageNames names = request ? on_command(value, out) : on_reply(value, out);
    out.urgent = names.points.empty();
    if (!out.urgent) out.complete(std::move(names), value.bytes, std::move(value.payload));
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return !pending_.empty(); }
  [[nodiscard]] std::size_t memory() const override {
    return commands_.memory() + replies_.memory() +
           (pending_.size() + queued_.size()) * kCommandBytes;
  }

  // A server does not start or stop loading within a pipeline. A transaction fails as a whole.
  [[nodiscard]] std::vector<TapError> errors(Direction direction,
                                             std::string_view behind) const override {
    if (direction == Direction::ToClient || pending_.empty() || !behind.empty() || subscribed_)
      return {};
    const Command& last = pending_.back();
    if (last.follows_multi && last.name == "exec") return {TapError::Abort};
    if (last.follows_multi || pending_.size() > 1 || last.confirmations > 0 ||
        is_listed(kRunWhileLoading, last.name))
      return {};
    return {TapError::Unavailable};
  }

  ErrorAnswer answer_with(TapError error, Direction /*direction*/,
                          std::string_view /*payload*/) override {
    const bool aborts = error == TapError::Abort;
    pending_.back().error = aborts ? kExecAbortError : kLoadingError;
    if (aborts) return {.name = "EXECABORT", .substitute = "*1\r\n$7\r\nDISCARD\r\n"};
    return {.name = "LOADING", .substitute = "*1\r\n$4\r\nPING\r\n"};
  }

 private:
  struct Command {
    std::string name;
    MessageNames names;
    std::size_t confirmations = 0;  // of a subscription: one for each channel
    bool follows_multi = false;
    const char* error = nullptr;  // for the reply to its substitute
  };

  MessageNames on_command(const RespValue& value, Framed& out) {
    if (value.element_types.empty()) return {};  // the server ignores it
    Command command{lower_word(value, 0), command_names(value)};
    command.follows_multi = asked_multi_;
    if (is_listed(" multi exec discard reset ", command.name))
      asked_multi_ = command.name == "multi";
    if (is_listed(kSubscriptions, command.name))
      command.confirmations = std::max<std::size_t>(value.element_types.size() - 1, 1);
    if (is_listed(" monitor sync psync ", command.name) || command.names.recorded == "client.reply")
      out.gave_up = "Redis after MONITOR, CLIENT REPLY or PSYNC";
    if (pending_.size() + queued_.size() >= kMaxPendingCommands)
      out.gave_up = "more than " + std::to_string(kMaxPendingCommands) + " pipelined commands";
    pending_.push_back(std::move(command));
    return pending_.back().names;
  }

  MessageNames on_reply(const RespValue& value, Framed& out) {
    const std::string kind = value.element_types.empty() ? "" : lower_word(value, 0);
    const bool confirms = (value.type == '*' || value.type == '>') && !pending_.empty() &&
                          pending_.front().confirmations > 0 && pending_.front().name == kind;
    const bool subscribed_push = subscribed_ && value.type == '*' && kind != "pong";
    // In RESP2, only the state of the connection tells a push from a reply.
    if ((confirms || subscribed_push) && value.type == '*' && is_listed(kSubscriptions, kind))
      subscribed_ = lower_word(value, 2) != "0";
    if (!confirms && (value.type == '>' || subscribed_push || pending_.empty()))
      return push_names(value, kind);
    if (confirms && --pending_.front().confirmations > 0) return {};
    Command command = std::move(pending_.front());
    pending_.pop_front();
    if (command.error != nullptr) out.replacement = {value.bytes, command.error};
    return names_if_done(std::move(command), value);
  }

  static MessageNames push_names(const RespValue& value, const std::string& kind) {
    MessageNames names;
    if (value.element_types.empty()) return names;  // an error before the server disconnects
    const bool known = is_listed(" message pmessage smessage invalidate ", kind);
    names.add(known ? "push." + kind : "push");
    if (known && kind != "invalidate") add_channel(value, kind == "pmessage" ? 2 : 1, names);
    names.alias("push");
    return names;
  }

  MessageNames names_if_done(Command command, const RespValue& reply) {
    const auto failed = [](const Command& asked, char type) {
      return asked.error != nullptr || type == '-' || type == '!' ||
             (type == '_' && is_listed(kNullIsFailure, asked.name));
    };
    if (in_multi_ && reply.type == '+' && lower_word(reply, 0) == "queued") {
      queued_.push_back(std::move(command));
      return {};
    }
    std::vector<Command> queued;
    if (is_listed(" exec discard reset ", command.name)) {
      queued.swap(queued_);
      in_multi_ = subscribed_ = false;
    }
    if (failed(command, reply.type)) return {};
    if (command.name == "multi") in_multi_ = true;
    for (std::size_t i = 0; i < std::min(queued.size(), reply.element_types.size()); ++i) {
      if (!failed(queued[i], reply.element_types[i])) command.names.merge(queued[i].names);
    }
    return std::move(command.names);
  }

  RespReader commands_{true}, replies_{false};
  std::deque<Command> pending_;
  std::vector<Command> queued_;  // since MULTI
  bool in_multi_ = false, subscribed_ = false;
  bool asked_multi_ = false;  // as `in_multi_`, by the commands, whose replies may be outstanding
};

Recognised recognise_redis(std::string_view client, std::string_view server) {
  if (!server.empty()) return Recognised::No;
  if (client.size() < 2) return Recognised::NotYet;
  if (client[0] == '*')
    return client[1] >= '1' && client[1] <= '9' ? Recognised::Yes : Recognised::No;
  const std::string_view line = client.substr(0, std::min(client.find('\n'), kMaxFirstInline));
  const std::size_t end = client.find_first_of(" \r\n");
  const std::string word = lower_case(line.substr(0, end));
  if (end == std::string_view::npos)
    return kFirstInlineCommands.find(" " + word) == std::string_view::npos ? Recognised::No
                                                                           : Recognised::NotYet;
  if (!is_listed(kFirstInlineCommands, word) || line.size() == kMaxFirstInline ||
      line.starts_with("GET /") || line.find(" HTTP/") != std::string_view::npos)
    return Recognised::No;
  return line.size() < client.size() ? Recognised::Yes : Recognised::NotYet;
}

}  // namespace

extern const TapProtocolKind kRedisProtocol{"Redis", recognise_redis, open_protocol<RedisProtocol>};

}  // namespace roulette::chaos::tap
