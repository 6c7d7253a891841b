// The runs of an exploration against those that an audit log has.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/evidence/exploration/logged_runs.h"
#include "chaos/record/exploration_tags.h"

namespace roulette::chaos::evidence {
namespace {

// Two runs that passed, as explore.json and the log both have them.
struct LoggedExploration {
  LoggedExploration() {
    exploration.id = "ab";
    for (const std::string name : {"first", "second"}) {
      explore::RunEntry& run = exploration.runs.emplace_back();
      run.folder = "runs/" + name;
      run.verdict = "pass";
      journals[logged.size()] = name;
      logged.push_back(trial(logged.size() + 1, name, "pass"));
    }
  }
  [[nodiscard]] LoggedTrial trial(std::size_t number, const std::string& folder,
                                  const std::string& verdict) const {
    return {number, record::exploration_tags(exploration.id, number), folder, verdict, folder};
  }
  [[nodiscard]] std::size_t left_out() const {
    return trials_left_out(exploration, logged, journals).size();
  }

  explore::Exploration exploration;
  std::vector<LoggedTrial> logged;
  std::map<std::size_t, std::string> journals;
};

}  // namespace

TEST_CASE("an exploration that leaves out or changes a logged run is reported") {
  LoggedExploration one;
  CHECK(one.left_out() == 0);
  SECTION("it was cut from the end") {
    one.logged.push_back(one.trial(3, "third", "fail"));
    CHECK(one.left_out() == 1);
  }
  SECTION("it was cut off and run again") {
    one.logged.insert(one.logged.begin() + 1, one.trial(2, "cut", "inconclusive"));
    CHECK(one.left_out() == 1);
  }
  SECTION("a doubt was deleted from its journal") {
    one.journals[1] = "changed";
    CHECK(one.left_out() == 1);
  }
  SECTION("it failed and is listed as an error") {
    one.logged[1].verdict = "fail";
    one.exploration.runs[1].verdict = "error";
    CHECK(one.left_out() == 1);
  }
}

TEST_CASE("running the file of an explored run again leaves nothing out") {
  LoggedExploration one;
  one.logged.push_back(one.trial(2, "by-hand", "pass"));
  CHECK(one.left_out() == 0);
}

TEST_CASE("only a logged error accounts for a run without records") {
  LoggedExploration one;
  CHECK_FALSE(confirms_error(one.exploration, one.logged, 2));
  one.logged.push_back(one.trial(3, "third", "error"));
  CHECK(confirms_error(one.exploration, one.logged, 2));
  one.logged.push_back(one.trial(3, "again", GENERATE("", "inconclusive", "fail")));
  CHECK_FALSE(confirms_error(one.exploration, one.logged, 2));
}

}  // namespace roulette::chaos::evidence
