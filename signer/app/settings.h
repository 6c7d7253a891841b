// What the signer's configuration file says (docs/cluster/configuration.md, "signer").
//
// Invariant: load_settings() returns only settings whose every key was known, present and in range;
// relative paths are made absolute against the file's folder. Opens no other file.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/runtime/daemon_settings.h"
#include "signer/token/token.h"

namespace roulette::signer {

struct Settings : runtime::DaemonSettings {
  std::filesystem::path group, share, share_key;  // `share` is empty for hsm: it has none
  std::filesystem::path host_key, members;  // for who makes the group's key; may be empty
  std::filesystem::path renews;  // for new shares: the configuration whose share is in force
  // Whose key the share is, or is to be, sealed with; for hsm, where the key lies.
  std::optional<TokenPlace> token;
  std::string journal = "journal.sqlite";  // a file name in `folder`
  std::uint32_t share_epoch = 1;
  std::int64_t max_fee_sat = 0;
  std::int64_t max_fee_rate_sat_per_vb = 0;
  std::int64_t max_amount_sat = 0;
  bool verify_own_share = true;
  Duration commit_delay;  // every commit takes so much longer: for measurements

  [[nodiscard]] std::filesystem::path journal_file() const { return folder / journal; }
};

[[nodiscard]] Result<Settings> load_settings(const std::filesystem::path& file);

}  // namespace roulette::signer
