// BIP 21, read strictly where money depends on it: see payment_uri.h.
#include "common/bitcoin/payment_uri.h"

#include <algorithm>
#include <array>

#include "common/base/whole_number.h"
#include "common/bitcoin/transaction.h"

namespace roulette::bitcoin {
namespace {

constexpr std::string_view kScheme = "bitcoin:";
constexpr std::size_t kDecimals = 8;  // of a coin: 100,000,000 satoshi
constexpr std::int64_t kSatPerCoin = 100'000'000;

Error refused(const std::string& what) {
  return {ErrorKind::Usage, "the bitcoin: URI " + what};
}

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

// "0.0005" -> 50000, by digits alone: a double would be a satoshi off now and then.
Result<std::int64_t> read_coins(std::string_view text) {
  const Error wrong =
      refused("asks for '" + std::string(text) +
              "', which is not a valid amount in BTC such as 0.0005 (at most 8 decimals)");
  const auto dot = text.find('.');
  std::string whole(text.substr(0, dot));
  std::string rest(dot == std::string_view::npos ? "" : text.substr(dot + 1));
  if (whole.empty() && rest.empty()) return wrong;
  while (rest.size() > kDecimals && rest.back() == '0') rest.pop_back();
  if (rest.size() > kDecimals) return wrong;
  rest.resize(kDecimals, '0');
  const auto coins =
      read_whole_number<std::int64_t>(whole.empty() ? "0" : whole, 0, kMaxMoneySat / kSatPerCoin);
  const auto part = read_whole_number<std::int64_t>(rest, 0, kSatPerCoin - 1);
  if (!coins || !part) return wrong;
  const std::int64_t amount_sat = *coins * kSatPerCoin + *part;
  if (!is_money(amount_sat)) return wrong;
  return amount_sat;
}

// HTML writes '&' as "&amp;" or "&#38;", and a text that was escaped twice as "&amp;amp;".
std::string_view without_html_escape(std::string_view parameter) {
  for (const std::string_view rest : {"amp;", "#38;", "#038;", "#x26;"}) {
    while (lower_case(parameter.substr(0, rest.size())) == rest)
      parameter.remove_prefix(rest.size());
  }
  return parameter;
}

// Of a parameter that is not the amount: BIP 21, 321, 78 and 72.
std::string doubt_about(const std::string& key, std::string_view parameter) {
  constexpr std::array<std::string_view, 13> kKnown{"label", "message", "lightning", "lno", "sp",
                                                    "pay",   "pop",     "bc",        "tb",  "bcrt",
                                                    "pj",    "pjos",    "r"};
  if (key.size() + 1 >= parameter.size()) return "it has a parameter without a value";
  if (std::ranges::count(kKnown, key) == 0) return "it has the unknown parameter '" + key + "'";
  const bool hides_amount = lower_case(parameter).find("amount") != std::string::npos ||
                            parameter.find('=', key.size() + 1) != std::string_view::npos;
  return hides_amount ? "its '" + key + "' may have swallowed the amount" : "";
}

}  // namespace

Result<Payee> read_payee(std::string_view text) {
  if (lower_case(text.substr(0, kScheme.size())) != kScheme) return Payee{std::string(text), {}};
  text.remove_prefix(kScheme.size());
  const auto question = text.find('?');
  Payee payee{std::string(text.substr(0, question)), {}};
  if (payee.address.empty()) return refused("has no address");
  if (payee.address.starts_with("//")) return refused("has '//' before its address (BIP 21)");
  std::string_view rest = question == std::string_view::npos ? "" : text.substr(question + 1);
  if (text.ends_with('?') || text.ends_with('&')) payee.doubt = "it seems to be cut off";
  while (!rest.empty()) {
    const auto end = rest.find('&');
    const std::string_view part = without_html_escape(rest.substr(0, end));
    rest = end == std::string_view::npos ? "" : rest.substr(end + 1);
    const auto equals = part.find('=');
    // Codes to be scanned are all upper case, their keys too: AMOUNT that is passed over would
    // leave the amount to somebody else.
    const std::string key = lower_case(part.substr(0, equals));
    if (key.starts_with("req-"))
      return refused("requires '" + key + "', which is not supported, so it cannot be paid");
    if (key != "amount") {
      if (payee.doubt.empty()) payee.doubt = doubt_about(key, part);
      continue;
    }
    if (payee.amount_sat) return refused("has two amounts");
    const auto amount_sat =
        read_coins(equals == std::string_view::npos ? "" : part.substr(equals + 1));
    if (!amount_sat) return amount_sat.error();
    payee.amount_sat = *amount_sat;
  }
  if (payee.amount_sat) payee.doubt.clear();
  return payee;
}

}  // namespace roulette::bitcoin
