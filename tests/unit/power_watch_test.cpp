// What is left of a process' files after a power loss, on real processes under the real filter.
//
// Invariant: every victim is a fork of this program that stands still when it is done, is killed
// by its pidfd and reaped. The kernel's page cache holds all that the victims wrote: only the watch
// can tell what was synced.
#include <catch2/catch.hpp>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <functional>
#include <iterator>
#include <thread>

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/power/power_watch.h"
#include "chaos/base/power/write_filter.h"
#include "common/runtime/journal.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::base::power;

namespace {

constexpr int kTimeoutMs = 20'000;

std::string content(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

// In a victim: what must not fail ends it with the line's number, which the test then sees.
#define MUST(condition) \
  if (!(condition)) _exit(__LINE__ % 200 + 1)

void put(int fd, const std::string& text) {
  MUST(write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()));
}
void put_at(int fd, const std::string& text, off_t offset) {
  MUST(pwrite(fd, text.data(), text.size(), offset) == static_cast<ssize_t>(text.size()));
}
int made(const std::filesystem::path& file, int flags = 0) {
  const int fd = open(file.c_str(), O_RDWR | O_CREAT | flags, 0600);
  MUST(fd >= 0);
  return fd;
}

// One incarnation: `work` done by a process under the filter, which then waits until it is killed.
void live(PowerWatch& watch, const std::function<void()>& work) {
  int ends[2];
  REQUIRE(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0);
  const pid_t pid = fork();
  REQUIRE(pid >= 0);
  if (pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    setpgid(0, 0);
    const int listener = install_write_filter();
    MUST(listener >= 0);
    MUST(send(ends[1], &listener, sizeof listener, 0) == sizeof listener);
    int taken = 0;
    MUST(recv(ends[1], &taken, sizeof taken, 0) == sizeof taken);
    close(listener);
    work();
    MUST(send(ends[1], &taken, sizeof taken, 0) == sizeof taken);
    while (true) pause();
  }
  const int pidfd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  REQUIRE(pidfd >= 0);
  const auto hear = [&] {
    int word = -1;
    pollfd heard{ends[0], POLLIN, 0};
    const bool came =
        poll(&heard, 1, kTimeoutMs) == 1 && recv(ends[0], &word, sizeof word, 0) == sizeof word;
    return came ? word : -1;
  };
  close(ends[1]);
  const int number = hear();
  const int listener = static_cast<int>(syscall(SYS_pidfd_getfd, pidfd, number, 0));
  bool done = false;
  if (listener >= 0) {
    watch.begin(listener);
    done = send(ends[0], &number, sizeof number, MSG_NOSIGNAL) == sizeof number && hear() >= 0;
  }
  kill(-pid, SIGKILL);
  int status = 0;
  CHECK(waitpid(pid, &status, 0) == pid);
  close(pidfd);
  close(ends[0]);
  INFO("the victim ended with status " << status);
  REQUIRE(done);
}

struct Disk {
  runtime::test::TemporaryFolder folder;
  PowerWatch watch{{folder.path().string(), {"events.ndjson"}}};
  [[nodiscard]] std::filesystem::path operator/(const std::string& name) const {
    return folder / name;
  }
  PowerLoss lose_power_after(const std::function<void()>& work) {
    live(watch, work);
    return watch.lose();
  }
};

}  // namespace

TEST_CASE("what was synced stays, what came after the last sync is gone") {
  Disk disk;
  const PowerLoss lost = disk.lose_power_after([&] {
    const int fd = made(disk / "journal");
    put(fd, "first ");
    MUST(fsync(fd) == 0);
    put(fd, "second ");
    MUST(fdatasync(fd) == 0);
    put(fd, "third");
    put(made(disk / "never-synced"), "all of it");
  });
  CHECK(content(disk / "journal") == "first second ");
  CHECK(std::filesystem::exists(disk / "never-synced"));
  CHECK(content(disk / "never-synced").empty());
  CHECK(lost.files == 2);
  CHECK(lost.writes == 2);
  CHECK(lost.bytes == 14);
  CHECK(lost.writes_seen == 4);
  CHECK(lost.syncs_seen == 2);
  CHECK(lost.doubt.empty());
}

