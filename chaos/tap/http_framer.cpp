// HTTP/1.x framing (RFC 9112), read along: see http_framer.h.
#include "chaos/tap/http_framer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <zlib.h>

#include "chaos/base/text/words.h"
#include "common/base/strings.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::tap {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kMaxCodings = 4;
constexpr std::size_t kMaxVerbBytes = 64;
constexpr int kGzipOrZlib = MAX_WBITS + 32, kRawDeflate = -MAX_WBITS;  // of inflateInit2()
constexpr const char* kMalformed = "a malformed HTTP message";

template <class Number>
bool read_number(std::string_view text, Number& out, int base) {
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out, base);
  return !text.empty() && read.ec == std::errc() && read.ptr == end;
}

// The members of a field's list, in small letters (RFC 9110, 5.6.1).
std::vector<std::string> members_of(std::string_view list) {
  std::vector<std::string> members;
  for (const std::string& written : split_at(list, ',')) {
    std::string member = lower_case(runtime::trimmed(written));
    if (!member.empty() && member != "identity") members.push_back(std::move(member));
  }
  return members;
}

std::string other_protocol(std::string_view first) {
  return first.starts_with("CONNECT ") ? "a CONNECT tunnel" : "a protocol other than HTTP/1.x";
}

// Stops behind kMaxKeptBody.
bool inflate_all(std::string& packed, int format, std::string& out) {
  z_stream stream{};
  if (inflateInit2(&stream, format) != Z_OK) return false;
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  std::array<char, 16 * 1024> buffer{};
  int result = Z_OK;
  out.clear();
  while (result == Z_OK && out.size() <= kMaxKeptBody) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = static_cast<uInt>(buffer.size());
    result = ::inflate(&stream, Z_NO_FLUSH);
    out.append(buffer.data(), buffer.size() - stream.avail_out);
    if (result == Z_STREAM_END && stream.avail_in > 0) result = ::inflateReset(&stream);  // members
  }
  ::inflateEnd(&stream);
  return result == Z_STREAM_END || out.size() > kMaxKeptBody;
}

}  // namespace

std::string undo_coding(const std::string& coding, std::string& body) {
  if (coding != "gzip" && coding != "x-gzip" && coding != "deflate")
    return "a body compressed with something other than gzip or deflate";
  std::string plain;
  // Some servers send `deflate` without its zlib wrapper (RFC 9110, 8.4.1.2).
  if (!inflate_all(body, kGzipOrZlib, plain) && !inflate_all(body, kRawDeflate, plain))
    return "a compressed body that is damaged";
  if (plain.size() > kMaxKeptBody) return body_too_large();
  body = std::move(plain);
  return "";
}

std::size_t HttpFramer::feed(std::string_view data) {
  std::size_t taken = 0;
  while (taken < data.size() && state_ != State::Complete && state_ != State::Lost) {
    const bool body =
        state_ == State::Sized || state_ == State::ChunkData || state_ == State::UntilEnd;
    taken += body ? feed_body(data.substr(taken)) : feed_line(data.substr(taken));
  }
  seen_.bytes += taken;
  return taken;
}

void HttpFramer::lose(std::string why) {
  state_ = State::Lost;
  why_lost_ = std::move(why);
}

// A line may end in LF alone (2.2).
std::size_t HttpFramer::feed_line(std::string_view data) {
  const std::size_t end = data.find('\n');
  const std::size_t taken = end == std::string_view::npos ? data.size() : end + 1;
  std::string_view line = data.substr(0, std::min(end, kMaxHead + 1));
  if (!line_.empty() || end == std::string_view::npos) line = line_.append(line);
  if (!in_body()) head_bytes_ += taken;
  if (state_ == State::Start && !may_be_http(line)) {
    lose(other_protocol(line));
  } else if (line.size() > kMaxHead || head_bytes_ > kMaxHead) {
    lose("HTTP headers of more than " + std::to_string(kMaxHead >> 10) + " KiB");
  } else if (end != std::string_view::npos) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    on_line(line);
    if (!line_.empty()) std::string().swap(line_);
  }
  return taken;
}

// Of a first line, which need not be complete.
bool HttpFramer::may_be_http(std::string_view line) const {
  if (line == "\r") return true;
  if (kind_ == Kind::Response) return "HTTP/1."sv.starts_with(line.substr(0, 7));
  const std::string_view verb = line.substr(0, line.find(' '));
  return verb.empty() || (verb.size() <= kMaxVerbBytes && is_word_of(verb, "-_"));
}

