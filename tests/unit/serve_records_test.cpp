// How the live page's server reads records that somebody is still writing, and whole folders.
#include <fstream>

#include <sys/stat.h>

#include "chaos/base/files/file_writer.h"
#include "chaos/record/growing_file.h"
#include "chaos/view/serve/file_stamps.h"
#include "chaos/view/serve/first_screens.h"
#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/run_list.h"
#include "chaos/view/serve/watched_run.h"
#include "common/runtime/folder_lock.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::view::serve;
using runtime::test::TemporaryFolder;

namespace {

using chaos::record::GrowingFile;
using chaos::record::kMaxRecordLineBytes;

namespace fs = std::filesystem;

void append(const fs::path& path, const std::string& text) {
  fs::create_directories(path.parent_path());
  std::ofstream(path, std::ios::app) << text;
}

std::string event(std::int64_t t_us, const std::string& process, const std::string& rest) {
  return "{\"t_us\":" + std::to_string(t_us) + ",\"wall_us\":" + std::to_string(t_us) +
         ",\"process\":\"" + process + "\"," + rest + "}\n";
}

const std::string kRun = "20261224T010203Z-a-run-00ff";

}  // namespace

TEST_CASE("a growing record is read once, line by line, also when it is removed meanwhile") {
  const TemporaryFolder folder;
  GrowingFile file(folder / "log");
  std::vector<std::string> lines;
  const auto read = [&] {
    return file.read_more(1 << 20, [&](std::string_view line) { lines.emplace_back(line); });
  };
  CHECK(*read() == 0);
  append(folder / "log", "one\ntw");
  CHECK(*read() == 6);
  CHECK(lines == std::vector<std::string>{"one"});
  append(folder / "log", "o\nthree\n");
  fs::remove(folder / "log");
  CHECK(*read() == 8);
  CHECK(lines == std::vector<std::string>{"one", "two", "three"});
  CHECK(*read() == 0);
}

TEST_CASE("the console reads a compressed record, and reports where one is cut short") {
  const TemporaryFolder folder;
  const fs::path packed = folder / "log.ndjson.gz";
  const auto content = chaos::files::producer_of("one\ntwo\n");
  REQUIRE(chaos::files::write_atomically(packed, content, {.compress = true}).ok());
  std::vector<std::string> lines;
  const auto take = [&](std::string_view line) { lines.emplace_back(line); };
  GrowingFile file(folder / "log.ndjson");
  CHECK(*file.read_more(5, take) == 5);
  CHECK(*file.read_more(5, take) == 3);
  CHECK(lines == std::vector<std::string>{"one", "two"});
  CHECK(file.bytes_read() == file.size());
  fs::resize_file(packed, file.size() - 1);
  CHECK_FALSE(GrowingFile(folder / "log.ndjson").read_more(100, take).ok());
}

TEST_CASE("a line over its bound is left out and counted, and the next one read") {
  const TemporaryFolder folder;
  append(folder / "log", "a\n" + std::string(kMaxRecordLineBytes + 1, 'x') + "\nb\n");
  GrowingFile file(folder / "log");
  std::vector<std::string> lines;
  while (*file.read_more(1 << 20, [&](std::string_view line) { lines.emplace_back(line); }) > 0) {
  }
  CHECK(lines == std::vector<std::string>{"a", "b"});
  CHECK(file.lines_skipped() == 1);
}

TEST_CASE("a record that is a link, a pipe or a folder is not read") {
  const TemporaryFolder folder;
  append(folder / "secret", "secret\n");
  fs::create_symlink(folder / "secret", folder / "link");
  REQUIRE(::mkfifo((folder / "pipe").c_str(), 0600) == 0);
  fs::create_directory(folder / "folder");
  for (const char* name : {"link", "pipe", "folder"}) {
    INFO(name);
    GrowingFile file(folder / name);
    CHECK_FALSE(file.read_more(100, [](std::string_view) { FAIL("a line came"); }).ok());
  }
}

TEST_CASE("a run is live while its tool holds it, and broken when it went without a verdict") {
  const TemporaryFolder runs;
  const fs::path run = runs / kRun;
  append(run / "work" / "tool-0.events.ndjson", "");
  CHECK(state_of(run) == RunState::Broken);
  {
    const auto lock = runtime::FolderLock::take(run / "work");
    REQUIRE(lock.ok());
    CHECK(state_of(run) == RunState::Live);
  }
  CHECK(state_of(run) == RunState::Broken);
  append(run / "verdict.json", "{}");
  CHECK(state_of(run) == RunState::Finished);
}

TEST_CASE("a folder without an experiment has the quorum of its group file, once that is there") {
  const TemporaryFolder runs;
  const fs::path run = runs / kRun;
  append(run / "work" / "tool-0.events.ndjson", "");
  CHECK(live_source().outline_of_folder(run).groups.empty());
  append(run / "work" / "group.json", "{\n  \"n\": 7,\n  \"t\": 4\n}\n");
  const auto outline = live_source().outline_of_folder(run);
  REQUIRE(outline.groups.size() > 1);
  CHECK(outline.groups[0].name == outline.quorum);
  CHECK(outline.groups[0].members == 7);
  CHECK(outline.groups[0].needed == 4U);
  CHECK(outline.groups[1].members == 0);
}

