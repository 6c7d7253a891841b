// The readers of record files, and the small encodings inside messages: see targets.h.
#include <sys/mman.h>
#include <unistd.h>

#include <sstream>

#include "chaos/base/files/file_reader.h"
#include "chaos/base/scratch/json_line.h"
#include "common/base/assert.h"
#include "common/base/base64.h"
#include "common/base/utf8.h"
#include "common/bitcoin/payment_uri.h"
#include "common/runtime/http_url.h"
#include "tests/fuzz/targets.h"

namespace roulette::fuzz {
namespace {

std::function<std::vector<Bytes>()> seed(std::string_view text) {
  return [text] { return std::vector<Bytes>{bytes_of(text)}; };
}

// Nothing if the reader refuses it.
std::optional<std::string> gunzipped(ByteSpan in, std::uint64_t piece_bytes) {
  runtime::Descriptor file(::memfd_create("fuzz", MFD_CLOEXEC));
  ROULETTE_ASSERT(::pwrite(file.get(), in.data(), in.size(), 0) == std::ssize(in));
  chaos::files::FileReader reader(std::move(file));
  reader.decompress();
  for (std::string out;;) {
    const auto piece = reader.read(piece_bytes);
    if (!piece) return std::nullopt;
    if (piece->empty()) return out;
    out += *piece;
  }
}

std::vector<Bytes> gzip_seeds() {
  const auto packed = decode_base64("H4sIAAAAAAAAA8vPS1XIycxL1VHIx2BxAQDvLg/oHQAAAA==");
  ROULETTE_ASSERT(packed && gunzipped(*packed, 5) == "one line, one line, one line\n");
  return {*packed};
}

void take_gzip(ByteSpan in) {
  ROULETTE_ASSERT(gunzipped(in, 7) == gunzipped(in, 1 << 20));
}

void take_json_lines(ByteSpan in) {
  std::istringstream text{std::string(text_of(in))};
  chaos::scratch::JsonLines lines(text);
  while (lines.next() == chaos::scratch::JsonLines::Next::Line) {
    const chaos::scratch::JsonValue* value = lines.parse();
    if (value == nullptr) continue;
    ROULETTE_ASSERT(!value->canonical().empty());
    if (value->kind != chaos::scratch::JsonValue::Kind::Object) continue;
    for (const chaos::scratch::JsonValue* member : value->members())
      ROULETTE_ASSERT(value->find(member->name) == member);
  }
}

void take_base64(ByteSpan in) {
  if (const auto bytes = decode_base64(text_of(in)))
    ROULETTE_ASSERT(encode_base64(*bytes) == text_of(in));
}

void take_utf8(ByteSpan in) {
  const std::size_t valid = first_not_utf8(text_of(in));
  ROULETTE_ASSERT(valid <= in.size() && first_not_utf8(text_of(in.first(valid))) == valid);
}

void take_payee(ByteSpan in) {
  if (const auto payee = bitcoin::read_payee(text_of(in)))
    ROULETTE_ASSERT(payee->amount_sat.value_or(0) >= 0);
}

void take_url(ByteSpan in) {
  const auto url = runtime::parse_http_url(text_of(in));
  if (!url) return;
  const auto again = runtime::parse_http_url(url->text());
  ROULETTE_ASSERT(again.ok() && again->text() == url->text());
}

}  // namespace

std::vector<Target> record_targets() {
  return {
      {"gzip", gzip_seeds, take_gzip},
      {"json-lines",
       seed("{\"a\":[1,-2,3.5e3,null,true],\"b\":{\"c\":\"\\u00e9\\\"\"},\"a\":0}\n[]\n\"torn"),
       take_json_lines},
      {"base64", seed("cXIvYy9oZWFkIQ=="), take_base64},
      {"utf8", seed("a\xc3\xa9\xe2\x82\xac\xf0\x9f\x8e\xb2"), take_utf8},
      {"payment-uri",
       seed("bitcoin:bcrt1qw508d6qejxtdg4y5r3zarvary0c5xw7kygt080?amount=0.0005&label=a%20b"),
       take_payee},
      {"http-url", seed("https://node-1.example:8332"), take_url},
  };
}

}  // namespace roulette::fuzz
