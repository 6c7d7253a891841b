// Result keeps its value or error in a union, so copying, moving and destroying are its own work.
#include "common/base/result.h"

#include <memory>
#include <type_traits>
#include <utility>

#include <catch2/catch.hpp>

using roulette::Error;
using roulette::ErrorKind;
using roulette::Result;

static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(std::is_move_assignable_v<Result<std::unique_ptr<int>>>);

TEST_CASE("a result owns its value exactly once through copies, moves and assignments") {
  using Shared = Result<std::shared_ptr<int>>;
  const auto value = std::make_shared<int>(7);
  {
    Shared first = value;
    Shared second = first;
    CHECK(value.use_count() == 3);
    const Shared failed = Error{ErrorKind::Io, "the disk is full, in more than a short string"};
    first = failed;
    CHECK(first.error().message == failed.error().message);
    CHECK(value.use_count() == 2);
    first = std::move(second);
    CHECK(first.value() == value);
    CHECK(value.use_count() == 2);
    const Shared& same = first;
    first = same;
    CHECK(first.value() == value);
    CHECK(value.use_count() == 2);
  }
  CHECK(value.use_count() == 1);
}

TEST_CASE("a result can be assigned what it holds itself") {
  Result<std::unique_ptr<int>> result = std::make_unique<int>(7);
  result = std::move(*result);
  CHECK(**result == 7);
  result = Error{ErrorKind::Io, "the disk is full, in more than a short string"};
  result = result.error();
  CHECK(result.error().message == "the disk is full, in more than a short string");
}

TEST_CASE("a remark keeps what is known of a request, and a context drops it") {
  const Error error = roulette::not_sent_error("refused", roulette::NetworkCause::Connect);
  const Error remarked = error.with_remark(" (member 1)");
  CHECK(remarked.message == "not sent: refused (member 1)");
  CHECK(remarked.not_sent);
  CHECK(remarked.cause == roulette::NetworkCause::Connect);
  CHECK_FALSE(error.with_context("step 2").not_sent);
}
