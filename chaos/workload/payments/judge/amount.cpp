// See amount.h.
#include "chaos/workload/payments/judge/amount.h"

#include <charconv>
#include <utility>

#include <boost/multiprecision/cpp_int.hpp>

#include "common/base/assert.h"

namespace roulette::chaos::workload::payments {
namespace {

using Wide = boost::multiprecision::number<boost::multiprecision::cpp_int_backend<>,
                                           boost::multiprecision::et_off>;

Wide wide(const Amount& amount) {
  return Wide(amount.text());
}

}  // namespace

Amount::Amount(const Amount& other)
    : small_(other.small_),
      digits_(other.digits_ ? std::make_unique<const std::string>(*other.digits_) : nullptr) {}

Amount Amount::of_digits(std::string digits) {
  Amount out;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), out.small_).ec == std::errc{})
    return out;
  ROULETTE_ASSERT(digits.front() != '-');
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
  return *this = of_digits((wide(*this) + wide(other)).str());
}

Amount& Amount::operator-=(const Amount& other) {
  std::int64_t rest = 0;
  if (!digits_ && !other.digits_ && !__builtin_sub_overflow(small_, other.small_, &rest))
    return *this = rest;
  return *this = of_digits((wide(*this) - wide(other)).str());
}

Amount Amount::operator/(const Amount& divisor) const {
  ROULETTE_ASSERT(divisor > 0);
  if (!digits_ && !divisor.digits_) return small_ / divisor.small_;
  return of_digits((wide(*this) / wide(divisor)).str());
}

Amount Amount::operator%(const Amount& divisor) const {
  ROULETTE_ASSERT(divisor > 0);
  if (!digits_ && !divisor.digits_) return small_ % divisor.small_;
  return of_digits((wide(*this) % wide(divisor)).str());
}

std::strong_ordering Amount::operator<=>(const Amount& other) const {
  if (!digits_ && !other.digits_) return small_ <=> other.small_;
  const auto length = [](const Amount& one) { return one.digits_ ? one.digits_->size() : 0; };
  if (length(*this) != length(other)) return length(*this) <=> length(other);
  return *digits_ <=> *other.digits_;
}

}  // namespace roulette::chaos::workload::payments
