// See space.h.
#include "chaos/base/scratch/space.h"

#include <fcntl.h>
#include <sanitizer/asan_interface.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <system_error>
#include <thread>

#include "chaos/base/files/temporary_path.h"
#include "chaos/base/scratch/text.h"

namespace roulette::chaos::inline base::scratch {
namespace {

constexpr std::size_t kRegionBytes = std::size_t{8} << 20U;
constexpr std::size_t kDiscardBytes = std::size_t{1} << 20U;
#ifdef __SANITIZE_ADDRESS__
constexpr std::size_t kGapBytes = 32;  // after each allocation: an overrun hits no neighbour
#else
constexpr std::size_t kGapBytes = 0;
#endif
constexpr std::chrono::milliseconds kResidentCheckInterval(2);

std::size_t page_bytes() {
  return static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

std::size_t rounded_up(std::size_t bytes, std::size_t unit) {
  return (bytes + unit - 1) / unit * unit;
}

[[noreturn]] void no_space(int error) {
  throw NoSpace("no scratch space for the records in " + files::folder_for_large_files().string() +
                " (" + std::generic_category().message(error) +
                "): set TMPDIR to a writable folder with as much free space as the records take");
}

// Of all files that the process has mapped: the third field of statm (proc(5)).
std::size_t resident_file_bytes() {
  std::size_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages >> pages >> pages;
  return pages * page_bytes();
}

class Space {
 public:
  Space() = default;
  Space(const Space&) = delete;
  Space& operator=(const Space&) = delete;
  ~Space() {
    limiter_ = {};
    for (const auto* regions : {&in_memory_, &in_file_}) {
      for (const std::span<char> region : *regions) {
        ASAN_UNPOISON_MEMORY_REGION(region.data(), region.size());
        ::munmap(region.data(), region.size());
      }
    }
    if (file_ >= 0) ::close(file_);
  }

  void* take(std::size_t bytes) {
    void* start = reserve(rounded_up(bytes + kGapBytes, kAlignment));
    ASAN_UNPOISON_MEMORY_REGION(start, bytes);
    return start;
  }

  [[nodiscard]] std::uint64_t file_bytes() const { return file_bytes_; }

 private:
  void* reserve(std::size_t bytes) {
    if (bytes > kRegionBytes / 4) return map(rounded_up(bytes, page_bytes())).data();
    if (bytes > free_.size()) free_ = map(kRegionBytes);
    char* start = free_.data();
    free_ = free_.subspan(bytes);
    return start;
  }

  std::span<char> map(std::size_t bytes) {
    const std::span<char> region =
        memory_bytes_ + bytes > kInMemoryBytes ? map_file(bytes) : map_memory(bytes);
    ASAN_POISON_MEMORY_REGION(region.data(), region.size());
    return region;
  }

  std::span<char> map_memory(std::size_t bytes) {
    void* start =
        ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (start == MAP_FAILED) no_space(errno);
    memory_bytes_ += bytes;
    return in_memory_.emplace_back(static_cast<char*>(start), bytes);
  }

  std::span<char> map_file(std::size_t bytes) {
    if (file_ < 0) open_file();
    // With the blocks reserved, a full disk is an error here and not a SIGBUS later.
    const auto offset = static_cast<off_t>(file_bytes_);
    int error = EINTR;
    while (error == EINTR) error = ::posix_fallocate(file_, offset, static_cast<off_t>(bytes));
    if (error != 0) no_space(error);
    void* start = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file_, offset);
    if (start == MAP_FAILED) no_space(errno);
    file_bytes_ += bytes;
    const std::lock_guard lock(in_file_mutex_);
    return in_file_.emplace_back(static_cast<char*>(start), bytes);
  }

  void open_file() {
    std::string path = files::folder_for_large_files().string() + "/roulette-scratch-XXXXXX";
    file_ = ::mkostemp(path.data(), O_CLOEXEC);
    if (file_ < 0) no_space(errno);
    ::unlink(path.c_str());
    limiter_ = std::jthread([this, others = resident_file_bytes()](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        if (resident_file_bytes() > others + kResidentBytes) release_pages();
        std::this_thread::sleep_for(kResidentCheckInterval);
      }
    });
  }

  // A shared mapping loses nothing by this: the next access reads the file (madvise(2)).
  void release_pages() {
    const std::lock_guard lock(in_file_mutex_);
    for (const std::span<char> region : in_file_)
      ::madvise(region.data(), region.size(), MADV_DONTNEED);
  }

  std::span<char> free_;
  std::size_t memory_bytes_ = 0;
  std::uint64_t file_bytes_ = 0;
  int file_ = -1;
  std::vector<std::span<char>> in_memory_, in_file_;
  std::mutex in_file_mutex_;
  std::jthread limiter_;
};

struct Holders {
  std::mutex mutex;
  std::size_t leases = 0;
  std::unique_ptr<Space> space;
};

// Never destroyed, because a static object may hold a lease.
Holders& holders() {
  static auto* const kHolders = new Holders;
  return *kHolders;
}

}  // namespace

Lease::Lease() {
  const std::lock_guard lock(holders().mutex);
  ++holders().leases;
}

Lease::~Lease() {
  const std::lock_guard lock(holders().mutex);
  if (--holders().leases > 0) return;
  Text::forget_all();
  holders().space.reset();
}

void* allocate(std::size_t bytes) {
  Holders& all = holders();
  const std::lock_guard lock(all.mutex);
  all.leases = std::max<std::size_t>(all.leases, 1);
  if (!all.space) all.space = std::make_unique<Space>();
  return all.space->take(bytes);
}

// Only whole pages, since the neighbours are in use. Ordinary memory and some file systems refuse,
// which only costs space.
void discard(void* start, std::size_t bytes) noexcept {
  ASAN_POISON_MEMORY_REGION(start, bytes);
  if (bytes < kDiscardBytes) return;
  const std::size_t page = page_bytes();
  if (std::align(page, page, start, bytes) != nullptr)
    ::madvise(start, bytes / page * page, MADV_REMOVE);
}

std::uint64_t file_bytes() {
  const std::lock_guard lock(holders().mutex);
  return holders().space ? holders().space->file_bytes() : 0;
}

}  // namespace roulette::chaos::inline base::scratch
