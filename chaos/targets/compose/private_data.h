// The mounts of a test project: it gets a copy of whatever it would write outside itself.
//
// Invariants: only what `compose.share` names stays writable or connectable. All mounts that show a
// copied path show the one copy. Nothing is written here; the agent makes the copies.
#pragma once

#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "chaos/targets/compose/inside/project_guard.h"

namespace roulette::chaos::targets::compose {

struct DataSettings {
  std::string project;
  std::filesystem::path directory;  // of the Compose file
  std::filesystem::path copies;     // the folder that gets them
  std::filesystem::path engine;     // its socket
  std::vector<std::string> shared;  // `compose.share`
  // The response to GET /volumes/NAME; null if there is no such volume.
  std::function<Result<json>(const std::string& name)> volume;
};

// A place is where data is: a path without links, "volume NAME" or "device NAME".
using DataPlaces = std::set<std::string>;

struct PrivateData {
  json model;
  std::vector<DataCopy> copies = {};
  DataPlaces copied = {}, shared = {};  // of the user's; the project writes `shared` itself
};

// Of the result of private_model(). Usage for what can be neither copied nor left as it is.
[[nodiscard]] Result<PrivateData> with_private_data(json model, const DataSettings& settings);

// The first of `places` that `container` may write, by whatever path. Empty if there is none.
// `container` is from the response to GET /containers/json.
[[nodiscard]] Result<std::string> place_written_by(const json& container, const DataPlaces& places,
                                                   const DataSettings& settings);

}  // namespace roulette::chaos::targets::compose
