// The order in which parts start, and the steps around a start, with shells as parts.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <list>
#include <sstream>

#include <catch2/catch.hpp>

#include "chaos/experiment/start_plan.h"
#include "chaos/targets/system/part.h"
#include "chaos/targets/system/system_check.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::targets {
namespace {

class StartedParts {
 public:
  StartedParts() = default;
  StartedParts(const StartedParts&) = delete;
  StartedParts& operator=(const StartedParts&) = delete;
  ~StartedParts() {
    for (Part& part : parts_) static_cast<void>(part.end(seconds(30)));
  }

  [[nodiscard]] std::string path(const std::string& name) const { return folder_ / name; }
  [[nodiscard]] json shell(const std::string& script) const {
    return {{"command", json::array({"sh", "-c", "cd \"$0\"; " + script, path(".")})}};
  }
  // It notes its start, and is then ready.
  [[nodiscard]] json noting(const std::string& name) const {
    json out = shell("echo " + name + " >>trace; touch " + name + "; exec sleep 600");
    out["ready"] = shell("test -e " + name);
    return out;
  }
  [[nodiscard]] Status start(const json& by_name) {
    std::vector<Part*> all;
    for (const auto& [name, keys] : by_name.items())
      all.push_back(
          &parts_.emplace_back(loop_, experiment::read_part(name, keys, {}), path("log")));
    return start_all(loop_, all, seconds(60), [] { return false; });
  }
  void restart_first() {
    bool done = false;
    const auto note = [&done](const auto& outcome) { done = outcome.ok(); };
    REQUIRE(parts_.front().kill(SIGKILL, note).ok());
    REQUIRE(loop_.run_until([&] { return done; }, seconds(60)));
    done = false;
    REQUIRE(parts_.front().bring_back(seconds(60), note).ok());
    REQUIRE(loop_.run_until([&] { return done; }, seconds(60)));
  }
  [[nodiscard]] std::string trace() const {
    std::ostringstream text;
    text << std::ifstream(path("trace")).rdbuf();
    return text.str();
  }

 private:
  runtime::test::TemporaryFolder folder_;
  runtime::EventLoop loop_;
  std::list<Part> parts_;
};

std::vector<experiment::PartPlan> start_plans(const std::string& text) {
  const json by_name = json::parse(text);
  std::vector<experiment::PartPlan> out;
  for (const auto& [name, keys] : by_name.items())
    out.push_back(experiment::read_part(name, keys, {}));
  return out;
}

}  // namespace

TEST_CASE_METHOD(StartedParts, "a part starts after its steps, and those after its `after`") {
  json api = noting("api"), done_before = shell("echo again >>trace");
  done_before["creates"] = path("db");
  api["after"].push_back("db");
  api["before_start"] = json::array({done_before, shell("echo migrate >>trace")});
  REQUIRE(start({{"api", api}, {"db", noting("db")}}).ok());
  CHECK(trace() == "db\nmigrate\napi\n");
}

TEST_CASE_METHOD(StartedParts, "a step is repeated until it succeeds, and follows each restart") {
  json vault = shell("exec sleep 600"), init = shell("echo init >>trace");
  init["creates"] = path("lost");
  vault["after_start"] =
      json::array({init, shell("test -e tried || { touch tried; exit 1; }; echo unseal >>trace")});
  REQUIRE(start({{"vault", vault}}).ok());
  restart_first();
  CHECK(trace() == "init\nunseal\nunseal\n");
}

TEST_CASE_METHOD(StartedParts, "a start that cannot succeed ends the run's setup") {
  json part = shell("exec sleep 600"), slow = shell("exec sleep 600");
  const auto check_start_fails = [&] {
    const Status started = start({{"part", part}});
    REQUIRE_FALSE(started.ok());
    CHECK(started.error().kind == ErrorKind::Preflight);
  };
  SECTION("a step before it fails") {
    part["before_start"].push_back(shell("exit 3"));
    check_start_fails();
  }
  SECTION("a step before it takes too long") {
    slow["timeout_ms"] = 1;
    part["before_start"].push_back(slow);
    check_start_fails();
  }
  SECTION("it cannot be seen whether a step has been done") {
    std::filesystem::create_symlink("loop", path("loop"));
    part["before_start"].push_back(shell("true"));
    part["before_start"][0]["creates"] = path("loop/data");
    check_start_fails();
  }
  SECTION("it is not ready within its own limit") {
    part["after_start"].push_back(slow);
    part["start_within_s"] = 1;
    check_start_fails();
  }
}

TEST_CASE("`after` names parts, has no cycle, and is reversed at the end") {
  const auto refused_at = [](const std::string& text) {
    return experiment::start_defect(start_plans(text)).value_or(PlanDefect{}).pointer;
  };
  const std::string fine = R"({"a": {"command": ["a"]}, "b": {"command": ["b"], "after": ["a"]}})";
  CHECK(refused_at(fine).empty());
  CHECK(experiment::stopping_order(start_plans(fine)) == std::vector<std::string>{"b", "a"});
  CHECK(refused_at(R"({"a": {"command": ["a"], "after": ["x"]}})") == "/parts/a/after");
  CHECK(refused_at(R"({"a": {"command": ["a"], "after": ["a"]}})") == "/parts/a/after");
  CHECK(refused_at(R"({"a": {"systemd": "a", "before_start": [{"command": ["b"]}]}})") ==
        "/parts/a/before_start");
}

TEST_CASE("a dry run describes an item unless its own check failed, whatever others are called") {
  experiment::SystemPlan plan;
  plan.parts = start_plans(R"({"a": {"command": ["true"]}})");
  plan.taps.push_back({.name = "a", .listen = "", .to = "127.0.0.1:1", .beside = "a"});
  plan.leader.emplace().command = {"true"};
  const CheckedItem item =
      GENERATE(CheckedItem{CheckedKind::Part, "a"}, CheckedItem{CheckedKind::Tap, "a"},
               CheckedItem{CheckedKind::Leader});
  const auto lines_about_item = [&](const CheckedItem& failing) {
    const StartCheck check{failing, [] { return Status(Error{ErrorKind::Preflight, "broken"}); }};
    std::vector<std::string> lines;
    const Say say = [&](const std::string& line) {
      if (line.starts_with(item.label() + ": ")) lines.push_back(line);
    };
    CHECK_FALSE(check_system(plan, {check}, {}, say).ok());
    return lines;
  };
  CHECK(lines_about_item(item) == std::vector<std::string>{item.label() + ": broken"});
  CHECK(lines_about_item({CheckedKind::Other, item.label()}).size() == 2);
}

}  // namespace roulette::chaos::targets
