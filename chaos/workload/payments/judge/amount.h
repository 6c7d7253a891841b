// A whole amount of any size, in the smallest unit of its chain: satoshi, wei, or that of a token.
//
// Invariant: arithmetic is exact. An amount that fits 64 bits allocates nothing. A larger one is
// never negative.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace roulette::chaos::workload::payments {

inline constexpr std::size_t kMostAmountDigits = 100;  // 2^256 has 78

class Amount {
 public:
  Amount(std::int64_t small = 0) : small_(small) {}
  Amount(const Amount& other);
  Amount(Amount&&) noexcept = default;
  Amount& operator=(const Amount& other) { return *this = Amount(other); }
  Amount& operator=(Amount&&) noexcept = default;
  ~Amount() = default;

  // Of at most kMostAmountDigits decimal digits, without a sign or a leading zero.
  [[nodiscard]] static std::optional<Amount> parse(std::string_view digits);

  [[nodiscard]] std::string text() const;
  // "1.500" for 1500 with three decimals. It must not be negative.
  [[nodiscard]] std::string with_decimals(std::size_t decimals) const;
  // Nothing if it needs more than 64 bits.
  [[nodiscard]] std::optional<std::int64_t> small() const;

  Amount& operator+=(const Amount& other);
  // Beyond 64 bits, `other` must not be the larger one.
  Amount& operator-=(const Amount& other);
  friend Amount operator+(Amount left, const Amount& right) { return left += right; }
  friend Amount operator-(Amount left, const Amount& right) { return left -= right; }
  // Rounded down. The divisor must be positive.
  [[nodiscard]] Amount operator/(const Amount& divisor) const;
  [[nodiscard]] Amount operator%(const Amount& divisor) const;

  [[nodiscard]] std::strong_ordering operator<=>(const Amount& other) const;
  [[nodiscard]] bool operator==(const Amount& other) const { return (*this <=> other) == 0; }

 private:
  [[nodiscard]] static Amount of_digits(std::string digits);

  std::int64_t small_ = 0;
  std::unique_ptr<const std::string> digits_;  // in place of `small_`
};

}  // namespace roulette::chaos::workload::payments
