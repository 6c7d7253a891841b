// Compact hash tables, for joining records by Text.
//
// Invariant: they cannot be iterated in hash order, so no result depends on it. Unlike in a
// std::map, an insertion invalidates references to other elements.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "chaos/base/scratch/text.h"

namespace roulette::chaos::inline base::scratch {

template <class Key>
struct Set : boost::unordered_flat_set<Key> {
  void begin() const = delete;
  [[nodiscard]] std::set<Key> in_order() const { return {this->cbegin(), this->cend()}; }
};

template <class Key, class Value>
struct Index : boost::unordered_flat_map<Key, Value> {
  void begin() const = delete;
  // For sums and other loops whose result is the same in any order.
  [[nodiscard]] const boost::unordered_flat_map<Key, Value>& in_any_order() const& { return *this; }
  void in_any_order() && = delete;

  // In the order of a std::map<std::string, Value>.
  [[nodiscard]] std::vector<std::pair<Key, const Value&>> in_order() const& {
    std::vector<Text> keys;
    keys.reserve(this->size());
    for (const auto& entry : in_any_order()) keys.push_back(entry.first);
    sort_texts(keys);
    std::vector<std::pair<Key, const Value&>> out;
    out.reserve(keys.size());
    for (const Text key : keys) out.emplace_back(key, this->at(key));
    return out;
  }
  void in_order() && = delete;
};

}  // namespace roulette::chaos::inline base::scratch
