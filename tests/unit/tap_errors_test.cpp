// Error answers at a tap: what each side gets, and where a protocol offers none.
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <sys/socket.h>

#include <catch2/catch.hpp>

#include "common/base/strings.h"
#include "common/json/json.h"
#include "tests/unit/tapped_link.h"

namespace roulette::chaos::tap {
namespace {

using namespace std::string_literals;

constexpr bool kRequest = false, kAnswer = true;

struct ErringTap {
  // After the first turns of a conversation.
  explicit ErringTap(const std::string& name = "http", std::size_t turns = 0) {
    for (std::size_t i = 0; i < turns; ++i)
      tap.send(conversation(name).turns.at(i).answer, conversation(name).turns.at(i).bytes);
    tap.arrived = {};
  }
  // Returns the classes of error that the held message can get.
  std::string hold(const std::string& point, bool answer, const std::string& bytes) {
    tap.awaited = point;
    tap.send(answer, bytes);
    REQUIRE(tap.held.at(answer));
    tap.awaited.clear();
    return joined(tap.errors, ",");
  }
  std::string answer_with(bool answer, const std::string& error) {
    std::string name = tap.link->answer_with(answer, error);
    tap.held.at(answer) = name.empty();
    tap.pump();
    return name;
  }
  std::string at_server() { return std::exchange(tap.arrived[0], {}); }
  std::string at_client() { return std::exchange(tap.arrived[1], {}); }
  // Returns what the client gets for these bytes of the server, which come one at a time.
  std::string reply(const std::string& bytes) {
    for (const char byte : bytes) tap.send(kAnswer, {byte});
    return at_client();
  }
  [[nodiscard]] bool is_closed() const {
    char byte = 0;
    return ::recv(tap.ends[0][0], &byte, 1, 0) == 0 && ::recv(tap.ends[1][0], &byte, 1, 0) == 0;
  }

