// See history_writer.h.
#include "chaos/engine/load/history_writer.h"

#include <cerrno>
#include <cstring>
#include <utility>
#include <variant>

#include <fcntl.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "common/base/assert.h"
#include "common/base/json_text.h"

namespace roulette::chaos::engine {
namespace {

using nlohmann::json;

json with_fields(json line, const workload::RecordFields& fields) {
  for (const auto& [name, value] : fields) {
    ROULETTE_ASSERT(!line.contains(name));
    std::visit([&place = line[name]](const auto& one) { place = one; }, value);
  }
  return line;
}

const char* told_word(workload::Told told) {
  if (told == workload::Told::Unknown) return "unknown";
  return told == workload::Told::Accepted ? "accepted" : "refused";
}

}  // namespace

Status HistoryWriter::create(const std::string& path, const workload::RecordFields& identity) {
  path_ = path;
  file_ = runtime::Descriptor(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600));
  if (!file_) return Error{ErrorKind::Io, path + ": " + std::strerror(errno)};
  put({{"format", "roulette-history"}, {"version", 2}});
  if (!identity.empty()) put(with_fields({{"type", "client"}}, identity));
  return {};
}

void HistoryWriter::put(const json& line) {
  if (!file_) return;
  const std::string text = json_line(line) + "\n";
  errno = 0;
  const ssize_t written = ::write(file_.get(), text.data(), text.size());
  if (written == static_cast<ssize_t>(text.size())) return;
  broken_ = path_ + " cannot be written: " +
            (written >= 0 ? "only a part of a line was written" : std::strerror(errno));
  file_ = runtime::Descriptor();
}

void HistoryWriter::key(Instant now, const workload::Operation& operation, int client,
                        const std::string& replaces) {
  ++keys_;
  json line{{"type", "key"}, {"t_us", now.us}, {"key", operation.key}, {"client", client}};
  if (!replaces.empty()) line["replaces"] = replaces;
  put(with_fields(std::move(line), operation.payload));
}

std::uint64_t HistoryWriter::invoke(Instant now, const Invocation& request,
                                    const workload::RecordFields& payload) {
  open_.insert(++requests_);
  put(with_fields({{"type", "invoke"},
                   {"t_us", now.us},
                   {"op", requests_},
                   {"key", request.key},
                   {"coordinator", request.endpoint},
                   {"attempt", request.attempt},
                   {"intent", request.intent},
                   {"intended_us", request.intended.us}},
                  payload));
  return requests_;
}

void HistoryWriter::outcome(Instant now, std::uint64_t request,
                            const Result<workload::Answer>& answer) {
  open_.erase(request);
  if (!answer) {
    return put({{"type", "no_answer"},
                {"t_us", now.us},
                {"op", request},
                {"error", answer.error().message}});
  }
  put(with_fields({{"type", "answer"},
                   {"t_us", now.us},
                   {"op", request},
                   {"status", answer->status},
                   {"told", told_word(answer->told)},
                   {"id", answer->id},
                   {"state", answer->state},
                   {"problem", answer->problem}},
                  answer->result));
}

void HistoryWriter::late(Instant now, const LateTurns& turns) {
  put({{"type", "behind"},
       {"t_us", now.us},
       {"turns", turns.turns},
       {"longest_us", turns.longest.us},
       {"cause", turns.blocked ? "in-flight" : "generator"}});
}

void HistoryWriter::skipped(Instant now, const SkippedTurns& turns) {
  put({{"type", "skipped"},
       {"t_us", now.us},
       {"turns", turns.turns},
       {"first_intended_us", turns.first.us},
       {"last_intended_us", turns.last.us}});
}

void HistoryWriter::end(Instant now) {
  while (!open_.empty())
    outcome(now, *open_.begin(), Error{ErrorKind::Network, "the run ended before an answer came"});
  put({{"type", "end"}, {"t_us", now.us}, {"keys", keys_}, {"ops", requests_}});
}

}  // namespace roulette::chaos::engine
