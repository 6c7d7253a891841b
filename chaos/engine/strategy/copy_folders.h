// The data of the copies of a system: one folder for each, named by its number.
//
// Invariants: the originals are only read. The data of a copy that has had a run is never replaced,
// because its later runs are compared with that one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <vector>

#include "chaos/base/process/private_view.h"
#include "chaos/experiment/stack_kind.h"
#include "common/base/result.h"

namespace roulette::chaos::engine {

inline constexpr std::uint32_t kMostSystemCopies = 16;
inline constexpr std::uint64_t kMostCopiedFiles = 200'000, kMostCopiedGiB = 4;  // for each copy

// All paths are absolute, and have no symbolic link.
struct CopyPlan {
  std::uint32_t count = 1;
  std::filesystem::path home = {};                  // of the copies' folders
  std::vector<std::filesystem::path> written = {};  // by the system; none lies in another
  std::vector<std::filesystem::path> shared = {};   // written by the tool; `home` lies in one
  std::uint32_t used = 0;                           // so many, from the first on, exist already
  // Not null: it has made the copies, and a run needs no namespaces of its own.
  std::shared_ptr<experiment::Stack> stack = {};
};

struct SystemCopy {
  std::filesystem::path series;  // see Workload::join_series()
  PrivateView view;
};

// The first has the number 1.
[[nodiscard]] Result<std::vector<SystemCopy>> make_copies(const CopyPlan& plan);

}  // namespace roulette::chaos::engine