  Tapped tap;
};

std::string http_with(const std::string& start, const std::string& body) {
  return start + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}
std::string http_post(const std::string& body) {
  return http_with("POST / HTTP/1.1", body);
}
json body_in(const std::string& response) {
  return json::parse(response.substr(response.find("\r\n\r\n")));
}
std::string pg_frame(char type, const std::string& body = "") {
  return type + "\0\0\0"s + static_cast<char>(body.size() + 4) + body;
}
std::string mysql_query(const std::string& sql) {
  return static_cast<char>(sql.size() + 3) + "\0\0\0\3\0\1"s + sql;
}

TEST_CASE("an HTTP request that gets an error never reaches the server") {
  ErringTap http;
  CHECK(http.hold("post", kRequest, http_post("{}")) == "unavailable");
  CHECK(http.answer_with(kRequest, "rejection").empty());
  CHECK(http.answer_with(kRequest, "unavailable") == "HTTP 503");
  CHECK(http.at_client() ==
        "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
  http.tap.send(kRequest, http_post("{}"));
  CHECK(http.at_server().empty());
  CHECK(http.tap.log.empty());
  CHECK(http.is_closed());
  ::shutdown(http.tap.ends[0][0], SHUT_WR);
  http.tap.pump();
  CHECK(http.tap.link->over());
}

TEST_CASE("a call of Bitcoin Core gets the node's error, with the call's id and version") {
  ErringTap http;
  const auto answer_to = [&](const std::string& call, const std::string& error) {
    CHECK(http.hold("sendrawtransaction", kRequest, http_post(call)) == "unavailable,rejection");
    CHECK(http.answer_with(kRequest, error) == (error == "rejection" ? "RPC -26" : "RPC -28"));
    CHECK(http.at_server().empty());
    return http.at_client();
  };
  SECTION("version 1") {
    const std::string got =
        answer_to(R"({"id":100000,"method":"sendrawtransaction"})", "rejection");
    CHECK(got.starts_with("HTTP/1.1 500 "));
    CHECK(got.ends_with("\"id\":100000}\n"));
    CHECK(body_in(got).at("error").at("code") == -26);
    CHECK(body_in(got).at("result").is_null());
  }
  SECTION("version 2, in a batch") {
    const std::string got =
        answer_to(R"([{"jsonrpc":"2.0","id":"a\"","method":"sendrawtransaction"}])", "unavailable");
    CHECK(got.starts_with("HTTP/1.1 200 "));
    CHECK(body_in(got).at(0).at("id") == "a\"");
    CHECK(body_in(got).at(0).at("error").at("code") == -28);
    CHECK_FALSE(body_in(got).at(0).contains("result"));
  }
}

TEST_CASE("an answer is replaced only with an error that leaves its outcome open") {
  ErringTap http;
  const std::string request = http_post(R"({"id":1,"method":"sendrawtransaction"})");
  http.tap.send(kRequest, request);
  CHECK(http.hold("sendrawtransaction", kAnswer, http_with("HTTP/1.1 200 OK", R"({"result":1})")) ==
        "unavailable");
  CHECK(http.answer_with(kAnswer, "unavailable") == "HTTP 504");
  CHECK(http.at_server() == request);
  CHECK(http.at_client() ==
        "HTTP/1.1 504 Gateway Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
  CHECK(http.is_closed());
}

TEST_CASE("HTTP has no error in a pipeline, or for a request of which a part has passed") {
  const std::string get = "GET / HTTP/1.1\r\n\r\n", post = http_post("{}");
  const std::string expects = http_with("POST / HTTP/1.1\r\nExpect: 100-continue", "{}");
  const std::pair<std::string, std::string> cases[] = {
      {get, post}, {"", post + get}, {post.substr(0, 8), post.substr(8)}, {"", expects}};
  for (const auto& [before, held] : cases) {
    ErringTap http;
    http.tap.send(kRequest, before);
    CHECK(http.hold("post", kRequest, held).empty());
  }
}

TEST_CASE("PostgreSQL rolls back the transaction whose COMMIT gets an error") {
  ErringTap db("postgres", 8);
  const std::string sync = pg_frame('S'), idle = pg_frame('Z', "I");
  std::string prepares, prepared, commit = pg_frame('Q', "COMMIT\0"s);
  if (GENERATE(false, true)) {
    prepares = pg_frame('P', "c\0END\0\0\0"s) + pg_frame('B', "\0c\0\0\0\0\0\0\0"s);
    prepared = pg_frame('1') + pg_frame('2');
    commit = pg_frame('E', "\0\0\0\0\0"s) + sync;
  }
  CHECK(db.hold("commit", kRequest, prepares + commit) == "abort");
  CHECK(db.answer_with(kRequest, "abort") == "SQLSTATE 40001");
  CHECK(db.at_server() == prepares + pg_frame('Q', "ROLLBACK\0"s));
  const std::string got = db.reply(prepared + pg_frame('C', "ROLLBACK\0"s) + idle);
  CHECK(got.starts_with(prepared + 'E'));
  CHECK(got.ends_with("\0\0"s + idle));
  CHECK(got.find("\0C40001\0"s) != std::string::npos);
  CHECK(got.find("ROLLBACK") == std::string::npos);

  CHECK(db.hold("insert", kRequest, pg_frame('Q', "INSERT INTO t VALUES (1)\0"s)) == "abort");
  CHECK(db.answer_with(kRequest, "abort") == "SQLSTATE 40P01");
  CHECK(db.at_server() == pg_frame('Q', "\0"s));
  CHECK(db.reply(pg_frame('I') + idle).find("\0C40P01\0"s) != std::string::npos);
  CHECK(db.tap.reported.empty());
  CHECK(db.hold("commit", kRequest, pg_frame('Q', "COMMIT\0"s)).empty());  // nothing is open
}

TEST_CASE("PostgreSQL has no error for a statement that is not a commit by itself") {
  for (const std::string& bytes :
       {pg_frame('Q', "UPDATE t SET a = 1\0"s), pg_frame('Q', "COMMIT; BEGIN\0"s),
        pg_frame('Q', "COMMIT AND CHAIN\0"s), pg_frame('Q', "COMMIT\0"s) + pg_frame('S'),
        pg_frame('P', "\0END\0\0\0"s) + pg_frame('B', "\0\0"s) + pg_frame('E', "\0"s)}) {
    ErringTap db("postgres", 8);
    CHECK(db.hold("sql", kRequest, bytes).empty());
  }
}

TEST_CASE("MySQL rolls back the transaction whose COMMIT gets an error, or the client is reset") {
  ErringTap db("mysql", 7);
  CHECK(db.hold("commit", kRequest, mysql_query("COMMIT")) == "abort");
  CHECK(db.answer_with(kRequest, "abort") == "MySQL 1213");
  CHECK(db.at_server() == mysql_query("ROLLBACK"));
  SECTION("the server rolls back") {
    const std::string got = db.reply("\7\0\0\1\0\0\0\2\0\0\0"s);
    CHECK(got.starts_with(static_cast<char>(got.size() - 4) + "\0\0\1\xff\xbd\x04#40001"s));
    CHECK(db.tap.interferences == 0);
    CHECK(db.hold("update", kRequest, mysql_query("UPDATE t SET a = 1")) == "abort");
  }
  SECTION("it answers something else") {
    CHECK(db.reply("\3\0\0\1\xff\1\1"s).empty());
    CHECK(db.tap.interferences == 1);
  }
  SECTION("it disconnects") {
    CHECK(db.reply("\7\0\0\1\0"s).empty());
    ::shutdown(db.tap.ends[1][0], SHUT_WR);
    db.tap.pump();
    CHECK(db.at_client().empty());
    CHECK(db.tap.interferences == 1);
  }
}

TEST_CASE("MySQL has no error for a statement that is not a commit by itself") {
  for (const std::string& bytes : {mysql_query("UPDATE t SET a = 1"), mysql_query("DO 1; COMMIT"),
                                   mysql_query("COMMIT") + mysql_query("BEGIN")}) {
    ErringTap db("mysql", 7);
    CHECK(db.hold("sql", kRequest, bytes).empty());
  }
}

TEST_CASE("Redis fails a single command or a whole transaction, and keeps its replies in order") {
  ErringTap redis;
  CHECK(redis.hold("incr", kRequest, "INCR k\r\n") == "unavailable");
  CHECK(redis.answer_with(kRequest, "unavailable") == "LOADING");
  CHECK(redis.at_server() == "*1\r\n$4\r\nPING\r\n");
  CHECK(redis.reply("+PONG\r\n").starts_with("-LOADING "));

  CHECK(redis.hold("exec", kRequest, "MULTI\r\nINCR k\r\nEXEC\r\n") == "abort");
  CHECK(redis.reply("+O").empty());
  CHECK(redis.answer_with(kRequest, "abort") == "EXECABORT");
  CHECK(redis.at_server() == "MULTI\r\nINCR k\r\n*1\r\n$7\r\nDISCARD\r\n");
  CHECK(redis.reply("K\r\n+QUEUED\r\n+OK\r\n").starts_with("+OK\r\n+QUEUED\r\n-EXECABORT "));

  redis.tap.log.clear();
  redis.tap.send(kRequest, "GET k\r\n");
  CHECK(redis.reply("$-1\r\n") == "$-1\r\n");
  CHECK(joined(redis.tap.log, "; ") == "get; get");
}

TEST_CASE(
    "Redis has no error within a pipeline or a transaction, or for what runs while it loads") {
  const std::pair<const char*, const char*> cases[] = {{"incr", "GET k\r\nINCR k\r\n"},
                                                       {"incr", "INCR k\r\nGET k\r\n"},
                                                       {"incr", "MULTI\r\nINCR k\r\n"},
                                                       {"multi", "MULTI\r\n"},
                                                       {"subscribe", "SUBSCRIBE a\r\n"}};
  for (const auto& [point, commands] : cases) {
    ErringTap redis;
    CHECK(redis.hold(point, kRequest, commands).empty());
  }
}

}  // namespace
}  // namespace roulette::chaos::tap
