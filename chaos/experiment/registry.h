// The registry of plug-ins: all that the common code knows of a workload comes from here.
//
// A table is a type of entry, so a new table needs no change in this file. The layer that uses an
// entry declares its type, such as WorkloadKind here or judge::RunJudge, and finds it by name. A
// plug-in has one function that adds its entries; chaos/registry.cpp calls the built-in ones.
//
// Invariant: entries are added only before main() begins, and never move or change afterwards.
#pragma once

#include <any>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/assert.h"

namespace roulette::chaos::experiment {

class Registry {
 public:
  // A table has each name once.
  template <class Entry>
  void add(std::string name, Entry entry) {
    ROULETTE_ASSERT(find<Entry>(name) == nullptr);
    entries_.emplace_back(std::move(name), std::move(entry));
  }

  // Null if the table has no such name.
  template <class Entry>
  [[nodiscard]] const Entry* find(std::string_view name) const {
    for (const auto& [its_name, value] : entries_) {
      const Entry* entry = its_name == name ? std::any_cast<Entry>(&value) : nullptr;
      if (entry != nullptr) return entry;
    }
    return nullptr;
  }

  // For an entry that a plug-in must have.
  template <class Entry>
  [[nodiscard]] const Entry& at(std::string_view name) const {
    const Entry* entry = find<Entry>(name);
    ROULETTE_ASSERT(entry != nullptr);
    return *entry;
  }

  // The table with its names, in the order of registration.
  template <class Entry>
  [[nodiscard]] std::vector<std::pair<std::string, const Entry*>> all() const {
    std::vector<std::pair<std::string, const Entry*>> out;
    for (const auto& [name, value] : entries_) {
      if (const Entry* entry = std::any_cast<Entry>(&value)) out.emplace_back(name, entry);
    }
    return out;
  }

 private:
  std::deque<std::pair<std::string, std::any>> entries_;
};

[[nodiscard]] const Registry& registry();

// A constant of this type in a program's own source adds a plug-in, after the built-in ones. Its
// function runs before main(), so it must not read a global of another source.
struct PlugIn {
  explicit PlugIn(void (*add_entries)(Registry&));
};

}  // namespace roulette::chaos::experiment
