// How the live page's server learns the folder of a run that it started, with a script as the tool.
#include <filesystem>
#include <fstream>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/view/serve/work.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::view::serve {

TEST_CASE("a job's run is the one in its id file, whatever it prints or an earlier server left") {
  const bool has_folder = GENERATE(true, false);
  const runtime::test::TemporaryFolder folder;
  std::ofstream(folder / "tool") << "#!/bin/sh\necho 'run folder: runs/printed'\n"
                                 << (has_folder ? "[ $2 = --id-file ] && printf own >\"$3\"" : "");
  std::filesystem::permissions(folder / "tool", std::filesystem::perms::owner_all);
  runtime::EventLoop loop;
  Work work(loop, folder / "tool", folder.path());
  REQUIRE(work.open().ok());
  std::ofstream(folder / "serve/run-1.id") << "earlier";
  REQUIRE(work.queue({}).value() == 1);
  const auto has_ended = [&work] { return work.as_json().at("jobs").at(0).at("state") == "ended"; };
  REQUIRE(loop.run_until(has_ended, seconds(60)));
  CHECK(work.job_of("own") == (has_folder ? 1U : 0U));
  CHECK(work.job_of("printed") == 0);
  CHECK(work.job_of("earlier") == 0);
}

}  // namespace roulette::chaos::view::serve
