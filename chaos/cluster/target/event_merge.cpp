// See event_merge.h.
#include "chaos/cluster/target/event_merge.h"

#include <algorithm>
#include <fstream>
#include <list>
#include <tuple>

#include "chaos/record/event_lines.h"
#include "chaos/record/tolerant_reader.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

struct LogCursor {
  const EventSource& source;
  std::ifstream file{source.file};
  std::size_t line = 0;
  std::int64_t t_us = 0;
  std::string event = {};  // empty at the end of the file
  record::LineParser parser = {};

  Status advance() {
    while (std::getline(file, event)) {
      ++line;
      const auto parsed = json::parse(event, nullptr, false);
      if (!parsed.is_object()) return damaged(":" + std::to_string(line) + ": not a JSON object");
      if (parsed.contains("format")) continue;
      const auto prefix = parser.parse(event).read<record::EventPrefix>();
      if (prefix.process != source.process)
        return damaged(" has a line that was not written by " + source.process);
      t_us = prefix.t_us;
      event = parsed.dump();  // with sorted keys
      return {};
    }
    event.clear();
    if (!file.eof()) return Error{ErrorKind::Io, source.file.string() + " cannot be read"};
    return {};
  }

  Error damaged(const std::string& how) const {
    return Error{ErrorKind::Corrupt, source.file.string() + how};
  }
};

}  // namespace

Status merge_event_logs(const std::vector<EventSource>& sources, std::ostream& out) {
  std::list<LogCursor> open;
  for (const EventSource& source : sources) {
    if (!std::filesystem::exists(source.file))
      return Error{ErrorKind::Io, source.file.string() + " is missing"};
    open.push_back(LogCursor{source});
    if (Status read = open.back().advance(); !read) return read;
    if (open.back().event.empty()) open.pop_back();
  }
  while (!open.empty()) {
    const auto first = std::ranges::min_element(
        open, {}, [](const LogCursor& log) { return std::tie(log.t_us, log.source.process); });
    out << first->event << '\n';
    if (Status read = first->advance(); !read) return read;
    if (first->event.empty()) open.erase(first);
  }
  return {};
}

}  // namespace roulette::chaos::cluster
