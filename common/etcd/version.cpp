// See version.h.
#include "common/etcd/version.h"

#include <algorithm>
#include <array>

#include "common/base/whole_number.h"

namespace roulette::etcd_api {
namespace {

using Release = std::array<unsigned, 3>;

constexpr std::array<Release, 3> kFirstFixed{{{3, 4, 42}, {3, 5, 28}, {3, 6, 9}}};

std::optional<Release> parse_release(std::string_view text) {
  text = text.substr(0, text.find_first_of("-+"));
  if (std::count(text.begin(), text.end(), '.') != 2) return std::nullopt;
  Release release{};
  for (unsigned& part : release) {
    const std::size_t dot = text.find('.');
    const auto number = read_whole_number<unsigned>(text.substr(0, dot));
    if (!number) return std::nullopt;
    part = *number;
    if (dot != std::string_view::npos) text.remove_prefix(dot + 1);
  }
  return release;
}

bool is_fixed(const Release& release) {
  for (const Release& first : kFirstFixed)
    if (release[0] == first[0] && release[1] == first[1]) return release >= first;
  return release > kFirstFixed.back();
}

}  // namespace

std::optional<std::string> version_warning(std::string_view version) {
  const auto release = parse_release(version);
  if (!release)
    return std::string(
               "its version cannot be determined, and old versions can serve stale reads: "
               "check that it is ") +
           kVersionsWithoutStaleReads;
  if (is_fixed(*release)) return std::nullopt;
  const auto& [series, branch, patch] = *release;
  return "version " + std::to_string(series) + "." + std::to_string(branch) + "." +
         std::to_string(patch) +
         " can serve stale reads after a pause or a leader change, so a query may miss a recent "
         "withdrawal: upgrade to " +
         kVersionsWithoutStaleReads;
}

}  // namespace roulette::etcd_api
