// The limit on the depth of stored JSON, at its boundary and in its readers.
#include <fstream>

#include "chaos/base/text/shallow_json.h"
#include "chaos/judge/run_journal.h"
#include "chaos/view/serve/run_list.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos {
namespace {

// An object with a title. Its other member makes it `levels` deep.
std::string object_of_depth(std::size_t levels) {
  return R"({"deep":)" + std::string(levels - 1, '[') + std::string(levels - 1, ']') +
         R"(,"title":"\"[[[["})";
}

TEST_CASE("JSON of 64 levels is read, and JSON of 65 levels is not") {
  CHECK(parse_shallow<json>(object_of_depth(64)).is_object());
  CHECK(parse_shallow<json>(object_of_depth(65)).is_discarded());
}

TEST_CASE("the error for a journal that is too deep names the limit") {
  const runtime::test::TemporaryFolder folder;
  const auto error_for = [&](const std::string& journal) {
    std::ofstream(folder / "journal.json") << journal;
    return judge::judge_folder(folder.path()).error().message;
  };
  CHECK_THAT(error_for(object_of_depth(65)), Catch::EndsWith(": nested more than 64 levels deep"));
  CHECK_THAT(error_for(object_of_depth(64)), Catch::Contains(": not format 'roulette-run'"));
  CHECK_THAT(error_for("[]"), Catch::EndsWith(": not a JSON object"));
}

TEST_CASE("the console lists a run whose files are too deep, without their content") {
  const auto title_at = [](std::size_t levels) {
    const runtime::test::TemporaryFolder runs;
    const std::filesystem::path run = runs / "20261224T010203Z-a-run-00ff";
    std::filesystem::create_directory(run);
    for (const char* file : {"journal.json", "verdict.json"})
      std::ofstream(run / file) << object_of_depth(levels);
    view::serve::RunList list(runs.path());
    REQUIRE(list.refresh().ok());
    return list.as_json().at("runs").at(0).at("title").dump();
  };
  CHECK(title_at(64) == R"("\"[[[[")");
  CHECK(title_at(65) == "null");
  CHECK(title_at(1'000'000) == "null");
}

}  // namespace
}  // namespace roulette::chaos
