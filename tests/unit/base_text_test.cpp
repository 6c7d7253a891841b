// Tests of common/base: string operations and JSON text.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

using namespace roulette;
using roulette::json;

TEST_CASE("joined items have a separator between them and none in front", "[base]") {
  using Words = std::vector<std::string>;
  CHECK(joined(Words{}, ", ").empty());
  CHECK(joined(Words{"", "a", "", "b"}, ",") == "a,,b");
  CHECK(joined(std::vector{1, 2}, "+", [](int n) { return std::to_string(n); }) == "1+2");
}

TEST_CASE("formatted text is never cut", "[base]") {
  const std::string word(5000, 'x');
  CHECK(formatted("%.1f %s", 0.26, word.c_str()) == "0.3 " + word);
}

TEST_CASE("only a count of one has a singular noun", "[base]") {
  CHECK(counted(0, "fault") == "0 faults");
  CHECK(counted(1, "fault") == "1 fault");
}

TEST_CASE("lower case changes ASCII letters only", "[base]") {
  CHECK(lower_case("@AZ[\xc3\x84") == "@az[\xc3\x84");
}

TEST_CASE("an empty text consists of no set of characters", "[base]") {
  CHECK(consists_of("101", "01"));
  CHECK_FALSE(consists_of("102", "01"));
  CHECK_FALSE(consists_of("", "01"));
}

TEST_CASE("JSON text replaces bytes that are not UTF-8", "[base]") {
  const json value{{"a", "\xff"}};
  CHECK(json_line(value) == "{\"a\":\"\xef\xbf\xbd\"}");
  CHECK(json_document(value) == "{\n  \"a\": \"\xef\xbf\xbd\"\n}\n");
}

TEST_CASE("a JSON member that is missing or of another type reads as empty", "[base]") {
  const json value = json::parse(R"({"text":"a","count":2,"negative":-1})");
  CHECK(string_member(value, "text") == "a");
  CHECK(string_member(value, "count").empty());
  CHECK(string_member(json::array(), "text").empty());
  CHECK(unsigned_member(value, "count") == 2);
  CHECK(unsigned_member(value, "negative") == 0);
  CHECK(unsigned_member(value, "missing") == 0);
}
