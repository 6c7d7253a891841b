// A cluster of three that exists on paper, for the one signer that is examined: authority, group,
// shares, a client that may pay, and the signer's configuration.
//
// Invariant: the coins of its wallet exist nowhere. What was written once is read again as it was,
// so a signer that somebody started by hand can be examined later.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "chaos/cluster/target/request_signer.h"
#include "common/crypto/schemes.h"
#include "common/runtime/tls_transport.h"

namespace roulette::chaos::cluster::conform {

inline constexpr ProcessName kExamined{Role::Signer, 0};

struct Files {
  std::filesystem::path folder, config;
  std::string host;
  std::uint16_t port = 0;
  crypto::SigningGroupPtr group;
  std::vector<crypto::KeySharePtr> shares;  // the examined signer's, 0, among them
  std::shared_ptr<RequestSigner> client;    // may pay from "alpha"

  [[nodiscard]] runtime::TlsIdentity identity(ProcessName name) const;
  [[nodiscard]] runtime::TlsIdentity coordinator(std::uint16_t index = 0) const;
};

inline constexpr char kAccount[] = "alpha";
inline constexpr char kRestrictedAccount[] = "restricted";  // pays only payee(1), and little
inline constexpr char kForeignAccount[] = "foreign";        // listed, and not the client's
inline constexpr std::int64_t kRestrictedMostSat = 60'000;
inline constexpr std::int64_t kMostFeeRate = 50;  // sat/vB
inline constexpr std::int64_t kMostFeeSat = 10'000;
inline constexpr std::int64_t kMostAmountSat = 1'000'000;

// A script that is not the wallet's.
[[nodiscard]] Bytes payee(std::uint8_t number);

// Usage: the scheme has no shares in files, or no threshold.
[[nodiscard]] Result<Files> write_files(const std::filesystem::path& folder,
                                        const std::string& scheme, const std::string& host,
                                        std::uint16_t port);
// The same for `roulette-signer`, whose share is sealed.
[[nodiscard]] Status write_own_config(Files& files);
// A coordinator that trusts the cluster, with a certificate of another authority.
[[nodiscard]] Result<runtime::TlsIdentity> write_stranger(const Files& files);
[[nodiscard]] Result<Files> read_files(const std::filesystem::path& folder);

}  // namespace roulette::chaos::cluster::conform
