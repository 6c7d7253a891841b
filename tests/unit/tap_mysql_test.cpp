// What only the tap for MySQL and MariaDB has. The tests of every protocol, with its conversations,
// are in system_tap_points_test.cpp.
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/tap/mysql_packet.h"
#include "chaos/tap/sql_statement.h"
#include "common/base/strings.h"
#include "tests/unit/tapped_link.h"

namespace roulette::chaos::tap {
namespace {

using namespace std::string_literals;

struct MysqlReader {
  explicit MysqlReader(const std::string& greeting) {
    const auto knows = [&](const TapProtocolKind& kind) {
      return kind.recognise("", greeting) == Recognised::Yes;
    };
    protocol = std::ranges::find_if(tap_protocols(), knows)->open();
  }
  void read(bool answer, std::string_view bytes) {
    while (!bytes.empty()) {
      const Framed framed =
          protocol->read(answer ? Direction::ToClient : Direction::ToServer, bytes);
      if (!framed.gave_up.empty()) FAIL(framed.gave_up);
      bytes.remove_prefix(framed.taken);
      if (framed.message) log.push_back(framed.names.recorded);
      unread += framed.unread;
    }
  }

  std::unique_ptr<TapProtocol> protocol;
  std::vector<std::string> log;
  std::string unread;
};

TEST_CASE("MySQL's messages are the same wherever a turn is cut") {
  for (const char* name : {"mysql", "mariadb"}) {
    const std::vector<fuzz::Turn>& turns = conversation(name).turns;
    const std::size_t longest = std::ranges::max(turns, {}, [](const fuzz::Turn& one) {
                                  return one.bytes.size();
                                }).bytes.size();
    for (std::size_t cut = 0; cut < longest; ++cut) {
      MysqlReader reader(turns.front().bytes);
      for (const fuzz::Turn& turn : turns) {
        reader.read(turn.answer, turn.bytes.substr(0, cut));
        reader.read(turn.answer, turn.bytes.substr(std::min(cut, turn.bytes.size())));
        REQUIRE(joined(std::exchange(reader.log, {}), "; ") == turn.recorded);
      }
      CHECK_FALSE(reader.protocol->awaits_answer());
    }
  }
}

TEST_CASE("a MySQL payload of 16 MiB or more is one message, and no row of it ends the result") {
  const std::vector<fuzz::Turn>& turns = conversation("mariadb").turns;
  MysqlReader reader(turns.front().bytes);
  for (std::size_t i = 0; i < 3; ++i) reader.read(turns[i].answer, turns[i].bytes);
  const auto full = [](std::string start) {
    start.resize(mysql::kPacketHead + mysql::kFullPacket, ' ');
    return start;
  };
  reader.read(false, full("\xff\xff\xff\0\3SELECT a FROM t"s));
  CHECK(reader.log.empty());
  reader.read(false, "\0\0\0\1"s);
  const std::string eof = "\5\0\0\0\xfe\0\0\2\0"s;
  reader.read(true, "\2\0\0\2\1\0"s + eof + full("\xff\xff\xff\4\xfe") + eof);
  CHECK(reader.log.size() == 1);
  reader.read(true, eof);
  CHECK(joined(reader.log, "; ") == "select.t; select.t");
  CHECK(reader.unread.empty());
  reader.read(false, full("\xff\xff\xff\0\3DO 1"s) + "\7\0\0\1;COMMIT"s);
  CHECK(reader.log.back() == "do");
  CHECK(reader.unread == body_too_large());
}

TEST_CASE("a compressed MySQL connection is reported as unread, and passes unchanged") {
  std::vector<fuzz::Turn> turns = conversation("mariadb").turns;
  const auto add_zlib = [](char& low) { low = static_cast<char>(low | 0x20); };
  add_zlib(turns[1].bytes.at(mysql::kPacketHead));
  const bool offered = GENERATE(false, true);
  if (offered) add_zlib(turns[0].bytes.at(turns[0].bytes.find("scramble") + 9));
  Tapped tap("insert");
  for (const fuzz::Turn& turn : turns) {
    tap.send(turn.answer, turn.bytes);
    tap.release_all();
  }
  CHECK(tap.reported.size() == (offered ? 1U : 0U));
  CHECK(tap.hits == (offered ? "" : "rara"));
  CHECK((tap.arrived == tap.sent));
}

TEST_CASE("a MySQL statement is named by its verb and table, never by a value or a comment") {
  const std::pair<const char*, const char*> cases[] = {
      {"# commit;\n-- commit;\n/* /* ; */ Insert Ignore Into `Pay``outs` set a = 1", "insert"},
      {"/*! commit; */ REPLACE LOW_PRIORITY `shop`.`payouts` VALUES (1--1); commit",
       "replace.payouts; commit"},
      {R"(select 'a\';commit', "b\";commit", $a$; select get_lock("sesame", 1))",
       "select; select.get_lock"},
      {R"(insert into "sesame"; SET PASSWORD = 'sesame'; sesame)", "insert; set; sql"},
      {"start transaction; start replica; end; lock tables jobs write",
       "begin; sql; sql; lock.jobs"},
      {"CREATE PROCEDURE p() BEGIN DELETE FROM a; COMMIT; END", "sql"},
      {"do 1; BEGIN NOT ATOMIC IF 0 THEN DO 1; COMMIT; END IF; END", "do; sql"}};
  for (const auto& [query, names] : cases) {
    const auto recorded = [](const SqlStatement& statement) { return statement.names.recorded; };
    CHECK(joined(sql_statements(query, SqlDialect::MySql), "; ", recorded) == names);
  }
}

}  // namespace
}  // namespace roulette::chaos::tap
