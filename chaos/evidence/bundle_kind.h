// A kind of bundle that a plug-in adds to those of runs and explorations.
//
// Its name in the registry is also its flag in `roulette bundle`, the end of its file's name, and
// its key in the JSON of `roulette verify`.
// Invariant: verify() derives what it reports from the bundle's records, and quotes no claim.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "chaos/evidence/bundle.h"

namespace roulette::chaos::evidence {

struct CheckedBundle {
  Verification bundle;  // without the members that describe a run
  // What its records prove. Both are set only if the bundle is consistent.
  std::string lines = {};
  std::string json = "null";
  std::vector<std::string> left_out = {};  // what Requirements::audit_log has, and the bundle lacks
};

struct BundleKind {
  std::string noun;       // "key ceremonies"
  std::string flag_help;  // of its flag
  // Returns what it packed, as lines for people.
  Result<std::string> (*make)(const std::string& folder, const std::filesystem::path& file,
                              const OperatorKey& key, const Packing& packing) = nullptr;
  bool (*recognises)(const UnpackedRecords&) = nullptr;
  // An Error for the format of a later release.
  Result<CheckedBundle> (*verify)(const UnpackedRecords&, const Requirements&) = nullptr;
  // A folder with this file is of this kind. It then has no flag, and no end of its file's name.
  std::string marker = {};
};

}  // namespace roulette::chaos::evidence
