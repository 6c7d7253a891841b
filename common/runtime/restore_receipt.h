// The file that `roulette-signer restore` leaves as evidence (docs/cluster/keys.md).
//
// Invariant: nothing in it is secret. The restored share signs a tagged hash, which cannot be the
// sighash of a transaction.
//   {"format":"roulette-restore","version":1,"signer":1,"share_epoch":2,"time":1798344000,
//    "signature":"<64 bytes>"}
#pragma once

#include <cstdint>
#include <filesystem>

#include "common/crypto/schnorr.h"

namespace roulette::runtime {

inline constexpr char kRestoreReceiptPrefix[] = "restore-receipt-";
inline constexpr std::int64_t kLatestReceiptTime = 253'402'300'799;  // the end of the year 9999

struct RestoreReceipt {
  std::int64_t time_s = 0;  // Unix time, by the signer's clock
  std::uint32_t signer = 0, share_epoch = 0;
  crypto::Signature signature{};  // BIP 340, of message(), under the signer's public share
  [[nodiscard]] Hash32 message() const;
  auto operator<=>(const RestoreReceipt&) const = default;
};

// Each receipt gets a file name of its own.
[[nodiscard]] Status write_restore_receipt(const std::filesystem::path& folder,
                                           const RestoreReceipt& receipt);
[[nodiscard]] Result<RestoreReceipt> read_restore_receipt(const std::filesystem::path& path);

}  // namespace roulette::runtime
