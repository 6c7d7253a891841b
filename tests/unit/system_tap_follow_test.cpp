// What a tap makes of the messages of one connection: what they change, and whose they are.
#include <cstdint>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/words.h"
#include "chaos/tap/link_calls.h"
#include "chaos/tap/sql_statement.h"
#include "common/base/base64.h"
#include "common/base/bytes.h"

namespace roulette::chaos::tap {
namespace {

using record::Access;

constexpr char kFollowedKey[] = "cc8d23ce1671eb363b691ac8f5d7d0ec";
constexpr std::int64_t kFollowedUs = 7;

struct FollowedLink {
  explicit FollowedLink(const char* its_protocol) : protocol(its_protocol) {
    followed.follow(kFollowedUs, std::vector<std::string>{kFollowedKey});
  }
  record::TapMessage pass(const std::string& listed, const std::string& payload, bool answer,
                          const std::string& txid = "") {
    MessageNames names;
    for (const std::string& name : split_at(listed, ',')) names.add(name);
    names.alias(protocol);
    record::TapMessage message;
    message.answer = answer;
    message.txid = txid;
    calls.describe(message, names, payload, followed);
    return message;
  }
  // The answer.
  record::TapMessage call(const std::string& listed, const std::string& payload = "") {
    pass(listed, payload, false);
    return pass(listed, "", true);
  }

  std::string protocol;
  FollowedOperations followed;
  LinkCalls calls;
};

TEST_CASE("an operation's key is found in the usual encodings, and another key is not") {
  const FollowedLink link("tcp");
  const Bytes bytes = from_hex(kFollowedKey).value();
  std::vector<std::string> payloads{kFollowedKey,
                                    "CC8D23CE1671EB363B691AC8F5D7D0EC",
                                    "cc8d23ce-1671-eb36-3b69-1ac8f5d7d0ec",
                                    {bytes.begin(), bytes.end()}};
  for (const std::string before : {"", "x", "xy"}) {
    payloads.push_back(encode_base64(as_bytes(before + payloads.at(0) + "z")));
    payloads.push_back(encode_base64(as_bytes(before + payloads.at(3) + "z")));
  }
  for (const std::string& payload : payloads)
    CHECK(link.followed.newest_in("job " + payload) == kFollowedUs);
  CHECK(link.followed.newest_in("cc8d23ce1671eb363b691ac8f5d7d0ed") == 0);
}

TEST_CASE("the commit of an operation's transaction is its own, and that of a poll is not") {
  FollowedLink link("sql");
  link.call("begin");
  CHECK(link.call("update.jobs", kFollowedKey).access == Access::Uncommitted);
  const record::TapMessage own = link.call("commit");
  CHECK((own.access == Access::Commits && own.operation_us == kFollowedUs));
  link.call("begin");
  CHECK(link.call("select.jobs", "SELECT * FROM jobs").access == Access::ReadsInTransaction);
  const record::TapMessage poll = link.call("commit");
  CHECK((poll.access == Access::Reads && poll.operation_us == 0));
}

TEST_CASE("whatever is not known to change nothing counts as a write") {
  FollowedLink sql("sql");
  CHECK(sql.call("commit").access == Access::Commits);  // its beginning was not seen
  FollowedLink redis("redis");
  CHECK(redis.call("hget").access == Access::Reads);
  CHECK(redis.call("eval.80862643").access == Access::Writes);
  CHECK(redis.pass("push.message", "", true).access == Access::Unknown);
  CHECK(FollowedLink("GET /orders").call("get").access == Access::Reads);
  CHECK(FollowedLink("POST /").call("get").access == Access::Unknown);
}

TEST_CASE("a query is a read only if it locks no row and calls no unknown function") {
  const SqlDialect dialect = GENERATE(SqlDialect::Postgres, SqlDialect::MySql);
  const auto access_of = [dialect](const std::string& query) {
    MessageNames names;
    for (const SqlStatement& one : sql_statements(query, dialect)) names.merge(one.names);
    FollowedLink link("sql");
    record::TapMessage message;
    link.calls.describe(message, names, query, link.followed);
    return message.access;
  };
  for (const char* query :
       {"SELECT count(*), coalesce(max(id), 0) FROM jobs WHERE (a OR b) AND id IN (1, 2)",
        "SELECT * FROM jobs WHERE note = 'claim(1) FOR UPDATE'", "SHOW TABLES"}) {
    CAPTURE(query);
    CHECK(access_of(query) == Access::Reads);
  }
  for (const char* query :
       {"SELECT enqueue_job(1)", "SELECT id, enqueue_job (id) FROM jobs", "SELECT * FROM claim(1)",
        "SELECT 1; SELECT pg_advisory_lock(1)", "SELECT mine.count(id) FROM jobs",
        "WITH a AS (SELECT id FROM jobs FOR UPDATE SKIP LOCKED) SELECT * FROM a",
        "SELECT * FROM jobs LOCK IN SHARE MODE", "SELECT * INTO old FROM jobs",
        "SET @held = GET_LOCK('a', 1)"}) {
    CAPTURE(query);
    CHECK(access_of(query) == Access::Writes);
  }
  for (const char* query : {"USE payouts", "DESCRIBE jobs"})
    CHECK((access_of(query) == Access::Reads) == (dialect == SqlDialect::MySql));
}

TEST_CASE("the id of an operation's transaction is followed too") {
  FollowedLink link("POST /");
  const std::string txid(64, 'b');
  CHECK(link.call("gettransaction", txid).operation_us == 0);
  link.pass("send", kFollowedKey, false);
  link.pass("send", "", true, txid);
  CHECK(link.call("gettransaction", txid).operation_us == kFollowedUs);
}

}  // namespace
}  // namespace roulette::chaos::tap
