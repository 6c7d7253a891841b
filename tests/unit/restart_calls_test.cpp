// What a run of an exploration keeps of a part's syncs and renames.
#include "chaos/targets/system/restart_calls.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <unistd.h>

#include <catch2/catch.hpp>

#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::targets {

TEST_CASE("each restarted process has its first call on each kind of file kept") {
  RestartCalls calls;
  std::int64_t now_us = 0;
  for (int start = 0; start < 3; ++start) {
    calls.note_start();
    for (const char* path : {"/d/order-17", "/d/order-18"})
      calls.note({"fsync", {path}}, ::getpid(), ++now_us);
    calls.note({"rename", {"/dev/null", "/d/order-17"}}, ::getpid(), ++now_us);
  }
  std::string kept;
  for (const RestartCall& one : calls.take())
    if (one.repeats == 0) kept += std::to_string(one.at_us) + " " + one.call + " " + one.path + ";";
  CHECK(kept ==
        "4 fsync /d/order-17;6 rename /d/order-17;7 fsync /d/order-17;9 rename /d/order-17;");
}

TEST_CASE("the first calls on a kind of file have an entry each, and later ones are counted") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (const char name : std::string("abaaaaaaaaaabaac"))
    calls.note({"fsync", {{name}}}, ::getpid(), 0);
  std::string kept;
  for (const RestartCall& one : calls.take()) kept += one.path + std::to_string(one.repeats) + " ";
  CHECK(kept == "a0 b0 a1 a1 a1 a1 a1 a1 a1 a3 b1 a2 c0 ");
}

TEST_CASE("files whose names differ only in a UUID are of one kind") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (const char* path :
       {"/d/3f2504e0-beef-41d3-9a0c-0305e82c3301", "/d/7c9e6679-7425-4ade-a4bc-e07fc1f90ae7",
        "/d/3f2504e0-beef-41d3-9a0c-0305"})
    calls.note({"fsync", {path}}, ::getpid(), 0);
  std::string repeats;
  for (const RestartCall& one : calls.take()) repeats += std::to_string(one.repeats);
  CHECK(repeats == "010");
}

TEST_CASE("a rename of a missing file is marked, and does not hide a later one") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (const char* from : {"/dev/missing", "/dev/null"})
    calls.note({"rename", {from, "/d/state"}}, ::getpid(), 0);
  const std::vector<RestartCall> kept = calls.take();
  REQUIRE(kept.size() == 2);
  CHECK(kept.front().fails);
  CHECK_FALSE(kept.back().fails);
}

TEST_CASE("repeats do not use up the entries for first calls") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (std::size_t i = 1; i <= kMostRestartCalls / 4; ++i) {
    for (int pass = 0; pass < 8; ++pass)
      calls.note({"fsync", {std::string(i, 'a')}}, ::getpid(), 0);
  }
  CHECK_FALSE(calls.take().back().is_beyond_limit);
}

TEST_CASE("a process with too many kinds of file says so once") {
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  for (std::size_t i = 1; i <= kMostRestartCalls + 5; ++i)
    calls.note({"fsync", {std::string(i, 'a')}}, ::getpid(), 0);
  const std::vector<RestartCall> kept = calls.take();
  REQUIRE(kept.size() == kMostRestartCalls + 1);
  CHECK(kept.back().is_beyond_limit);
  CHECK_FALSE(kept.at(kMostRestartCalls - 1).is_beyond_limit);
}

