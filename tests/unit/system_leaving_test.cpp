// What is checked of a command before it runs, how a part is restarted, and the last line of a run.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/base/process/command_check.h"
#include "chaos/base/process/process_setting.h"
#include "chaos/base/text/cleanup.h"
#include "chaos/targets/system/data_copy.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos {
namespace {

constexpr uid_t kServiceUser = 4242;

ProcessSetting setting_for(uid_t uid, const std::string& folder) {
  return {{uid, kServiceUser, {kServiceUser + 1}},
          folder,
          std::vector<std::string>{"MODE=staging", "LISTEN_FDS=1"}};
}

}  // namespace

TEST_CASE("a command is refused until its script or its folder exists") {
  const runtime::test::TemporaryFolder folder;
  const std::string app = folder / "app", script = app + "/run.sh";
  const std::vector<std::vector<std::string>> commands{
      {"sh", script},
      {"sh", "-e", script, "argument"},
      {"env", "MODE=staging", "sh", script},
      {"env", "-C", app, "sh", "run.sh"},
      {"sh", "-c", "cd " + app + " && exec sh run.sh >log"},
      {"sh", "-c", script + " --port 1"}};
  for (const auto& command : commands) {
    INFO(command.back());
    CHECK_FALSE(check_command_line(command).ok());
    CHECK(check_command_line(command, true).ok());
  }
  std::filesystem::create_directory(app);
  std::ofstream(script).flush();
  for (const auto& command : commands) CHECK(check_command_line(command).ok());
}

TEST_CASE("a command that may work is not refused") {
  for (const char* text :
       {"sh \"$DIR/absent.sh\"", "./absent || true", "touch a.sh; sh a.sh", "echo absent.sh",
        "MODE=a/b true", "mkdir absent && cd absent && true"}) {
    INFO(text);
    CHECK(check_command_line({"sh", "-c", text}).ok());
  }
  for (const char* text :
       {"python3 -m shop.api", "python3 -mflask --app absent.py run", "python3 - absent.py",
        "node --max-old-space-size 512 dist/main", "java -cp lib com.shop.Main", "env MODE=1 true",
        "true && sh absent.sh"}) {
    INFO(text);
    CHECK(check_command_line({"sh", "-c", text}).ok());
  }
}

TEST_CASE("a command with sudo is refused only if sudo has refused all of its words") {
  const runtime::test::TemporaryFolder folder;
  const std::string sudo = folder / "sudo";
  std::ofstream(sudo) << "#!/bin/sh\n[ \"$*\" = '-n -l /bin/true allowed' ]\n";
  std::filesystem::permissions(sudo, std::filesystem::perms::owner_all);
  CHECK(check_command_line({sudo, "/bin/true", "allowed"}).ok());
  CHECK(check_command_line({sudo, "/bin/true", "other"}).ok() == (::geteuid() == 0));
  CHECK(check_command_line({"sh", "-c", sudo + " /bin/true $WORD"}).ok());
}

TEST_CASE("a start gets the part's folder and environment, and only named variables of ours") {
  const runtime::test::TemporaryFolder folder;
  ::setenv("LEAVING_NAMED", "1", 1);
  ::setenv("LEAVING_OTHER", "1", 1);
  const ProcessSetting was = setting_for(::geteuid(), folder.path());
  const StartSetting start = start_setting(was, {"/bin/sh", "-c", "exec \"$LEAVING_NAMED/serve\""});
  CHECK(start.folder == folder.path().string());
  const auto has = [&](const char* entry) { return std::ranges::count(start.environment, entry); };
  CHECK(has("MODE=staging") == 1);
  CHECK(has("LEAVING_NAMED=1") == 1);
  CHECK(has("LEAVING_OTHER=1") == 0);
  CHECK(has("LISTEN_FDS=1") == 0);
  CHECK(start_setting(was, {"/bin/ls", "."}).folder.empty());  // that path is relative to ours
  std::ofstream(folder / "start.sh") << "cd ./ && exec /srv/serve\n";
  CHECK(start_setting(was, {folder / "start.sh"}).folder.empty());
  ProcessSetting detached = setting_for(::geteuid(), "/");
  CHECK(start_setting(detached, {"/srv/serve"}).folder == "/");
  detached.environment = std::vector{"PWD=" + std::filesystem::current_path().string()};
  CHECK(start_setting(detached, {"/srv/serve"}).folder.empty());
}

TEST_CASE("only root starts a part as another user, unless the command chooses the user") {
  const runtime::test::TemporaryFolder folder;
  const ProcessSetting was = setting_for(::geteuid() + 1, folder.path());
  const std::string plain = folder / "plain", chooses = folder / "chooses";
  std::ofstream(plain) << "#!/bin/sh\n# not with systemctl\nexec /srv/serve\n";
  std::ofstream(chooses) << "#!/bin/sh\nexec runuser -u pay -- /srv/serve\n";
  CHECK((start_setting(was, {plain}).account == was.account) == (::geteuid() == 0));
  for (const auto& command : std::vector<std::vector<std::string>>{
           {chooses}, {"sudo", plain}, {"pg_ctlcluster", "15", "main", "start"}}) {
    const StartSetting start = start_setting(was, command);
    CHECK_FALSE(start.account.has_value());
    CHECK(start.folder.empty());
    CHECK(start.environment == own_environment());
  }
}

TEST_CASE("data that is put back has its owner, group and mode, and so has its directory") {
  const runtime::test::TemporaryFolder folder;
  const std::string data = folder / "data", file = data + "/wallet";
  std::filesystem::create_directory(data);
  std::ofstream(file) << "coins";
  const bool is_root = ::geteuid() == 0;
  const uid_t user = is_root ? kServiceUser : ::geteuid();
  const gid_t group = is_root ? kServiceUser + 1 : ::getegid();
  for (const std::string& path : {data, file}) {
    REQUIRE(::chown(path.c_str(), user, group) == 0);
    REQUIRE(::chmod(path.c_str(), 0710) == 0);
  }
  const auto copy = targets::DataCopy::of(data, [] {});
  REQUIRE(copy.ok());
  std::filesystem::remove_all(data);
  REQUIRE(copy->put_into(data, [] {}).ok());
  for (const std::string& path : {data, file}) {
    struct stat facts {};
    REQUIRE(::stat(path.c_str(), &facts) == 0);
    CHECK(facts.st_uid == user);
    CHECK(facts.st_gid == group);
    CHECK((facts.st_mode & 07777U) == 0710U);
  }
}

TEST_CASE("a series lists each step once, and only what its last run has left") {
  Cleanup series{{"restarted db"}, {{"part db", "db is down"}, {"data db", "its data is changed"}}};
  series.add({{"restarted db", "stopped api"}, {{"part db", ""}, {"part api", ""}}});
  CHECK(series.undone == std::vector<std::string>{"restarted db", "stopped api"});
  CHECK(series.left_texts() == std::vector<std::string>{"its data is changed"});
  series.left["part db"] = "two\nlines\x1b[2J";
  CHECK(series.line().find_first_of("\n\x1b") == std::string::npos);
}

}  // namespace roulette::chaos
