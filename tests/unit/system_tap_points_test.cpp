// The points of each protocol that a tap reads, of raw TCP, and of a file's own definitions.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <sys/socket.h>

#include <catch2/catch.hpp>

#include "chaos/experiment/prng.h"
#include "chaos/tap/record_budget.h"
#include "chaos/tap/rpc_message.h"
#include "chaos/tap/sql_statement.h"
#include "chaos/tap/tap_link.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "tests/fuzz/tap_conversations.h"
#include "tests/unit/tapped_link.h"

namespace roulette::chaos::tap {
namespace {

using fuzz::Conversation;
using fuzz::Turn;

// "r" for each request and "a" for each answer that is held.
std::string hits_of(const std::string& name, const std::string& point,
                    std::vector<experiment::OwnPoint> own = {}) {
  Tapped tap(point, std::move(own));
  for (const Turn& turn : conversation(name).turns) {
    tap.send(turn.answer, turn.bytes);
    tap.release_all();
  }
  return tap.hits;
}

TEST_CASE("the points of each protocol do not depend on how its bytes are split") {
  for (const Conversation& talk : fuzz::tap_conversations()) {
    for (const std::uint64_t most : {1U, 2U, 7U, 50U, 100'000U}) {
      experiment::Prng draw(most);
      Tapped tap;
      for (const Turn& turn : talk.turns) {
        INFO(talk.name << ", turn " << &turn - talk.turns.data() << ", pieces of " << most);
        for (std::size_t at = 0, size = 0; at < turn.bytes.size(); at += size) {
          size = 1 + draw.below(most);
          tap.send(turn.answer, turn.bytes.substr(at, size));
        }
        tap.pause();
        CHECK(joined(std::exchange(tap.log, {}), "; ") == turn.recorded);
        CHECK_THAT(turn.recorded, !Catch::Contains("sesame"));
        REQUIRE((tap.arrived == tap.sent));  // nobody waits for bytes that the tap keeps back
      }
      CHECK(tap.reported.empty());
    }
  }
}

TEST_CASE("damaged traffic of each protocol passes unchanged, whatever is held") {
  for (const Conversation& talk : fuzz::tap_conversations()) {
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
      experiment::Prng draw(seed);
      Tapped tap(seed % 2 == 0 ? "everything" : "tcp.2");
      tap.whole_bursts = seed % 3 == 0;
      for (Turn turn : talk.turns) {
        if (draw.below(4) == 0)
          turn.bytes[draw.below(turn.bytes.size())] = static_cast<char>(draw.below(256));
        tap.send(turn.answer, turn.bytes);
        if (draw.below(2) == 0) tap.release_all();
      }
      for (auto& pair : tap.ends) ::shutdown(pair[0], SHUT_WR);
      tap.pump();
      tap.release_all();
      INFO(talk.name << ", seed " << seed);
      REQUIRE((tap.arrived == tap.sent));
    }
  }
}

TEST_CASE("a fault can name a message in each of the documented ways") {
  for (const char* point :
       {"POST /v1/payouts/*/approve", "post:/v1/payouts/{id}/approve/", "/v1/payouts/:id/approve",
        "post./v1/payouts/<id>/approve?x=1", "/v1/payouts/42/approve", "send", "POST /sesame"})
    CHECK(hits_of("http", point) == "ra");
  for (const char* point : {"GET /v1/payouts/*/approve", "/v1/payouts/*", "/v1/payouts/7/approve"})
    CHECK(hits_of("http", point).empty());
  CHECK(hits_of("http", "/v1/payouts/{a,b}/approve").empty());  // a record could not list it
  CHECK(hits_of("http", "get") == "r");                         // a 404 is not an answer point
  for (const char* point : {"grpc", "sign", "Signer/Sign", "Signer.Sign", "/vault.v1.Signer/Sign"})
    CHECK(hits_of("grpc", point) == "rra");
  CHECK(hits_of("websocket", "ws.EVENT") == "r");
  CHECK(hits_of("websocket", "signRound") == "ra");
  CHECK(hits_of("websocket", "ws.binary") == "r");
  CHECK(hits_of("socket.io", "ws.join") == "ra");
  CHECK(hits_of("socket.io", "ws.mpc.join") == "r");
  CHECK(hits_of("socket.io", "ws.share") == "ra");
  CHECK(hits_of("socket.io", "ws.mpc.nonce") == "r");
  CHECK(hits_of("tls", "tls.data.1") == "ra");
  CHECK(hits_of("postgres", "COMMIT") == "rar");  // the second one rolls back
  CHECK(hits_of("postgres", "insert public.payouts") == "rarrara");
  CHECK(hits_of("mysql", "COMMIT") == "rarra");  // the second one fails
  CHECK(hits_of("mariadb", "insert shop.payouts") == "rara");
  CHECK(hits_of("redis", "exec") == "rar");  // the second one is aborted
  CHECK(hits_of("redis", "eval") == "ra");
  for (const Conversation& talk : fuzz::tap_conversations())
    CHECK(hits_of(talk.name, "tcp.1").size() == 2);
}

TEST_CASE("a file's own point tests the name, the size and the decoded payload") {
  const auto own = [](const char* name, const experiment::OwnPoint& point) {
    return hits_of(name, point.name, {point});
  };
  CHECK(own("websocket", {.name = "p", .of = "", .contains = {"psig"}}) == "r");
  CHECK(own("websocket", {.name = "p", .of = "ws", .contains = {"Hello"}}) == "aa");
  CHECK(own("websocket", {.name = "p", .of = "ws", .min_bytes = 200}) == "r");
  CHECK(own("websocket", {.name = "p", .of = "ws", .max_bytes = 6}) == "r");
  CHECK(own("grpc", {.name = "p", .of = "Sign", .contains = {"sesame"}}) == "rra");
  CHECK(own("postgres", {.name = "p", .of = "commit", .contains = {"END", "sesame"}}) == "r");
  CHECK(own("mariadb", {.name = "p", .of = "insert", .contains = {"VALUES", "sesame"}}) == "rr");
  CHECK(own("redis", {.name = "exec", .of = "exec", .min_bytes = 7}) == "a");
}

TEST_CASE("an endless response flows while a fault waits for another answer") {
  Tapped tap("POST /sign");
  tap.send(false, "GET /events HTTP/1.1\r\n\r\n");
  tap.send(true, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nevent\r\n");
  CHECK((tap.arrived == tap.sent));
}

TEST_CASE("a burst ends at a pause or a change of direction, whichever side sends first") {
  Tapped tap("tcp.3");
  tap.send(true, "220 ready");
  tap.send(true, "\r\n");
  tap.send(false, "EHLO");
  tap.send(true, "250");
  tap.pause();
  CHECK(tap.hits.empty());
  tap.send(true, "250 more");
  CHECK(tap.hits == "a");
  CHECK(tap.arrived[1] == "220 ready\r\n250");
  tap.release_all();
  CHECK((tap.arrived == tap.sent));
}

TEST_CASE("a burst that an own point searches is held from its first byte") {
  Tapped tap("share", {{.name = "share", .of = "tcp", .min_bytes = 6, .contains = {"psig"}}});
  tap.whole_bursts = true;
  tap.send(false, "\1psig");
  tap.pause();
  tap.send(false, "\2 ps");
  tap.send(false, "ig");
  tap.pause();
  CHECK(tap.hits == "r");
  CHECK(tap.arrived[0] == "\1psig");
}

TEST_CASE("a session ticket of TLS 1.3 is not taken for the answer to the first request") {
  const std::vector<Turn>& turns = conversation("tls").turns;
  Tapped tap("tls.data");
  tap.send(false, turns[0].bytes);
  tap.send(true, turns[1].bytes);
  tap.send(false, turns[2].bytes + turns[4].bytes);
  tap.send(true, turns[3].bytes);
  CHECK(tap.hits.empty());
  tap.release_all();
  tap.send(true, turns[5].bytes);
  CHECK(tap.hits == "ra");
}

TEST_CASE("neither a slow client's handshake nor a close of TLS 1.3 is taken for data") {
  const std::vector<Turn>& turns = conversation("tls").turns;
  const std::string& close = turns.back().bytes;
  const std::string certificate_or_verify = std::string("\x17\3\3\0\x60", 5) + std::string(96, 'e');
  Tapped tap("tls.data");
  const auto turn = [&](bool answer, const std::string& bytes) {
    tap.send(answer, bytes);
    tap.release_all();
  };
  turn(false, turns[0].bytes);
  turn(true, turns[1].bytes);
  turn(false, certificate_or_verify);
  turn(false, certificate_or_verify + turns[2].bytes);
  turn(true, turns[3].bytes);
  CHECK(tap.hits.empty());
  turn(false, turns[4].bytes);
  turn(true, close);
  CHECK(tap.hits == "r");
}

TEST_CASE("short messages that refer to long ones do not multiply a tap's memory") {
  const auto protocol_after = [](std::string_view bytes) {
    const auto knows = [&](const TapProtocolKind& kind) {
      return kind.recognise(bytes, "") == Recognised::Yes;
    };
    auto protocol = std::ranges::find_if(tap_protocols(), knows)->open();
    while (!bytes.empty()) {
      const Framed framed = protocol->read(Direction::ToServer, bytes);
      REQUIRE(framed.gave_up.empty());
      bytes.remove_prefix(framed.taken);
    }
    return protocol;
  };
  using namespace std::string_literals;
  std::string postgres = "\0\0\0\x08\0\3\0\0P\0\x10\0\x04\0--"s + std::string((1 << 20) - 3, 'x');
  for (char portal = 1; portal < 100; ++portal) postgres += "B\0\0\0\7"s + portal + "\0\0"s;
  CHECK(protocol_after(postgres)->memory() < 3 * kMaxKeptBody);

  // A table of 65,536 bytes, and in it a path of 49,279 bytes that each further stream repeats.
  std::string http2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\xc0\x89\1\4\0\0\0\1"s +
                      "\x3f\xe1\xff\3\x83\x44\x7f\x80\x80\3" + std::string(49'279, '/');
  for (char stream = 3; stream < 101; stream += 2)
    http2 += "\0\0\2\1\4\0\0\0"s + stream + "\x83\xbe";
  const std::size_t memory = protocol_after(http2)->memory();
  CHECK(memory > 50 * kMaxRouteBytes);
  CHECK(memory < 50 * 3 * kMaxRouteBytes);
}

TEST_CASE("a SQL statement is named by its verb and table, never by a literal or a comment") {
  const std::pair<const char*, const char*> cases[] = {
      {"/* a /* ; */ ; */ -- commit;\n Insert Into \"Payouts\"(a) values (1);;", "insert.payouts"},
      {"select E'\\';commit', $a$;commit$a$, 'x'';commit', $1", "select"},
      {"SELECT (SELECT 1 FROM inner_one) FROM ONLY s.jobs FOR UPDATE", "select.jobs"},
      {"select pg_advisory_xact_lock(1)", "select.pg_advisory_xact_lock"},
      {"WITH a AS (DELETE FROM q RETURNING *), b AS (SELECT 1 FOR UPDATE) UPDATE t SET c = 1",
       "delete.q,update.t"},
      {"start transaction; abort; end", "begin; rollback; commit"},
      {"ALTER ROLE a PASSWORD 'sesame'; sesame; insert into 'sesame'", "alter; sql; insert"}};
  for (const auto& [query, names] : cases) {
    const auto recorded = [](const SqlStatement& statement) { return statement.names.recorded; };
    CHECK(joined(sql_statements(query, SqlDialect::Postgres), "; ", recorded) == names);
  }
}

TEST_CASE("ids and tokens in a path are not recorded") {
  CHECK(recorded_path("/api/v2/signPsbt/send-coins/") == "/api/v2/signPsbt/send-coins");
  for (const char* id : {"17", "order-7", "deadbeefcafe", "3f2b8c1e-aaaa-bbbb-cccc-000000000000",
                         "xKqPzLmWvBnRtYuE", "a%40b", "a@b.test", "qwertzuiopasdfghjklyxcvbnmqw"})
    CHECK(recorded_path(std::string("/a/") + id) == "/a/*");
}

TEST_CASE("the transactions of a broadcast are recorded, up to a limit") {
  const auto message_of = [](const std::string& body) {
    HttpSeen request;
    request.body = body;
    Framed out;
    static_cast<void>(frame_request(std::move(request), out));
    return out.message.value_or(record::TapMessage{});
  };
  const std::string a(200, 'a'), b(200, 'B'), huge(kMaxTransactionHex + 2, 'c');
  const json batch = {{{"params", {a, 0}}, {"method", "sendrawtransaction"}},
                      {{"method", "importprivkey"}, {"params", {a}}},
                      {{"method", "sendrawtransaction"}, {"params", {{"hexstring", b}}}}};
  CHECK(message_of(batch.dump()).transactions == std::vector{a, lower_case(b)});
  CHECK_FALSE(message_of(batch.dump()).transactions_omitted);
  CHECK(message_of(R"({"method":"sendrawtransaction","params":[")" + huge + "\"]}")
            .transactions_omitted);
}

TEST_CASE("a tap records a bounded number of messages, and every new name and transaction") {
  RecordBudget budget;
  record::TapMessage message;
  std::int64_t admitted = 0;
  for (std::int64_t us = 0; us < 1'000'000; us += 20) admitted += budget.admits(message, us);
  CHECK(admitted > kFreeRecords);
  CHECK(admitted <= kFreeRecords + kRecordsPerSecond + 1);
  message.method = "new";
  CHECK(budget.admits(message, 0));
  CHECK_FALSE(budget.admits(message, 0));
  message.txid = "aa";
  CHECK(budget.admits(message, 0));
}

TEST_CASE("a point that can never match is refused, except in a file of an earlier release") {
  const auto refused = [](const std::string& name, bool answer = false) {
    // A file of an earlier release has no `points`, and could name any method.
    CHECK(experiment::tap_point_defect({"t", "a", "b"}, {"t", name, answer}).empty());
    return !experiment::tap_point_defect({"t", "a", "b", {{"own", "ws"}}}, {"t", name, answer})
                .empty();
  };
  for (const char* name :
       {"tcp.0", "tcp.x", "tls", "tls.record", "a,b", "autocommit", "http://a/b"})
    CHECK(refused(name));
  for (const char* name : {"tcp", "TCP.12", "tls.data.2", "POST /a/{id}", "sendrawtransaction"})
    CHECK_FALSE(refused(name));
  CHECK_FALSE(refused("autocommit", true));
  for (const char* points :
       {R"({"tcp":{"min_bytes":1}})", R"({"p":{"min_bytes":2,"max_bytes":1}})",
        R"({"p":{"of":"q"},"q":{"of":"ws"}})", R"({"p":{"of":"tls.data","contains_hex":"Ab"}})"}) {
    const json tap{{"listen", "a"}, {"to", "b"}, {"points", json::parse(points)}};
    CHECK(experiment::tap_defect(experiment::read_tap("t", tap)).has_value());
  }
}

}  // namespace
}  // namespace roulette::chaos::tap
