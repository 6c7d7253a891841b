// See tap_conversations.h. MySQL's client does without EOF packets here, and MariaDB's has them.
#include <cstddef>
#include <cstdint>

#include "tests/fuzz/tap_conversations.h"

namespace roulette::fuzz {
namespace mysql {
namespace {

using namespace std::string_literals;

constexpr bool kUp = false, kDown = true;
constexpr std::uint64_t kMysql = 0x0b000201;  // 4.1, no EOF, optional metadata, query attributes
constexpr std::uint64_t kMariaDb = 0x1500000200;  // 4.1, progress, bulk, cached metadata
constexpr std::uint64_t kWithTls = 0x800;
constexpr std::uint64_t kIdle = 2, kBusy = 3, kMore = 8, kCursor = 0x40, kNoEscapes = 0x200;
constexpr std::uint64_t kLast = 0xffffffff;

std::string little(std::uint64_t number, std::size_t size) {
  std::string out;
  for (; out.size() < size; number >>= 8) out += static_cast<char>(number);
  return out;
}

// Packets that are numbered from `sequence` on.
std::string packets(std::uint64_t sequence, const std::vector<std::string>& payloads) {
  std::string out;
  for (const std::string& payload : payloads)
    out += little(payload.size(), 3) + little(sequence++, 1) + payload;
  return out;
}
std::string command(std::uint64_t code, const std::string& rest = "") {
  return packets(0, {little(code, 1) + rest});
}
Turn response(const std::vector<std::string>& payloads, const std::string& recorded = "") {
  return {kDown, packets(1, payloads), recorded};
}

Turn greeting(std::uint64_t offered) {
  return {kDown, packets(0, {"\n8.4.0\0"s + little(7, 4) + "scramble\0"s + little(offered, 2) +
                             "-" + little(kIdle, 2) + little(offered >> 16, 2) + little(21, 7) +
                             little(offered >> 32, 4) + "and the rest\0plugin\0"s})};
}
Turn login(std::uint64_t wanted, const std::string& rest = "sesame\0\6sesame"s) {
  return {kUp,
          packets(1, {little(wanted, 4) + std::string(24, '\0') + little(wanted >> 32, 4) + rest})};
}

std::string ok(std::uint64_t status, char header = '\0') {
  return header + "\xfc\1\1\0"s + little(status, 2) + little(0, 2);
}
std::string eof(std::uint64_t status) {
  return "\xfe\0\0"s + little(status, 2);
}
std::string error() {
  return "\xff\xbd\x04#40001sesame";
}
std::string prepared(std::uint64_t id, std::uint64_t columns, std::uint64_t parameters) {
  return '\0' + little(id, 4) + little(columns, 2) + little(parameters, 2) + little(0, 3);
}
std::string execute(std::uint64_t id, std::uint64_t code = 0x17) {
  return command(code, little(id, 4) + "\0\1\0\0\0\0\1\xfe\0\6sesame"s);
}

Conversation of_mysql() {
  const auto query = [](const std::string& sql) { return command(3, "\0\1"s + sql); };
  // A number, a null, and a text that looks like SQL.
  const std::string attributes =
      "\3\1\2\1\x08\0\1a\xfe\0\1b\xfe\0\1c"s + little(7, 8) + "\x0e" + "drop sesame; x";
  const std::string column = "\3def";
  return {"mysql",
          {greeting(kMysql),
           login(kMysql),
           {kDown, packets(2, {"\xfe" + "caching_sha2_password\0scramble"s})},
           {kUp, packets(3, {"\3sesame"})},
           {kDown, packets(4, {"\1\3", ok(kIdle)})},
           {kUp, command(3, attributes + "BEGIN; UPDATE `a` SET b = \"sesame\\\";commit\""),
            "begin,update.a"},
           response({ok(kBusy | kMore), ok(kBusy)}, "begin,update.a"),
           {kUp, query("COMMIT"), "commit"},
           response({ok(kIdle)}, "commit"),
           {kUp, query("COMMIT"), "commit"},
           response({error()}, "commit"),
           {kUp, query("CALL pay('sesame')"), "call.pay"},
           response({"\1\1", column, "\0"s, "\xfb", ok(kIdle | kMore, '\xfe'), ok(kIdle)},
                    "call.pay,autocommit"),
           {kUp, command(0x16, "SELECT a FROM jobs WHERE b = ?")},
           response({prepared(1, 1, 1) + '\1', column, column}),
           {kUp, command(0x18, little(1, 6) + "sesame") + execute(1), "select.jobs"},
           response({"\1\0"s, "\0\0\1a"s, error()}, "select.jobs"),
           {kUp, command(0x19, little(1, 4)) + command(0x0e) + execute(1), "sql"},
           {kDown, packets(1, {ok(kIdle)}) + packets(1, {error()}), "sql"},
           {kUp, command(0x11, "sesame\0"s)},
           response({"\xfe" + "plugin\0"s}),
           {kUp, packets(2, {""})},
           {kDown, packets(3, {ok(kIdle | kNoEscapes)})},
           {kUp, query("DELETE FROM a WHERE b = '\\'; COMMIT"), "delete.a,commit"},
           response({ok(kIdle | kMore), ok(kIdle)}, "delete.a,commit"),
           {kUp, command(0x01)}}};
}

Conversation of_mariadb() {
  const std::string column = "\3def", progress = "\xff\xff\xff\1\1\2\0\0\0\0"s;
  return {"mariadb",
          {greeting(kMariaDb | kWithTls),
           login(kMariaDb),
           {kDown, packets(2, {ok(kIdle)})},
           {kUp, command(0x16, "INSERT INTO shop.payouts VALUES (?)") + execute(kLast),
            "insert.payouts"},
           response({prepared(5, 0, 1), column, eof(kIdle)}),
           response({ok(kIdle)}, "insert.payouts,autocommit"),
           {kUp, command(0x16, "SELECT a FROM jobs") + execute(5, 0xfa), "insert.payouts"},
           response({prepared(6, 1, 0), column, eof(kIdle)}),
           response({ok(kBusy)}, "insert.payouts"),
           {kUp, execute(6), "select.jobs"},
           response({"\1\0"s, eof(kBusy), "\0\0\1a"s, eof(kBusy)}, "select.jobs"),
           {kUp, execute(6), "select.jobs"},
           response({"\1\1", column, eof(kBusy | kCursor)}, "select.jobs"),
           {kUp, command(0x1c, little(6, 8))},
           response({"\0\0\1a"s, eof(kBusy)}),
           {kUp, command(3, "LOAD DATA LOCAL INFILE 'sesame' INTO TABLE t"), "load.t"},
           response({"\xfbsesame"}),
           {kUp, packets(255, {"a", "\3COMMIT", ""})},
           {kDown, packets(2, {progress, ok(kBusy)}), "load.t"},
           {kUp, command(0x16, "DO 1") + command(0x19, little(kLast, 4)) + command(0x09)},
           {kDown, packets(1, {prepared(7, 0, 0)}) + packets(1, {"Uptime: 1"})},
           {kUp, execute(7), "sql"},
           response({error()}, "sql"),
           {kDown, packets(0, {error()})}}};
}

Conversation over_tls() {
  return {"mysql-tls",
          {greeting(kMysql | kWithTls),
           {kUp, login(kMysql | kWithTls, "").bytes + "\x16\3\3\0\5hello"s, "tls.handshake"}}};
}

}  // namespace
}  // namespace mysql

std::vector<Conversation> mysql_conversations() {
  return {mysql::of_mysql(), mysql::of_mariadb(), mysql::over_tls()};
}

}  // namespace roulette::fuzz
