// What a recovery did to a stored file, and the names under which runs can compare that.
//
// Invariant: no name contains more of a path than its run needs to tell the files apart, since the
// folders above may differ in each run.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <tuple>

#include "chaos/record/content_loss.h"

namespace roulette::chaos::explore {

// How a recovery has changed what an earlier process had stored.
struct FileChange {
  using Kind = record::ContentLoss;
  Kind kind = Kind::Removed;
  std::string file;  // see changed_file()
  // Just: since the previous call. Earlier: before that call. ByCall: by this call, a rename.
  // Synced: no change is known, and `kind` means nothing. This call syncs the file, and a trigger
  // can name the call only by its number, which another sync may have in another recovery.
  // Starting: no change either, and no file. The part is not ready yet, so a kill at the same call
  // of a later task does not stand for this one.
  enum class When : std::uint8_t { Just, Earlier, ByCall, Synced, Starting };
  When when = When::Just;
  // The end of the path with its ids, which `file` leaves out, since two lasting files can differ
  // only in those. Empty if `file` has it all, or if the file was removed or replaced.
  std::string exact_file = {};

  // The end of unnumbered_path(). Files with the same `file` are unrelated if they differ in it,
  // unless their names are random. Empty if the process has changed too many such files.
  std::string unnumbered = {};
  std::string path = {};  // with padded UUIDs; not compared

  [[nodiscard]] bool is_newly_empty() const {
    return kind == Kind::Emptied && when != When::Earlier;
  }
  [[nodiscard]] const std::string& identity() const { return path.empty() ? file : path; }
  [[nodiscard]] auto key() const { return std::tie(kind, file, when, exact_file, unnumbered); }
  bool operator==(const FileChange& other) const { return key() == other.key(); }
  auto operator<=>(const FileChange& other) const { return key() <=> other.key(); }
};

// "index/*.ldb" for "/data/index/000005.ldb": the patterns of its name and its folder's name.
[[nodiscard]] std::string changed_file(const std::string& path);
// For a sentence: the most exact of its names.
[[nodiscard]] std::string shown_file(const FileChange& change);
// Whether the paths differ at most in numbers, as far as the `unnumbered` of either one reaches.
[[nodiscard]] bool have_like_ends(const FileChange& one, const FileChange& other);
// Whether `end` is empty or consists of the last names of the path.
[[nodiscard]] bool ends_in(const std::string& path, const std::string& end);

// The files of one part in one run.
class FileNames {
 public:
  explicit FileNames(const std::set<std::string>& paths);

  // Sets the fields after `when` for one of the paths.
  [[nodiscard]] FileChange with_names(FileChange change, const std::string& path,
                                      bool is_in_place) const;

 private:
  // Spelt backwards, so that paths with the same end are neighbours.
  std::set<std::string> paths_, unnumbered_;
};

}  // namespace roulette::chaos::explore
