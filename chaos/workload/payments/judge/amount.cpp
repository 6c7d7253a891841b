// See amount.h.
#include "chaos/workload/payments/judge/amount.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "common/base/assert.h"

namespace roulette::chaos::workload::payments {
namespace {

// `sign` is 1 for the sum and -1 for the difference. The result may have leading zeros.
std::string combined_digits(std::string left, const std::string& right, int sign) {
  ROULETTE_ASSERT(left.front() != '-' && right.front() != '-');
  left.insert(0, std::max(left.size(), right.size()) + 1 - left.size(), '0');
  int carry = 0;
  for (std::size_t place = 1; place <= left.size(); ++place) {
    char& digit = left[left.size() - place];
    const int other = place <= right.size() ? right[right.size() - place] - '0' : 0;
    const int value = digit - '0' + sign * other + carry;
    carry = value < 0 ? -1 : value / 10;
    digit = static_cast<char>('0' + value - 10 * carry);
  }
  ROULETTE_ASSERT(carry == 0);
  return left;
}

}  // namespace

Amount::Amount(const Amount& other)
    : small_(other.small_),
      digits_(other.digits_ ? std::make_unique<const std::string>(*other.digits_) : nullptr) {}

Amount Amount::of_digits(std::string digits) {
  Amount out;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), out.small_).ec == std::errc{})
    return out;
  digits.erase(0, digits.find_first_not_of('0'));
  out.digits_ = std::make_unique<const std::string>(std::move(digits));
  return out;
}

std::optional<Amount> Amount::parse(std::string_view digits) {
  if (digits.empty() || digits.size() > kMostAmountDigits ||
      digits.find_first_not_of("0123456789") != std::string_view::npos ||
      (digits.size() > 1 && digits.front() == '0'))
    return std::nullopt;
  return of_digits(std::string(digits));
}

std::string Amount::text() const {
  return digits_ ? *digits_ : std::to_string(small_);
}

std::string Amount::with_decimals(std::size_t decimals) const {
  std::string out = text();
  if (decimals == 0) return out;
  if (out.size() <= decimals) out.insert(0, decimals + 1 - out.size(), '0');
  return out.insert(out.size() - decimals, ".");
}

std::optional<std::int64_t> Amount::small() const {
  return digits_ ? std::nullopt : std::optional(small_);
}

Amount& Amount::operator+=(const Amount& other) {
  std::int64_t sum = 0;
  if (!digits_ && !other.digits_ && !__builtin_add_overflow(small_, other.small_, &sum))
    return *this = sum;
  return *this = of_digits(combined_digits(text(), other.text(), 1));
}

Amount& Amount::operator-=(const Amount& other) {
  std::int64_t rest = 0;
  if (!digits_ && !other.digits_ && !__builtin_sub_overflow(small_, other.small_, &rest))
    return *this = rest;
  return *this = of_digits(combined_digits(text(), other.text(), -1));
}

Amount Amount::divide(const Amount& divisor) {
  ROULETTE_ASSERT(divisor > 0);
  if (!digits_ && !divisor.digits_)
    return std::exchange(small_, small_ % divisor.small_) / divisor.small_;
  std::string quotient;
  Amount rest;
  for (const char digit : text()) {
    rest = of_digits(rest.text() + digit);
    for (quotient.push_back('0'); rest >= divisor; rest -= divisor) ++quotient.back();
  }
  *this = std::move(rest);
  return of_digits(std::move(quotient));
}

Amount Amount::operator/(const Amount& divisor) const {
  return Amount(*this).divide(divisor);
}

Amount Amount::operator%(const Amount& divisor) const {
  Amount rest = *this;
  rest.divide(divisor);
  return rest;
}

std::strong_ordering Amount::operator<=>(const Amount& other) const {
  if (!digits_ && !other.digits_) return small_ <=> other.small_;
  const auto length = [](const Amount& one) { return one.digits_ ? one.digits_->size() : 0; };
  if (length(*this) != length(other)) return length(*this) <=> length(other);
  return *digits_ <=> *other.digits_;
}

}  // namespace roulette::chaos::workload::payments
