// What an earlier process was told had failed to reach the disk: it reaches it before anybody
// builds on it, or nothing is served.
#include "common/runtime/durable_file.h"
#include "common/runtime/journal.h"
#include "common/runtime/sqlite.h"
#include "tests/unit/forgetful_disk.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::runtime;
using namespace roulette::runtime::test;
using roulette::test::ForgetfulDisk;

namespace {

JournalRecord record(std::uint8_t n) {
  return {"signing_record", Bytes(40, n), Bytes(32, n)};
}

Result<std::unique_ptr<Journal>> open_journal(const std::filesystem::path& path) {
  return Journal::open({.path = path, .format = "signer-journal"});
}

// How many records a process finds that dies at once: 100 when there is no journal to be had.
int found_by_next_process(const std::filesystem::path& path, bool syncs_fail) {
  Child child([&] {
    ForgetfulDisk::fail(syncs_fail);
    const auto journal = open_journal(path);
    ::_exit(journal ? static_cast<int>((*journal)->load_all()->size())
                    : 100 + static_cast<int>(journal.error().kind == ErrorKind::Io));
    return 0;
  });
  return WEXITSTATUS(child.wait());
}

}  // namespace

TEST_CASE("a record whose sync failed counts after a restart only when it is on the disk") {
  const TemporaryFolder folder;
  const ForgetfulDisk disk(folder / "journal", folder / "disk");
  const auto path = std::filesystem::canonical(folder / "journal") / "journal.sqlite";
  Child child([&] {
    const auto journal = open_journal(path);
    const bool first = journal && (*journal)->append(std::vector{record(1)}).ok();
    ForgetfulDisk::fail(true);
    const bool second = first && (*journal)->append(std::vector{record(2)}).ok();
    ::_exit(first && !second ? 0 : 1);  // nothing is closed in order
    return 0;
  });
  REQUIRE(child.wait() == 0);
  CHECK(found_by_next_process(path, true) == 101);
  const int reported = found_by_next_process(path, false);
  CHECK(reported == 2);
  ForgetfulDisk::lose_power();
  CHECK(found_by_next_process(path, false) == reported);
}

TEST_CASE("tables whose write-ahead log is not synced at each commit are forced as well") {
  const TemporaryFolder folder;
  const ForgetfulDisk disk(folder / "tables", folder / "disk");
  const auto path = std::filesystem::canonical(folder / "tables") / "tables.sqlite";
  const auto rows = [&](const char* change) {
    Child child([&] {
      auto database = Database::open(path, {.synchronous = Database::Synchronous::Normal});
      if (!database || !database->execute("CREATE TABLE IF NOT EXISTS t(a)") ||
          !database->execute(change))
        ::_exit(100);
      auto count = database->prepare("SELECT count(*) FROM t");
      ::_exit(count && *count->step() ? static_cast<int>(count->integer(0)) : 101);
      return 0;
    });
    return WEXITSTATUS(child.wait());
  };
  CHECK(rows("INSERT INTO t VALUES(1), (2)") == 2);
  CHECK(rows("SELECT 1") == 2);
  ForgetfulDisk::lose_power();
  CHECK(rows("SELECT 1") == 2);
}

TEST_CASE("a file whose new name may be lost is settled, or the failure is said") {
  const TemporaryFolder folder;
  const ForgetfulDisk disk(folder / "files", folder / "disk");
  const auto path = std::filesystem::canonical(folder / "files") / "share.sealed";
  REQUIRE(write_file_durably(path, as_bytes("old")).ok());
  ForgetfulDisk::fail(true);
  CHECK_FALSE(write_file_durably(path, as_bytes("new")).ok());
  const Status settled = settle_file(path);
  REQUIRE_FALSE(settled.ok());
  CHECK(settled.error().kind == ErrorKind::Io);
  CHECK(settled.error().message.find("cannot sync") != std::string::npos);
  ForgetfulDisk::fail(false);
  CHECK(settle_file(path).ok());
  CHECK(settle_file("/dev/null").ok());  // where there is nothing to sync
}
