// What the functions of json.h throw.
#pragma once

#include <cstddef>
#include <stdexcept>

namespace roulette {

class JsonError : public std::runtime_error {
 public:
  JsonError(const char* text, std::size_t byte) : std::runtime_error(text), byte_(byte) {}

  // Where a text stopped being JSON, counted from 1. It is 0 for other errors.
  [[nodiscard]] std::size_t byte() const { return byte_; }

 private:
  std::size_t byte_;
};

}  // namespace roulette
