// Drafts of a failed run: filled from its records, and nobody's text becomes Markdown.
#include <algorithm>

#include <catch2/catch.hpp>

#include "chaos/evidence/programme/markdown.h"
#include "chaos/evidence/programme/postmortem.h"
#include "chaos/judge/run_records.h"
#include "chaos/judge/verdict_summary.h"
#include "tests/unit/finished_run.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::evidence::programme {
namespace {

using roulette::test::SystemRun;

bool holds(const std::string& text, const std::string& words) {
  INFO(text);
  INFO(words);
  return text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("each order that was paid twice has the remedy of its own timeline, or none") {
  judge::Verdict verdict;
  std::vector<judge::Finding>& fail = verdict.findings.fail;
  for (const char* order : {"a", "b", "c"})
    fail.push_back(judge::Finding("paid-twice", {{"order", std::string(order)}}));
  verdict.stories = {{"paid-twice", "a", "", {}, "for a"}, {"paid-twice", "b", "", {}, "for b"}};
  CHECK(remedy_in(verdict, fail[0]) == "for a");
  CHECK(remedy_in(verdict, fail[1]) == "for b");
  CHECK(remedy_in(verdict, fail[2]).empty());
  verdict.stories[0].subject = "another name of a";
  CHECK(remedy_in(verdict, fail[0]) == "for a");
  verdict.stories.clear();
  CHECK_FALSE(remedy_in(verdict, fail[2]).empty());
}

TEST_CASE("a service that paid twice is told as a post-mortem and a runbook") {
  const SystemRun run(SystemRun::Service::Careless);
  const auto incident = read_incident(run.path());
  if (!incident) FAIL(incident.error().message);
  const std::string postmortem = postmortem_markdown(*incident);
  CHECK(holds(postmortem, "## Summary\n1 of "));
  CHECK(holds(postmortem, " payments was made twice.\n"));
  CHECK(postmortem.find("## Timeline") < postmortem.find("## Impact"));
  CHECK(holds(postmortem, "1 PAID TWICE"));
  CHECK(holds(postmortem, "| retries with the same order id | history.ndjson"));
  CHECK(holds(postmortem, "Likely remedy: Store the signed transaction"));
  CHECK(holds(postmortem, "`exact-amounts` held"));
  CHECK(holds(postmortem, "found\\_in") == false);
  CHECK(holds(postmortem, "    found_in: \""));
  const std::string runbook = runbook_markdown(*incident);
  CHECK(holds(runbook, "### A payment was made twice"));
  CHECK_FALSE(holds(runbook, "### An accepted payment was not made"));
  CHECK(holds(runbook, "## Restart the parts"));
}

TEST_CASE("a cluster's violation is told with the payment that it names") {
  judge::test::Run twice;
  twice.blocks[8] = {twice.spend_spare(twice.paid[0].script, twice.paid[0].amount_sat)};
  const judge::test::Finished finished(std::move(twice));
  const auto incident = read_incident(finished.folder);
  if (!incident) FAIL(incident.error().message);
  CHECK(holds(postmortem_markdown(*incident), "## What failed\n- no-duplicate-payment"));
  CHECK(holds(runbook_markdown(*incident), "Stop the coordinators"));
  REQUIRE(incident->verdict.stories.size() == 1);
  const std::vector<judge::TimelineStep>& steps = incident->verdict.stories.front().steps;
  CHECK(steps.front().what.starts_with("requests "));
  CHECK(std::ranges::count(steps, "chain", &judge::TimelineStep::who) == 2);
  CHECK(holds(postmortem_markdown(*incident), "| releases a signature share for transaction "));
}

TEST_CASE("a delayed message is shown with its length, and without a recovery") {
  judge::FaultRecord fault;
  fault.victim = "node-rpc";
  fault.signal = "delay";
  fault.point = "node-rpc.getblock.answer.before";
  fault.parameters = {{"delay_ms", 1500}};
  fault.ready_us = 1'500'000;
  std::vector<judge::TimelineStep> steps;
  judge::add_fault_steps(fault, "faults.ndjson:2", steps);
  REQUIRE(steps.size() == 1);
  CHECK(steps[0].what == "delays a message by 1500 ms (delay) at " + fault.point);
  judge::Verdict verdict;
  verdict.labels.components = {{"payout", "", ""}};
  verdict.outages = {{1, "node-rpc", 1500, true, 1510}, {2, "payout", 900, true, 950}};
  verdict.recovery_ms = {{"tap", {}}, {"payout", {}}};
  CHECK(judge::outage_lines(verdict) ==
        std::vector<std::string>{
            "fault 1: affected traffic at the tap node-rpc; service outage 1510 ms",
            "fault 2: payout recovered after 900 ms; service outage 950 ms"});
  CHECK_FALSE(judge::process_recoveries(verdict).contains("tap"));
  CHECK(judge::process_recoveries(verdict).contains("payout"));
}

TEST_CASE("nothing is learnt from a run that did not fail") {
  const judge::test::Finished passed;
  const auto of_pass = read_incident(passed.folder);
  REQUIRE_FALSE(of_pass.ok());
  CHECK(of_pass.error().kind == ErrorKind::Preflight);
  CHECK(holds(of_pass.error().message, "its verdict is pass"));
  judge::test::Run stopped;
  stopped.facts.interrupted = true;
  const judge::test::Finished open(std::move(stopped));
  CHECK(holds(read_incident(open.folder).error().message, "its verdict is inconclusive"));
  CHECK_FALSE(read_incident("/nonexistent").ok());
}

TEST_CASE("what people wrote stays text in Markdown") {
  CHECK(markdown_text("[pay](http://x.example) <b>|") ==
        "\\[pay\\](http&#58;//x.example) &lt;b&gt;\\|");
  CHECK(markdown_text("www.x.example a@b.example") == "www&#46;x.example a&#64;b.example");
  CHECK(markdown_text("# one\n# two") == "\\# one \\# two");
  CHECK(markdown_text("- item") == "\\- item");
  CHECK(yaml_text("```\nowner: me") == R"("\u0060\u0060\u0060\nowner: me")");
}

}  // namespace roulette::chaos::evidence::programme
