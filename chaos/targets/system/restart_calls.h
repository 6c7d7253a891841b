// The syncs and renames that a part makes after a restart, from which an exploration learns the
// system calls of its recovery (chaos/explore/observe/recovery_calls.h).
//
// Invariants: of each process it keeps the first few calls on each kind of file, each later one
// that finds a new change, and before each the number of all earlier calls. The entries are
// bounded, and a process that reached the bound says so. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "chaos/base/power/named_call.h"
#include "chaos/targets/system/stored_files.h"

namespace roulette::chaos::targets {

inline constexpr std::size_t kMostRestartCalls = 2000;  // entries of one process
// At most this many files whose names differ only in an id make one kind of change new at one kind
// of call.
inline constexpr std::size_t kMostSimilarFiles = 8;

struct RestartCall {
  std::string call, from, path;  // a rename has its old name in `from`
  std::int64_t at_us = 0;
  bool is_beyond_limit = false;  // the later calls of its process are left out
  bool fails = false;            // it renames a file that does not exist
  std::uint64_t repeats = 0;     // if set, it is the first of so many calls like an earlier one
  ChangedFiles changed = {};     // see record::PartLine
};

class RestartCalls {
 public:
  // Before each start of the part. The calls of its first process are not kept.
  void note_start();
  // A sync or a rename, before `thread` makes it.
  void note(const power::NamedCall& call, pid_t thread, std::int64_t at_us);
  [[nodiscard]] std::vector<RestartCall> take();

 private:
  // Returns whether one of them is new for this kind of call.
  [[nodiscard]] bool note_changes(const std::string& kind, const std::string& path,
                                  const ChangedFiles& changed);

  std::mutex mutex_;  // of everything below
  std::size_t starts_ = 0;
  std::size_t entries_ = 0;                    // since the last start
  std::map<std::string, std::uint64_t> seen_;  // likewise: the calls on each kind of file
  // Likewise: the changed paths, by the kinds of call, change and file.
  std::map<std::string, std::set<std::string>> found_;
  // Indexes into `calls_`, of the repeats since the last call that has an entry of its own.
  std::map<std::string, std::size_t> repeated_;
  std::vector<RestartCall> calls_;
  StoredFiles files_;
};

}  // namespace roulette::chaos::targets
