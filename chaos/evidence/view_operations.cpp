// The client's operations as CSV: see views.h.
#include "chaos/evidence/views.h"

namespace roulette::evidence {
namespace {

// RFC 4180: quoted when it must be.
std::string field(std::string_view text) {
  if (text.find_first_of(",\"\r\n") == std::string_view::npos) return std::string(text);
  std::string out = "\"";
  for (const char c : text) out += c == '"' ? "\"\"" : std::string(1, c);
  return out + "\"";
}

}  // namespace

std::string operations_csv(const Facts& facts) {
  std::string out;
  for (const std::vector<std::string>& row : facts.details.requests) {
    for (std::size_t i = 0; i < row.size(); ++i) out += (i == 0 ? "" : ",") + field(row[i]);
    out += "\r\n";
  }
  return out;
}

}  // namespace roulette::evidence
