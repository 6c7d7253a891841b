// Drafts of a failed run: filled from its records, and nobody's text becomes Markdown.
#include <catch2/catch.hpp>

#include "chaos/programme/markdown.h"
#include "chaos/programme/postmortem.h"
#include "tests/unit/finished_run.h"
#include "tests/unit/system_run.h"

namespace roulette::programme {
namespace {

using roulette::test::SystemRun;

bool holds(const std::string& text, const std::string& words) {
  INFO(text);
  INFO(words);
  return text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("a service that paid twice is told as a post-mortem and a runbook") {
  const SystemRun run(SystemRun::Service::Careless);
  const auto incident = read_incident(run.path());
  if (!incident) FAIL(incident.error().message);
  const std::string postmortem = postmortem_markdown(*incident);
  CHECK(holds(postmortem, "## Summary\n1 of "));
  CHECK(holds(postmortem, " payments was made twice.\n"));
  CHECK(postmortem.find("## Timeline") < postmortem.find("## Impact"));
  CHECK(holds(postmortem, "1 PAID TWICE"));
  CHECK(holds(postmortem, "| asks again, under the same id | history.ndjson"));
  CHECK(holds(postmortem, "Likely remedy: Store the signed transaction"));
  CHECK(holds(postmortem, "`exact-amounts` held"));
  CHECK(holds(postmortem, "found\\_in") == false);
  CHECK(holds(postmortem, "    found_in: \""));
  const std::string runbook = runbook_markdown(*incident);
  CHECK(holds(runbook, "### Somebody was paid twice"));
  CHECK_FALSE(holds(runbook, "### Somebody was promised a payment"));
  CHECK(holds(runbook, "## Bring it back"));
}

TEST_CASE("a cluster's violation is told with the payment that it names") {
  check::test::Run twice;
  twice.blocks[8] = {twice.spend_spare(twice.paid[0].script, twice.paid[0].amount_sat)};
  const check::test::Finished finished(std::move(twice));
  const auto incident = read_incident(finished.folder);
  if (!incident) FAIL(incident.error().message);
  CHECK(holds(postmortem_markdown(*incident), "## What failed\n- no-duplicate-payment"));
  CHECK(holds(runbook_markdown(*incident), "Stop the coordinators"));
}

TEST_CASE("nothing is learnt from a run that did not fail") {
  const check::test::Finished passed;
  const auto of_pass = read_incident(passed.folder);
  REQUIRE_FALSE(of_pass.ok());
  CHECK(of_pass.error().kind == ErrorKind::Preflight);
  CHECK(holds(of_pass.error().message, "its verdict is pass"));
  check::test::Run stopped;
  stopped.facts.interrupted = true;
  const check::test::Finished open(std::move(stopped));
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

}  // namespace roulette::programme