TEST_CASE("a run that is watched is read from all its logs and followed past its end") {
  const TemporaryFolder runs;
  const fs::path run = runs / kRun, work = run / "work";
  append(work / "tool-0.events.ndjson",
         event(1000, "tool-0", R"("event":"spawned","name":"signer-0")"));
  auto lock = std::make_optional(runtime::FolderLock::take(work));
  WatchedRun watched(run);
  watched.look();
  CHECK(watched.picture().processes().at("signer-0").status == ProcessStatus::Starting);
  append(work / "tool-0.events.ndjson", event(5000, "tool-0", R"("event":"up","name":"signer-0")"));
  append(run / "history.ndjson", R"({"key":"k","t_us":6000,"type":"key"})"
                                 "\n");
  watched.look();
  CHECK(watched.picture().processes().at("signer-0").status == ProcessStatus::Up);
  CHECK(watched.picture().total(PaymentStep::Asked) == 1);
  CHECK_FALSE(watched.done());
  // Whose log is there only now.
  append(work / "ledger-0" / "events.ndjson",
         event(7000, "ledger-0", R"("event":"block_applied","index":1,"height":9,"payments":3)"));
  append(work / "tool-0.events.ndjson", event(8000, "tool-0", R"("event":"up","name":"ledger-0")"));
  watched.look();
  watched.look();
  CHECK(watched.picture().height() == 9);

  append(run / "history.ndjson", R"({"key":"l","t_us":8500,"type":"key"})"
                                 "\n");
  watched.look();
  append(work / "tool-0.events.ndjson",
         event(9000, "tool-0", R"("event":"down","name":"signer-0","why":"SIGKILL")"));
  append(run / "verdict.json", "{}");
  lock.reset();
  fs::remove_all(work);
  watched.look();
  CHECK_FALSE(watched.done());  // something was new: it may still write
  watched.look();
  CHECK(watched.picture().processes().at("signer-0").status == ProcessStatus::Away);
  CHECK(watched.done());
}

TEST_CASE("the first screen of a run without a verdict counts what is read, and shows an alarm") {
  using Catch::Contains;
  RunPicture picture;
  picture.take_event(event(1000, "tool-0", R"("event":"alarm","why":"5000 sat paid twice")"));
  picture.take_client_record(R"({"key":"k","t_us":6000,"type":"key"})");
  const auto live = live_run_screen(picture, "payment", true);
  CHECK_THAT(live.happened, Contains("1 payment requested, 0 accepted"));
  CHECK_THAT(live_run_screen(picture, "payment", false).happened, !Contains("requested"));
  for (const auto& first : {live, broken_run_screen(picture)}) {
    CHECK(first.tone == chaos::html::Tone::Open);
    CHECK_THAT(first.happened, Contains("0.00005 BTC paid twice"));
    CHECK_THAT(first_screen_json(first).dump(), !Contains("pass"));
  }
}

TEST_CASE("runs are listed newest first by their own names, and links are none") {
  const TemporaryFolder runs;
  append(runs / kRun / "verdict.json",
         R"({"verdict":"pass","load":{"settled":7,"requested":"many"}})");
  append(runs / kRun / "journal.json", R"({"title":"<b>T</b>","start":10,"end":25})");
  append(runs / "20261225T010203Z-later-0a0b" / "events.ndjson", "");
  append(runs / "serve.token", "x");
  fs::create_directory_symlink("/", runs / "20261226T010203Z-link-0a0b");
  RunList list(runs.path());
  REQUIRE(list.refresh().ok());
  const auto rows = list.as_json()["runs"];
  REQUIRE(rows.size() == 2);
  CHECK(rows[0]["id"] == "20261225T010203Z-later-0a0b");
  CHECK(rows[0]["state"] == "broken");
  CHECK(rows[1]["title"] == "<b>T</b>");
  CHECK(rows[1]["label"] == "a-run");
  CHECK(rows[1]["began"] == "2026-12-24T01:02:03Z");
  CHECK(rows[1]["settled"] == 7);
  CHECK(rows[1]["requested"].is_null());
  CHECK(rows[1]["took_s"] == 15);
  CHECK(list.find(kRun).has_value());
  CHECK_FALSE(list.find("../" + kRun).has_value());
  CHECK_FALSE(list.find("20261226T010203Z-link-0a0b").has_value());
}

TEST_CASE("a listed run follows its verdict when that is changed or removed") {
  const TemporaryFolder runs;
  const fs::path verdict = runs / kRun / "verdict.json";
  append(verdict, R"({"verdict":"pass"})");
  append(runs / kRun / "journal.json", "{}");
  RunList list(runs.path());
  const auto row = [&] {
    REQUIRE(list.refresh().ok());
    return ordered_json::parse(list.as_text())["runs"][0];
  };
  CHECK(row()["verdict"] == "pass");
  std::ofstream(verdict) << R"({"verdict":"inconclusive"})";
  CHECK(row()["verdict"] == "inconclusive");
  fs::remove(verdict);
  CHECK(row()["state"] == "broken");
}