void HttpFramer::on_line(std::string_view line) {
  switch (state_) {
    case State::Start:
      if (line.empty()) return;  // some clients send one behind a body (2.2)
      if (!read_start(line)) return lose(other_protocol(line));
      state_ = State::Fields;
      return;
    case State::Fields:
      if (line.starts_with(' ') || line.starts_with('\t')) {  // a folded line (5.2)
        field_.append(line);
        return;
      }
      if (!field_.empty() && !read_field(field_)) return lose(kMalformed);
      field_ = line;
      if (line.empty()) choose_body();
      return;
    case State::ChunkEnd:
      state_ = State::ChunkSize;
      if (!line.empty()) lose(kMalformed);
      return;
    case State::Trailer:
      if (line.empty()) state_ = State::Complete;
      return;
    default:
      if (!read_number(runtime::trimmed(line.substr(0, line.find(';'))), left_, 16))
        return lose(kMalformed);
      state_ = left_ == 0 ? State::Trailer : State::ChunkData;
  }
}

bool HttpFramer::read_start(std::string_view line) {
  if (kind_ == Kind::Response) {
    return (line.starts_with("HTTP/1.1 ") || line.starts_with("HTTP/1.0 ")) && line.size() >= 12 &&
           read_number(line.substr(9, 3), seen_.status, 10) && seen_.status >= 100;
  }
  const std::size_t space = line.find(' ');
  if (space == 0 || space == std::string_view::npos) return false;
  if (!line.ends_with(" HTTP/1.1") && !line.ends_with(" HTTP/1.0")) return false;
  seen_.verb = std::string(line.substr(0, space));
  seen_.target = line.substr(space + 1, line.rfind(' ') - space - 1);
  return seen_.verb != "CONNECT";
}

bool HttpFramer::read_field(std::string_view line) {
  const std::size_t colon = line.find(':');
  if (colon == 0 || colon == std::string_view::npos) return false;
  const std::string_view name = runtime::trimmed(line.substr(0, colon));
  const std::string_view value = runtime::trimmed(line.substr(colon + 1));
  if (runtime::same_word(name, "content-length")) {
    if (!sized_ && read_number(value, left_, 10)) {
      sized_ = true;
      return true;
    }
    for (const std::string& member : members_of(value)) {  // it may be repeated (6.3)
      std::uint64_t length = 0;
      if (!read_number(member, length, 10) || (sized_ && length != left_)) return false;
      sized_ = true;
      left_ = length;
    }
    return sized_;
  }
  if (runtime::same_word(name, "expect")) seen_.waits = true;
  if (runtime::same_word(name, "upgrade")) seen_.websocket = runtime::same_word(value, "websocket");
  const bool transfer = runtime::same_word(name, "transfer-encoding");
  if (!transfer && !runtime::same_word(name, "content-encoding")) return true;
  std::vector<std::string>& codings = transfer ? transfer_codings_ : content_codings_;
  for (std::string& member : members_of(value)) codings.push_back(std::move(member));
  return codings.size() <= kMaxCodings;
}

// 6.3
void HttpFramer::choose_body() {
  const int status = seen_.status;
  const bool response = kind_ == Kind::Response, coded = !transfer_codings_.empty();
  if (response && status == 101 && !seen_.websocket) {
    lose("an upgrade to a protocol other than WebSocket");
  } else if (response && (head_ || status < 200 || status == 204 || status == 304)) {
    state_ = State::Complete;
  } else if (coded && sized_) {
    lose("an HTTP message with both Content-Length and Transfer-Encoding");
  } else if (coded && transfer_codings_.back() == "chunked") {
    transfer_codings_.pop_back();
    state_ = State::ChunkSize;
  } else if (coded && !response) {
    lose(kMalformed);
  } else if (sized_) {
    state_ = left_ == 0 ? State::Complete : State::Sized;
  } else {
    state_ = response ? State::UntilEnd : State::Complete;
  }
}

std::size_t HttpFramer::feed_body(std::string_view data) {
  if (state_ == State::UntilEnd) {
    keep(data);
    return data.size();
  }
  const std::size_t taken = static_cast<std::size_t>(std::min<std::uint64_t>(left_, data.size()));
  keep(data.substr(0, taken));
  left_ -= taken;
  if (left_ == 0) state_ = state_ == State::Sized ? State::Complete : State::ChunkEnd;
  return taken;
}

void HttpFramer::keep(std::string_view data) {
  if (!seen_.unread.empty()) return;
  if (seen_.body.size() + data.size() <= kMaxKeptBody) {
    seen_.body.append(data);
    return;
  }
  seen_.unread = body_too_large();
  std::string().swap(seen_.body);
}

void HttpFramer::end() {
  if (state_ == State::UntilEnd) state_ = State::Complete;
}

HttpSeen HttpFramer::take() {
  HttpSeen seen = std::move(seen_);
  std::vector<std::string> codings = std::move(content_codings_);
  codings.insert(codings.end(), transfer_codings_.begin(), transfer_codings_.end());
  for (; complete() && !codings.empty() && !seen.body.empty(); codings.pop_back()) {
    seen.unread = undo_coding(codings.back(), seen.body);
    if (!seen.unread.empty()) seen.body.clear();
  }
  *this = HttpFramer(kind_);
  return seen;
}

}  // namespace roulette::chaos::tap
