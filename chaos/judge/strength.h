// What a verdict rests on: which parts, points and kinds of fault were tested, under which
// objectives, and on which build.
//
// Invariant: it follows from the records and the experiment alone, and not from the plug-ins that
// this program has. A fault on a part that is not shown to take part in an operation adds nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace roulette::chaos::judge {

// A number of the experiment file that decides how hard its test is.
struct Bound {
  std::string key;  // "system.payment.paid_within_s"
  std::int64_t value = 0;
  bool at_least = false;  // false: a lower value is stricter
};
// The first of `earlier` that `later` lacks or makes milder.
[[nodiscard]] std::optional<Bound> weakened_bound(const std::vector<Bound>& earlier,
                                                  const std::vector<Bound>& later);

struct Strength {
  std::set<std::string> parts;                  // that are shown to take part in an operation
  std::set<std::string> parts_hit;              // of those
  std::set<std::string> other_parts_hit;        // whose faults are not counted below
  std::map<std::string, std::uint64_t> faults;  // proven ones, by kind
  // Of "crash", "power-loss", "graceful-stop", "pause", "network-cut" and "message".
  std::vector<std::string> not_tried;
  std::set<std::string> points_tested;  // without times
  // Nothing where a point shows only while a fault waits for it.
  std::optional<std::set<std::string>> points_seen;
  std::vector<Bound> objectives;
  std::string build;  // SHA-256 of the tested software; empty if none was identified
};

// What runs of one system rest on together. The objectives and the build are those of `one`.
[[nodiscard]] Strength combined(Strength one, const Strength& other);

// One sentence without a period. `operation` is Labels::operation.
[[nodiscard]] std::string strength_sentence(const Strength& strength, const std::string& operation);
// For the headline: "hit 1 of 2 parts, 1 of 6 points, with 1 kind of fault". May be empty.
[[nodiscard]] std::string strength_in_brief(const Strength& strength, const std::string& operation);

}  // namespace roulette::chaos::judge
