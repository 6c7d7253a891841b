// Tests of common/base: string operations and JSON text.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "common/base/json_text.h"
#include "common/base/saved_text.h"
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

TEST_CASE("UTF-16 with a byte order mark is decoded, and damage to it stays visible", "[base]") {
  const std::string text = "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80";
  CHECK(text_of_file(Bytes{0xff, 0xfe, 'a', 0, 0xe4, 0, 0xac, 0x20, 0x3d, 0xd8, 0, 0xde}) == text);
  CHECK(text_of_file(Bytes{0xfe, 0xff, 0, 'a', 0, 0xe4, 0x20, 0xac, 0xd8, 0x3d, 0xde, 0}) == text);
  CHECK(text_of_file(Bytes{0xfe, 0xff, 0xd8, 0x3d, 0, 'x', 0xde, 0, 'y'}) == "\xffx\xff\xff");
  const std::string marked = "\xef\xbb\xbf" + text;
  CHECK(text_of_file(as_bytes(marked)) == text);
  CHECK(with_utf16_decoded(as_bytes(marked)) == marked);
  CHECK(first_line_of_file(as_bytes("\xef\xbb\xbfu:p \r\nmore")) == "u:p ");
}

TEST_CASE("a bearer token is the one line of its file, without white space around it", "[base]") {
  for (const char* saved : {"t0k", "t0k\n", "\xef\xbb\xbft0k\r\n", "\n t0k \t\n \n"})
    CHECK(bearer_token_of_file(as_bytes(saved)).value() == "t0k");
  CHECK(bearer_token_of_file(Bytes{0xff, 0xfe, 't', 0, '\r', 0, '\n', 0}).value() == "t");
  CHECK_FALSE(bearer_token_of_file(Bytes{'t', 0, 'k', 0}).ok());
  for (const char* saved : {"", " \r\n", "one\ntwo\n"})
    CHECK_FALSE(bearer_token_of_file(as_bytes(saved)).ok());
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