TEST_CASE("the stamp of a run changes with each record, and not with its work folder") {
  const TemporaryFolder runs;
  const fs::path run = runs / kRun;
  append(run / "history.ndjson", "a\n");
  append(run / "state" / "blocks.ndjson", "a\n");
  append(run / "work" / "log", "a\n");
  const std::optional<Hash32> before = stamp_of_records(run);
  REQUIRE(before.has_value());
  append(run / "work" / "log", "b\n");
  CHECK(stamp_of_records(run) == before);
  const fs::path file = run / GENERATE(as<std::string>{}, "history.ndjson", "state/blocks.ndjson");
  SECTION("longer") {
    append(file, "b\n");
    CHECK(stamp_of_records(run) != before);
  }
  SECTION("removed") {
    fs::remove(file);
    CHECK(stamp_of_records(run) != before);
  }
  SECTION("renamed") {
    fs::rename(file, run / "state" / "other.ndjson");
    CHECK(stamp_of_records(run) != before);
  }
}

TEST_CASE("a run that died before its first log line is not live for ever") {
  const TemporaryFolder runs;
  const fs::path work = runs / kRun / "work";
  fs::create_directories(work);
  CHECK(state_of(runs / kRun) == RunState::Live);
  auto lock = std::make_optional(runtime::FolderLock::take(work));
  REQUIRE(lock->ok());
  fs::last_write_time(work, fs::last_write_time(work) - std::chrono::seconds(2 * kBeforeLogS));
  CHECK(state_of(runs / kRun) == RunState::Live);
  lock.reset();
  CHECK(state_of(runs / kRun) == RunState::Broken);
}

TEST_CASE("a listed run says why it ended, and what it did not measure is null, never 0") {
  const TemporaryFolder runs;
  const auto id = [](int day) { return "202612" + std::to_string(day) + "T010203Z-a-run-00ff"; };
  const auto finished = [&](int day, const std::string& verdict, const std::string& journal) {
    append(runs / id(day) / "verdict.json", verdict);
    append(runs / id(day) / "journal.json", journal);
  };
  finished(10, R"({"verdict":"fail","reasons":["no-duplicate-payment: a:1: twice","more"],
                   "invariants":[{"id":"books-balance","status":"pass"},
                                 {"id":"no-duplicate-payment","status":"fail"}],
                   "load":{"requested":9,"settled":0},"availability":0.5,
                   "latency_ms":{"withdrawal":{"undisturbed":{"n":3,"p50":4.5,"p99":9},
                                               "disturbed":{"n":0,"p50":0,"p99":0}}}})",
           R"({"interrupted":false,"interruption":""})");
  finished(11, R"({"verdict":"inconclusive","reasons":["interrupted: <b>lever</b>"],
                   "load":{"requested":0,"settled":0},"availability":0})",
           R"({"interrupted":true,"interruption":"<b>lever</b>"})");
  append(runs / id(12) / "work" / "tool-0.events.ndjson",
         event(1000, "tool-0", R"("event":"phase","name":"setup")") +
             event(2000, "tool-0", R"("event":"not_started","why":"no \"etcd\"")"));
  append(runs / id(13) / "work" / "tool-0.events.ndjson",
         event(1000, "tool-0", R"("event":"phase","name":"undisturbed")"));
  fs::create_directories(runs / id(14));  // made a moment ago: no run yet
  RunList list(runs.path());
  REQUIRE(list.refresh().ok());
  const auto rows = list.as_json()["runs"];
  REQUIRE(rows.size() == 4);
  CHECK(rows[0]["load_began"] == true);
  CHECK(rows[1]["load_began"] == false);
  CHECK(rows[1]["reason"] == "no \"etcd\"");
  const auto& stopped = rows[2];
  CHECK(stopped["stopped"] == "<b>lever</b>");
  for (const char* metric : {"settled", "availability"}) CHECK(stopped[metric].is_null());
  const auto& failed = rows[3];
  CHECK(failed["stopped"].is_null());
  CHECK(failed["violated"] == ordered_json::array({"no-duplicate-payment"}));
  CHECK(failed["reason"] == "no-duplicate-payment: a:1: twice");
  CHECK(failed["settled"] == 0);
  CHECK(failed["p99_ms_undisturbed"] == 9);
  CHECK(failed["p99_ms_disturbed"].is_null());

  append(runs / id(14) / "work" / "tool-0.events.ndjson", "");
  const auto lock = runtime::FolderLock::take(runs / id(14) / "work");
  REQUIRE(lock.ok());
  REQUIRE(list.refresh().ok());
  CHECK(list.as_json()["runs"][0]["state"] == "live");
  const std::string before = list.as_text();
  CHECK(before == list.as_json().dump());
  fs::remove_all(runs / id(10));
  REQUIRE(list.refresh().ok());
  CHECK(list.as_text() == list.as_json().dump());
  CHECK(list.as_text() != before);
}
