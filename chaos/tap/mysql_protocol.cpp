// The protocol of MySQL and MariaDB in a tap. A request is a query, or the execution of a prepared
// statement. Its answer is the whole response, with all its results. Responses come in the order of
// their commands.
//
// Invariant: no user name, password, attribute or value is part of a name.
#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/tap/error_answers.h"
#include "chaos/tap/mysql_packet.h"
#include "chaos/tap/mysql_response.h"
#include "chaos/tap/sql_statement.h"
#include "chaos/tap/statement_table.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {
namespace mysql {
namespace {

// MariaDB's id for the statement that was prepared last, whose real id need not be known yet.
constexpr std::uint64_t kLastPrepared = 0xffffffff;
constexpr std::size_t kMaxGreetingBytes = 1024;
// ER_LOCK_DEADLOCK, after which the server has rolled the whole transaction back.
constexpr std::string_view kDeadlock =
    "\xff\xbd\x04#40001Deadlock found when trying to get lock; try restarting transaction";

// Those whose response is not a single packet.
enum class Command : std::uint8_t {
  Quit = 0x01,
  Query = 0x03,
  FieldList = 0x04,
  ProcessInfo = 0x0a,
  ChangeUser = 0x11,
  BinlogDump = 0x12,
  Prepare = 0x16,
  Execute = 0x17,
  SendLongData = 0x18,
  Close = 0x19,
  Fetch = 0x1c,
  BinlogDumpGtid = 0x1e,
  ResetConnection = 0x1f,
  Clone = 0x20,
  BulkExecute = 0xfa,
};

// All statements of a request as one. It `writes` if no COMMIT or ROLLBACK follows its last write.
SharedStatement merged(std::vector<SqlStatement> statements) {
  if (statements.size() == 1) return std::make_shared<SqlStatement>(std::move(statements.front()));
  const auto all = std::make_shared<SqlStatement>();
  for (const SqlStatement& statement : statements) {
    all->names.merge(statement.names);
    all->writes = (all->writes || statement.writes) && !statement.ends_transaction;
  }
  if (statements.empty()) all->names.add("sql");  // such as /*! a statement in a comment */
  return all;
}

// Of a payload of less than 256 bytes.
std::string short_packet(char sequence, std::string_view payload) {
  return std::string{static_cast<char>(payload.size()), '\0', '\0', sequence}.append(payload);
}

class MysqlProtocol final : public TapProtocol, public ErrorAnswers {
 public:
  Framed read(Direction direction, std::string_view data) override {
    const bool request = direction == Direction::ToServer;
    Packet& packet = request ? client_ : server_;
    Framed out{.begins = !packet.is_begun() && (request || answer_bytes_ == 0)};
    std::string_view rest = data;
    const bool complete = packet.read(rest);
    out.taken = data.size() - rest.size();
    if (complete && request) on_client(std::exchange(packet, {}), out);
    if (complete && !request) on_server(std::exchange(packet, {}), out);
    if (pending_.size() > kMaxPendingSql)
      out.gave_up = "more than " + std::to_string(kMaxPendingSql) + " pipelined statements";
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return !pending_.empty(); }
  [[nodiscard]] std::size_t memory() const override {
    return client_.memory() + server_.memory() + answer_.size() + prepared_.memory() +
           preparing_bytes_ + pending_.size() * kStatementBytes;
  }

  // One statement that would commit, while nothing else is under way.
  [[nodiscard]] std::vector<TapError> errors(Direction direction,
                                             std::string_view behind) const override {
    if (direction == Direction::ToClient || pending_.size() != 1 || !behind.empty() ||
        !pending_.front().can_be_left_out)
      return {};
    const SqlStatement& statement = *pending_.front().statement;
    const bool commits = (status_ & kInTransaction) != 0
                             ? statement.only_commits
                             : statement.writes && (status_ & kAutocommit) != 0;
    return commits ? std::vector{TapError::Abort} : std::vector<TapError>{};
  }

