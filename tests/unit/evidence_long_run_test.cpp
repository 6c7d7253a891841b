// Evidence that is read and written in pieces, and the views of a long run.
#include <catch2/catch.hpp>

#include <algorithm>
#include <filesystem>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/event_chain.h"
#include "chaos/evidence/views.h"
#include "chaos/judge/run_journal.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "tests/unit/finished_run.h"

namespace roulette::chaos::evidence {
namespace {

struct LongRun : judge::RunRecords {
  explicit LongRun(const judge::RunRecords& run) : events(run.log()) {
    experiment = run.experiment;
    sources = run.sources;
    faults.assign(1'200, run.faults.at(0));
    for (std::size_t i = 0; i < faults.size(); ++i) faults[i].fault_id = i;
  }
  [[nodiscard]] const judge::Events& log() const override { return events; }
  const judge::Events& events;
};

}  // namespace

TEST_CASE("a record that is replaced after it was judged is not bundled") {
  const judge::test::Finished run;
  const std::string record = run.folder + "/history.ndjson", out = run.folder + "/out.tar";
  const auto replace = [&](std::string_view) {
    judge::test::put(run.folder, "other", std::string(std::filesystem::file_size(record), 'x'));
    std::filesystem::rename(run.folder + "/other", record);
    return std::string();
  };
  const auto made =
      write_bundle(run.folder, out, judge::test::key_of("a"), {.time_stamp = replace});
  REQUIRE_FALSE(made.ok());
  CHECK_THAT(made.error().message, Catch::Contains("history.ndjson changed while it was read"));
  CHECK_FALSE(std::filesystem::exists(out));
}

TEST_CASE("event chains depend neither on the pieces nor on the JSON parser") {
  const std::string text = R"(header
{"process":"other","process":"a"}
{"process":"a","n":123456789012345678901234567890}
{"process":"\u0061"}
)";
  const auto chains = chain_events([&](const files::Sink& out) {
    for (const char& c : text) out({&c, 1});
    return Status();
  });
  CHECK(chains->processes.at("a").events == 3);
  CHECK(chains_json(*chains) == chains_json(chain_events(text).value()));
  for (const char* line : {R"({"process":"a","process":1})", R"({"process":"a"} x)", "[]", ""})
    CHECK_FALSE(chain_events(text + line + "\n").ok());
}

TEST_CASE("a report lasts from the start of the load to the last phase") {
  const judge::test::Finished run;
  const judge::JudgedRun judged = judge::judge_folder_records(run.folder).value();
  const auto& phases = judged.records->log().phases;
  const auto load = std::ranges::find_if(
      phases, [](const judge::Phase& phase) { return phase.name == "undisturbed"; });
  REQUIRE(load != phases.end());
  const judge::Details details = judged.details();
  const Facts facts{"run", *judged.records, judged.verdict, details, "{}", "{}"};
  const auto report = json::parse(report_json(facts, files::producer_of("header\n"), {}).value());
  CHECK(report.at("duration_ms").get<double>() ==
        Approx(static_cast<double>(phases.back().t_us - load->t_us) / 1000));
}

TEST_CASE("the report of a long run keeps the worst moments, and other views keep every fault") {
  const judge::test::Finished run;
  const judge::JudgedRun judged = judge::judge_folder_records(run.folder).value();
  LongRun longer(*judged.records);
  longer.faults[601].fired = false;
  longer.faults[602].victim = "hit-once";
  judge::Details details = judged.details();
  details.members_up.clear();
  const std::int64_t from_us = longer.faults[0].sent_us;
  for (int i = 0; i < 2'000; ++i) {
    details.members_up.emplace_back(from_us + i, i == 777 ? 1 : 4);
    details.lanes.at(0).away.push_back({{from_us + i, from_us + i + 1}, "killed", {}});
  }
  const Facts facts{"run", longer, judged.verdict, details, "{}", "{}"};
  const auto report = json::parse(report_json(facts, files::producer_of("header\n"), {}).value());
  const auto has = [&](const char* list, const auto& key, int value) {
    return std::any_of(report[list].begin(), report[list].end(),
                       [&](const json& row) { return row.at(key) == value; });
  };
  CHECK(report["all_faults"] == 1'200);
  CHECK(report["faults"].size() < 500);
  CHECK(has("faults", "id", 601));
  CHECK(has("faults", "id", 602));
  CHECK(has("quorum", std::size_t{1}, 1));
  CHECK(report["quorum"].size() + report["lanes"][0]["away"].size() < 480);
  for (const auto view : {oscal_results, chaos_toolkit_journal}) {
    std::string text;
    view(facts, [&](std::string_view piece) { text += piece; });
    CHECK((json_document(json::parse(text)) == text));
    CHECK(text.find("fault 1198") != std::string::npos);
  }
}

}  // namespace roulette::chaos::evidence
