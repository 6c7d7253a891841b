// Reads one value of Redis's protocol, RESP2 or RESP3, or one inline command, from bytes that may
// be split anywhere.
//
// Invariant: it keeps at most kMaxKeptBody of the value, and takes no byte after its end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxRespElements = 100'000;  // whose type is kept
inline constexpr std::size_t kMaxRespWords = 3;

struct RespValue {
  char type = 0;                   // its first byte; '_' for every kind of null
  std::string element_types;       // of an aggregate's own elements
  std::vector<std::string> words;  // the text of its first elements, or of the value itself
  std::string payload;             // as it was sent
  std::uint64_t bytes = 0;
};

class RespReader {
 public:
  enum class Progress : std::uint8_t { More, Complete, Malformed };
  explicit RespReader(bool commands) : commands_(commands) {}

  // Takes bytes from the front of `data`.
  [[nodiscard]] Progress feed(std::string_view& data);
  // The complete value; the next byte begins another one.
  [[nodiscard]] RespValue take();
  [[nodiscard]] bool between() const { return value_.bytes == 0; }
  [[nodiscard]] std::size_t memory() const { return 2 * value_.payload.size(); }

 private:
  struct Aggregate {
    std::uint64_t left;
    bool attribute;  // it describes the next value, and is not a value itself
  };
  std::string_view take_bytes(std::string_view& data, std::size_t most);
  Progress on_line(std::string_view line);
  Progress on_inline(std::string_view line);
  bool note(char type, std::string_view text);
  Progress end_element();

  bool commands_;
  RespValue value_;
  std::string line_;
  std::vector<Aggregate> open_;
  std::uint64_t bulk_left_ = 0;  // with its CRLF
  bool bulk_is_word_ = false;
};

}  // namespace roulette::chaos::tap
