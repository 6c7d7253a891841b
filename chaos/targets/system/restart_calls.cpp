// See restart_calls.h.
#include "chaos/targets/system/restart_calls.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <sys/stat.h>

#include "chaos/base/text/padded_uuids.h"
#include "chaos/base/text/words.h"
#include "chaos/record/system_files.h"

namespace roulette::chaos::targets {
namespace {

// A UUID, or a word with several digits, is an id.
std::string without_ids(const std::string& path) {
  std::string out;
  std::string word;
  for (const char c : with_padded_uuids(path) + "/") {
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
  entries_ = 0;
  seen_.clear();
  found_.clear();
  repeated_.clear();
  files_.note_start();
}

void RestartCalls::note(const power::NamedCall& call, pid_t thread, std::int64_t at_us) {
  const std::string path = call.paths.empty() ? "" : call.paths.back();
  const std::string from = call.paths.size() > 1 ? call.paths.front() : "";
  const std::string root = "/proc/" + std::to_string(thread) + "/root";  // with the part's mounts
  const bool fails = !from.empty() && is_missing(from) && is_missing(root + from);
  const std::lock_guard lock(mutex_);
  files_.check_visible(root, path);
  if (!from.empty()) files_.compare_if_unknown(without_ids(path), path);
  for (const std::string& name : call.paths) files_.follow(without_ids(name), name);
  if (starts_ < 2 || entries_ > kMostRestartCalls) return;
  const std::string old_name = without_ids(from) + " ";
  const std::string kind = call.name + " " + (fails ? old_name : "") + without_ids(path);
  const std::uint64_t earlier = seen_[kind]++;
  // Half of the entries are kept for first calls and new changes.
  const bool is_listed =
      earlier < (entries_ < kMostRestartCalls / 2 ? record::PartLine::kListedCalls : 1);
  // A call that fails gets no kill, and a later repeat may get none. So their changes count for
  // the next listed call too.
  ChangedFiles changed = fails ? ChangedFiles{} : files_.take_changes(from, path, !is_listed);
  if (note_changes(kind, path, changed) || is_listed) {
    repeated_.clear();
  } else if (const auto [entry, is_new] = repeated_.emplace(old_name + kind, calls_.size());
             is_new) {
    // Otherwise a kill at any call of the series would seem to meet its first call's changes.
    changed = {.files_left_out = changed.files_left_out};
  } else {
    ++calls_[entry->second].repeats;
    return;
  }
  ++entries_;
  calls_.push_back({call.name, from, path, at_us, entries_ > kMostRestartCalls, fails,
                    earlier == 0 ? 0U : 1U, std::move(changed)});
}

bool RestartCalls::note_changes(const std::string& kind, const std::string& path,
                                const ChangedFiles& changed) {
  bool is_new = false;
  const auto add = [&](const std::string& how, const std::string& file) {
    std::set<std::string>& similar = found_[how + " " + without_ids(file) + " at " + kind];
    if (similar.size() < kMostSimilarFiles && similar.insert(file).second) is_new = true;
  };
  for (const std::string& file : changed.removed) add("removed", file);
  for (const std::string& file : changed.emptied) add("emptied", file);
  for (const std::string& file : changed.shortened) add("shortened", file);
  for (const std::string& file : changed.overwritten) add("overwritten", file);
  if (!changed.leaves_subject.empty()) add("leaves " + changed.leaves_subject, path);
  return is_new;
}

std::vector<RestartCall> RestartCalls::take() {
  const std::lock_guard lock(mutex_);
  repeated_.clear();
  return std::exchange(calls_, {});
}

}  // namespace roulette::chaos::targets
