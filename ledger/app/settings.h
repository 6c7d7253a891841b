// What the ledger's configuration file says (docs/cluster/configuration.md, "ledger").
//
// Invariant: load_settings() returns only settings whose every key was known, present and in range;
// relative paths are made absolute against the file's folder. Opens no other file.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "common/base/result.h"
#include "common/runtime/daemon_settings.h"
#include "common/runtime/http_url.h"
#include "common/wire/commands.h"

namespace roulette::ledger {

struct Settings : runtime::DaemonSettings {
  std::uint16_t replicas = 0;
  bool sqlite_log = false;    // the log is a file of this replica, which then is the only one
  // Clients' URLs, all of one kind; this replica starts with another one each. Empty with
  // sqlite_log.
  std::vector<runtime::HttpUrl> etcd;
  bool own_etcd = false;  // it holds this cluster's keys alone: its history is compacted
  Duration round_trip{};  // the longest between the sites of replicas and etcd members
  // With https: whom to trust (set), and who we are (both or neither).
  std::filesystem::path etcd_ca, etcd_certificate, etcd_key;
  wire::Genesis genesis;
  std::uint64_t snapshot_interval = 0;  // log indices; 0: no snapshots, and nothing is trimmed
  // Withdrawals leave the books so many blocks behind their own; 0: never. Nothing: as the log
  // has it.
  std::optional<std::uint32_t> archive_after_blocks;
  Duration commit_delay;  // every commit takes so much longer: for measurements

  [[nodiscard]] std::filesystem::path tables_file() const { return folder / "tables.sqlite"; }
  [[nodiscard]] std::filesystem::path log_file() const { return folder / "log.sqlite"; }
};

[[nodiscard]] Result<Settings> load_settings(const std::filesystem::path& file);

}  // namespace roulette::ledger
