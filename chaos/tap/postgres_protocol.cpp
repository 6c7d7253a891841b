// PostgreSQL's protocol, version 3, in a tap (its manual, "Frontend/Backend Protocol"). A request
// is a Query, or an Execute with the messages that lead up to it. An answer lasts until
// ReadyForQuery, because the server commits an implicit transaction only after it has sent
// CommandComplete.
//
// Invariant: bytes are withheld only while their sender goes on without the other side's help.
#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/tap/error_answers.h"
#include "chaos/tap/frame_reader.h"
#include "chaos/tap/sql_statement.h"
#include "chaos/tap/statement_table.h"
#include "chaos/tap/tap_protocol.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kStartupHead = 8, kTypedHead = 5, kLengthBytes = 4;
constexpr std::uint64_t kMaxStartupBytes = 10'000;  // the server's own limit
constexpr std::uint64_t kCancelRequest = 80877102, kSslRequest = 80877103, kGssRequest = 80877104;
constexpr const char* kMalformedPostgres = "a malformed PostgreSQL message";

bool is_startup(std::string_view head) {
  const std::uint64_t length = network_number(head.substr(0, 4));
  const std::uint64_t code = network_number(head.substr(4, 4));
  return length >= kStartupHead && length <= kMaxStartupBytes &&
         (code >> 16 == 3 || (code >= kCancelRequest && code <= kGssRequest));
}

// Takes a string that ends with a zero byte.
std::string_view take_string(std::string_view& body) {
  const std::string_view text = body.substr(0, body.find('\0'));
  body.remove_prefix(std::min(body.size(), text.size() + 1));
  return text;
}

bool read_typed_frame(FrameReader& frame, std::string_view& data, Framed& out) {
  if (!frame.read_head(data, kTypedHead)) return false;
  if (is_alphanumeric(frame.head[0]) && frame.field(1, 4) >= kLengthBytes)
    return frame.read_body(data, frame.field(1, 4) - kLengthBytes);
  out.gave_up = kMalformedPostgres;
  return false;
}

std::string typed_frame(char type, const std::string& body = "") {
  std::string out(1, type);
  for (const int shift : {24, 16, 8, 0})
    out += static_cast<char>((body.size() + kLengthBytes) >> shift);
  return out + body;
}

std::string error_response(const std::string& code, const std::string& message) {
  std::string fields;
  for (const std::string& field :
       std::vector<std::string>{"SERROR", "VERROR", "C" + code, "M" + message})
    fields += field + '\0';
  return typed_frame('E', fields + '\0');
}

class PostgresProtocol final : public TapProtocol, public ErrorAnswers {
 public:
  Framed read(Direction direction, std::string_view data) override {
    Framed out;
    std::string_view rest = data;
    if (direction == Direction::ToClient)
      read_server(rest, out);
    else if (started_)
      read_client(rest, out);
    else
      read_startup(rest, out);
    out.taken = data.size() - rest.size();
    if (pending_.size() > kMaxPendingSql)
      out.gave_up = "more than " + std::to_string(kMaxPendingSql) + " pipelined statements";
    return out;
  }

  [[nodiscard]] bool awaits_answer() const override { return !pending_.empty(); }
  [[nodiscard]] std::size_t memory() const override {
    return client_.body.size() + server_.body.size() + answer_.size() + prepared_.memory() +
           portals_.memory() + pending_.size() * kStatementBytes;
  }

  // One statement that would commit, while the server is ready and nothing else is under way.
  [[nodiscard]] std::vector<TapError> errors(Direction direction,
                                             std::string_view behind) const override {
    if (direction == Direction::ToClient || pending_.empty() || !pending_.front()) return {};
    const std::string sync = typed_frame('S');
    const bool is_alone =
        last_is_query_
            ? pending_.size() == 2 && behind.empty()
            : pending_.size() == 1 && (behind == sync || behind == typed_frame('H') + sync);
    const SqlStatement& statement = *pending_.front();
    const bool commits =
        ready_status_ == "T" ? statement.only_commits : ready_status_ == "I" && statement.writes;
    return is_alone && commits ? std::vector{TapError::Abort} : std::vector<TapError>{};
  }

