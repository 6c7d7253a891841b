// Every copy of an audit log that a programme has: in its bundles and its governance folders.
//
// Invariant: a copy is dropped only if a longer one begins with it, so every run that any copy
// records is returned.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/evidence/govern/log_stamps.h"
#include "chaos/evidence/programme/programme.h"

namespace roulette::chaos::evidence::programme {

class AuditLogs {
 public:
  struct Copy {
    std::string source, text;
  };
  struct Folder {
    GovernanceEntry entry;
    std::size_t entries = 0;
    govern::LogStamps stamps;
  };

  // The log of an authentic bundle.
  void add_copy(const std::string& source, std::string text);
  // A relative folder starts at `base`. `authority`: PEM certificates for its stamps, or empty.
  void add_folder(const std::filesystem::path& base, const GovernanceEntry& entry,
                  const std::string& authority);

  // Adds to `out` what is wrong with the logs themselves. Returns their runs of any date, by time.
  [[nodiscard]] std::vector<LoggedRun> review(const ProgrammeFile& file, Programme& out) const;

 private:
  std::vector<Copy> copies_;
  std::vector<Folder> folders_;
  std::vector<Concern> unreadable_;
};

}  // namespace roulette::chaos::evidence::programme
