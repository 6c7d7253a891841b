// See desktop_files.h. tools/verify_bundle.py has the same list.
#include "chaos/experiment/desktop_files.h"

#include <algorithm>
#include <array>
#include <string>

#include "chaos/base/text/words.h"

namespace roulette::chaos::experiment {
namespace {

constexpr std::array<std::string_view, 16> kDesktopFiles{
    ".ds_store",    "._*",  // macOS; the second also beside each file it copies
    "thumbs.db",    "ehthumbs.db",   "desktop.ini",         // Windows
    ".directory",                                           // KDE
    "*~",           ".*.sw*",        "#*#",         ".#*",  // editors: copies, swap files, locks
    ".nfs*",        ".fuse_hidden*",                        // deleted while still open
    ".syncthing.*", "~syncthing~*",  ".stfolder*",  ".stignore"};

}  // namespace

bool is_desktop_file(std::string_view name) {
  std::string lower(name);
  std::transform(lower.begin(), lower.end(), lower.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
  return std::any_of(kDesktopFiles.begin(), kDesktopFiles.end(),
                     [&](std::string_view pattern) { return glob_match(pattern, lower); });
}

}  // namespace roulette::chaos::experiment