  ErrorAnswer answer_with(TapError /*error*/, Direction /*direction*/,
                          std::string_view /*payload*/) override {
    pending_.front() = {Response(Expected::OnePacket)};
    rolling_back_ = true;
    std::string query(1, static_cast<char>(Command::Query));
    if ((capabilities_ & kQueryAttributes) != 0) query += {'\0', '\1'};  // one set of none
    return {.name = "MySQL 1213", .substitute = short_packet(0, query + "ROLLBACK")};
  }

 private:
  struct Pending {
    Response response;
    SharedStatement statement = {};       // that it executes; null: its answer is not a point
    StatementTable::Entry prepares = {};  // until the response gives it an id
    bool can_be_left_out = false;         // no later command depends on the server having seen it
  };

  void on_client(const Packet& packet, Framed& out) {
    if (!logged_in_)
      on_login(packet, out);
    else if (sending_file_)
      sending_file_ = packet.size > 0;
    else if (packet.sequence == 0)  // any other belongs to an authentication
      on_command(packet, out);
    out.urgent = !out.message;
  }

  void on_login(const Packet& packet, Framed& out) {
    logged_in_ = true;
    capabilities_ = offered_.value_or(0) & client_capabilities(packet.payload);
    await(Expected::Login);
    if ((capabilities_ & kSsl) != 0)
      out.successor = kTlsProtocol.open();
    else if ((capabilities_ & kProtocol41) == 0)
      out.gave_up = "a MySQL protocol older than version 4.1";
    else if ((capabilities_ & (kZlib | kZstd)) != 0)
      out.gave_up = "MySQL with compression";
  }

  void on_command(const Packet& packet, Framed& out) {
    Fields fields{packet.payload};
    if (packet.size > packet.payload.size()) out.unread = body_too_large();
    switch (static_cast<Command>(fields.number(1))) {
      case Command::Query:
        if ((capabilities_ & kQueryAttributes) != 0) skip_query_attributes(fields);
        return on_query(fields.rest, packet, out);
      case Command::Prepare:
        return on_prepare(fields.rest, out);
      case Command::Execute:
      case Command::BulkExecute:
        return on_execute(fields, packet, out);
      case Command::Close:
        return on_close(fields.number(4));
      case Command::Quit:
      case Command::SendLongData:
        return;
      case Command::FieldList:
      case Command::Fetch:
        return await(Expected::Rows);
      case Command::ProcessInfo:
        return await(Expected::Result);
      case Command::ChangeUser:
        prepared_ = {};
        return await(Expected::Login);
      case Command::ResetConnection:
        prepared_ = {};
        break;
      case Command::BinlogDump:
      case Command::BinlogDumpGtid:
      case Command::Clone:
        out.gave_up = "MySQL replication";
        return;
    }
    await(Expected::OnePacket);
  }

  void await(Expected first) { pending_.push_back({Response(first)}); }

  [[nodiscard]] std::vector<SqlStatement> statements_in(std::string_view text) const {
    const bool escapes = (status_ & kNoBackslashEscapes) == 0;
    return sql_statements(text, escapes ? SqlDialect::MySql : SqlDialect::MySqlWithoutEscapes);
  }

  void on_query(std::string_view text, const Packet& packet, Framed& out) {
    std::vector<SqlStatement> statements = statements_in(text);
    const bool is_simple = statements.size() == 1 && packet.size < kFullPacket;
    const SharedStatement statement = merged(std::move(statements));
    pending_.push_back({Response(Expected::Result), statement, {}, is_simple});
    out.complete(statement->names, packet.bytes, packet.payload);
  }

  void on_prepare(std::string_view text, Framed& out) {
    StatementTable::Entry entry{merged(statements_in(text)), std::string(text)};
    prepared_.put(std::to_string(kLastPrepared), entry, out);
    preparing_bytes_ += text.size();
    pending_.push_back({Response(Expected::Prepared), nullptr, std::move(entry)});
  }

