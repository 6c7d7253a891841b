// The bounds of a bundle. Its writer and its reader both enforce them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace roulette::chaos::evidence {

inline constexpr std::uint64_t kMaxMemberBytes = (std::uint64_t{1} << 33) - 1;  // 11 octal digits
inline constexpr std::size_t kMaxMembers = 100'000;
// Of all files together that are held in memory: RunFiles::is_document().
inline constexpr std::uint64_t kMaxDocumentBytes = std::uint64_t{256} << 20;
inline constexpr std::size_t kMaxDocumentValues = 4'000'000;  // of each that is JSON
inline constexpr std::size_t kMaxEventBytes = std::size_t{64} << 20;

inline constexpr char kTooManyMembers[] = "it has more than 100,000 files";
inline constexpr char kTooManyValues[] = " has more than 4,000,000 JSON values";
inline constexpr char kDocumentsTooLarge[] =
    "its files other than NDJSON records, views and runs exceed 256 MiB";

}  // namespace roulette::chaos::evidence
