// See sync_time.h.
#include "chaos/base/files/sync_time.h"

#include <array>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/base/stats/quantile.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::inline base {
namespace {

constexpr int kCommits = 50;

}  // namespace

std::optional<std::int64_t> fdatasync_p50_us(const std::string& folder) {
  const std::string path = folder + "/.fdatasync-probe";
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return std::nullopt;
  std::vector<std::int64_t> times;
  const std::array<char, 512> block{};
  for (int i = 0; i < kCommits; ++i) {
    const std::int64_t begin = runtime::monotonic_us();
    if (pwrite(fd, block.data(), block.size(), 0) != static_cast<ssize_t>(block.size()) ||
        fdatasync(fd) != 0)
      break;
    times.push_back(runtime::monotonic_us() - begin);
  }
  close(fd);
  unlink(path.c_str());
  if (times.size() != kCommits) return std::nullopt;
  return stats::quantile(times, 0.5, stats::Tie::Upper);
}

}  // namespace roulette::chaos::inline base
