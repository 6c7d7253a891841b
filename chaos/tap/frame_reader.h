// Collects one frame of a binary protocol, a head and then a body of known size, from bytes that
// may be split anywhere.
//
// Invariant: it keeps at most kMaxKeptBody of a body, and takes no byte after the frame's end.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace roulette::chaos::tap {

// A full block in hex, as `getblock` returns it, has 8,000,000 bytes.
inline constexpr std::size_t kMaxKeptBody = 16 * 1024 * 1024;

[[nodiscard]] inline std::string body_too_large() {
  return "a body of more than " + std::to_string(kMaxKeptBody >> 20) + " MiB";
}

// Appends as much as fits into kMaxKeptBody.
inline void keep_payload(std::string& payload, std::string_view data) {
  payload.append(data.substr(0, kMaxKeptBody - std::min(kMaxKeptBody, payload.size())));
}

[[nodiscard]] inline std::uint64_t network_number(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

struct FrameReader {
  std::string head, body;
  std::uint64_t body_bytes = 0;  // so far, also those that were not kept

  // Each takes bytes from the front of `data`, and returns whether that part is complete.
  bool read_head(std::string_view& data, std::size_t size) {
    const std::string_view piece = data.substr(0, size - std::min(size, head.size()));
    head.append(piece);
    data.remove_prefix(piece.size());
    return head.size() >= size;
  }
  bool read_body(std::string_view& data, std::uint64_t size) {
    const std::string_view piece = data.substr(0, size - body_bytes);
    keep_payload(body, piece);
    body_bytes += piece.size();
    data.remove_prefix(piece.size());
    return body_bytes == size;
  }

  // A number in the head.
  [[nodiscard]] std::uint64_t field(std::size_t at, std::size_t size = 1) const {
    return network_number(std::string_view(head).substr(at, size));
  }
  [[nodiscard]] std::uint64_t bytes() const { return head.size() + body_bytes; }
  [[nodiscard]] bool truncated() const { return body_bytes > body.size(); }
};

}  // namespace roulette::chaos::tap
