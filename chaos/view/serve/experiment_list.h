// The experiments that can be started from the page: those that are shipped, and the user's own.
//
// Invariant: one is reached by an id that was listed. A file that is no experiment is left out; one
// that is nearly one is listed with what is wrong in it. Files are parsed again only when they
// changed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/json/json.h"

namespace roulette::chaos::view::serve {

struct ExperimentFile {
  std::filesystem::path path;
  bool shipped = false;
  std::string title, description, defect;
  std::vector<std::string> tags;
  std::uint32_t duration_s = 0;
  std::filesystem::file_time_type changed{};
};

class ExperimentList {
 public:
  // Folders that are not there are empty ones.
  ExperimentList(std::optional<std::filesystem::path> shipped, std::filesystem::path own)
      : shipped_(std::move(shipped)), own_(std::move(own)) {}

  // Both look at the folders again.
  [[nodiscard]] ordered_json as_json();
  [[nodiscard]] const ExperimentFile* find(const std::string& id);

 private:
  void refresh();
  void look_into(const std::filesystem::path& folder, const std::string& prefix, bool shipped,
                 std::map<std::string, ExperimentFile>& found);
  std::optional<std::filesystem::path> shipped_;
  std::filesystem::path own_;
  std::map<std::string, ExperimentFile> files_;  // by id
};

}  // namespace roulette::chaos::view::serve
