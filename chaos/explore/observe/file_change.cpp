// See file_change.h.
#include "chaos/explore/observe/file_change.h"

#include <algorithm>
#include <filesystem>
#include <iterator>

#include "chaos/base/text/padded_uuids.h"
#include "chaos/explore/observe/observation.h"
#include "chaos/explore/observe/point_names.h"

namespace roulette::chaos::explore {
namespace {

std::string reversed(const std::string& text) {
  return {text.rbegin(), text.rend()};
}

// The name, its folder, and as many further folders as tell it from the other paths.
std::string distinct_end(const std::string& path, const std::set<std::string>& reversed_paths) {
  const std::string own = reversed(path);
  std::size_t shared = std::min(own.find('/'), own.size()) + 1;
  const auto compare = [&](const std::string& other) {
    const auto same = std::ranges::mismatch(own, other).in1 - own.begin();
    shared = std::max(shared, static_cast<std::size_t>(same));
  };
  const auto [first, after] = reversed_paths.equal_range(own);
  if (first != reversed_paths.begin()) compare(*std::prev(first));
  if (after != reversed_paths.end()) compare(*after);
  const std::string end = reversed(own.substr(0, own.find('/', shared)));
  return end.starts_with('/') ? end.substr(1) : end;
}

bool has_id(const std::filesystem::path& path) {
  return (file_pattern(path.parent_path().filename()) + file_pattern(path.filename(), true))
             .find('*') != std::string::npos;
}

bool has_outer_folder(const std::string& name) {
  return std::ranges::count(name, '/') > 1;
}

}  // namespace

std::string changed_file(const std::string& path) {
  const std::string name = file_pattern(path, true);
  return name.find('/') == std::string::npos ? in_folder(path, name) : name;
}

std::string shown_file(const FileChange& change) {
  if (!change.exact_file.empty()) return change.exact_file;
  const bool says_more =
      change.file.find('*') != std::string::npos || has_outer_folder(change.unnumbered);
  return says_more && !change.unnumbered.empty() ? change.unnumbered : change.file;
}

bool have_like_ends(const FileChange& one, const FileChange& other) {
  return ends_in(unnumbered_path(one.path), other.unnumbered) &&
         ends_in(unnumbered_path(other.path), one.unnumbered);
}

bool ends_in(const std::string& path, const std::string& end) {
  return end.empty() || path == end || path.ends_with("/" + end);
}

FileNames::FileNames(const std::set<std::string>& paths) {
  for (const std::string& path : paths) {
    paths_.insert(reversed(path));
    unnumbered_.insert(reversed(unnumbered_path(path)));
  }
}

FileChange FileNames::with_names(FileChange change, const std::string& path,
                                 bool is_in_place) const {
  if (is_in_place) {
    const std::string end = distinct_end(path, paths_);
    if (has_id(path) || has_outer_folder(end)) change.exact_file = end;
  }
  change.unnumbered = distinct_end(unnumbered_path(path), unnumbered_);
  change.path = with_padded_uuids(path);
  return change;
}

}  // namespace roulette::chaos::explore
