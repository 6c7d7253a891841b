// A program's file is hashed once, and again after any change.
#include <catch2/catch.hpp>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/base/process/file_digest.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos {
namespace {

// With the number of bytes that were read for it.
std::pair<std::string, off_t> digest_and_cost(const std::filesystem::path& path) {
  const runtime::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat facts {};
  REQUIRE(::fstat(file.get(), &facts) == 0);
  std::string digest = remembered_digest(file, facts).value();
  return {std::move(digest), ::lseek(file.get(), 0, SEEK_CUR)};
}

TEST_CASE("a program is read once, and again after a change that keeps its size and its date") {
  const runtime::test::TemporaryFolder folder;
  const std::filesystem::path path = folder / "program";
  std::ofstream(path) << "build 1";
  const auto date = std::filesystem::last_write_time(path);
  const std::string first = digest_and_cost(path).first;
  for (int tries = 0; tries < 100 && digest_and_cost(path).second > 0; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds(50));  // until its ctime is in the past
  CHECK(digest_and_cost(path) == std::pair(first, off_t{0}));

  std::ofstream(path) << "build 2";
  std::filesystem::last_write_time(path, date);
  CHECK(digest_and_cost(path).first != first);
}

}  // namespace
}  // namespace roulette::chaos