TEST_CASE("a restarted process's call lists the stored files that have just lost content") {
  const runtime::test::TemporaryFolder folder;
  const std::string path = folder / "state";
  RestartCalls calls;
  std::string synced = "other";  // a new name each time, so that no call is a ninth
  const auto changes_after = [&](const std::string& content) {
    std::ofstream(path) << content;
    if (content == "(no file)") std::filesystem::remove(path);
    calls.note({"rename", {folder / "missing", folder / "other"}}, ::getpid(), 0);
    calls.note({"fsync", {folder / (synced += "x")}}, ::getpid(), 0);
    return calls.take().at(1).changed;
  };
  const std::string middle(GENERATE(std::size_t{1}, 3 * kComparedBytes), '-');
  calls.note_start();
  std::ofstream(path) << "a" + middle + "b";
  calls.note({"fsync", {path}}, ::getpid(), 0);
  calls.note_start();
  CHECK(changes_after("a" + middle + "b, appended") == ChangedFiles{});
  const std::string tail = ", appended" + middle;
  CHECK(changes_after("a" + middle + "b" + tail) == ChangedFiles{});
  CHECK(changes_after("a" + middle + "B" + tail) == ChangedFiles{.overwritten = {path}});
  CHECK(changes_after("a" + middle + "b" + tail) == ChangedFiles{.overwritten = {path}});
  CHECK(changes_after("a" + middle + "b") == ChangedFiles{});
  const std::string other = GENERATE(false, true) ? "A" + middle + "b" : "a" + middle + "B";
  CHECK(changes_after(other) == ChangedFiles{.overwritten = {path}});
  CHECK(changes_after("a" + middle + "b") == ChangedFiles{.overwritten = {path}});
  CHECK(changes_after("(no file)") == ChangedFiles{.removed = {path}});
  CHECK(changes_after("") == ChangedFiles{.emptied = {path}});
  CHECK(changes_after("a" + middle + "b") == ChangedFiles{});
  CHECK(changes_after("") == ChangedFiles{.emptied = {path}});
  CHECK(changes_after(other) == ChangedFiles{.overwritten = {path}});
  CHECK(changes_after("") == ChangedFiles{.emptied = {path}});
  CHECK(changes_after("a-") == ChangedFiles{.shortened = {path}});
  CHECK(changes_after("a") == ChangedFiles{.shortened = {path}});
  CHECK(changes_after("a") == ChangedFiles{});
  calls.note_start();
  CHECK(changes_after("a") == ChangedFiles{});
  CHECK(changes_after("bcd") == ChangedFiles{.overwritten = {path}});
  CHECK(changes_after("bc") == ChangedFiles{.shortened = {path}});
}

TEST_CASE("a ninth call has an entry if it finds a new change, for a few similar files") {
  const runtime::test::TemporaryFolder folder;
  const auto shard = [&folder](std::size_t i) {
    return (folder / ("shard-0" + std::to_string(i))).string();
  };
  const std::string damaged = GENERATE("", "con", "CONTENT", "(no file)");
  RestartCalls calls;
  const auto sync_after = [&](std::size_t i, const std::string& content, const char* synced) {
    std::ofstream(shard(i)) << content;
    if (content == "(no file)") std::filesystem::remove(shard(i));
    calls.note({"fsync", {synced == nullptr ? shard(i) : synced}}, ::getpid(), 0);
  };
  const auto found_by = [&](const RestartCall& one) {
    const ChangedFiles& all = one.changed;
    if (damaged == "(no file)") return all.removed;
    return damaged.empty() ? all.emptied : damaged == "con" ? all.shortened : all.overwritten;
  };
  calls.note_start();
  for (std::size_t i = 0; i <= kMostSimilarFiles; ++i) sync_after(i, "content", nullptr);
  for (int process = 0; process < 2; ++process) {
    for (std::size_t i = 0; i <= kMostSimilarFiles; ++i) std::ofstream(shard(i)) << "content";
    calls.note_start();
    for (int pass = 0; pass < 11; ++pass) sync_after(0, "content", "/log");
    for (std::size_t i = 0; i <= kMostSimilarFiles; ++i) sync_after(i, damaged, "/log");
    sync_after(0, damaged, "/other");
    const std::vector<RestartCall> kept = calls.take();
    REQUIRE(kept.size() == 9 + kMostSimilarFiles + 2);
    CHECK(kept[8].repeats == 3);
    for (std::size_t i = 0; i < kMostSimilarFiles; ++i)
      CHECK(found_by(kept[9 + i]) == std::vector{shard(i)});
    CHECK(kept[9 + kMostSimilarFiles].changed == ChangedFiles{});  // it begins a series
    CHECK(found_by(kept.back()).size() == kMostSimilarFiles + 1);
  }
}

TEST_CASE("a file that was refilled at a ninth call can be emptied again, unless it was missing") {
  const runtime::test::TemporaryFolder folder;
  const std::string path = folder / "state";
  const bool was_missing = GENERATE(false, true);
  StoredFiles files;
  const auto peek_after = [&](const char* content) {
    std::ofstream(path) << content;
    return files.take_changes("", "", true);
  };
  std::ofstream(path) << "content";
  files.follow("state", path);
  files.note_start();
  std::ofstream(path) << "";
  if (was_missing) std::filesystem::remove(path);
  CHECK(files.take_changes() != ChangedFiles{});
  const ChangedFiles emptied{.emptied = {path}};
  CHECK(peek_after("content") == ChangedFiles{});
  CHECK(peek_after("") == (was_missing ? ChangedFiles{} : emptied));
  CHECK(peek_after("content") == ChangedFiles{});
  std::ofstream(path) << "";
  CHECK(files.take_changes() == emptied);
}

