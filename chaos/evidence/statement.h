// What is vouched for: the manifest of a bundle and the in-toto statement over it.
//
// Invariant: both are functions of the files and of the verdict among them;
// verify makes them again and compares bytes, so no field of them can be edited alone.
// Sources: in-toto Statement v1; in-toto test-result predicate v0.1.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/judge/stated_verdict.h"

namespace roulette::chaos::evidence {

inline constexpr int kManifestVersion = 2;  // 1 did not say which views it lists

[[nodiscard]] std::string sha256_hex(std::string_view bytes);

struct ListedFile {
  std::string name;
  std::uint64_t size = 0;
  std::string sha256;
};
[[nodiscard]] ListedFile listed_file(const std::string& name, std::string_view content);

// manifest.json: `{format: "roulette-manifest", version: 2, run, views, files[{name, size,
// sha256}]}`, by name, of every file of the bundle but itself, the envelope and a time stamp.
// `views`: kViews of the build that made them (views.h).
[[nodiscard]] std::string manifest_json(const std::string& run, std::int64_t views,
                                        const std::vector<ListedFile>& files);

struct TestResults {
  judge::VerdictKind verdict = judge::VerdictKind::Inconclusive;
  std::vector<std::string> passed, warned, failed;
  std::string configuration = "experiment.yaml";  // the file that says what was tested
};
// The tests of a run are its invariants. Inconclusive and unexercised ones are `warned`.
[[nodiscard]] TestResults test_results(const judge::StatedVerdict& verdict);

// Subject: the manifest by its SHA-256. Result PASSED, FAILED or WARNED (inconclusive).
[[nodiscard]] std::string statement_json(const std::string& run, const std::string& manifest,
                                         std::string_view experiment, const TestResults& results);

}  // namespace roulette::chaos::evidence
