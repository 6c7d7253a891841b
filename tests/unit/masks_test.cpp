// What records have in place of output, responses and the values of an experiment file.
#include "chaos/base/text/masks.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/base/text/quoted_output.h"
#include "chaos/engine/folder/stored_experiment.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/workload_kind.h"
#include "common/json/json.h"
#include "tests/unit/runtime_fixture.h"

namespace masks_test {

using namespace roulette;
using namespace roulette::chaos::base;
using namespace roulette::chaos::experiment;

const std::string kFile = R"(# Sesame in a comment
configuration: {pin: 739146, seconds: 40}
parts:
  start: {command: [sh, -c, "./pay --pin ${pin}"], ready: {http: "http://127.0.0.1:1/Sesame"}}
chain: {rpc: "http://127.0.0.1:2/wallet/Sesame", cookie: node/.cookie}
payment:
  request:
    url: "http://127.0.0.1:1/Sesame/{id}?k=Sesame&e={env:KEY}"
    headers: {A: "Sesame {id}", B: {env: KEY}}
    body: {to: "{address}", sat: "{amount_sat|number}", pin: "${pin}", a: [{b: Sesame}], c: true}
    save: {job: /id}
    then: [{url: "/Sesame/{job}/Sesame"}, {url: "/Sesame?job={job}"}]
  refused: [{status: 200, body: {/code: no-funds}}]
workload: {duration_s: "${seconds}"}
preflight: [{check: own, command: [cli, Sesame]}]
stop: [{http: "http://127.0.0.1:3/Sesame", for_ms: 0}]
)";

std::string long_text(const std::string& file, const Variables& variables = {}) {
  const Result<Experiment> read = parse_experiment_input(file, "e.yaml", variables);
  INFO((read ? "" : read.error().message));
  REQUIRE(read.ok());
  return read->text;
}

TEST_CASE("masks: output and arguments are readable only after unmasked()") {
  const std::string quoted = quoted_output("one\r\n\ntwo\x1b[2J\r\nport 8080 is in use\r\n", 2);
  CHECK_THAT(quoted, Catch::Matches(R"(\*\*\*[0-9a-f]{12})"));
  CHECK(unmasked("<" + quoted + "0>") == "<two [2J | port 8080 is in use0>");
  CHECK(quoted_output(" \n", 1).empty());
  CHECK(unmasked(quoted_output(std::string(100'000, '-'), 1)).ends_with("- [cut]"));
  const std::string command = quoted_command({"payout", "--password", "Sesame", "--port", "8080"});
  CHECK_THAT(command, Catch::Matches(R"(payout \*\*\*[0-9a-f]{12})"));
  CHECK(unmasked(command) == "payout --password *** --port 8080");
}

TEST_CASE("masks: the text that the judge looks for is readable exactly if the error has it") {
  const std::string problem = "step 1: " + masked("share 12 lacks peers; key=Sesame");
  const std::string kept = with_readable(problem, "lacks peers; key=");
  CHECK_THAT(kept, Catch::Contains("lacks peers; key=") && !Catch::Contains("Sesame") &&
                       !Catch::Contains("share"));
  CHECK(with_readable(problem, "no quorum") == problem);
  const std::string digits = problem.substr(problem.size() - 6);
  CHECK(with_readable(problem, digits).find(digits) == std::string::npos);
}

TEST_CASE("masks: another process learns a text from the message's sender, or from the run's log") {
  const runtime::test::TemporaryFolder folder;
  const std::string mask = masked("it ended");
  CHECK(masks_in("a " + mask) == mask + " it ended\n");
  learn_masks("***000000000001 from an agent\n");
  CHECK(unmasked("***000000000001") == "from an agent");
  std::filesystem::create_directory(folder / "logs");
  std::ofstream(folder / "logs/masked.txt") << "***000000000002 from the log\n";
  CHECK(unmasked("***000000000002") == "***000000000002");
  CHECK(unmasked("***000000000002", folder / "") == "from the log");
}

TEST_CASE("masks: a file keeps programs, servers, names and placeholders, and nothing else") {
  const std::string record = with_masks_cut(masked_file(long_text(kFile)));
  CHECK_THAT(record, !Catch::Contains("Sesame") && !Catch::Contains("739146"));
  for (const char* kept : {R"([sh, "***"])", "http://127.0.0.1:1/***/{id}?***{env:KEY}", "***{id}",
                           "{env: KEY}", R"("{amount_sat|number}")", "c: true", "/***/{job}/***",
                           "/***?***{job}", "no-funds", "node/.cookie", "seconds: 40"})
    CHECK_THAT(record, Catch::Contains(kept));
}

TEST_CASE("masks: a masked file differs whenever a value does, and says what can be repeated") {
  const std::string record = masked_file(long_text(kFile));
  CHECK(record == masked_file(long_text(kFile)));
  CHECK(record != masked_file(long_text(kFile, {{"pin", "739147"}})));
  const Experiment read = parse_experiment(record, "experiment.yaml").value();
  CHECK(read.system->workload->client_plan().can_repeat(1));
  CHECK_FALSE(read.system->workload->client_plan().can_repeat(2));
}

TEST_CASE("masks: a file without a masked value loses only its comments") {
  CHECK(masked_file("# a\ntitle: t  # b\nseed: 1\n") == "\ntitle: t\nseed: 1\n");
  CHECK(json::parse(masked_file("title: 'no. #1' # b\n")) == json{{"title", "no. #1"}});
}

TEST_CASE("masks: a stored file is run as its original, and never with a mask") {
  const runtime::test::TemporaryFolder folder;
  const std::string text = long_text(kFile), stored = folder / "experiment.yaml";
  REQUIRE(chaos::engine::store_experiment(folder / "", text).ok());
  CHECK(load_experiment_input(stored).value().text == text);
  std::ofstream(stored, std::ios::app) << "tags: [edited]\n";
  CHECK_THAT(load_experiment_input(stored).error().message, Catch::Contains(kOriginalFile));
  REQUIRE(chaos::engine::store_experiment(folder / "", text).ok());
  std::filesystem::remove(folder / kOriginalFile);
  CHECK_FALSE(load_experiment_input(stored).ok());
}

}  // namespace masks_test
