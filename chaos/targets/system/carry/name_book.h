// The addresses of the names that a run's own requests use, as its parts see them.
//
// Invariants: each name is kept current by a thread of its own, so a connection never waits for a
// slow name server. A name loses its addresses only if every part that was asked says that it has
// none. Once a search domain has applied to it, no other is tried. Any thread may call.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "chaos/targets/system/carry/inside.h"

namespace roulette::chaos::targets {

class NameBook {
 public:
  struct Entry {
    std::vector<std::string> addresses = {};  // only routed ones
    std::string problem = {};                 // why it has none
    bool was_answered = false;                // at some time, by a name server or a hosts file
    std::int64_t asked_us = 0;                // when the last lookup that has ended began
  };
  using Resolve = std::function<Result<ResolvedName>(const Location&, const std::string& host,
                                                     const std::string& full_name)>;
  // `changed` is called after each lookup, on its thread.
  NameBook(Resolve resolve, std::function<void()> changed);
  ~NameBook() { stop(); }
  NameBook(const NameBook&) = delete;
  NameBook& operator=(const NameBook&) = delete;

  void look_from(std::vector<Location> locations);
  // Never waits. Begins a lookup, unless one has begun at `since_us` or later. An IP address stands
  // for itself.
  [[nodiscard]] Entry find(const std::string& host, std::int64_t since_us);
  // Waits for the lookups that are under way.
  void stop();

 private:
  struct Name {
    Entry entry;
    std::string full_name, answered_at;  // the latter is asked first
    std::int64_t wanted_us = 0;
    std::thread thread;
  };
  void keep_current(const std::string& host, Name& name);
  void look_up(const std::string& host, Name& name, std::unique_lock<std::mutex>& lock);

  Resolve resolve_;
  std::function<void()> changed_;
  std::mutex mutex_;
  std::condition_variable wanted_;
  std::vector<Location> locations_;
  std::map<std::string, Name> names_;
  bool stopping_ = false;
};

}  // namespace roulette::chaos::targets