TEST_CASE("an overwritten range has its old bytes again, from before the first overwriting") {
  Disk disk;
  const PowerLoss lost = disk.lose_power_after([&] {
    const int fd = made(disk / "pages");
    put(fd, "0123456789");
    MUST(fsync(fd) == 0);
    put_at(fd, "aaa", 3);
    put_at(fd, "bbbbbb", 1);
    put_at(fd, "ccccc", 8);
  });
  CHECK(content(disk / "pages") == "0123456789");
  CHECK(lost.writes == 3);
}

TEST_CASE("a sync that failed made nothing durable, and its caller hears of it") {
  runtime::test::TemporaryFolder folder;
  int calls = 0;
  PowerWatch watch({folder.path().string(), {}},
                   [&](long call, int fd) { return ++calls == 2 ? -EIO : system_sync(call, fd); });
  live(watch, [&] {
    const int fd = made(folder / "journal");
    put(fd, "kept");
    MUST(fsync(fd) == 0);
    put_at(fd, "LOST and more", 0);
    MUST(fsync(fd) == -1 && errno == EIO);
  });
  const PowerLoss lost = watch.lose();
  CHECK(content(folder / "journal") == "kept");
  CHECK(lost.syncs_seen == 2);
}

TEST_CASE("descriptors that were copied, and files under a new name, are the same files") {
  Disk disk;
  const PowerLoss lost = disk.lose_power_after([&] {
    const int fd = made(disk / "a.new");
    put(dup(fd), "written by a copy");
    MUST(rename((disk / "a.new").c_str(), (disk / "a").c_str()) == 0);
    const int other = made(disk / "b");
    put(other, "synced by a copy");
    MUST(fsync(dup(other)) == 0);
  });
  CHECK(content(disk / "a").empty());
  CHECK(content(disk / "b") == "synced by a copy");
  CHECK(lost.files == 1);
}