  // A Query takes the place of the Query, or of the Execute and its Sync. What precedes an Execute
  // is kept, because the client may use that prepared statement again.
  ErrorAnswer answer_with(TapError /*error*/, Direction /*direction*/,
                          std::string_view /*payload*/) override {
    const bool at_commit = pending_.front()->only_commits;
    const std::string code = at_commit ? "40001" : "40P01";
    error_ = error_response(code, at_commit ? "could not serialize access due to read/write "
                                              "dependencies among transactions"
                                            : "deadlock detected");
    if (!last_is_query_) expect_ready(true);
    return {.name = "SQLSTATE " + code,
            .substitute = typed_frame('Q', std::string(at_commit ? "ROLLBACK" : "") + '\0'),
            .kept_bytes = before_last_bytes_};
  }

 private:
  void read_startup(std::string_view& data, Framed& out) {
    out.urgent = true;
    if (!client_.read_head(data, kStartupHead)) return;
    if (!is_startup(client_.head)) {
      out.gave_up = kMalformedPostgres;
    } else if (client_.read_body(data, client_.field(0, 4) - kStartupHead)) {
      const std::uint64_t code = std::exchange(client_, {}).field(4, 4);
      asked_encryption_ = code == kSslRequest || code == kGssRequest;
      started_ = !asked_encryption_;
    }
  }

  void read_client(std::string_view& data, Framed& out) {
    out.begins = client_.head.empty() && request_bytes_ == 0;
    if (!read_typed_frame(client_, data, out)) return;
    const FrameReader frame = std::exchange(client_, {});
    if (frame.truncated()) out.unread = body_too_large();
    before_last_bytes_ = request_bytes_;
    last_is_query_ = frame.head[0] == 'Q';
    request_bytes_ += frame.bytes();
    std::string_view body = frame.body;
    switch (frame.head[0]) {
      case 'P':
        return on_parse(body, out);
      case 'B':
        return on_bind(body, out);
      case 'D':
        return;
      case 'C':
        return on_close(body);
      case 'Q':
        return on_query(take_string(body), out);
      case 'E':
        return on_execute(take_string(body), out);
      case 'S':  // the server ignores a Sync during COPY FROM STDIN
        if (!copying_in_) expect_ready();
        break;
      case 'F':
        expect_ready();
        break;
      case 'c':
      case 'f':
        copying_in_ = false;
        break;
      default:
        break;  // Flush, a password, CopyData, Terminate
    }
    out.urgent = true;
    request_bytes_ = 0;
  }

  void on_parse(std::string_view body, Framed& out) {
    const std::string_view name = take_string(body), text = take_string(body);
    std::vector<SqlStatement> statements = sql_statements(text, SqlDialect::Postgres);
    statements.resize(1);
    prepared_.put(
        name, {std::make_shared<SqlStatement>(std::move(statements[0])), std::string(text)}, out);
  }

  void on_bind(std::string_view body, Framed& out) {
    const std::string_view portal = take_string(body);
    StatementTable::Entry entry = prepared_.get(take_string(body));
    keep_payload(entry.text, body);
    portals_.put(portal, std::move(entry), out);
  }

  void on_close(std::string_view body) {
    if (body.empty()) return;
    StatementTable& table = body[0] == 'S' ? prepared_ : portals_;
    body.remove_prefix(1);
    table.erase(take_string(body));
  }

  void on_execute(std::string_view portal, Framed& out) {
    StatementTable::Entry entry = portals_.get(portal);
    pending_.push_back(entry.statement);
    complete_request(entry.statement->names, std::move(entry.text), out);
  }

  void on_query(std::string_view text, Framed& out) {
    MessageNames names;
    for (SqlStatement& statement : sql_statements(text, SqlDialect::Postgres)) {
      names.merge(statement.names);
      pending_.push_back(std::make_shared<SqlStatement>(std::move(statement)));
    }
    expect_ready(true);
    complete_request(std::move(names), std::string(text), out);
  }

  void complete_request(MessageNames names, std::string payload, Framed& out) {
    const std::uint64_t bytes = std::exchange(request_bytes_, 0);
    out.urgent = names.points.empty();
    if (!out.urgent) out.complete(std::move(names), bytes, std::move(payload));
  }

  void expect_ready(bool of_query = false) {
    pending_.emplace_back();
    readies_.push_back(of_query);
  }

