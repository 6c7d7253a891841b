// See balance.h.
#include "chaos/workload/payments/customers/balance.h"

#include <algorithm>
#include <charconv>

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::size_t kLongestBalanceText = 3 * kMostAmountDigits;
constexpr std::int64_t kBasisPointsOfWhole = 10'000;

// Removes "e-5" from the end of `text`.
std::optional<std::int8_t> take_exponent(std::string_view& text) {
  const std::size_t at = text.find_first_of("eE");
  if (at == std::string_view::npos) return 0;
  std::string_view digits = text.substr(at + 1);
  if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
  text = text.substr(0, at);
  std::int8_t out = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), out);
  if (error != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
  return out;
}

}  // namespace

std::optional<Balance> Balance::parse(std::string_view text, std::size_t decimals) {
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  const std::optional<std::int8_t> exponent = take_exponent(text);
  if (!exponent || text.size() > kLongestBalanceText) return std::nullopt;
  std::string digits(text);
  std::int64_t shift = static_cast<std::int64_t>(decimals) + *exponent;
  if (const std::size_t point = digits.find('.'); point != std::string::npos) {
    digits.erase(point, 1);
    shift -= static_cast<std::int64_t>(digits.size() - point);
  }
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size()));
  if (digits.empty()) return Balance{};
  for (; shift < 0 && digits.back() == '0'; ++shift) digits.pop_back();
  if (shift < 0) return std::nullopt;
  const std::optional<Amount> size =
      Amount::parse(digits.append(static_cast<std::size_t>(shift), '0'));
  if (!size) return std::nullopt;
  return is_negative ? Balance{0, *size} : Balance{*size, 0};
}

std::string Balance::text() const {
  return debt > 0 ? "-" + debt.text() : credit.text();
}

Amount multiplied(const Amount& amount, std::uint32_t factor) {
  Amount out;
  for (Amount doubled = amount; factor > 0; factor /= 2, doubled = doubled + doubled) {
    if (factor % 2 == 1) out += doubled;
  }
  return out;
}

Charge CustomerFee::charge_for(const Amount& amount) const {
  const Amount share = multiplied(amount, basis_points);
  return {amount + fixed.least + share / kBasisPointsOfWhole,
          amount + fixed.most + (share + (kBasisPointsOfWhole - 1)) / kBasisPointsOfWhole};
}

}  // namespace roulette::chaos::workload::payments
