// The hard links that a bundle may have, and the limits beyond which it is not verified.
#include <filesystem>
#include <fstream>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/base/files/limits.h"
#include "chaos/evidence/limits.h"
#include "chaos/evidence/unpacked_records.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::evidence;

namespace {

class Archive {
 public:
  Archive& file(const std::string& name, const std::string& content = "") {
    REQUIRE(
        write_ustar_file(name, content.size(), chaos::files::producer_of(content), sink()).ok());
    return *this;
  }
  Archive& link(const std::string& name, const std::string& target) {
    write_ustar_link(name, target, sink());
    return *this;
  }
  [[nodiscard]] std::string bytes() const { return bytes_ + std::string(2 * kUstarBlock, '\0'); }
  [[nodiscard]] Result<UnpackedRecords> unpacked() const {
    return UnpackedRecords::of_bundle(bytes());
  }

 private:
  chaos::files::Sink sink() {
    return [this](std::string_view piece) { bytes_ += piece; };
  }
  std::string bytes_;
};

const std::string kFirst = "run/state/a.ndjson", kSecond = "run/state/b.ndjson",
                  kThird = "run/state/c.ndjson";

// These names ascend with `number`.
std::string numbered(const std::string& prefix, std::size_t number) {
  return prefix + std::to_string(1'000'000 + number);
}

bool is_corrupt(const Result<UnpackedRecords>& unpacked) {
  return !unpacked && unpacked.error().kind == ErrorKind::Corrupt;
}

bool is_beyond(const Result<UnpackedRecords>& unpacked, const char* limit) {
  return !unpacked && unpacked.error().kind == ErrorKind::Preflight &&
         unpacked.error().message.ends_with(limit);
}

}  // namespace

TEST_CASE("a hard link in a bundle is hashed and judged with the content of its target") {
  Archive archive;
  archive.file(kFirst, "same\n").link(kSecond, kFirst).link(kThird, kFirst);
  const Result<UnpackedRecords> unpacked = archive.unpacked();
  REQUIRE(unpacked.ok());
  const ListedFile linked = unpacked->files().listed("state/c.ndjson");
  CHECK(linked.size == 5);
  CHECK(linked.sha256 == unpacked->files().listed("state/a.ndjson").sha256);
  std::string line;
  std::getline(std::ifstream(unpacked->path() / "state/c.ndjson"), line);
  CHECK(line == "same");
  CHECK_FALSE(read_ustar(archive.bytes()).ok());  // which is for archives without links
}

TEST_CASE("a hard link must be in state/ and name the nearest regular file before it there") {
  const std::string history = "run/history.ndjson";
  CHECK(Archive().file(kFirst).link(kSecond, kFirst).unpacked().ok());
  CHECK(is_corrupt(Archive().link(kSecond, kFirst).unpacked()));
  CHECK(is_corrupt(Archive().link(kFirst, kSecond).file(kSecond).unpacked()));
  CHECK(is_corrupt(Archive().file(kFirst).file(kSecond).link(kThird, kFirst).unpacked()));
  CHECK(is_corrupt(Archive().file(kFirst).link(kSecond, kFirst).link(kThird, kSecond).unpacked()));
  CHECK(is_corrupt(Archive().file(kFirst).link(kSecond, "../outside").unpacked()));
  CHECK(is_corrupt(Archive().file(history).link(kFirst, history).unpacked()));
  CHECK(is_corrupt(Archive().file(kFirst).link("run/verdict.json", kFirst).unpacked()));
}

TEST_CASE("hard links count towards the size to which a bundle may expand") {
  const auto with_links = [](std::size_t count) {
    Archive archive;
    archive.file(kFirst, std::string(std::size_t{1} << 20, 'x'));
    for (std::size_t i = 0; i < count; ++i) archive.link(numbered("run/state/b", i), kFirst);
    return archive.unpacked();
  };
  CHECK(with_links(160).ok());
  CHECK(is_beyond(with_links(180), chaos::files::kExpandsTooFar));
}

TEST_CASE("a bundle with one file too many is not verified") {
  Archive archive;
  for (std::size_t i = 0; i < kMaxMembers; ++i) archive.file(numbered("run/a", i));
  CHECK(archive.unpacked().ok());
  CHECK(is_beyond(archive.file("run/b").unpacked(), kTooManyMembers));
}

TEST_CASE("a bundle whose documents together exceed their limit is not verified") {
  const runtime::test::TemporaryFolder folder;
  const auto with_report = [&](std::uint64_t size) {
    const std::filesystem::path path = folder / "bundle.tar";
    const auto append = [&](std::string_view piece) {
      std::ofstream(path, std::ios::binary | std::ios::app) << piece;
    };
    std::filesystem::remove(path);
    REQUIRE(write_ustar_file("run/manifest.json", 2, chaos::files::producer_of("{}"), append).ok());
    // Only the header is written. The content and the archive's end are a hole in the file.
    const Status written =
        write_ustar_file("run/report.html", size, chaos::files::producer_of(""), append);
    CHECK_FALSE(written.ok());
    std::filesystem::resize_file(path, std::filesystem::file_size(path) + size + 2 * kUstarBlock);
    return UnpackedRecords::of_file(path);
  };
  CHECK(with_report(kUstarBlock).ok());
  CHECK(is_beyond(with_report(kMaxDocumentBytes), kDocumentsTooLarge));
}
