// See stop_signal.h. The messages are those of runtime.v1.ImageService (cri-api, api.proto):
//   ImageStatusRequest {ImageSpec image = 1 {string image = 1}; bool verbose = 2}
//   ImageStatusResponse {Image image = 1; map<string, string> info = 2}
// containerd and CRI-O both put the image's configuration into `info`, as JSON.
#include "chaos/targets/kubernetes/nodes/stop_signal.h"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <vector>

#include "chaos/base/http/curl_client.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr Duration kRuntimeAnswerLimit = seconds(2);
constexpr std::size_t kGrpcPrefixBytes = 5;
constexpr unsigned kProtoBytes = 2, kProtoMore = 0x80;  // a wire type; a varint's high bit

std::string proto_field(unsigned number, const std::string& bytes) {
  std::string out(1, static_cast<char>(number << 3 | kProtoBytes));
  std::size_t size = bytes.size();
  for (; size >= kProtoMore; size >>= 7) out += static_cast<char>(size | kProtoMore);
  return out + static_cast<char>(size) + bytes;
}

std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & (kProtoMore - 1)} << shift;
    if (byte < kProtoMore) return value;
  }
  return std::nullopt;
}

// The values of this field, in a message that has only strings and messages.
std::vector<std::string_view> proto_fields(std::string_view message, unsigned number) {
  std::vector<std::string_view> out;
  while (true) {
    const auto key = take_varint(message), size = take_varint(message);
    if (!key || !size || (*key & 7) != kProtoBytes || *size > message.size()) return out;
    if (*key >> 3 == number) out.push_back(message.substr(0, *size));
    message.remove_prefix(*size);
  }
}

}  // namespace

std::optional<int> stop_signal_number(const std::string& name) {
  std::string bare = lower_case(name);
  if (bare.starts_with("sig")) bare.erase(0, 3);
  for (int number = 1; number <= SIGRTMAX; ++number) {
    const char* const known = ::sigabbrev_np(number);
    const int above = number - SIGRTMIN, below = SIGRTMAX - number;
    const bool is_real_time =
        above >= 0 && (bare == (above == 0 ? "rtmin" : "rtmin+" + std::to_string(above)) ||
                       bare == (below == 0 ? "rtmax" : "rtmax-" + std::to_string(below)));
    if (is_real_time || bare == std::to_string(number) ||
        (known != nullptr && bare == lower_case(known)))
      return number;
  }
  return std::nullopt;
}

Result<std::string> stop_signal_in_status(std::string_view body) {
  body.remove_prefix(std::min(body.size(), kGrpcPrefixBytes));
  for (const std::string_view entry : proto_fields(body, 2)) {
    for (const std::string_view value : proto_fields(entry, 2)) {
      const auto info = parse_shallow<json>(value);
      if (info.is_object() && info.contains("imageSpec"))
        return string_member(api_field(info, "/imageSpec/config"), "StopSignal");
    }
  }
  return Error{ErrorKind::Preflight, "the container runtime did not describe the image"};
}

Result<std::string> image_stop_signal(const std::string& runtime_socket, const std::string& image) {
  const std::string message = proto_field(1, proto_field(1, image)) + "\x10\x01";
  std::string body(1, '\0');
  for (const int shift : {24, 16, 8, 0}) body += static_cast<char>(message.size() >> shift);
  const auto response = curl_fetch({.method = "POST",
                                    .url = "http://localhost/runtime.v1.ImageService/ImageStatus",
                                    .headers = {{"TE", "trailers"}},
                                    .body = body + message,
                                    .content_type = "application/grpc",
                                    .timeout = kRuntimeAnswerLimit,
                                    .unix_socket = runtime_socket,
                                    .http2 = true});
  Result<std::string> name = response ? stop_signal_in_status(response->body) : response.error();
  return name ? name : name.error().with_context("`agent.runtime_socket`");
}

}  // namespace roulette::chaos::targets::kubernetes
