// An exploration notices that a part's program has changed, however the part is started.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/explore/programs.h"
#include "common/json/json.h"
#include "common/runtime/environment.h"
#include "tests/unit/planned_exploration.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::explore {
namespace {

void put_program_file(const std::filesystem::path& path, const std::string& text) {
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path) << text;
}

// Of a system whose only part has this command, explored from `folder`.
std::string command_digest(const std::vector<std::string>& words,
                           const std::filesystem::path& folder) {
  experiment::SystemPlan system;
  system.parts.emplace_back().target.start_words = words;
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(folder);
  std::string out = programs_digest(system);
  std::filesystem::current_path(before);
  return out;
}

TEST_CASE("a change to the code that a command loads is noticed, and one to its data is not") {
  const std::vector<std::pair<std::vector<std::string>, std::string>> commands{
      {{"./java", "-cp", "lib/dep.jar:lib/app.jar", "Main"}, "lib/app.jar"},
      {{"./java", "--class-path=lib/*", "Main"}, "lib/app.jar"},
      {{"./java", "-cp", "classes", "pay.Main"}, "classes/pay/Main.class"},
      {{"./java", "@arguments"}, "classes/pay/Main.class"},
      {{"./java", "-javaagent:lib/app.jar=on", "-jar", "none.jar"}, "lib/app.jar"},
      {{"./python", "-m", "payout.api"}, "payout/core/books.py"},
      {{"env", "PYTHONPATH=src", "./gunicorn", "api:app"}, "src/api.py"},
      {{"./python", "src/api.py"}, "src/core/books.py"},
      {{"./npm", "--prefix", "web", "start"}, "web/dist/main.js"},
      {{"./node", "web"}, "web/package.json"},
      {{"./sh", "-c", "cd src && exec ./python api.py"}, "src/core/books.py"},
      {{"./sh", "bin/start.sh"}, "lib/app.jar"},
      {{"./sh", "bin/up.sh"}, "web/dist/main.js"}};
  for (const auto& [words, changed] : commands) {
    CAPTURE(words);
    const runtime::test::TemporaryFolder folder;
    for (const std::string& name :
         std::vector<std::string>{changed, "src/api.py", "web/package.json"})
      put_program_file(folder / name, "correct");
    put_program_file(folder / "arguments", "-cp\nclasses\npay.Main\n");
    put_program_file(folder / "bin/start.sh", "LIB=lib\n./java \\\n  -jar \"$LIB/app.jar\"\n");
    put_program_file(folder / "bin/up.sh", "cd \"$(dirname \"$0\")/../web\"; ./npm start\n");
    const std::string before = command_digest(words, folder.path());
    for (const char* data : {"src/books.sqlite", "web/node_modules/.cache/a.js", "lib/app.log",
                             "web/runs/1/journal.json", "web/runs/1/state/copy.js"})
      put_program_file(folder / data, "new");
    CHECK(command_digest(words, folder.path()) == before);
    put_program_file(folder / changed, "pays twice");
    CHECK(command_digest(words, folder.path()) != before);
  }
}

TEST_CASE("a run that tested another build is told from one with another helper process") {
  const runtime::test::TemporaryFolder folder;
  const auto item = [](const char* kind, const char* name, const char* value) {
    return json{{"kind", kind}, {"name", name}, {"value", value}};
  };
  const auto write = [&](const std::string& run, const std::vector<json>& items) {
    json environment;
    environment["software"]["payout"] = items;
    put_program_file(folder / (run + "/environment.json"), environment.dump());
  };
  const json image = item("image", "payout:1", "a"), api = item("executable", "/api", "b");
  write("first", {image, api, item("executable", "/curl", "c")});
  const auto is_same = [&](const std::vector<json>& items) {
    write("later", items);
    return check_same_programs(folder / "first", folder / "later").ok();
  };
  CHECK(is_same({image, api, item("executable", "/psql", "d")}));
  CHECK(is_same({image, item("executable", "/moved/api", "b")}));
  CHECK_FALSE(is_same({item("image", "payout:2", "e"), api}));
  CHECK_FALSE(is_same({image, api, item("executable", "/api", "restarted")}));
  CHECK_FALSE(check_same_programs(folder / "deleted", folder / "first").ok());
}

}  // namespace
TEST_CASE("a change to a program that is found on the PATH is noticed") {
  const runtime::test::TemporaryFolder folder;
  const test::Service service;
  const auto digest_with = [&](const char* text) {
    std::ofstream(folder / "payout-api") << text;
    std::filesystem::permissions(folder / "payout-api", std::filesystem::perms::owner_all);
    return programs_digest(*service.file.system);
  };
  const std::string path = runtime::environment_value("PATH").value();
  REQUIRE(::setenv("PATH", folder.path().c_str(), 1) == 0);
  CHECK(digest_with("correct") == digest_with("correct"));
  CHECK(digest_with("correct") != digest_with("pays twice"));
  REQUIRE(::setenv("PATH", path.c_str(), 1) == 0);
}

}  // namespace roulette::chaos::explore
