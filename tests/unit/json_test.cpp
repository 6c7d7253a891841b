// common/json against the library behind it: the same code must give the same text, or throw the
// same error, with our types and with the library's.
#include "common/json/json.h"

#include <concepts>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "common/base/bytes.h"
#include "common/json/library.h"
#include "common/json/members.h"

namespace roulette::json_test {

struct Inner {
  int read = 0, not_read = 0;
};
ROULETTE_JSON_MEMBERS(Inner, read)

struct Outer {
  std::string value;
  std::vector<Inner> list;
  Inner inner{.read = 1, .not_read = 2};
};
ROULETTE_JSON_MEMBERS(Outer, value, list, inner)

// The library's functions are offered to its own type only. GCC 14 would otherwise try to convert
// our type to it, which is an error inside the library.
template <class T>
concept Shared = std::same_as<T, Inner> || std::same_as<T, Outer>;
template <std::same_as<nlohmann::json> J, Shared T>
void to_json(J& out, const T& value);
template <std::same_as<nlohmann::json> J, Shared T>
void from_json(const J& in, T& value);

namespace by_library {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Inner, read)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Outer, value, list, inner)
}  // namespace by_library

template <std::same_as<nlohmann::json> J, Shared T>
void to_json(J& out, const T& value) {
  by_library::to_json(out, value);
}
template <std::same_as<nlohmann::json> J, Shared T>
void from_json(const J& in, T& value) {
  by_library::from_json(in, value);
}

struct Wide {
  int a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x, y, z;
};
ROULETTE_JSON_MEMBERS(Wide, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x,
                      y, z)

namespace {

enum class Colour : std::uint8_t { Red, Green };

constexpr std::string_view kDocument =
    R"({"z":1,"text":"t","list":[3,-2,1.5],"map":{"y":"1","a/b":"2"},"yes":true,"none":null})";

// What `code` returns for a fresh document, or what it throws. Another exception fails the test.
template <class J>
std::string outcome(J (*code)(J&)) {
  J document = J::parse(kDocument);
  try {
    return code(document).dump();
  } catch (const typename J::exception& error) {
    return error.what();
  }
}

template <class J>
J items_of(const J& value) {
  J seen;
  for (const auto& [key, member] : value.items()) seen.push_back({key, member});
  return seen;
}

template <class... Ours>
struct Against {
  template <class Code>
  static void check(int line, const Code& code) {
    (compare(line, outcome<Ours>(code), outcome<LibraryOf<Ours>>(code)), ...);
  }

 private:
  template <class J>
  using LibraryOf = LibraryJson<std::is_same_v<J, ordered_json>>;

