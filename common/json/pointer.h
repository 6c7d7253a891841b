// A place in a JSON value (RFC 6901), as nlohmann's json_pointer. See json.h.
#pragma once

#include <cstddef>
#include <string>

namespace roulette {

class JsonPointer {
 public:
  JsonPointer() = default;
  // Throws a JsonError if `text` is not a valid pointer.
  explicit JsonPointer(std::string text);

  [[nodiscard]] const std::string& to_string() const { return text_; }
  [[nodiscard]] bool empty() const { return text_.empty(); }
  // These two throw a JsonError if the pointer is empty.
  [[nodiscard]] std::string back() const;
  void pop_back();
  [[nodiscard]] JsonPointer parent_pointer() const;
  [[nodiscard]] JsonPointer operator/(const std::string& key) const;
  [[nodiscard]] JsonPointer operator/(std::size_t index) const;

 private:
  std::string text_;
};

}  // namespace roulette
