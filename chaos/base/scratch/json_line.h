// Reads lines of JSON quickly, with simdjson, and keeps only the current line.
//
// Invariant: of two members with one name the last counts, as in json and in Python.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::inline base::scratch {

inline constexpr std::size_t kMaxLineBytes = std::size_t{32}
                                             << 20U;  // a full block has 8 MB of hex
inline constexpr std::size_t kMaxLineValues = 1'000'000;

struct JsonValue {
  enum class Kind : std::uint8_t { Null, Boolean, Integer, Real, String, Array, Object };

  std::string_view name;  // of a member
  std::string_view text;
  std::int64_t integer = 0;  // 0 or 1 for a Boolean; wraps around from 2^63 on
  double number = 0;         // of an Integer too
  std::uint32_t first_child = 0, child_count = 0;
  Kind kind = Kind::Null;

  [[nodiscard]] bool is_number() const { return kind == Kind::Integer || kind == Kind::Real; }
  [[nodiscard]] std::span<const JsonValue> children() const {
    return {this + first_child, child_count};
  }
  // Null if there is no such member.
  [[nodiscard]] const JsonValue* find(std::string_view member) const;
  // Sorted by name.
  [[nodiscard]] std::vector<const JsonValue*> members() const;
  // Like compact JSON with sorted members: equal exactly for equal values, however spelled.
  [[nodiscard]] std::string canonical() const;
};

class JsonParser {
 public:
  JsonParser();
  JsonParser(JsonParser&&) noexcept;
  JsonParser& operator=(JsonParser&&) noexcept;
  ~JsonParser();

  // Null if the text is not valid JSON. The value is valid until the next call.
  [[nodiscard]] const JsonValue* parse(std::string_view text);

 private:
  friend class JsonLines;
  class State;
  std::unique_ptr<State> state_;
};

class JsonLines {
 public:
  enum class Next : std::uint8_t { Line, End, Torn, TooLong };  // Torn: a last line has no newline

  explicit JsonLines(std::istream& in) : in_(in) {}

  // After any result but Line, nothing more can be read.
  [[nodiscard]] Next next();
  // Both are valid until the next call of next(). parse() gives null if the line is not valid JSON.
  [[nodiscard]] std::string_view line() const { return line_; }
  [[nodiscard]] const JsonValue* parse();

 private:
  bool read_more();

  std::istream& in_;
  std::vector<char> buffer_;
  std::string_view line_, unread_;
  JsonParser parser_;
};

}  // namespace roulette::chaos::inline base::scratch