  void read_server(std::string_view& data, Framed& out) {
    if (std::exchange(asked_encryption_, false) && data[0] != 'E') {
      if (data[0] == 'S') out.successor = kTlsProtocol.open();
      if (data[0] != 'S' && data[0] != 'N') out.gave_up = "PostgreSQL with GSSAPI encryption";
      out.urgent = true;
      return data.remove_prefix(1);
    }
    out.begins = server_.head.empty() && answer_bytes_ == 0;
    if (!read_typed_frame(server_, data, out)) return;
    const FrameReader frame = std::exchange(server_, {});
    answer_bytes_ += frame.bytes();
    keep_payload(answer_, frame.body);
    std::string_view body = frame.body;
    const char type = error_ ? replace_result(frame, out) : frame.head[0];
    if (type == 'C' || type == 's' || type == 'I') on_result(take_string(body));
    if (type == 'E') on_error();
    if (type == 'G') on_copy_in();
    if (type == 'W') out.gave_up = "PostgreSQL replication";
    if (type == 'Z') on_ready(body);
    // Without a Sync, the client may be waiting for what it has asked for with a Flush.
    if (type == 'Z' || type == 'G' || readies_.empty()) end_answer(type != 'G', out);
  }

  // Returns the type of the frame that the client gets.
  char replace_result(const FrameReader& frame, Framed& out) {
    const char type = frame.head[0];
    if (type == 'E' || type == 'Z') out.gave_up = "PostgreSQL after a failed error answer";
    if (type != 'C' && type != 'I') return type;
    out.replacement = {frame.bytes(), *std::exchange(error_, {})};
    return 'E';
  }

  void on_result(std::string_view tag) {
    ready_status_.clear();
    SqlStatement statement;
    if (!pending_.empty() && pending_.front()) {
      statement = *pending_.front();
      pending_.pop_front();
    }
    const bool commits = tag.starts_with("COMMIT"), rolls_back = tag.starts_with("ROLLBACK");
    // The COMMIT of a failed transaction succeeds, with the tag ROLLBACK.
    if (commits || rolls_back) statement.names = {{"sql"}, ""};
    if (commits || rolls_back) statement.names.add(commits ? "commit" : "rollback");
    if (rolls_back) done_ = {};
    done_.merge(statement.names);
    wrote_ =
        (wrote_ || statement.writes) && !commits && !rolls_back && tag != "PREPARE TRANSACTION";
    if (commits) committed_.merge(std::exchange(done_, {}));
  }

  // It undoes everything since the last commit.
  void on_error() {
    ready_status_.clear();
    done_ = {};
    wrote_ = copying_in_ = false;
  }

  // After an Execute, the server ignores the Sync that the client has sent with it.
  void on_copy_in() {
    copying_in_ = true;
    if (readies_.empty() || readies_.front()) return;
    readies_.pop_front();
    pending_.erase(std::ranges::find(pending_, nullptr));
  }

  void on_ready(std::string_view status) {
    ready_status_ = status.substr(0, 1);
    if (std::exchange(wrote_, false) && status == "I") done_.add("autocommit");
    if (readies_.empty()) return;  // of the start-up
    readies_.pop_front();
    pending_.erase(pending_.begin(), std::next(std::ranges::find(pending_, nullptr)));
  }

  void end_answer(bool is_point, Framed& out) {
    MessageNames names = std::exchange(committed_, {});
    names.merge(std::exchange(done_, {}));
    const std::uint64_t bytes = std::exchange(answer_bytes_, 0);
    std::string payload = std::exchange(answer_, {});
    out.urgent = !is_point || names.points.empty();
    if (!out.urgent) out.complete(std::move(names), bytes, std::move(payload));
  }

  FrameReader client_, server_;
  bool started_ = false, asked_encryption_ = false, copying_in_ = false;
  StatementTable prepared_, portals_;
  std::deque<SharedStatement> pending_;  // without a result; null where ReadyForQuery is due
  std::deque<bool> readies_;             // for each null: whether it belongs to a Query
  std::uint64_t request_bytes_ = 0, answer_bytes_ = 0;
  std::string answer_;
  MessageNames committed_, done_;  // of the answer under way: before and after its last COMMIT
  bool wrote_ = false;             // since the last commit or ReadyForQuery
  std::string ready_status_;       // of the last ReadyForQuery; empty after a later result
  bool last_is_query_ = false;     // of the client's frames
  std::uint64_t before_last_bytes_ = 0;  // of the request that this frame belongs to
  std::optional<std::string> error_;     // for the result of a substitute
};

Recognised recognise_postgres(std::string_view client, std::string_view server) {
  if (!server.empty() || recognise_prefix(client, {"\0\0", 2}) == Recognised::No)
    return Recognised::No;
  if (client.size() < kStartupHead) return Recognised::NotYet;
  return is_startup(client) ? Recognised::Yes : Recognised::No;
}

}  // namespace

extern const TapProtocolKind kPostgresProtocol{"PostgreSQL", recognise_postgres,
                                               open_protocol<PostgresProtocol>};

}  // namespace roulette::chaos::tap
