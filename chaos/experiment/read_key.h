// Reads an optional key of an object that the schema accepted. Without the key, `out` is unchanged.
#pragma once

#include <optional>

#include "common/json/json.h"

namespace roulette::chaos::experiment {

template <class T>
void read_key(const json& object, const char* key, T& out) {
  if (const auto found = object.find(key); found != object.end()) out = found->get<T>();
}

template <class T>
void read_key(const json& object, const char* key, std::optional<T>& out) {
  if (const auto found = object.find(key); found != object.end()) out = found->get<T>();
}

}  // namespace roulette::chaos::experiment
