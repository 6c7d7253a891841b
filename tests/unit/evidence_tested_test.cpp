// What a retest reports about the software of two runs.
#include <catch2/catch.hpp>

#include "chaos/evidence/tested.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

Tested with_payout(const std::string& items) {
  return tested_of(R"({"programs": {"roulette": {"sha256": "00"}}, "parts": {"payout": {}},
                       "software": {"payout": [)" +
                   items + "]}}");
}

std::string retest(const std::string& earlier, const std::string& later) {
  return joined(compare_tested(with_payout(earlier), with_payout(later)).lines(), "\n");
}

const std::string kOldScript = R"({"kind": "script", "name": "a.py", "value": "sha256:aa"})";

}  // namespace

TEST_CASE("a retest compares software by content") {
  CHECK(retest(kOldScript, R"({"kind": "script", "name": "a.py", "value": "sha256:bb"})") ==
        "payout: script changed from a.py sha256:aa to a.py sha256:bb");
  CHECK(retest(kOldScript, R"({"kind": "script", "name": "moved.py", "value": "sha256:aa"})") ==
        "no recorded version, image, executable or script has changed");
  CHECK(retest(kOldScript, kOldScript + R"(, {"kind": "script", "name": "a.py",
                                              "value": "sha256:bb", "at_end": true})") ==
        "payout: script a.py sha256:bb (first seen at the end of the run) was added");
  CHECK(compare_tested(with_payout(kOldScript),
                       tested_of(R"({"programs": {"roulette": {"path": "r", "sha256": "11"}}})"))
            .changed.size() == 2);  // the part is gone, and the tool is another
}

TEST_CASE("software that was not identified is never reported as unchanged") {
  const std::string unread = R"({"kind": "script", "name": "a.py", "problem": "unreadable"})";
  CHECK(retest(unread, unread) == "payout: script was not identified in either run");
  CHECK(retest(unread, kOldScript) == "payout: script was not identified in the earlier run");
  CHECK(retest("", "") == "payout: executable was not identified in either run");
  for (const char* damaged : {"", "[]", R"({"programs": 1, "software": {"a": 1, "b": [[]]}})"})
    CHECK(!compare_tested(tested_of(damaged), tested_of(damaged)).unknown.empty());
}

}  // namespace roulette::chaos::evidence
