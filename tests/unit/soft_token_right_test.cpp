// A SoftHSM token whose file a kill cut short, at the next start of whoever uses it.
#include <catch2/catch.hpp>

#include "chaos/cluster/target/soft_token.h"
#include "tests/unit/soft_token.h"

using namespace roulette;
using namespace roulette::signer;
using namespace roulette::signer::test;

namespace {

std::filesystem::path token_file(const std::filesystem::path& tokens) {
  for (const auto& entry : std::filesystem::recursive_directory_iterator(tokens))
    if (entry.path().filename() == "token.object") return entry.path();
  FAIL("no token in " << tokens);
  return {};
}

}  // namespace

TEST_CASE("a token that a killed login left empty is there at the next start", "[token]") {
  SoftTokens tokens;
  const TokenPlace place = tokens.make("signer-0");
  const auto secrets = tokens.folder();
  std::filesystem::create_directory_symlink(secrets / "tokens", secrets / "signer-0.token");
  REQUIRE(chaos::cluster::set_token_right(secrets, "signer-0").ok());
  REQUIRE(Token::open(place).ok());

  std::filesystem::resize_file(token_file(secrets / "tokens"), 0);
  REQUIRE(tokens.torn());
  REQUIRE_FALSE(Token::open(place).ok());

  REQUIRE(chaos::cluster::set_token_right(secrets, "signer-0").ok());
  CHECK(Token::open(place).ok());
}

TEST_CASE("a signer without a token needs none set right", "[token]") {
  const runtime::test::TemporaryFolder secrets;
  CHECK(chaos::cluster::set_token_right(secrets.path(), "signer-0").ok());
  CHECK(std::filesystem::is_empty(secrets.path()));
}