TEST_CASE("threads that share a descriptor lose what they all wrote, and nothing else") {
  Disk disk;
  const std::string old(200'000, 'o');
  const PowerLoss lost = disk.lose_power_after([&] {
    const int fd = made(disk / "shared");
    put(fd, old);
    MUST(fsync(fd) == 0);
    MUST(lseek(fd, 1000, SEEK_SET) == 1000);
    std::vector<std::thread> threads;
    for (int t = 0; t < 4; ++t) {
      threads.emplace_back([&, t] {
        const int own = made(disk / ("own-" + std::to_string(t)));
        for (int i = 0; i < 200; ++i) {
          put(fd, std::string(150, static_cast<char>('a' + t)));
          put(own, "x");
          if (i == 99) MUST(fdatasync(own) == 0);
        }
      });
    }
    for (std::thread& thread : threads) thread.join();
  });
  CHECK((content(disk / "shared") == old));
  for (int t = 0; t < 4; ++t)
    CHECK(content(disk / ("own-" + std::to_string(t))) == std::string(100, 'x'));
  CHECK(lost.writes == 4 * 200 + 4 * 100);
}

TEST_CASE("what a process forked loses its writes with it") {
  Disk disk;
  const PowerLoss lost = disk.lose_power_after([&] {
    const int fd = made(disk / "inherited", O_APPEND);
    put(fd, "synced ");
    int done[2];
    MUST(pipe(done) == 0);
    if (fork() == 0) {
      MUST(fsync(fd) == 0);
      put(fd, "by the child");
      put(made(disk / "childs-own"), "gone");
      put(done[1], "!");
      while (true) pause();
    }
    char word = 0;
    MUST(read(done[0], &word, 1) == 1);
  });
  CHECK(content(disk / "inherited") == "synced ");
  CHECK(content(disk / "childs-own").empty());
  CHECK(lost.files == 2);
  CHECK(lost.doubt.empty());
}

TEST_CASE("large writes, gathered ones and copies within the kernel are all followed") {
  Disk disk;
  const std::string large(9'000'000, 'L');
  const PowerLoss lost = disk.lose_power_after([&] {
    const int source = made(disk / "source");
    put(source, large);
    MUST(fsync(source) == 0);
    for (const char* name : {"sent", "copied", "gathered", "gathered-at"}) {
      const int fd = made(disk / name);
      put(fd, "old");
      MUST(fsync(fd) == 0);
      MUST(lseek(fd, 1, SEEK_SET) == 1);
    }
    off_t from = 0;
    MUST(sendfile(made(disk / "sent"), source, &from, large.size()) ==
         static_cast<ssize_t>(large.size()));
    off_t to = 2;
    from = 0;
    MUST(copy_file_range(source, &from, made(disk / "copied"), &to, 500'000, 0) == 500'000);
    std::string piece = "piece";
    const std::vector<iovec> pieces(100, {piece.data(), piece.size()});
    MUST(writev(made(disk / "gathered"), pieces.data(), 100) == 500);
    MUST(pwritev(made(disk / "gathered-at"), pieces.data(), 100, 1) == 500);
    put_at(source, std::string(8'000'000, 'M'), 500'000);
  });
  CHECK((content(disk / "source") == large));
  for (const char* name : {"sent", "copied", "gathered", "gathered-at"})
    CHECK((content(disk / name) == "old"));
  CHECK(lost.files == 5);
  CHECK(lost.doubt.empty());
}

TEST_CASE("room that was reserved and never synced is gone, and so is a cut") {
  Disk disk;
  disk.lose_power_after([&] {
    const int log = made(disk / "log");
    MUST(fallocate(log, 0, 0, 1 << 20) == 0);
    put(log, "in reserved room");
    const int synced = made(disk / "synced");
    MUST(fallocate(synced, 0, 0, 64) == 0);
    MUST(fdatasync(synced) == 0);
    put(synced, "over zeros");
    const int cut = made(disk / "cut");
    put(cut, "0123456789");
    MUST(fsync(cut) == 0);
    MUST(ftruncate(cut, 4) == 0);
    put_at(cut, "new", 4);
  });
  CHECK(content(disk / "log").empty());
  CHECK(content(disk / "synced") == std::string(64, '\0'));
  CHECK(content(disk / "cut") == "0123456789");
}

TEST_CASE("a change of size is undone unless it was synced, whichever call made it") {
  const bool synced = GENERATE(false, true);
  Disk disk;
  for (const char* name : {"by-descriptor", "by-path", "opened", "created", "linked", "grown"})
    std::ofstream(disk / name) << "0123456789";
  std::filesystem::create_symlink("linked", disk / "link");
  const PowerLoss lost = disk.lose_power_after([&] {
    MUST(ftruncate(made(disk / "by-descriptor"), 4) == 0);
    MUST(truncate((disk / "by-path").c_str(), 4) == 0);
    put(made(disk / "opened", O_TRUNC), "new");
    MUST(creat((disk / "created").c_str(), 0600) >= 0);
    MUST(chdir(disk.folder.path().c_str()) == 0);
    made("link", O_TRUNC);
    MUST(truncate("grown", 12) == 0);
    made("absent", O_TRUNC);
    MUST(open("no/folder", O_WRONLY | O_TRUNC) < 0);
    for (const char* name : {"by-descriptor", "by-path", "opened", "created", "linked", "grown"})
      MUST(!synced || fsync(made(name)) == 0);
  });
  CHECK(lost.doubt.empty());
  CHECK(lost.files == (synced ? 0 : 5));
  for (const char* name : {"by-descriptor", "by-path"})
    CHECK(content(disk / name) == (synced ? "0123" : "0123456789"));
  for (const char* name : {"created", "linked"})
    CHECK(content(disk / name) == (synced ? "" : "0123456789"));
  CHECK(content(disk / "opened") == (synced ? "new" : "0123456789"));
  CHECK(content(disk / "grown").size() == (synced ? 12 : 10));
}

TEST_CASE("the run's own records and what lies elsewhere keep everything") {
  Disk disk;
  runtime::test::TemporaryFolder elsewhere;
  const PowerLoss lost = disk.lose_power_after([&] {
    put(made(disk / "events.ndjson", O_APPEND), "told before the effect");
    put(made(elsewhere / "file"), "another disk");
  });
  CHECK(content(disk / "events.ndjson") == "told before the effect");
  CHECK(content(elsewhere / "file") == "another disk");
  CHECK(lost.files == 0);
  CHECK(lost.writes_seen == 2);
}

TEST_CASE("a folder that is reached through a link is the same folder") {
  runtime::test::TemporaryFolder folder;
  std::filesystem::create_directory(folder / "disk");
  std::filesystem::create_symlink(folder / "disk", folder / "link");
  PowerWatch watch({(folder / "link").string(), {}});
  live(watch, [&] { put(made(folder / "link" / "journal"), "unsynced"); });
  CHECK(watch.lose().writes == 1);
  CHECK(content(folder / "disk" / "journal").empty());
}

TEST_CASE("a kill leaves the page cache, and a later power loss takes that, too") {
  Disk disk;
  live(disk.watch, [&] { put(made(disk / "journal"), "first life "); });
  disk.watch.end();
  CHECK(content(disk / "journal") == "first life ");
  const PowerLoss lost =
      disk.lose_power_after([&] { put(made(disk / "journal", O_APPEND), "second life"); });
  CHECK(content(disk / "journal").empty());
  CHECK(lost.writes == 2);
  CHECK(lost.writes_seen == 1);

  live(disk.watch, [&] { put(made(disk / "journal"), "written, then put back by the tool"); });
  disk.watch.end();
  std::ofstream(disk / "journal") << "what the tool wrote";
  disk.watch.settle();
  disk.lose_power_after([&] { put(made(disk / "other"), "x"); });
  CHECK(content(disk / "journal") == "what the tool wrote");
}

TEST_CASE("a file that is mapped for writing is told, SQLite's shared memory is not") {
  const auto map = [](const std::filesystem::path& file) {
    const int fd = made(file);
    MUST(ftruncate(fd, 4096) == 0);
    MUST(mmap(nullptr, 4096, PROT_READ, MAP_SHARED, fd, 0) != MAP_FAILED);
    MUST(mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0) != MAP_FAILED);
  };
  Disk disk;
  std::ofstream(disk / "journal.sqlite") << "a database";
  CHECK(disk.lose_power_after([&] { map(disk / "journal.sqlite-shm"); }).doubt.empty());
  CHECK(!disk.lose_power_after([&] { map(disk / "no-database-shm"); }).doubt.empty());
  CHECK(disk.lose_power_after([&] { map(disk / "table"); }).doubt.find("table is mapped") !=
        std::string::npos);
}

TEST_CASE("a mapping is a doubt once it is made writable, and none while it is only read") {
  const auto map = [](const std::filesystem::path& file) {
    const int fd = made(file);
    MUST(ftruncate(fd, 4096) == 0);
    void* memory = mmap(nullptr, 4096, PROT_READ, MAP_SHARED, fd, 0);
    void* heap = mmap(nullptr, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    MUST(memory != MAP_FAILED && mprotect(heap, 4096, PROT_READ | PROT_WRITE) == 0);
    return memory;
  };
  Disk disk;
  CHECK(disk.lose_power_after([&] { map(disk / "read"); }).doubt.empty());
  const PowerLoss lost = disk.lose_power_after(
      [&] { MUST(mprotect(map(disk / "table"), 4096, PROT_READ | PROT_WRITE) == 0); });
  CHECK_THAT(lost.doubt, Catch::Contains("table is mapped"));
}

TEST_CASE("a mapping that the kernel refuses for MAP_SYNC is no doubt, and its fallback is one") {
  const auto map = [](const std::filesystem::path& file, int flags) {
    return mmap(nullptr, 4096, PROT_READ | PROT_WRITE, flags, made(file), 0) != MAP_FAILED;
  };
  Disk disk;
  const auto doubt_after_sync_mapping_and = [&](int flags) {
    const PowerLoss lost = disk.lose_power_after([&] {
      MUST(!map(disk / "log", MAP_SHARED_VALIDATE | MAP_SYNC) && errno == EOPNOTSUPP);
      MUST(map(disk / "log", flags));
    });
    return lost.doubt;
  };
  CHECK(doubt_after_sync_mapping_and(MAP_PRIVATE).empty());
  CHECK_THAT(doubt_after_sync_mapping_and(MAP_SHARED), Catch::Contains("log is mapped"));
  CHECK_THAT(doubt_after_sync_mapping_and(MAP_SHARED_VALIDATE), Catch::Contains("log is mapped"));
}

TEST_CASE("a doubt of an earlier life is reported by the next power loss, once") {
  Disk disk;
  live(disk.watch, [&] {
    MUST(mmap(nullptr, 4096, PROT_WRITE, MAP_SHARED, made(disk / "table"), 0) != MAP_FAILED);
  });
  disk.watch.end();
  const auto harmless = [&] { put(made(disk / "other"), "x"); };
  CHECK_THAT(disk.lose_power_after(harmless).doubt, Catch::Contains("table is mapped"));
  CHECK(disk.lose_power_after(harmless).doubt.empty());
}

TEST_CASE("a file that gets its name after it was written loses its unsynced writes") {
  Disk disk;
  disk.lose_power_after([&] {
    const int fd = open(disk.folder.path().c_str(), O_TMPFILE | O_RDWR, 0600);
    put(fd, "unsynced");
    const std::string self = "/proc/self/fd/" + std::to_string(fd);
    MUST(linkat(AT_FDCWD, self.c_str(), AT_FDCWD, (disk / "a").c_str(), AT_SYMLINK_FOLLOW) == 0);
  });
  CHECK(std::filesystem::file_size(disk / "a") == 0);
}

TEST_CASE("a file that is moved or linked into the folder is a doubt unless it was synced") {
  const bool synced = GENERATE(false, true);
  const bool linked = GENERATE(false, true);
  Disk disk;
  runtime::test::TemporaryFolder elsewhere;
  const PowerLoss lost = disk.lose_power_after([&] {
    const int fd = made(elsewhere / "new");
    put(fd, "records");
    MUST(!synced || fsync(fd) == 0);
    MUST((linked ? link : rename)((elsewhere / "new").c_str(), (disk / "journal").c_str()) == 0);
  });
  CHECK(lost.doubt.empty() == synced);
}

TEST_CASE("a confined process that leaves unsynced data elsewhere is a doubt") {
  const bool synced = GENERATE(false, true);
  runtime::test::TemporaryFolder folder, elsewhere;
  PowerWatch watch({.folder = folder.path().string(), .spared = {"log"}, .confined = true});
  live(watch, [&] {
    put(made(folder / "log"), "spared");
    const int fd = made(elsewhere / "journal");
    put(fd, "records");
    MUST(!synced || fsync(fd) == 0);
  });
  CHECK(watch.lose().doubt.empty() == synced);
}

TEST_CASE("a write with O_SYNC stays, and does not vouch for other writes to its file") {
  Disk disk;
  CHECK(disk.lose_power_after([&] { put(made(disk / "a", O_DSYNC), "kept"); }).doubt.empty());
  CHECK(content(disk / "a") == "kept");
  const PowerLoss lost = disk.lose_power_after([&] {
    put_at(made(disk / "b"), "record", 8192);
    put_at(made(disk / "b", O_DSYNC), "header", 0);
  });
  CHECK_THAT(lost.doubt, Catch::Contains("O_SYNC"));
}

TEST_CASE("names are as they were at the last sync of their folder") {
  namespace fs = std::filesystem;
  const bool synced = GENERATE(false, true);
  runtime::test::TemporaryFolder folder;
  std::ofstream(folder / "replaced") << "old";
  std::ofstream(folder / "deleted") << "old";
  fs::create_directory(folder / "moved");
  std::ofstream(folder / "moved" / "file") << "old";
  PowerWatch watch({.folder = folder.path().string(), .spared = {"log"}, .loses_names = true});
  const auto create = [](const fs::path& file) {
    const int fd = made(file);
    put(fd, "new");
    MUST(fsync(fd) == 0);
  };
  live(watch, [&] {
    create(folder / "log");
    create(folder / "created");
    create(folder / "next");
    fs::rename(folder / "next", folder / "replaced");
    put(made(folder / "deleted"), "unsynced");
    fs::remove(folder / "deleted");
    fs::rename(folder / "moved", folder / "inner");
    create(folder / "inner" / "unsynced-name");
    MUST(!synced || fsync(open(folder.path().c_str(), O_RDONLY)) == 0);
  });
  watch.end();
  live(watch, [] {});
  CHECK(watch.lose().doubt.empty());
  CHECK(content(folder / "log") == "new");
  CHECK(fs::exists(folder / "created") == synced);
  CHECK(content(folder / "replaced") == (synced ? "new" : "old"));
  CHECK(content(folder / "deleted") == (synced ? "" : "old"));
  CHECK(content(folder / (synced ? "inner" : "moved") / "file") == "old");
  CHECK(!fs::exists(folder / "inner" / "unsynced-name"));
}

TEST_CASE("a watched process stays readable, and has no way around the filter") {
  Disk disk;
  disk.lose_power_after([&] {
    MUST(prctl(PR_SET_DUMPABLE, 0) == 0);
    MUST(prctl(PR_GET_DUMPABLE) == 1);
    char room[256] = {};
    MUST(syscall(SYS_io_uring_setup, 4, room) == -1 && errno == ENOSYS);
    MUST(ioctl(made(disk / "copy"), FICLONE, -1) == -1 && errno == EOPNOTSUPP);
  });
}

// Figures, not a test: nothing here can fail. test_taps "[measure]"
TEST_CASE("what the watch costs a signer's commit", "[.][measure]") {
  constexpr int kCommits = 1000, kRounds = 5;
  struct Times {
    double us[2][kRounds][kCommits];
  };
  void* shared =
      mmap(nullptr, sizeof(Times), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  REQUIRE(shared != MAP_FAILED);
  auto& times = *static_cast<Times*>(shared);
  Disk disk;
  const auto commit = [&](int watched, int round) {
    const std::string name = std::to_string(watched) + "-" + std::to_string(round);
    auto journal = runtime::Journal::open({.path = disk / name / "journal", .format = "measure"});
    MUST(journal.ok());
    const std::vector<runtime::JournalRecord> record{
        {"signing_record", Bytes(400, 1), Bytes(32, 2)}};
    for (double& us : times.us[watched][round]) {
      const auto start = std::chrono::steady_clock::now();
      MUST((*journal)->append(record).ok());
      us = std::chrono::duration<double, std::micro>(std::chrono::steady_clock::now() - start)
               .count();
    }
  };
  for (int round = 0; round < kRounds; ++round) {
    commit(0, round);
    disk.lose_power_after([&] { commit(1, round); });
  }
  for (int watched = 0; watched < 2; ++watched) {
    auto* const first = &times.us[watched][0][0];
    std::sort(first, first + kRounds * kCommits);
    std::printf("commit of one record, %s: p50 %.0f us, p99 %.0f us\n",
                watched == 1 ? "watched" : "plain  ", first[kRounds * kCommits / 2],
                first[kRounds * kCommits * 99 / 100]);
  }
  munmap(shared, sizeof(Times));
}

// Any mix of writes, cuts and syncs, beside the plain rule: what stays of a file is its content at
// its last sync.
TEST_CASE("after any history a file is what it was at its last sync") {
  for (unsigned seed = 1; seed <= 8; ++seed) {
    Disk disk;
    constexpr int kFiles = 3;
    std::vector<std::string> now(kFiles), durable(kFiles);
    const auto history = [&](bool real) {
      std::uint64_t state = seed;  // the same draws in the victim and beside it
      const auto below = [&](unsigned n) {
        state = state * 6364136223846793005 + 1442695040888963407;
        return static_cast<unsigned>(state >> 33) % n;
      };
      std::vector<int> fds;
      for (int f = 0; real && f < kFiles; ++f) fds.push_back(made(disk / std::to_string(f)));
      for (int i = 0; i < 400; ++i) {
        const unsigned f = below(kFiles), what = below(10), at = below(5000), size = below(900);
        if (what == 0) {
          if (real) MUST(fsync(fds[f]) == 0);
          durable[f] = now[f];
        } else if (what == 1) {
          if (real) MUST(ftruncate(fds[f], at) == 0);
          now[f].resize(at);
        } else {
          const std::string text(size + 1, static_cast<char>('a' + i % 26));
          if (real) put_at(fds[f], text, at);
          if (now[f].size() < at + text.size()) now[f].resize(at + text.size());
          now[f].replace(at, text.size(), text);
        }
      }
    };
    history(false);
    disk.lose_power_after([&] { history(true); });
    for (int f = 0; f < kFiles; ++f) {
      INFO("seed " << seed << ", file " << f);
      CHECK((content(disk / std::to_string(f)) == durable[static_cast<std::size_t>(f)]));
    }
  }
}
