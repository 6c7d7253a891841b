// See junit_text.h.
#include "chaos/base/text/junit_text.h"

#include <algorithm>
#include <array>

#include "chaos/base/text/xml_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

std::string junit_case_text(const std::string& suite, const JunitCase& one) {
  constexpr std::array kElements{"", "failure", "error", "skipped"};
  const std::string head = "    <testcase classname=\"" + xml_text(suite) + "\" name=\"" +
                           xml_text(one.name) + "\"" +
                           (one.took_s ? formatted(" time=\"%.3f\"", *one.took_s) : "");
  if (one.result == JunitResult::Passed) return head + "/>\n";
  return head + "><" + kElements.at(static_cast<std::size_t>(one.result)) + " message=\"" +
         xml_text(one.message) + "\"/></testcase>\n";
}

std::string junit_suite_text(const JunitSuite& suite) {
  const auto with = [&](JunitResult result) {
    return std::ranges::count(suite.cases, result, &JunitCase::result);
  };
  std::string out = "  <testsuite name=\"" + xml_text(suite.name) +
                    formatted("\" tests=\"%zu\" failures=\"%td\" errors=\"%td\" skipped=\"%td\">\n",
                              suite.cases.size(), with(JunitResult::Failure),
                              with(JunitResult::Error), with(JunitResult::Skipped));
  if (!suite.properties.empty()) {
    out += "    <properties>\n";
    for (const auto& [name, value] : suite.properties)
      out +=
          "      <property name=\"" + xml_text(name) + "\" value=\"" + xml_text(value) + "\"/>\n";
    out += "    </properties>\n";
  }
  for (const JunitCase& one : suite.cases) out += junit_case_text(suite.name, one);
  return out + "  </testsuite>\n";
}

}  // namespace

std::string junit_text(const std::string& name, std::span<const JunitSuite> suites) {
  std::string out =
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"" + xml_text(name) + "\">\n";
  for (const JunitSuite& suite : suites) out += junit_suite_text(suite);
  return out + "</testsuites>\n";
}

}  // namespace roulette::chaos::inline base
