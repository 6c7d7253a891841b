// Scratch space: memory that is backed by a temporary file once there is much of it.
//
// The first kInMemoryBytes are ordinary memory, so a short run needs no disk. The rest is a mapping
// of a file without a name in $TMPDIR (default /var/tmp). Whenever more than kResidentBytes of that
// file are mapped in, a thread gives the pages back to the kernel; addresses stay valid.
//
// Invariant: an allocation is valid until it is discarded or the last Lease of the process ends,
// and its addresses are not reused before that end. An allocation without any lease keeps the whole
// space until the process exits. AddressSanitizer knows which bytes are valid.
#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <vector>

namespace roulette::chaos::inline base::scratch {

inline constexpr std::size_t kInMemoryBytes = std::size_t{24} << 20U;
inline constexpr std::size_t kResidentBytes = std::size_t{48} << 20U;
inline constexpr std::size_t kAlignment = 8;

// Thrown by anything that allocates. Its message names the folder and the remedy.
struct NoSpace : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class Lease {
 public:
  Lease();
  Lease(const Lease& /*other*/) : Lease() {}
  Lease& operator=(const Lease&) = default;
  ~Lease();
};

[[nodiscard]] void* allocate(std::size_t bytes);
// Says that an allocation is no longer used. The disk space of a large one is returned.
void discard(void* start, std::size_t bytes) noexcept;
// Bytes of the temporary file; 0 while there is none.
[[nodiscard]] std::uint64_t file_bytes();

template <class T>
struct Allocator {
  using value_type = T;

  Allocator() = default;
  template <class Other>
  explicit Allocator(const Allocator<Other>& /*other*/) {}

  T* allocate(std::size_t count) {
    static_assert(alignof(T) <= kAlignment);
    return static_cast<T*>(scratch::allocate(count * sizeof(T)));
  }
  void deallocate(T* start, std::size_t count) noexcept { discard(start, count * sizeof(T)); }
  friend bool operator==(const Allocator&, const Allocator&) = default;
};

// For values that are kept until the lease ends, and mostly read in order.
template <class T>
using Stored = std::vector<T, Allocator<T>>;

}  // namespace roulette::chaos::inline base::scratch
