// See kernel_features.h. docs/start/installing.md has the same table.
#include "chaos/cli/kernel_features.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>

#include <sys/utsname.h>

namespace roulette::chaos::cli {
namespace {

using KernelVersion = std::pair<int, int>;

struct KernelNeed {
  KernelVersion version;
  const char* features;
};

constexpr std::array kKernelNeeds{
    KernelNeed{{5, 4}, "every run"},
    KernelNeed{{5, 6}, "the record of which scripts were tested"},
    KernelNeed{{5, 11}, "power-loss faults, `conform`, and the agent on a host or node"},
    KernelNeed{{5, 12}, "`explore` on local copies"},
    KernelNeed{{5, 14}, "finding the sender of a message in a container"},
    KernelNeed{{5, 16}, "network faults, and taps beside a part"},
    KernelNeed{{5, 19}, "kill points at system calls"}};

// Of "6.1.0-18-amd64". A number that is missing is 0.
KernelVersion read_kernel_version(const std::string& release) {
  KernelVersion out{0, 0};
  const char* end = release.data() + release.size();
  const char* dot = std::from_chars(release.data(), end, out.first).ptr;
  std::from_chars(std::min(dot + 1, end), end, out.second);
  return out;
}

}  // namespace

std::vector<DoctorFinding> kernel_features() {
  utsname machine{};
  ::uname(&machine);
  const std::string release = machine.release;
  std::vector<DoctorFinding> out{{"kernel", true, false, release}};
  for (const auto& [version, features] : kKernelNeeds) {
    const bool recent = read_kernel_version(release) >= version;
    out.push_back(
        {"Linux " + std::to_string(version.first) + "." + std::to_string(version.second), recent,
         false, std::string("needed for ") + features + (recent ? "" : "; this kernel is older")});
  }
  return out;
}

}  // namespace roulette::chaos::cli