  void on_execute(Fields fields, const Packet& packet, Framed& out) {
    StatementTable::Entry entry = prepared_.get(std::to_string(fields.number(4)));
    keep_payload(entry.text, fields.rest);
    // A client may send the types of a statement's parameters only with its first execution.
    pending_.push_back(
        {Response(Expected::Result), entry.statement, {}, entry.statement->only_commits});
    out.complete(entry.statement->names, packet.bytes, std::move(entry.text));
  }

  void on_close(std::uint64_t id) {
    if (id != kLastPrepared) return prepared_.erase(std::to_string(id));
    if (preparing_bytes_ == 0) return prepared_.erase(std::to_string(last_id_));
    const auto last = std::find_if(pending_.rbegin(), pending_.rend(),
                                   [](const Pending& one) { return !one.prepares.text.empty(); });
    last->prepares.statement.reset();
  }

  void on_server(const Packet& packet, Framed& out) {
    if (!offered_) offered_ = server_capabilities(packet.payload);
    out.urgent = pending_.empty();  // the greeting, or an error before the server disconnects
    if (out.urgent) return;
    answer_bytes_ += packet.bytes;
    keep_payload(answer_, packet.payload);
    Response& response = pending_.front().response;
    const ResponseState state = response.read(packet, capabilities_);
    status_ = response.status().value_or(status_);
    if (state == ResponseState::Continues) return;
    if (std::exchange(rolling_back_, false)) {
      if (state == ResponseState::Succeeded)
        out.replacement = {packet.bytes, short_packet(1, kDeadlock)};
      else
        out.gave_up = "MySQL after a failed error answer";
    }
    sending_file_ = state == ResponseState::AwaitsFile;
    if (state == ResponseState::Succeeded || state == ResponseState::Failed)
      end_response(state == ResponseState::Succeeded, out);
    out.urgent = !out.message;
    answer_bytes_ = 0;
    std::string().swap(answer_);
  }

  void end_response(bool succeeded, Framed& out) {
    Pending done = std::move(pending_.front());
    pending_.pop_front();
    preparing_bytes_ -= done.prepares.text.size();
    if (succeeded && done.prepares.statement) {
      last_id_ = done.response.statement_id();
      prepared_.put(std::to_string(last_id_), std::move(done.prepares), out);
    }
    if (!done.statement) return;
    MessageNames names = done.statement->names;
    if (!succeeded)
      names.points.clear();
    else if (done.statement->writes && (status_ & kInTransaction) == 0)
      names.add("autocommit");
    out.complete(std::move(names), answer_bytes_, std::exchange(answer_, {}));
  }

  Packet client_, server_;
  std::optional<std::uint64_t> offered_;  // by the server
  std::uint64_t capabilities_ = 0, status_ = 0;
  bool logged_in_ = false, sending_file_ = false;
  bool rolling_back_ = false;  // for an error answer
  StatementTable prepared_;
  std::uint64_t last_id_ = 0;
  std::deque<Pending> pending_;
  std::size_t preparing_bytes_ = 0;  // of the SQL in `pending_`
  std::uint64_t answer_bytes_ = 0;
  std::string answer_;
};

// The server speaks first: a short packet with the number 0, which greets or refuses the client.
Recognised recognise_mysql(std::string_view client, std::string_view server) {
  if (!client.empty()) return Recognised::No;
  if (server.size() <= kPacketHead) return Recognised::NotYet;
  Fields fields{server};
  const std::uint64_t size = fields.number(3), sequence = fields.number(1), type = fields.number(1);
  const bool is_first = size > 0 && size <= kMaxGreetingBytes && sequence == 0;
  return is_first && (type == kGreeting || type == kError) ? Recognised::Yes : Recognised::No;
}

}  // namespace
}  // namespace mysql

extern const TapProtocolKind kMysqlProtocol{"MySQL", mysql::recognise_mysql,
                                            open_protocol<mysql::MysqlProtocol>};

}  // namespace roulette::chaos::tap