  static void compare(int line, const std::string& ours, const std::string& theirs) {
    INFO("line " << line);
    CHECK(ours == theirs);
  }
};

// The arguments are the body of a function that returns a `J`, the type under test. `d` is
// kDocument. SAME_SORTED is for code that the order of keys cannot affect: it compiles sooner.
#define SAME_CODE(...) []<class J>([[maybe_unused]] J& d) -> J { __VA_ARGS__; }
#define SAME(...) Against<json, ordered_json>::check(__LINE__, SAME_CODE(__VA_ARGS__))
#define SAME_SORTED(...) Against<json>::check(__LINE__, SAME_CODE(__VA_ARGS__))

TEST_CASE("Braces make the same JSON as in the library") {
  SAME(return {{"b", 1}, {"a", {{"c", nullptr}}}, {"b", 2}, {"e", {}}, {"f", {d["z"]}}});
  SAME(return {J{}, J({}), J{{}}, J{d["z"]}, J{"a", "b"}, J{{"a", "b"}}, J{{"a", 1}, {2, 3}}});
  SAME(return {J::array(), J::object(), J::array({{"a", 1}}), J::object({{"a", 1}})});
  SAME(return J::object({{1, 2}}));
  SAME(d["z"] = {}; d["list"].push_back({}); d["list"].push_back({"k", 1});
       d["map"].push_back({"k", 1}); d["none"].push_back({"k", 1}); return d);
  SAME(d["map"].push_back({{"k", 1}}); return d);
}

TEST_CASE("Values convert to JSON as in the library") {
  SAME_SORTED(return {'c', true, std::uint8_t{200}, -1, 0.5F, UINT64_MAX, Colour::Green,
                      J(Colour::Green).is_number_unsigned(), J(1).is_number_unsigned()});
  SAME_SORTED(return {std::string("s"), std::string_view("v"), std::filesystem::path("a/b"),
                      Bytes{1, 2}, ByteArray<2>{3, 4}, std::vector<bool>{true}, std::set<int>{}});
  SAME_SORTED(return {std::map<std::string, int>{{"a", 1}}, std::map<const char*, int>{{"a", 1}},
                      std::map<int, int>{{1, 2}}, std::vector{std::pair{std::string("a"), 1}},
                      std::vector<J>(2, d["z"]), std::map<std::string, J>{}});
  SAME_SORTED(return J("\xff"));
  SAME(return J({"\xff", "é"}).dump(2, ' ', true, J::error_handler_t::replace));
}

TEST_CASE("JSON converts to values as in the library") {
  SAME_SORTED(const std::string text = d["text"]; const std::optional<int> number = d["z"];
              const bool yes = d["yes"]; return {text, *number, yes});
  SAME_SORTED(return {d["yes"].template get<int>(), d["list"].template get<std::set<int>>(),
                      d["map"].template get<std::map<std::string, std::string>>(),
                      d["list"].template get<std::pair<int, int>>(),
                      d["z"].template get<Colour>()});
  SAME_SORTED(return d["yes"].template get<std::int64_t>());
  SAME_SORTED(return d["yes"].template get<Colour>());
  SAME_SORTED(return d["z"].template get<bool>());
  SAME_SORTED(return d["z"].template get<std::string>());
  SAME_SORTED(return d["none"].template get<std::set<int>>());
  SAME_SORTED(return d["map"].template get<std::pair<int, int>>());
  SAME_SORTED(return d["list"].template get<std::map<std::string, std::string>>());
  SAME_SORTED(std::set<int> old{9}; return d["list"].get_to(old));
}

TEST_CASE("JSON members are found and missed as in the library") {
  SAME(return {d.value("text", ""), d.value("no", "x"), d.value("z", 0.5), d.value("no", J()),
               d.value("none", J::array()), d.contains("no"), d["z"].contains("z"), d.count("z"),
               d["list"][0], d["list"].back(), d.front(), std::as_const(d)["z"], *d.find("z")});
  SAME(d["new"][2] = 1; d["copy"] = d["map"]; d["list"].push_back(d["list"][0]); return d);
  SAME(d = d["map"]; return d);
  SAME_SORTED(return d.value("none", ""));
  SAME_SORTED(return d["list"].value("a", 1));
  SAME_SORTED(return d.at("no"));
  SAME_SORTED(return d.at(0));
  SAME_SORTED(return d["list"].at(3));
  SAME_SORTED(return d["list"]["a"]);
  SAME_SORTED(return std::as_const(d)["z"]["a"]);
  SAME_SORTED(return d["none"].front());
}

TEST_CASE("JSON pointers resolve as in the library") {
  SAME(using P = typename J::json_pointer; P last("/a/b"); last.pop_back(); d[P("/n/0/x")] = 1;
       return {d, d.at(P("/map") / "a/b"), (P("/~0") / 1).to_string(), P("/a~1b").back(),
               last.to_string(), last.parent_pointer().empty(), d.contains(P("/list/01")),
               d.value(P("/list/9"), 7), d.value(P("/z/z"), 7), d.value(P("/list/-"), 7)});
  SAME_SORTED(return typename J::json_pointer("a").to_string());
  SAME_SORTED(return typename J::json_pointer("/~2").to_string());
  SAME_SORTED(return typename J::json_pointer().back());
  SAME_SORTED(return d.at(typename J::json_pointer("/map/no")));
  SAME_SORTED(return d.value(typename J::json_pointer("/list/x"), 7));
  SAME_SORTED(return d["z"].value(typename J::json_pointer("/a"), 7));
}

TEST_CASE("JSON is iterated and edited as in the library") {
  SAME(return {items_of(d), items_of(d["list"]), items_of(d["z"]), items_of(d["none"])});
  SAME(auto at = d.begin(); const J first = (at++).key(); const J second = (at--).key();
       return {first, second, at.value(), d.erase(at).key(), d.erase("yes"), d.erase("no"), d});
  SAME(J& list = d["list"]; list.insert(list.begin() + 1, list[2]); list.erase(0);
       list.erase(list.begin() + 2, list.end()); d["map"].clear(); d.emplace("z", 2); return d);
  SAME(d.update({{"map", {{"n", 1}}}}, true); d.merge_patch({{"z", nullptr}}); return d);
  SAME_SORTED(return {J::diff(d["map"], d), d.flatten()});
  SAME_SORTED(return *(d.begin() + 1));
  SAME_SORTED(return d["list"].begin().key());
  SAME_SORTED(return d["list"].erase("a"));
  SAME_SORTED(d.update(d["list"]); return d);
}

TEST_CASE("JSON compares as in the library") {
  SAME(return {d["z"] == 1.0, 1U == d["z"], d["z"] == true, (d["z"] < 2), (d["text"] > 2),
               d["text"] == "t", d["text"] != std::string("t"), d["none"] == nullptr,
               d["z"] == Colour::Green, d["map"] == J{{"a/b", "2"}, {"y", "1"}}});
  SAME_SORTED(const J bad = J::parse("{", nullptr, false);
              return {bad.is_discarded(), bad == d, bad != d, bad != "t", bad != nullptr, bad != 1,
                      bad != std::string("t"), bad < d});
}

TEST_CASE("JSON is parsed as in the library") {
  for (const std::string_view text : {"", "{", "[1,]", "1 2", "1e999", "\"\xff\"", " [1]\n"}) {
    static std::string_view input;  // the code cannot capture
    input = text;
    SAME_SORTED(return J::parse(input));
    SAME_SORTED(return {J::parse(input, nullptr, false), J::accept(input)});
  }
  SAME_SORTED(return {J::parse(std::istringstream("[1]")), J::parse(Bytes{'1'})});
  SAME_SORTED(return J::parse(std::istringstream("[1,\n x")));
}

TEST_CASE("A JSON error names the byte only if the syntax is wrong") {
  const auto byte_of = [](std::string_view text) -> std::optional<std::size_t> {
    try {
      json::parse(text);
    } catch (const JsonError& error) {
      return error.byte();
    }
    return std::nullopt;
  };
  CHECK(byte_of("") == 1U);
  CHECK(byte_of("[1,]") == 4U);
  CHECK(byte_of("1e999") == 0U);
}

TEST_CASE("JSON converts between sorted and ordered keys") {
  const ordered_json ordered = {{"b", 1}, {"a", 2}};
  CHECK(json(ordered).dump() == R"({"a":2,"b":1})");
  CHECK(ordered_json{{"z", json(ordered)}, {"y", ordered}}.dump() ==
        R"({"z":{"a":2,"b":1},"y":{"b":1,"a":2}})");
}

TEST_CASE("A braced list moves a temporary JSON value and copies a named one") {
  json named = std::string(100, 'x');
  const char* const characters = named.text().data();
  const json list = {{"copied", named}, {"moved", std::move(named)}};
  CHECK(list["copied"] == list["moved"]);
  CHECK(static_cast<const void*>(list["moved"].text().data()) == characters);
}

TEST_CASE("ROULETTE_JSON_MEMBERS writes and reads as the library's macro does") {
  SAME_SORTED(return Outer{.value = "v", .list = {{.read = 3}}});
  SAME_SORTED(const Outer outer = J::parse(R"({"value":"v","list":[],"inner":{"read":5}})");
              return {outer, outer.inner.not_read});
  SAME_SORTED(return d.template get<Outer>());
  SAME_SORTED(return d["list"].template get<Outer>());
  CHECK(json(Wide{}).size() == 26);
}

TEST_CASE("The key observer sees each object start and each key with its depth") {
  std::string seen;
  const json parsed =
      json::parse(R"({"a":{"b":1,"b":2},"c":[{"d":{}}]})", [&](int depth, const std::string* key) {
        seen += std::to_string(depth) + (key ? *key : "{") + " ";
      });
  CHECK(seen == "1{ 1a 2{ 2b 2b 1c 3{ 3d 4{ ");
  CHECK(parsed.dump() == R"({"a":{"b":2},"c":[{"d":{}}]})");
}

template <class Key>
concept JsonKey = requires(json& value, const Key& key) {
  value[key];
}
|| requires(json& value, const Key& key) {
  value.at(key);
}
|| requires(json& value, const Key& key) {
  value.erase(key);
};
static_assert(JsonKey<std::string> && !JsonKey<json>, "it would be taken for an index");

#undef SAME_SORTED
#undef SAME
#undef SAME_CODE

}  // namespace
}  // namespace roulette::json_test
