// See restart_calls.h.
#include "chaos/targets/system/restart_calls.h"

#include <algorithm>
#include <utility>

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

}  // namespace

void RestartCalls::note_start() {
  const std::lock_guard lock(mutex_);
  ++starts_;
  seen_.clear();
}

void RestartCalls::note(const power::NamedCall& call, std::int64_t at_us) {
  const std::string path = call.paths.empty() ? "" : call.paths.back();
  const std::lock_guard lock(mutex_);
  if (starts_ < 2 || seen_.size() > kMostRestartCalls) return;
  if (seen_.insert(call.name + " " + without_ids(path)).second)
    calls_.push_back({call.name, path, at_us, seen_.size() > kMostRestartCalls});
}

std::vector<RestartCall> RestartCalls::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(calls_, {});
}

}  // namespace roulette::chaos::targets
