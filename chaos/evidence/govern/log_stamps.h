// The time stamps of an audit log: stamps/NUMBER-HASH.tsr in its governance folder.
//
// Invariant: an entry is stamped only right after it was written, so the two times must agree. The
// hash chain extends a stamp to all earlier entries. The name contains the hash, so a log that was
// cut and continued does not overwrite the stamps of its lost entries.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "chaos/evidence/govern/audit_log.h"

namespace roulette::chaos::evidence::govern {

struct LogStamp {
  std::uint64_t entry = 0;
  Hash32 hash{};
  std::int64_t at = 0;  // Unix seconds, by the authority's clock
};

// Nothing if the folder has no time-stamping authority.
[[nodiscard]] Result<std::optional<LogStamp>> stamp_entry(const std::filesystem::path& folder,
                                                          const AuditEntry& entry);

struct LogStamps {
  std::vector<LogStamp> valid;        // of entries of the log, in their order
  std::vector<std::string> findings;  // a stamp does not verify, or its entry is not in the log
};
// `certificates`: as check_time_token() takes them.
[[nodiscard]] LogStamps read_log_stamps(const std::filesystem::path& folder, const Reading& log,
                                        const std::string& certificates);

// Empty if the entry's time is within kClockSlackS of its stamp.
[[nodiscard]] std::string clock_defect(const AuditEntry& entry, const LogStamp& stamp);

}  // namespace roulette::chaos::evidence::govern
