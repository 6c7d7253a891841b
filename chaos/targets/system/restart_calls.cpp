// See restart_calls.h.
#include "chaos/targets/system/restart_calls.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <sys/stat.h>

#include "chaos/base/text/words.h"

namespace roulette::chaos::targets {
namespace {

// A word with several digits is a number or an id, as in the names of points.
std::string without_ids(const std::string& path) {
  std::string out;
  std::string word;
  for (const char c : path + "/") {
    if (is_alphanumeric(c) || c == '_') {
      word += c;
      continue;
    }
    const auto digits = std::ranges::count_if(word, [](char d) { return d >= '0' && d <= '9'; });
    out += digits > 1 ? "*" : word;
    out += c;
    word.clear();
  }
  return out;
}

bool is_missing(const std::string& path) {
  struct stat ignored {};
  return ::lstat(path.c_str(), &ignored) != 0 && errno == ENOENT;
}

}  // namespace

void RestartCalls::note_start() {
  const std::lock_guard lock(mutex_);
  ++starts_;
  seen_.clear();
}

void RestartCalls::note(const power::NamedCall& call, pid_t thread, std::int64_t at_us) {
  const std::string path = call.paths.empty() ? "" : call.paths.back();
  const std::string from = call.paths.size() > 1 ? call.paths.front() : "";
  // The part may have mounts of its own.
  const bool fails = !from.empty() && is_missing(from) &&
                     is_missing("/proc/" + std::to_string(thread) + "/root" + from);
  const std::lock_guard lock(mutex_);
  if (starts_ < 2 || seen_.size() > kMostRestartCalls) return;
  if (seen_.insert(call.name + " " + (fails ? without_ids(from) + " " : "") + without_ids(path))
          .second)
    calls_.push_back({call.name, from, path, at_us, seen_.size() > kMostRestartCalls, fails});
}

std::vector<RestartCall> RestartCalls::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(calls_, {});
}

}  // namespace roulette::chaos::targets