TEST_CASE("an overwrite of what was appended at a ninth call is reported again while it lasts") {
  const runtime::test::TemporaryFolder folder;
  const std::string path = folder / "state";
  StoredFiles files;
  std::ofstream(path) << "a";
  files.follow("state", path);
  files.note_start();
  std::ofstream(path) << "ab";
  CHECK(files.take_changes("", "", true) == ChangedFiles{});
  std::ofstream(path) << "aB";
  CHECK(files.take_changes("", "", true) == ChangedFiles{.overwritten = {path}});
  CHECK(files.take_changes("", "", true) == ChangedFiles{});
  CHECK(files.take_changes() == ChangedFiles{.overwritten = {path}});
  CHECK(files.take_changes() == ChangedFiles{});
}

TEST_CASE("a rename lists what it will do to its target apart from earlier changes") {
  const runtime::test::TemporaryFolder folder;
  const std::string path = folder / "state", fresh = folder / "state.new";
  RestartCalls calls;
  calls.note_start();
  std::ofstream(path) << "content";
  calls.note({"fsync", {path}}, ::getpid(), 0);
  calls.note_start();
  const bool loses_target = GENERATE(false, true), is_empty = GENERATE(false, true);
  ChangedFiles expected{.leaves_subject = is_empty ? "emptied" : ""};
  if (loses_target) {
    std::filesystem::remove(path);
    expected.removed = {path};
  }
  std::ofstream(fresh) << (is_empty ? "" : "content");
  calls.note({"rename", {fresh, path}}, ::getpid(), 0);
  std::filesystem::rename(fresh, path);
  calls.note({"fsync", {path}}, ::getpid(), 0);
  const std::vector<RestartCall> kept = calls.take();
  CHECK(kept.at(0).changed == expected);
  CHECK(kept.at(1).changed == (is_empty ? ChangedFiles{.emptied = {path}} : ChangedFiles{}));
}

TEST_CASE("a rename changes a file of an earlier run, but not one that its own process stored") {
  const runtime::test::TemporaryFolder folder;
  const std::string path = folder / "state", fresh = folder / "state.new";
  RestartCalls calls;
  calls.note_start();
  calls.note_start();
  std::ofstream(path) << "content";
  const bool is_own = GENERATE(false, true);
  if (is_own) calls.note({"fsync", {path}}, ::getpid(), 0);
  std::ofstream(fresh) << "";
  calls.note({"rename", {fresh, path}}, ::getpid(), 0);
  CHECK(calls.take().back().changed == ChangedFiles{.leaves_subject = is_own ? "" : "emptied"});
}

TEST_CASE("a file on a mount of the part's own is reported as left out") {
  const runtime::test::TemporaryFolder folder;
  const std::string root = folder / "root", shared = folder / "shared";
  std::filesystem::create_directories(shared);
  std::filesystem::create_directories(root + shared);
  std::filesystem::create_directories(root + (folder / "private").string());
  const auto is_left_out = [](const std::string& part_root, const std::string& path) {
    StoredFiles files;
    files.check_visible(part_root, path);
    return files.take_changes().files_left_out;
  };
  CHECK(is_left_out(root, shared + "/state"));
  CHECK(is_left_out(root, folder / "private/state"));
  std::filesystem::create_directory_symlink(shared, root + shared + "-too");
  std::filesystem::create_directory_symlink(shared, shared + "-too");
  CHECK_FALSE(is_left_out(root, shared + "-too"));  // a sync of a folder that both see
  CHECK_FALSE(is_left_out("/proc/self/root", shared + "/state"));
  CHECK_FALSE(is_left_out("/proc/self/root", folder / "missing/state"));
  CHECK_FALSE(is_left_out(folder / "ended-process", shared + "/state"));
}

TEST_CASE("temporary files and those of operations do not displace a part's other stored files") {
  const runtime::test::TemporaryFolder folder;
  StoredFiles files;
  const auto store = [&](const std::string& kind, const std::string& name) {
    std::ofstream(folder / name) << "content";
    files.follow(kind, folder / name);
  };
  store("early", "early");
  for (std::size_t i = 0; i < 3 * kMostStoredFiles; ++i)
    files.follow("temporary-" + std::to_string(i), folder / "gone");
  const bool fits = GENERATE(true, false);
  for (std::size_t i = 0; i < kMostStoredFiles - (fits ? 2 : 1); ++i)
    store("order-*", "order-" + std::to_string(i));
  store("late", "late");
  files.note_start();
  for (const char* name : {"early", "late", "order-0"}) std::filesystem::remove(folder / name);
  ChangedFiles expected{.removed = {folder / "early", folder / "late"}, .files_left_out = !fits};
  if (fits) expected.removed.push_back(folder / "order-0");
  CHECK(files.take_changes() == expected);
}

}  // namespace roulette::chaos::targets
