// See link_calls.h.
#include "chaos/tap/link_calls.h"

#include <algorithm>
#include <optional>

#include "chaos/base/text/words.h"

namespace roulette::chaos::tap {
namespace {

using record::Access;

constexpr std::size_t kMostAskedAtOnce = 256;
// Those that change at most their own session, unless MessageNames::may_write.
constexpr std::string_view kReadingSqlVerbs =
    " close deallocate declare describe discard fetch listen move release reset savepoint select "
    "set show unlisten use values ";
constexpr std::string_view kReadingRedisCommands =
    " auth client dbsize echo exists get hello hexists hget hgetall hkeys hlen hmget hscan hvals "
    "info keys lindex llen lpos lrange mget ping psubscribe pttl punsubscribe quit scan scard "
    "select sismember smembers sscan strlen subscribe time ttl type unsubscribe unwatch watch xlen "
    "xpending xrange xread xrevrange zcard zcount zrange zrangebyscore zrank zrevrange "
    "zrevrangebyscore zscan zscore ";

std::string verb_of(const std::string& name) {
  return name.substr(0, name.find('.'));
}

bool lists_verb(std::string_view verbs, const std::string& name) {
  return verbs.find(" " + verb_of(name) + " ") != std::string_view::npos;
}

bool has_point_named(const MessageNames& names, std::string_view name) {
  return std::ranges::find(names.points, name) != names.points.end();
}

// RFC 9110, 9.2.1.
bool is_safe_request(const MessageNames& names) {
  return (has_point_named(names, "get") || has_point_named(names, "head")) &&
         std::ranges::any_of(names.points, [](const std::string& name) {
           return name.starts_with("GET /") || name.starts_with("HEAD /");
         });
}

}  // namespace

void LinkCalls::describe(record::TapMessage& message, const MessageNames& names,
                         std::string_view payload, FollowedOperations& followed) {
  if (has_point_named(names, "tls.handshake")) {
    message.access = Access::Reads;
    return;
  }
  message.operation_us = std::max(followed.newest_in(payload), transaction_us_);
  if (message.answer) {
    take_answer(message, names);
  } else {
    for (const std::string& name : names.points)  // the path of a request may have an id
      message.operation_us = std::max(message.operation_us, followed.newest_in(name));
    take_request(message, names);
  }
  transaction_us_ = in_transaction_ ? message.operation_us : 0;
  followed.add_mark(message.operation_us, message.txid);
}

void LinkCalls::take_request(record::TapMessage& message, const MessageNames& names) {
  const bool is_sql = has_point_named(names, "sql");
  const bool is_redis = has_point_named(names, "redis");
  const std::vector<std::string> statements = split_at(names.recorded, ',');
  message.access = is_safe_request(names) ? Access::Reads : Access::Unknown;
  if ((is_sql || is_redis) && !statements.empty()) {
    message.access = Access::Reads;
    for (const std::string& name : statements) {
      const bool only_reads =
          !names.may_write && lists_verb(is_sql ? kReadingSqlVerbs : kReadingRedisCommands, name);
      const bool discards = is_redis && name == "discard";
      message.access =
          std::max(message.access, take_statement(discards ? "rollback" : name, only_reads));
    }
  }
  if (answers_ > 0 || asked_.size() >= kMostAskedAtOnce) asked_.clear();
  answers_ = 0;
  for (const std::string& name : statements)
    asked_.push_back({name, message.access, message.operation_us});
}

// A transaction whose beginning was not seen, or that is rolled back to a savepoint, counts as
// none. Each of its writes then counts by itself.
Access LinkCalls::take_statement(const std::string& name, bool only_reads) {
  if (name == "begin" || name == "multi") {
    has_written_ = in_transaction_ && has_written_;
    in_transaction_ = true;
    // MySQL commits the open transaction first.
    return has_written_ ? Access::Commits : Access::ReadsInTransaction;
  }
  if (name == "commit" || name == "exec" || name == "rollback") {
    const bool is_empty = name == "rollback" || (in_transaction_ && !has_written_);
    in_transaction_ = false;
    return is_empty ? Access::Reads : Access::Commits;
  }
  if (!in_transaction_) return only_reads ? Access::Reads : Access::Writes;
  has_written_ = has_written_ || !only_reads;
  return only_reads ? Access::ReadsInTransaction : Access::Uncommitted;
}

// An answer has the names of its requests. One with other names may be the reply to any of them.
void LinkCalls::take_answer(record::TapMessage& message, const MessageNames& names) {
  std::optional<Access> access;
  std::int64_t of_named_us = 0;
  std::int64_t of_any_us = 0;
  for (const Asked& asked : asked_) {
    of_any_us = std::max(of_any_us, asked.operation_us);
    if (!has_point_named(names, asked.name)) continue;
    access = std::max(access.value_or(asked.access), asked.access);
    of_named_us = std::max(of_named_us, asked.operation_us);
  }
  message.access = access.value_or(Access::Unknown);
  if (answers_++ < asked_.size())
    message.operation_us = std::max(message.operation_us, access ? of_named_us : of_any_us);
}

}  // namespace roulette::chaos::tap
