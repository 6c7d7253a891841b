// A service's text in spreadsheets and on pages: it stays text, and cannot reorder its neighbours.
#include <string>

#include <catch2/catch.hpp>

#include "chaos/base/text/csv_text.h"
#include "chaos/base/text/xml_text.h"
#include "chaos/evidence/programme/markdown.h"

namespace roulette::chaos {
namespace {

TEST_CASE("no part of a CSV field is a formula") {
  for (const std::string sign : {"=", "+", "-", "@", "\xef\xbc\x9d"}) {
    CHECK(csv_field(sign + "1") == "'" + sign + "1");
    CHECK(csv_field(" \t" + sign + "1") == " \t'" + sign + "1");
    CHECK(csv_field("no; " + sign + "1") == "no; '" + sign + "1");
    CHECK(csv_field(sign + "A(\"b\",1)") == "\"'" + sign + "A(\"\"b\"\",1)\"");
  }
  for (const std::string text : {"", "service-1", "a=b", "1700", "no funds (-6)"})
    CHECK(csv_field(text) == text);
  CHECK(csv_field("a\rb") == "\"a\rb\"");
}

TEST_CASE("a direction override is shown as an escape, and right-to-left text stays as it is") {
  const std::string overridden{'a', '\xe2', '\x80', '\xae', 'b', '\xe2', '\x81', '\xa7'};
  CHECK(xml_text(overridden) == "a\\u202eb\\u2067");
  CHECK(csv_field(overridden) == "a\\u202eb\\u2067");
  CHECK(evidence::programme::markdown_text(overridden) == "a\\\\u202eb\\\\u2067");
  const std::string hebrew = "\xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d";
  CHECK(xml_text(hebrew) == hebrew);
}

}  // namespace
}  // namespace roulette::chaos
