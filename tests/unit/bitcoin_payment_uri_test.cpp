// `bitcoin:` URIs: what they ask for, to the satoshi, or a refusal that names the part.
#include <catch2/catch.hpp>

#include "common/bitcoin/payment_uri.h"

namespace roulette::bitcoin {
namespace {

const std::string kAddress = "bcrt1qf4yz762gds4wuw73cxf943u30xln26am5zf9tr";

std::optional<std::int64_t> amount_of(const std::string& amount) {
  const auto payee = read_payee("bitcoin:" + kAddress + "?amount=" + amount);
  return payee ? payee->amount_sat : std::nullopt;
}

std::string payee_refusal(const std::string& text) {
  const auto payee = read_payee(text);
  if (payee) return "";
  CHECK(payee.error().kind == ErrorKind::Usage);
  return payee.error().message;
}

TEST_CASE("an address is itself, and a bitcoin: URI is its address and its amount") {
  const auto plain = read_payee(kAddress);
  REQUIRE(plain);
  CHECK(plain->address == kAddress);
  CHECK_FALSE(plain->amount_sat);
  const auto uri = read_payee("bitcoin:" + kAddress + "?label=Luke%20&amount=0.0005&message=x");
  REQUIRE(uri);
  CHECK(uri->address == kAddress);
  CHECK(uri->amount_sat == 50'000);
  const auto scanned = read_payee("BITCOIN:BCRT1QF4?AMOUNT=20.3");
  REQUIRE(scanned);
  CHECK(scanned->address == "BCRT1QF4");
  CHECK(scanned->amount_sat == 2'030'000'000);
}

TEST_CASE("an amount of a bitcoin: URI is exact, or no amount") {
  CHECK(amount_of("0.29") == 29'000'000);  // 0.29 * 1e8 is 28999999.999999996
  CHECK(amount_of("50") == 5'000'000'000);
  CHECK(amount_of("0010") == 1'000'000'000);
  CHECK(amount_of(".5") == 50'000'000);
  CHECK(amount_of("1.") == 100'000'000);
  CHECK(amount_of("0.000000010") == 1);
  CHECK(amount_of("21000000") == 2'100'000'000'000'000);
  for (const char* wrong : {"", ".", "1,5", "-1", "+1", "1e3", "0x1", "1.2.3", "0.000000001",
                            "21000000.00000001", "21000001", " 1", "1 BTC", "0.-1"}) {
    INFO(wrong);
    CHECK_FALSE(amount_of(wrong));
    CHECK(payee_refusal("bitcoin:" + kAddress + "?amount=" + wrong).find("amount") !=
          std::string::npos);
  }
}

TEST_CASE("a bitcoin: URI copied from HTML keeps its amount and its requirements") {
  for (const std::string separator : {"&amp;", "&AMP;", "&amp;amp;", "&#38;", "&#x26;"}) {
    const std::string start = "bitcoin:" + kAddress + "?label=Shop" + separator;
    CHECK(read_payee(start + "amount=0.0003").value().amount_sat == 30'000);
    CHECK_FALSE(read_payee(start + "req-x=1").ok());
  }
}

TEST_CASE("a bitcoin: URI that may have lost its amount allows no default") {
  const auto doubt = [](const std::string& query) {
    return read_payee("bitcoin:" + kAddress + query).value().doubt;
  };
  for (const char* damaged :
       {"?", "?label=a&", "?label=a&amo", "?label=", "?ammount=1", "??amount=1", "?amount%3D1",
        "?label=a& amount=1", "?label=a?amount=1", "?label=a;amount=1", "?label=a%26amount%3D1",
        "?label=a\\u0026amount=1", "?label=a&amp%3Bamount=1", "?label=aamo\nunt=1"}) {
    INFO(damaged);
    CHECK_FALSE(doubt(damaged).empty());
  }
  for (const char* intact : {"", "?label=Shop&amp;message=Thanks", "?own=1&amount=1"})
    CHECK(doubt(intact).empty());
}

TEST_CASE("a bitcoin: URI that asks for what is not understood is refused by name") {
  CHECK(payee_refusal("bitcoin:" + kAddress + "?req-cosigner=x").find("req-cosigner") !=
        std::string::npos);
  CHECK(payee_refusal("bitcoin:?lightning=lnbc1").find("no address") != std::string::npos);
  CHECK(payee_refusal("bitcoin://" + kAddress).find("//") != std::string::npos);
  CHECK(payee_refusal("bitcoin:" + kAddress + "?amount=1&amount=2").find("two amounts") !=
        std::string::npos);
}

}  // namespace
}  // namespace roulette::bitcoin
