// A cluster's run folder as who changes it from outside reads and writes it: `work/<process>/` with
// each one's config.json, and the folder of a move to another share epoch.
//
// Invariant: a file is written whole and durably or not at all. Knows no keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {

inline constexpr std::size_t kMostConfigBytes = 1 << 20;

// One spelling, whatever the operator typed: paths from it are written down and compared later.
[[nodiscard]] std::filesystem::path work_of(const std::string& run_dir);
[[nodiscard]] std::string epoch_name(std::uint32_t epoch);
// Whether `roulette renew` or `reprovision` began this share epoch, finished or not. Each is used
// once: its shares would else stand in the files of others that have the same name.
[[nodiscard]] bool epoch_taken(const std::filesystem::path& work, std::uint32_t epoch);

// Whether this process' folder has a configuration in force. One that was to join, by a renewal
// that was given up, has none.
[[nodiscard]] bool has_joined(const std::filesystem::path& folder);

// Preflight: it is not there; Corrupt: no JSON object.
[[nodiscard]] Result<json> read_json(const std::filesystem::path& file);
[[nodiscard]] Status write_json(const std::filesystem::path& file, const json& value);

// Each line one value: what several commands said, as one array.
[[nodiscard]] json parsed_lines(const std::vector<std::string>& lines);

}  // namespace roulette::chaos::cluster
