// The library's value behind one of json.h, for a source that must call the library itself. Such a
// source is slow to compile, so tools/lint allows only a few. What the library throws there is not
// a JsonError.
//
// A json holds the library's value in its first and only member. A reference to an element of an
// array or object is the address of the library's element. Both are accessed only as the library's
// type, through these casts. So a json must never get a second member, a base class, or an inline
// function that reads or copies its bytes.
#pragma once

#include <new>
#include <type_traits>

#include <nlohmann/json.hpp>

#include "common/json/json.h"

namespace roulette {

template <bool kOrdered>
using LibraryJson = std::conditional_t<kOrdered, nlohmann::ordered_json, nlohmann::json>;

template <bool kOrdered>
[[nodiscard]] LibraryJson<kOrdered>& library_value(BasicJson<kOrdered>& value) {
  static_assert(sizeof(value) == sizeof(LibraryJson<kOrdered>));
  static_assert(alignof(BasicJson<kOrdered>) == alignof(LibraryJson<kOrdered>));
  return *std::launder(reinterpret_cast<LibraryJson<kOrdered>*>(&value));
}

template <bool kOrdered>
[[nodiscard]] const LibraryJson<kOrdered>& library_value(const BasicJson<kOrdered>& value) {
  return *std::launder(reinterpret_cast<const LibraryJson<kOrdered>*>(&value));
}

}  // namespace roulette
