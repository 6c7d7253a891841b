// Scratch space, compact text, the JSON reader, and searches by time.
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <numeric>
#include <sstream>
#include <thread>

#include <catch2/catch.hpp>

#include "chaos/base/scratch/index.h"
#include "chaos/base/scratch/json_line.h"
#include "chaos/base/scratch/parallel.h"
#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/judge/checker.h"
#include "chaos/judge/time_search.h"

using namespace roulette;
using namespace roulette::chaos;
using namespace roulette::chaos::scratch;

namespace {

using Next = JsonLines::Next;

// A sanitizer keeps anonymous shadow memory for every page that was touched, and never releases it.
std::size_t resident_bytes() {
  std::size_t size = 0, resident = 0, of_files = 0;  // in pages; proc(5)
  REQUIRE(std::ifstream("/proc/self/statm") >> size >> resident >> of_files);
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  resident = of_files;
#endif
  return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

std::string canonical(const std::string& line) {
  std::istringstream in(line + "\n");
  JsonLines lines(in);
  REQUIRE(lines.next() == Next::Line);
  const JsonValue* value = lines.parse();
  return value == nullptr ? "invalid" : value->canonical();
}

TEST_CASE("scratch: values leave memory, come back intact, and go with the last lease") {
  {
    const Lease lease;
    CHECK(Text("short") == "short");
    CHECK(file_bytes() == 0);
    const std::size_t most = resident_bytes() + kInMemoryBytes + 2 * kResidentBytes;
    const std::uint64_t count = 4 * kResidentBytes / sizeof count;
    Stored<std::uint64_t> values;
    for (std::uint64_t i = 1; i <= count; ++i) values.push_back(i);
    { const Lease other; }
    CHECK(std::accumulate(values.begin(), values.end(), 0ULL) == count * (count + 1) / 2);
    for (int tries = 0; tries < 6000 && resident_bytes() > most; ++tries)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    CHECK(resident_bytes() <= most);
    CHECK(file_bytes() >= 4 * kResidentBytes);
  }
  CHECK(file_bytes() == 0);
}

TEST_CASE("scratch: without a temporary folder the judge gives an error and no verdict") {
  ::setenv("TMPDIR", "/dev/null/absent", 1);
  judge::CheckerList list = judge::checkers_for(cluster::experiment_on({}));
  list.checkers.front().read = [](const std::string&) { (void)allocate(kInMemoryBytes + 1); };
  const auto judged = judge::judge(".", std::move(list), {});
  ::unsetenv("TMPDIR");
  REQUIRE_FALSE(judged.ok());
  CHECK(judged.error().kind == ErrorKind::Io);
  CHECK_THAT(judged.error().message,
             Catch::Contains("/dev/null/absent") && Catch::Contains("set TMPDIR"));
}

// So many that some of them share their table and their hash.
TEST_CASE("scratch: texts from two threads are equal exactly if their characters are") {
  const Lease lease;
  constexpr std::size_t kCount = 2'000'000;
  std::array<std::vector<Text>, 2> made;
  in_parallel(made.size(), [&](std::size_t thread) {
    for (std::size_t i = 0; i < kCount; ++i) made.at(thread).emplace_back(std::to_string(i));
  });
  std::size_t wrong = 0;
  for (std::size_t i = 0; i < kCount; ++i)
    wrong += made[0][i] == made[1][i] && made[0][i] == std::to_string(i) ? 0 : 1;
  CHECK(wrong == 0);
}

TEST_CASE("scratch: an index lists its texts in the order of a map") {
  const Lease lease;
  const std::vector<std::string> keys{"b",         "",  "\xff", std::string(3'000'000, 'x'),
                                      "12345678b", "a", "ab",   std::string("a\0", 2),
                                      "12345678a"};
  Index<Text, std::size_t> index;
  std::map<std::string, std::size_t> expected;
  for (const std::string& key : keys) index[key] = expected[key] = key.size();
  std::vector<std::pair<const std::string, std::size_t>> listed;
  for (const auto& [key, value] : index.in_order()) listed.emplace_back(key, value);
  CHECK(std::ranges::equal(listed, expected));
}

TEST_CASE("scratch: an exception in a parallel job reaches the caller") {
  const std::size_t failing = GENERATE(0U, 1U, 7U);
  const auto job = [&](std::size_t number) {
    if (number == failing) throw NoSpace("full");
  };
  CHECK_THROWS_AS(in_parallel(8, job), NoSpace);
}

TEST_CASE("scratch: the canonical form of JSON ignores spelling and nothing else") {
  CHECK(canonical(R"( {"b": [1, null, true], "a": "\u0041"} )") ==
        R"({"a":"A","b":[1,null,true]})");
  CHECK(canonical(R"({"a":1,"a":2})") == R"({"a":2})");
  CHECK(canonical(R"(["a\",\"b"])") != canonical(R"(["a","b"])"));
  CHECK(canonical("[1.0]") != canonical("[1]"));
  CHECK(canonical("[18446744073709551615]") != canonical("[-1]"));
  CHECK(canonical("[9007199254740993]") != canonical("[9007199254740992]"));
  for (const char* line : {"", "{}{}", "{\"a\":}", "[\"\xff\"]"})
    CHECK(canonical(line) == "invalid");
  CHECK(canonical(std::string(5000, '[') + std::string(5000, ']')) == "invalid");
}

TEST_CASE("scratch: long lines are read, and torn or endless ones are reported") {
  const std::string text(1'000'000, 'x');
  std::istringstream torn("{\"a\":0,\"a\":\"" + text + "\"}\r\n{}");
  JsonLines lines(torn);
  REQUIRE(lines.next() == Next::Line);
  CHECK((lines.parse()->find("a")->text == text));
  CHECK(lines.next() == Next::Torn);
  std::ifstream endless("/dev/zero");
  CHECK(JsonLines(endless).next() == Next::TooLong);
}

TEST_CASE("searches by time agree with a scan, at every boundary") {
  using judge::Interval;
  const std::vector<Interval> apart{{1, 3}, {3, 4}, {7, 9}};
  const std::vector<std::pair<Interval, int>> overlapping{
      {{5, 6}, 1}, {{1, 8}, 2}, {{2, 2}, 4}, {{9, judge::kForever}, 8}};
  const judge::TimeSpans<int> spans(overlapping);
  const std::vector<judge::EventHead> events{
      {{}, 2, 0, {}, {}}, {{}, 2, 0, {}, {}}, {{}, 5, 0, {}, {}}};
  for (std::int64_t from = 0; from <= 10; ++from) {
    for (std::int64_t to = 0; to <= 10; ++to) {
      CAPTURE(from, to);
      CHECK(judge::one_contains(apart, from, to) ==
            std::ranges::any_of(apart, [&](const Interval& i) { return i.contains(from, to); }));
      CHECK(std::ssize(judge::events_between(events, from, to)) ==
            std::ranges::count_if(events, [&](auto& e) { return from <= e.t_us && e.t_us <= to; }));
      int found = 0, expected = 0;
      for (const int* bit : spans.touching(from, to)) found += *bit;
      for (const auto& [time, bit] : overlapping)
        expected += time.to >= from && time.from <= to ? bit : 0;
      CHECK(found == expected);
    }
  }
}

}  // namespace
