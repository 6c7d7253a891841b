// See socket_io.h.
#include "chaos/tap/socket_io.h"

#include <algorithm>

#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxPacketDigits = 20;

std::string_view take_digits(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

// `list` is a valid JSON array.
std::string first_element(std::string_view list) {
  list.remove_prefix(list.find_first_not_of(" \t\r\n", 1));
  if (!list.starts_with('"')) return std::string(take_digits(list).substr(0, kMaxPacketDigits));
  std::size_t end = 1;
  while (list[end] != '"') end += list[end] == '\\' ? 2U : 1U;
  return json::parse(list.substr(0, end + 1)).text().substr(0, kMaxEventBytes);
}

// Engine.IO 3: `6:4hello`, with the length in UTF-16 units.
std::optional<std::string_view> take_counted_packet(std::string_view& body) {
  const Result<std::size_t> units = read_whole_number<std::size_t>(take_digits(body));
  if (!units || !body.starts_with(':')) return std::nullopt;
  std::size_t end = 1, counted_units = 0;
  for (; end < body.size(); ++end) {
    const auto byte = static_cast<unsigned char>(body[end]);
    if ((byte & 0xc0) == 0x80) continue;
    if (counted_units >= *units) break;
    counted_units += byte >= 0xf0 ? 2U : 1U;
  }
  if (counted_units < *units) return std::nullopt;
  const std::string_view packet = body.substr(1, end - 1);
  body.remove_prefix(end);
  return packet;
}

// Engine.IO 3 in binary: 0 for text or 1 for data, the length's digits as bytes, and 255.
std::optional<std::string_view> take_binary_packet(std::string_view& body) {
  const bool is_text = body.front() == '\0';
  std::size_t size = 0, at = 1;
  for (; at < body.size() && static_cast<unsigned char>(body[at]) < 10 && size <= body.size(); ++at)
    size = size * 10 + static_cast<unsigned char>(body[at]);
  if (at == body.size() || body[at] != '\xff' || size >= body.size() - at) return std::nullopt;
  const std::string_view packet = body.substr(at + 1, size);
  body.remove_prefix(at + 1 + size);
  return is_text ? packet : std::string_view();
}

std::optional<std::string_view> take_polled_packet(std::string_view& body) {
  if (body.front() == '\0' || body.front() == '\1') return take_binary_packet(body);
  if (std::string_view rest = body; !take_digits(rest).empty() && rest.starts_with(':'))
    return take_counted_packet(body);
  const std::string_view packet = body.substr(0, body.find('\x1e'));  // Engine.IO 4
  body.remove_prefix(std::min(packet.size() + 1, body.size()));
  return packet;
}

}  // namespace

// 4, the type, [ATTACHMENTS-], [/NAMESPACE,], [ID] and a JSON array.
std::optional<SocketIoPacket> socket_io_packet(std::string_view text) {
  if (text.size() < 2 || text[0] != '4' || !consists_of(text.substr(1, 1), "2356"))
    return std::nullopt;
  SocketIoPacket out;
  out.is_ack = text[1] == '3' || text[1] == '6';
  const bool is_binary = text[1] >= '5';
  text.remove_prefix(2);
  if (is_binary) {
    const Result<std::size_t> count = read_whole_number<std::size_t>(take_digits(text));
    if (!count || !text.starts_with('-')) return std::nullopt;
    out.attachments = *count;
    text.remove_prefix(1);
  }
  if (const std::size_t comma = text.starts_with('/') ? text.find(',') : std::string_view::npos;
      comma != std::string_view::npos) {
    out.name_space = text.substr(1, std::min({comma, text.find('?'), kMaxEventBytes + 1}) - 1);
    text.remove_prefix(comma + 1);
  }
  out.ack_id = take_digits(text).substr(0, kMaxPacketDigits);
  if (!text.starts_with('[') || !json::accept(text)) return std::nullopt;
  out.event = first_element(text);
  return out;
}

void name_event(const std::string& name_space, const std::string& event, MessageNames& names) {
  if (event.empty()) return;
  std::string word = event;
  std::ranges::replace(word, ' ', '.');  // "chat message"; a point matches either spelling
  if (is_plain_word(word)) names.add("ws." + lower_case(word));
  names.alias("ws." + event);
  if (!name_space.empty()) names.alias("ws." + name_space + "." + event);
}

bool is_long_polling(std::string_view request_target) {
  return request_target.find("EIO=") != std::string_view::npos &&
         request_target.find("transport=polling") != std::string_view::npos;
}

std::string name_polled_events(std::string_view body, MessageNames& names) {
  while (!body.empty()) {
    const std::optional<std::string_view> text = take_polled_packet(body);
    if (!text) return "a malformed body of Socket.IO long-polling";
    const std::optional<SocketIoPacket> packet = socket_io_packet(*text);
    if (packet && !packet->is_ack) name_event(packet->name_space, packet->event, names);
  }
  return "";
}

}  // namespace roulette::chaos::tap
