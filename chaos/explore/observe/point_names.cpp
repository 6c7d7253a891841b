// See point_names.h.
#include "chaos/explore/observe/point_names.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "chaos/base/power/named_call.h"
#include "chaos/base/text/words.h"
#include "chaos/tap/message_names.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kSameMessageUs = 100'000;  // between two sends
constexpr std::size_t kMostPatternBytes = 100;    // of one name in a path

struct Usage {
  std::set<std::size_t> periods;
  std::size_t passes = 0;
};
using Usages = std::map<std::string, Usage>;  // by point

std::string tap_point(const Pass& pass, const std::string& name) {
  return pass.via + "." + name +
         (pass.kind == StepKind::Answer ? ".answer.before" : ".request.before");
}

// One for each of its names and aliases.
std::vector<std::string> tap_points(const Pass& pass) {
  std::vector<std::string> out;
  for (const std::string& name : pass.names) out.push_back(tap_point(pass, name));
  for (const std::string& name : pass.aliases) out.push_back(tap_point(pass, name));
  return out;
}

std::string call_point(const Pass& pass, const std::string& filter) {
  return pass.via + "." + pass.call + (filter.empty() ? "" : "(" + filter + ")") + ".before";
}

// "sqlite3" and "pg_wal" are words; "000012" and "tmp8f3k2" are not.
bool is_lasting_word(const std::string& word) {
  const auto digits = std::ranges::count_if(word, [](char c) { return c >= '0' && c <= '9'; });
  return digits <= 1 && tap::is_plain_word(word);
}

std::string name_pattern(const std::string& name) {
  std::string out;
  const auto add = [&out](const std::string& piece, bool lasts) {
    if (lasts || !out.ends_with('*')) out += lasts ? piece : "*";
  };
  std::string word;
  for (const char c : name + "/") {
    if (is_alphanumeric(c) || c == '_') {
      word += c;
      continue;
    }
    if (!word.empty()) add(word, is_lasting_word(word));
    word.clear();
    if (c != '/') add({c}, c == '.' || c == '-');
  }
  return out.size() > kMostPatternBytes ? "*" : out;
}

// "index/*.ldb" for "/data/index/000005.ldb" and the pattern "*.ldb".
std::string in_folder(const fs::path& path, const std::string& pattern) {
  const std::string folder = name_pattern(path.parent_path().filename().string());
  return folder.empty() ? pattern : folder + "/" + pattern;
}

// Its own pattern, and the one for a name that is random although it looks like a word.
std::pair<std::string, std::string> file_filters(const Pass& pass) {
  if (pass.paths.empty()) return {};
  const fs::path path = pass.paths.back();
  const std::string extension = name_pattern(path.extension().string());
  const bool lasts = !extension.empty() && extension.find('*') == std::string::npos;
  return {file_pattern(path.string()), in_folder(path, lasts ? "*" + extension : "*")};
}

// Apart from the filters of files: a pattern may be both the own and the wider one of two files.
std::string wide_key(const Pass& pass, const std::string& filter) {
  return "wide " + call_point(pass, filter);
}

Usages count_usages(const std::vector<Pass>& passes) {
  Usages usages;
  for (const Pass& pass : passes) {
    std::set<std::string> points;
    for (const std::string& point : tap_points(pass)) points.insert(point);
    if (!pass.paths.empty()) {
      const auto [own, wide] = file_filters(pass);
      points = {call_point(pass, own), wide_key(pass, wide)};
    }
    for (const std::string& point : points) {
      usages[point].periods.insert(pass.period);
      ++usages[point].passes;
    }
  }
  return usages;
}

std::string best_name(const Pass& pass, const std::vector<experiment::TapPlan>& taps,
                      const Usages& usages) {
  const auto tap = std::ranges::find(taps, pass.via, &experiment::TapPlan::name);
  const auto rank = [&](const std::string& name) {
    const bool is_users =
        tap != taps.end() && std::ranges::count(tap->points, name, &experiment::OwnPoint::name) > 0;
    const Usage& usage = usages.at(tap_point(pass, name));
    return std::tuple(is_users, name.find_first_of("./") != std::string::npos,
                      -static_cast<std::int64_t>(usage.passes));
  };
  return *std::ranges::max_element(pass.names, {}, rank);
}

