// What all pages share, and the first screens of a run and a comparison.
#include "chaos/base/html/page.h"

#include <catch2/catch.hpp>
#include <string>

#include "chaos/engine/comparison/comparison.h"
#include "chaos/evidence/views.h"

namespace {

namespace pages {

namespace chaos = roulette::chaos;
namespace html = roulette::chaos::html;
using Catch::Contains;

TEST_CASE("amounts on a first screen are in BTC, exactly, and nothing else is taken for one") {
  CHECK(html::with_amounts_in_btc("841274 sat requested, 1682548 sat paid") ==
        "0.00841274 BTC requested, 0.01682548 BTC paid");
  CHECK(html::with_amounts_in_btc("0 sat, 100000000 sat and 2100000000000001 sat.") ==
        "0 BTC, 1 BTC and 21000000.00000001 BTC.");
  for (const char* other : {"50 sat/vB", "3 satellites", "1.5 sat", "no sat", "x1 sat", " sat", ""})
    CHECK(html::with_amounts_in_btc(other) == other);
}

TEST_CASE("the JSON of a first screen has its result and its three answers") {
  CHECK(html::first_screen_json({html::Tone::Fail, "fail", "a", "b", "c"}).dump() ==
        R"({"result":"fail","happened":"a","strength":"b","next":"c"})");
}

TEST_CASE("a page escapes its texts, folds its sections and leaves out empty ones") {
  const std::string page =
      html::page_text({.kind = "test",
                       .title = "<title>",
                       .note_html = "",
                       .first = {html::Tone::Fail, "<result>", "<happened>", "`<code>`", "<next>"},
                       .sections = {{"a", "<open>", "<p>A</p>", false},
                                    {"b", "Folded", "<p>B</p>"},
                                    {"c", "Empty", ""}},
                       .source = "<source>"});
  for (const std::string name : {"title", "result", "happened", "code", "next", "open", "source"})
    CHECK_THAT(page, Contains("&lt;" + name + "&gt;"));
  CHECK_THAT(page, Contains("class=\"verdict fail\"") && !Contains("Empty"));
  CHECK(page.find("<p>A</p>") < page.find("<details>"));
  CHECK(page.find("<p>B</p>") > page.find("<details>"));
}

TEST_CASE("the first screen of a run that is not a pass never looks like one") {
  chaos::judge::Verdict verdict;
  verdict.summary = "an order is still open";
  html::FirstScreen first = chaos::evidence::first_screen_of(verdict);
  CHECK(first.tone == html::Tone::Open);
  CHECK_THAT(first.next, Contains("not a pass"));
  verdict.verdict = chaos::judge::VerdictKind::Fail;
  verdict.stories.emplace_back().title = "paid twice: 5000 sat";
  verdict.stories[0].remedy = "Store it first.";
  first = chaos::evidence::first_screen_of(verdict);
  CHECK(first.tone == html::Tone::Fail);
  CHECK_THAT(first.happened, Contains("0.00005 BTC"));
  CHECK_THAT(first.next, Contains("Store it first."));
}

TEST_CASE("a comparison's page gives each variant's longest outage, and marks an endless one") {
  chaos::engine::Comparison comparison;
  const auto add = [&](const char* name, std::initializer_list<double> outages, bool endless) {
    chaos::engine::VariantFigures& variant = comparison.variants.emplace_back();
    variant.name = name;
    for (const double ms : outages) {
      chaos::engine::RunFigures& run = variant.repeats.emplace_back();
      run.verdict = chaos::judge::VerdictKind::Pass;
      run.has_load = true;
      run.longest_stall_ms = ms;
      run.stalled_to_the_end = endless;
    }
  };
  add("dead", {10}, true);
  add("hsm", {650, 900}, false);
  add("group", {120, 80}, false);
  CHECK_THAT(chaos::engine::comparison_page(comparison),
             Contains("<td>&gt;10</td>") && Contains("<td>900</td>") && Contains("<td>120</td>") &&
                 Contains("are not ranked") && Contains("verdict pass"));
  comparison.is_complete = false;
  CHECK_THAT(chaos::engine::comparison_page(comparison), Contains("verdict open"));
  comparison.variants[1].repeats[1].verdict = chaos::judge::VerdictKind::Fail;
  CHECK_THAT(chaos::engine::comparison_page(comparison),
             Contains("verdict fail") && Contains("A run of hsm ended as fail"));
}

}  // namespace pages

}  // namespace
