// See tap_conversations.h.
#include "tests/fuzz/tap_conversations.h"

#include <cstddef>
#include <cstdint>

namespace roulette::fuzz {
namespace {

using namespace std::string_literals;

constexpr bool kClient = false, kServer = true;

std::string in_bytes(std::uint64_t number, std::size_t size) {
  std::string out(size, '\0');
  for (; size > 0; number >>= 8) out[--size] = static_cast<char>(number);
  return out;
}

std::string http(const std::string& start, const std::string& body) {
  return start + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

Conversation http_routes() {
  return {"http",
          {{kClient, http("POST /v1/payouts/42/approve?key=sesame HTTP/1.1", "{}"),
            "post,POST /v1/payouts/*/approve"},
           {kServer, http("HTTP/1.1 200 OK", "{}"), "post,POST /v1/payouts/*/approve"},
           {kClient, "GET /token/sesame/x HTTP/1.1\r\n\r\n", "get,GET /token/*/x"},
           {kServer, http("HTTP/1.1 404 No", ""), "get,GET /token/*/x"},
           {kClient, http("POST /sesame HTTP/1.1", R"({"id":1,"method":"send"})"), "send"},
           {kServer, http("HTTP/1.1 200 OK", R"({"id":1,"result":1})"), "send"}}};
}

std::string ws_frame(int first, std::string body, bool masked) {
  const bool extended = body.size() > 125;
  std::string out(1, static_cast<char>(first));
  out += static_cast<char>((extended ? 126U : body.size()) | (masked ? 0x80U : 0U));
  if (extended) out += in_bytes(body.size(), 2);
  if (masked) out += "mask";
  for (std::size_t i = 0; masked && i < body.size(); ++i)
    body[i] = static_cast<char>(body[i] ^ "mask"[i % 4]);
  return out + body;
}

Conversation websocket() {
  const std::string upgrade = "\r\nUpgrade: WebSocket\r\nConnection: Upgrade\r\n\r\n";
  return {"websocket",
          {{kClient, "GET /relay HTTP/1.1" + upgrade, "get,GET /relay"},
           {kServer, "HTTP/1.1 101 Go" + upgrade + ws_frame(0x81, R"(["AUTH","sesame"])", false),
            "get,GET /relay; ws,ws.auth"},
           {kClient,
            ws_frame(0x01, R"(["EVENT",{"type":"inner","ps)", true) + ws_frame(0x89, "", true) +
                ws_frame(0x80, "ig\":\"" + std::string(200, 'a') + "\"}]", true),
            "ws,ws.event"},
           {kClient, ws_frame(0x81, R"({"id":7,"method":"signRound"})", true), "ws,ws.signround"},
           {kClient, ws_frame(0x81, R"({"id":8,"method":"fail"})", true), "ws,ws.fail"},
           {kServer, ws_frame(0x81, R"({"id":8,"error":{}})", false), "ws"},
           {kServer, ws_frame(0x81, R"({"result":1,"id":7})", false), "ws,ws.signround"},
           {kServer, ws_frame(0x81, R"(42["job",1])", false), "ws,ws.job"},
           {kServer, ws_frame(0x81, R"({"type":"sesame0a1b2c3d"})", false), "ws"},
           // "Hello" twice, the second time from the shared window (RFC 7692, 7.2.3.2).
           {kServer, "\xc1\x07\xf2\x48\xcd\xc9\xc9\x07\x00\xc1\x05\xf2\x00\x11\x00\x00"s, "ws; ws"},
           {kClient, ws_frame(0x82, "", true) + ws_frame(0x88, "", true), "ws; ws.close"}}};
}

Conversation socket_io() {
  const std::string upgrade = "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n";
  const std::string target = " /io/?EIO=4&transport=polling&sid=sesame HTTP/1.1";
  const std::string ok = "HTTP/1.1 200 OK";
  const auto text = [](bool side, const std::string& packet, const std::string& recorded) {
    return Turn{side, ws_frame(0x81, packet, side == kClient), recorded};
  };
  return {
      "socket.io",
      {{kClient, http("POST" + target, "40\x1e"s + R"(42/mpc,["join"])" + "\x1e" + R"(42["a"])"),
        "post,POST /io,ws.join,ws.a"},
       {kServer, http(ok, "ok"), "post,POST /io"},
       {kClient, "GET" + target + "\r\n\r\n", "get,GET /io"},
       {kServer, http(ok, "11:42[\"b\",\"\xc3\xa9\"]10:42[\"join\"]"), "get,GET /io,ws.b,ws.join"},
       {kClient, http("POST" + target, "\0\7\xff"s + R"(42["c"])"), "post,POST /io,ws.c"},
       {kServer, http(ok, "ok"), "post,POST /io"},
       {kClient, "GET /io/ HTTP/1.1" + upgrade, "get,GET /io"},
       {kServer, "HTTP/1.1 101 Go" + upgrade, "get,GET /io"},
       text(kClient, R"(42/mpc,7["share",{}])", "ws,ws.share"),
       text(kClient, R"(427["chat message","sesame"])", "ws,ws.chat.message"),
       text(kServer, R"(437["sesame"])", "ws,ws.chat.message"),
       text(kServer, R"(43/mpc,8[])", "ws"),
       text(kServer, R"(43/mpc,7[])", "ws,ws.share"),
       text(kClient, R"(452-/mpc,["nonce",{"_placeholder":true,"num":0}])", "ws"),
       {kClient, ws_frame(0x82, "a", true), "ws"},
       text(kClient, "3", "ws"),
       {kClient, ws_frame(0x82, "b", true), "ws,ws.nonce"},
       text(kClient, R"(42/mpc,["cut)", "ws"),
       {kServer, ws_frame(0x82, "\x83\xa4type\2\xa4"s + "data\x91\xa4" + "done\xa3nsp\xa1/", false),
        "ws,ws.done"}}};
}

std::string h2_frame(int type, int flags, std::uint64_t stream, const std::string& body) {
  return in_bytes(body.size(), 3) + static_cast<char>(type) + static_cast<char>(flags) +
         in_bytes(stream, 4) + body;
}

// A literal that is added to the dynamic table (RFC 7541, 6.2.1).
std::string h2_field(const std::string& name, const std::string& value) {
  return "@" + in_bytes(name.size(), 1) + name + in_bytes(value.size(), 1) + value;
}

Conversation grpc() {
  const std::string post = "\x83", ok = "\x88", last_two_fields = "\xbf\xbe";
  const std::string type = h2_field("content-type", "application/grpc");
  const std::string message = "\0\0\0\0\6sesame"s;
  return {
      "grpc",
      {{kServer, h2_frame(4, 0, 0, "")},
       {kClient, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + h2_frame(4, 0, 0, "")},
       {kClient, h2_frame(1, 0, 1, post + h2_field(":path", "/vault.v1.Signer/Sign")) +
                     h2_frame(9, 4, 1, type) + h2_frame(0, 0, 1, message.substr(0, 7))},
       {kClient,
        h2_frame(1, 4, 3, post + last_two_fields) + h2_frame(0, 9, 3, "\2" + message + "pp") +
            h2_frame(0, 1, 1, message.substr(7)),
        "vault.v1.Signer/Sign; vault.v1.Signer/Sign"},
       {kServer, h2_frame(1, 5, 3, ok + h2_field("grpc-status", "14"))},
       {kServer,
        h2_frame(1, 4, 1, ok) + h2_frame(0, 0, 1, message) +
            h2_frame(1, 5, 1, h2_field("grpc-status", "0")),
        "vault.v1.Signer/Sign"},
       {kClient, h2_frame(1, 4, 5, post + h2_field(":path", "/jobs/9")) + h2_frame(0, 1, 5, "{}"),
        "post,POST /jobs/*"},
       {kServer, h2_frame(1, 4, 5, ok), "post,POST /jobs/*"},
       {kServer, h2_frame(0, 1, 5, "{}")}}};
}

std::string tls_record(int type, const std::string& body) {
  return static_cast<char>(type) + "\3\3"s + in_bytes(body.size(), 2) + body;
}
std::string encrypted(std::size_t bytes) {
  return tls_record(23, std::string(bytes, 'e'));
}
std::string server_hello(const std::string& suite) {
  return tls_record(22, "\2\0\0\x26\3\3"s + std::string(32, 'r') + '\0' + suite + '\0');
}

Conversation tls13() {
  return {
      "tls",
      {{kClient, tls_record(22, "hello"), "tls.handshake"},
       {kServer, server_hello("\x13\2") + tls_record(20, "\1") + encrypted(900), "tls.handshake"},
       {kClient, tls_record(20, "\1") + encrypted(69), "tls.handshake"},
       {kServer, encrypted(250) + encrypted(250), "tls.handshake"},  // session tickets
       {kClient, encrypted(100) + encrypted(40), "tls.data"},
       {kServer, encrypted(80), "tls.data"},
       {kClient, encrypted(19)}}};  // close_notify
}

std::string pg(char type, const std::string& body = "") {
  return type + in_bytes(body.size() + 4, 4) + body;
}
std::string pg_query(const std::string& text) {
  return pg('Q', text + '\0');
}
std::string pg_done(const std::string& tag) {
  return pg('C', tag + '\0');
}
std::string pg_parse(const std::string& name, const std::string& text) {
  return pg('P', name + '\0' + text + "\0\0\0"s);
}
std::string pg_execute(const std::string& name) {
  return pg('B', '\0' + name + "\0\0\0\0\1\0\0\0\6sesame\0\0"s) + pg('E', "\0\0\0\0\0"s);
}
std::string pg_ssl_request() {
  return in_bytes(8, 4) + in_bytes(80877103, 4);
}

Conversation postgres_over_tls12() {
  return {"postgres-tls",
          {{kClient, pg_ssl_request()},
           {kServer, "S"},
           {kClient, tls_record(22, "hello"), "tls.handshake"},
           {kServer, server_hello("\xc0\x2f"), "tls.handshake"},
           {kClient, encrypted(69), "tls.data"},
           {kServer, encrypted(69), "tls.data"}}};
}

Conversation postgres() {
  const std::string idle = pg('Z', "I"), busy = pg('Z', "T"), error = pg('E', "SERROR\0\0"s);
  const std::string sync = pg('S'), inserted = pg('2') + pg_done("INSERT 0 1");
  return {
      "postgres",
      {{kClient, pg_ssl_request()},
       {kServer, "N"},
       {kClient, in_bytes(16, 4) + "\0\3\0\0user\0a\0\0"s},
       {kServer, pg('R', in_bytes(3, 4))},
       {kClient, pg('p', "sesame\0"s)},
       {kServer, pg('R', in_bytes(0, 4)) + idle},
       {kClient, pg_query("BEGIN; UPDATE a SET b = 'sesame;'"), "begin,update.a"},
       {kServer, pg_done("BEGIN") + pg_done("UPDATE 1") + busy, "begin,update.a"},
       {kClient, pg_parse("s", "INSERT INTO public.payouts VALUES ($1)") + sync},
       {kServer, pg('1') + busy},
       {kClient, pg_execute("s") + pg_parse("", "END") + pg_execute("") + sync,
        "insert.payouts; commit"},
       {kServer, inserted + pg_done("COMMIT") + idle, "insert.payouts,commit"},
       {kClient, pg_execute("s") + sync + pg_execute("s") + sync, "insert.payouts; insert.payouts"},
       {kServer, inserted + error + idle},  // a deferred constraint fails at the Sync
       {kServer, inserted + idle, "insert.payouts,autocommit"},
       {kClient, pg_query("COMMIT"), "commit"},
       {kServer, pg_done("ROLLBACK") + idle, "rollback"},
       {kClient, pg_execute("s") + pg('H'), "insert.payouts"},
       {kServer, inserted, "insert.payouts"},
       {kClient, sync},
       {kServer, idle, "autocommit"},
       {kClient, pg_parse("", "COPY t FROM STDIN") + pg_execute("") + sync, "copy.t"},
       {kServer, pg('G', "\0\0\0"s)},
       {kClient, pg('d', "1\n") + pg('c') + sync},
       {kServer, pg_done("COPY 1") + idle, "copy.t,autocommit"},
       {kServer, pg('A', "\0\0\0\1c\0\0"s)},
       {kClient, pg_query("SELECT 1"), "select"},
       {kServer, pg('D', "\0\0"s) + pg_done("SELECT 1") + idle, "select"}}};
}

std::string resp(const std::vector<std::string>& words, char type = '*') {
  std::string out = type + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words)
    out += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return out;
}

Conversation redis() {
  const std::string subscribed = "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n";
  return {"redis",
          {{kClient, "AUTH sesame\r\n\r\n", "auth"},
           {kServer, "+OK\r\n", "auth"},
           {kClient, resp({"MULTI"}) + resp({"SET", "sesame", "\r\n"}) + "INCR k\n" + "EXEC\r\n",
            "multi; set; incr; exec"},
           {kServer, "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n-ERR no\r\n", "multi; exec,set"},
           {kClient, "MULTI\r\nEXEC\r\nBLPOP k 1\r\nGET k\r\nNOPE\r\n",
            "multi; exec; blpop; get; nope"},
           {kServer, "+OK\r\n*-1\r\n*-1\r\n$-1\r\n-ERR unknown\r\n", "multi; get"},
           {kClient, "SET lock me NX\r\n", "set"},
           {kServer, "$-1\r\n"},  // another client has the lock
           {kClient, resp({"EVAL", "return 1", "0"}) + resp({"SCRIPT", "LOAD", "return 1"}),
            "eval.e0e1f9fa; script.load"},
           {kServer, "|1\r\n+a\r\n+b\r\n%1\r\n+k\r\n*1\r\n_\r\n", "eval.e0e1f9fa"},
           {kServer, resp({"invalidate", "k"}, '>') + "$0\r\n\r\n", "push.invalidate; script.load"},
           {kClient, resp({"SUBSCRIBE", "a", "a"}) + resp({"PING"}), "subscribe; ping"},
           {kServer, subscribed + subscribed + resp({"message", "a", "b"}) + resp({"pong", ""}),
            "subscribe; push.message,publish.a; ping"}}};
}

Conversation nats() {
  return {"nats",
          {{kServer, "INFO {\"headers\":true}\r\n"},
           {kClient, "CONNECT {\"pass\":\"sesame\"}\r\nPING\r\nSUB sign.> 1\r\n"},
           {kServer, "PONG\r\n+OK\r\n"},
           {kClient, "PUB sign.sesame7.commit _INBOX.sesame 4\r\n\r\n\r\n\r\npub\tdone 0\r\n\r\n",
            "sign.*.commit; done"},
           {kServer, "MSG sign.42.share 1 2\r\nhi\r\nPING\r\n", "sign.*.share"},
           {kClient, "HPUB _INBOX.sesame 12 14\r\nNATS/1.0\r\n\r\nhi\r\n", "_INBOX.>"},
           {kServer, "HMSG jobs 1 reply 12 12\r\nNATS/1.0\r\n\r\n\r\n", "jobs"}}};
}

}  // namespace

const std::vector<Conversation>& tap_conversations() {
  static const std::vector<Conversation> kAll = [] {
    std::vector<Conversation> all = mysql_conversations();
    all.insert(all.begin(), {http_routes(), websocket(), socket_io(), grpc(), tls13(),
                             postgres_over_tls12(), postgres(), redis(), nats()});
    return all;
  }();
  return kAll;
}

}  // namespace roulette::fuzz