// A name that occurs once may hold an id. If that is so for much of a wider name's traffic, the
// wider name is the stable one; otherwise the message is only rare.
void widen_unstable_names(std::vector<Pass>& passes, const Usages& usages) {
  constexpr std::size_t kLeastPeriods = 3;
  const auto is_single = [&](const Pass& pass) {
    return !pass.names.empty() && usages.at(pass.point).periods.size() == 1;
  };
  std::map<std::string, std::set<std::size_t>> periods;  // in which a name stands in for another
  for (const Pass& pass : passes) {
    if (!is_single(pass)) continue;
    for (const std::string& point : tap_points(pass)) periods[point].insert(pass.period);
  }
  for (Pass& pass : passes) {
    if (!is_single(pass)) continue;
    std::vector<std::string> wider = tap_points(pass);
    std::erase_if(wider, [&](const auto& point) { return periods[point].size() < kLeastPeriods; });
    if (wider.empty()) continue;
    pass.point = *std::ranges::min_element(
        wider, {}, [&](const std::string& point) { return usages.at(point).passes; });
  }
}

std::string filter_of(const Pass& pass, const Usages& usages) {
  if (pass.call == "send") return pass.port == 0 ? "" : std::to_string(pass.port);
  if (pass.paths.empty()) return "";
  const auto [own, wide] = file_filters(pass);
  const std::size_t own_periods = usages.at(call_point(pass, own)).periods.size();
  return own_periods == 1 && usages.at(wide_key(pass, wide)).periods.size() > 1 ? wide : own;
}

bool matches_filter(const Pass& pass, const std::string& filter) {
  if (pass.call != "send") return power::NamedCall{pass.call, pass.paths}.matches(filter);
  return filter.empty() || std::ranges::any_of(pass.ports, [&](std::int64_t port) {
           return std::to_string(port) == filter;
         });
}

// Headers and body are often sent separately: by one thread, with no response in between.
void join_sends(std::vector<Pass>& passes) {
  std::map<std::int64_t, std::size_t> heads;  // by thread: the first send of its last call
  for (std::size_t i = 0; i < passes.size(); ++i) {
    Pass& pass = passes[i];
    pass.last = i;
    if (!pass.is_call()) continue;
    const auto head = heads.find(pass.thread);
    if (head != heads.end()) {
      Pass& first = passes[head->second];
      pass.continues = pass.received && pass.received == first.received &&
                       pass.ports == first.ports && pass.period == first.period &&
                       pass.at_us - passes[first.last].at_us <= kSameMessageUs;
      if (pass.continues) first.last = i;
    }
    if (!pass.continues) heads[pass.thread] = i;
  }
}

}  // namespace

std::string file_pattern(const std::string& path) {
  const std::string name = name_pattern(fs::path(path).filename().string());
  const auto is_letter = [](char c) { return is_alphanumeric(c) && (c < '0' || c > '9'); };
  return std::ranges::any_of(name, is_letter) ? name : in_folder(path, name);
}

void name_passes(std::vector<Pass>& passes, const std::vector<experiment::TapPlan>& taps) {
  const Usages usages = count_usages(passes);
  std::map<std::string, std::set<std::string>> filters;  // by the point without a filter
  for (Pass& pass : passes) {
    if (pass.is_call() && !pass.tapped) {
      const std::string filter = filter_of(pass, usages);
      filters[call_point(pass, "")].insert(filter);
      pass.point = call_point(pass, filter);
    } else if (!pass.names.empty()) {
      pass.point = tap_point(pass, best_name(pass, taps, usages));
    }
  }
  widen_unstable_names(passes, usages);
  for (Pass& pass : passes) {
    for (const std::string& point : tap_points(pass)) pass.counts.insert(point);
    if (!pass.is_call()) continue;
    for (const std::string& filter : filters[call_point(pass, "")]) {
      if (matches_filter(pass, filter)) pass.counts.insert(call_point(pass, filter));
    }
  }
  join_sends(passes);
}

}  // namespace roulette::chaos::explore
