// See history_writer.h.
#include "chaos/engine/load/history_writer.h"

#include <cerrno>
#include <cstring>
#include <utility>
#include <variant>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/record/history_lines.h"
#include "chaos/record/run_files.h"

namespace roulette::chaos::engine {
namespace {

using record::history_line;

// Only for writing.
auto list_of(const workload::RecordFields& values) {
  return [&values](record::FieldVisitor& field) {
    for (const auto& [name, value] : values)
      std::visit([&field, key = name.c_str()](auto copy) { field(key, &copy); }, value);
  };
}

const char* outcome_word(workload::ReplyOutcome outcome) {
  if (outcome == workload::ReplyOutcome::Unknown) return "unknown";
  return outcome == workload::ReplyOutcome::Accepted ? "accepted" : "refused";
}

}  // namespace

Status HistoryWriter::create(const std::string& path, const workload::RecordFields& identity) {
  path_ = path;
  file_ = runtime::Descriptor(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600));
  if (!file_) return Error{ErrorKind::Io, path + ": " + std::strerror(errno)};
  put(record::header_line(record::kHistoryRecord));
  if (!identity.empty()) put(history_line(record::kClientType, {list_of(identity)}));
  return {};
}

void HistoryWriter::put(std::string line) {
  if (!file_) return;
  line += '\n';
  errno = 0;
  const ssize_t written = ::write(file_.get(), line.data(), line.size());
  if (written == static_cast<ssize_t>(line.size())) return;
  broken_ = path_ + " cannot be written: " +
            (written >= 0 ? "only a part of a line was written" : std::strerror(errno));
  file_ = runtime::Descriptor();
}

void HistoryWriter::key(Instant now, const workload::Operation& operation, int client,
                        const std::string& replaces) {
  ++keys_;
  record::KeyLine line{
      .t_us = now.us, .key = operation.key, .client = client, .replaces = replaces};
  put(history_line(record::KeyLine::kType, {line, list_of(operation.payload)}));
}

std::uint64_t HistoryWriter::invoke(Instant now, const Invocation& request,
                                    const workload::RecordFields& payload) {
  open_.insert(++requests_);
  record::InvokeLine line{.op = requests_,
                          .t_us = now.us,
                          .intended_us = request.intended.us,
                          .key = request.key,
                          .endpoint = request.endpoint,
                          .intent = request.intent,
                          .attempt = request.attempt};
  put(history_line(record::InvokeLine::kType, {line, list_of(payload)}));
  return requests_;
}

void HistoryWriter::outcome(Instant now, std::uint64_t request,
                            const Result<workload::Answer>& answer) {
  open_.erase(request);
  record::RequestEnd ended{.op = request, .t_us = now.us};
  if (!answer) {
    record::NoAnswerLine line{.error = answer.error().message, .not_sent = answer.error().not_sent};
    return put(history_line(record::NoAnswerLine::kType, {ended, line}));
  }
  record::AnswerLine line{.status = answer->status,
                          .id = answer->id,
                          .state = answer->state,
                          .problem = answer->problem,
                          .outcome = outcome_word(answer->outcome)};
  put(history_line(record::AnswerLine::kType, {ended, line, list_of(answer->result)}));
}

void HistoryWriter::late(Instant now, const LateTurns& turns) {
  using record::LateTurnsLine;
  LateTurnsLine line{.t_us = now.us,
                     .longest_us = turns.longest.us,
                     .turns = turns.turns,
                     .cause = turns.blocked ? LateTurnsLine::kInFlight : LateTurnsLine::kGenerator};
  put(history_line(LateTurnsLine::kType, {line}));
}

void HistoryWriter::skipped(Instant now, const SkippedTurns& turns) {
  record::SkippedLine line{.t_us = now.us,
                           .turns = turns.turns,
                           .first_intended_us = turns.first.us,
                           .last_intended_us = turns.last.us};
  put(history_line(record::SkippedLine::kType, {line}));
}

void HistoryWriter::end(Instant now) {
  while (!open_.empty())
    outcome(now, *open_.begin(), Error{ErrorKind::Network, "the run ended before an answer came"});
  record::HistoryEndLine line{.t_us = now.us, .keys = keys_, .ops = requests_};
  put(history_line(record::HistoryEndLine::kType, {line}));
}

}  // namespace roulette::chaos::engine
