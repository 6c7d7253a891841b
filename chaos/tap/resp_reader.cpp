// See resp_reader.h, and the "Redis serialization protocol specification".
#include "chaos/tap/resp_reader.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "chaos/tap/frame_reader.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxRespLine = 64 * 1024;  // the server's own limit for an inline command
constexpr std::size_t kMaxRespDepth = 128;
constexpr std::size_t kLineEndBytes = 2;

bool is_one_of(char type, std::string_view types) {
  return types.find(type) != std::string_view::npos;
}

}  // namespace

RespReader::Progress RespReader::feed(std::string_view& data) {
  Progress progress = Progress::More;
  while (progress == Progress::More && !data.empty()) {
    if (bulk_left_ > 0) {
      const std::uint64_t text_left =
          bulk_left_ - std::min<std::uint64_t>(bulk_left_, kLineEndBytes);
      const std::string_view piece = take_bytes(data, bulk_left_);
      if (bulk_is_word_) keep_payload(value_.words.back(), piece.substr(0, text_left));
      bulk_left_ -= piece.size();
      if (bulk_left_ == 0) progress = end_element();
      continue;
    }
    line_.append(take_bytes(data, std::min(data.find('\n'), kMaxRespLine) + 1));
    if (line_.size() > kMaxRespLine) return Progress::Malformed;
    if (!line_.ends_with('\n')) continue;
    line_.resize(line_.size() - (line_.ends_with("\r\n") ? kLineEndBytes : 1));
    progress = on_line(std::exchange(line_, {}));
  }
  return progress;
}

RespValue RespReader::take() {
  return std::exchange(value_, {});
}

std::string_view RespReader::take_bytes(std::string_view& data, std::size_t most) {
  const std::string_view piece = data.substr(0, most);
  data.remove_prefix(piece.size());
  keep_payload(value_.payload, piece);
  value_.bytes += piece.size();
  return piece;
}

RespReader::Progress RespReader::on_line(std::string_view line) {
  if (commands_ && open_.empty() && !line.starts_with('*')) return on_inline(line);
  if (line.empty()) return Progress::Malformed;
  const char type = line[0];
  line.remove_prefix(1);
  if (is_one_of(type, "+-:_#,(")) {
    note(type, line);
    return end_element();
  }
  std::int32_t count = 0;
  const auto read = std::from_chars(line.data(), line.data() + line.size(), count);
  if (!is_one_of(type, "$!=*~>%|") || read.ec != std::errc() ||
      read.ptr != line.data() + line.size() || open_.size() >= kMaxRespDepth)
    return Progress::Malformed;
  bulk_is_word_ = type != '|' && note(count < 0 ? '_' : type, "");
  if (count < 0) return end_element();
  const auto size = static_cast<std::uint64_t>(count);
  if (is_one_of(type, "$!="))
    bulk_left_ = size + kLineEndBytes;
  else if (size > 0)
    open_.push_back({is_one_of(type, "%|") ? 2 * size : size, type == '|'});
  else if (type != '|')
    return end_element();
  return Progress::More;
}

RespReader::Progress RespReader::on_inline(std::string_view line) {
  value_.type = '*';
  for (std::size_t at = 0; (at = line.find_first_not_of(" \t", at)) != std::string_view::npos;) {
    const std::string_view word = line.substr(at, line.find_first_of(" \t", at) - at);
    value_.element_types += '$';
    if (value_.words.size() < kMaxRespWords) value_.words.emplace_back(word);
    at += word.size();
  }
  return Progress::Complete;
}

// At the start of any value. True if it has become one of the `words`.
bool RespReader::note(char type, std::string_view text) {
  if (open_.empty()) {
    value_.type = type;
    if (is_one_of(type, "*~>%")) return false;
  } else if (open_.size() > 1 || open_[0].attribute) {
    return false;
  } else if (value_.element_types.size() < kMaxRespElements) {
    value_.element_types += type;
  }
  if (value_.words.size() >= kMaxRespWords) return false;
  value_.words.emplace_back(text);
  return true;
}

RespReader::Progress RespReader::end_element() {
  while (!open_.empty()) {
    if (--open_.back().left > 0) return Progress::More;
    const bool attribute = open_.back().attribute;
    open_.pop_back();
    if (attribute) return Progress::More;
  }
  return Progress::Complete;
}

}  // namespace roulette::chaos::tap
