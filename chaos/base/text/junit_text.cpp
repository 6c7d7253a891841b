// See junit_text.h.
#include "chaos/base/text/junit_text.h"

#include <algorithm>
#include <array>

#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/xml_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::inline base {
namespace {

// A parser refuses the whole file for one byte that is not UTF-8, or for one of these characters.
std::string attribute_text(std::string_view text) {
  std::string out;
  for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    out += visible_line(text.substr(0, end)) + "\n";
    text.remove_prefix(end + 1);
  }
  out += visible_line(text);
  for (const std::string_view refused : {"\xef\xbf\xbe", "\xef\xbf\xbf"}) {
    for (std::size_t at = out.find(refused); at != std::string::npos; at = out.find(refused, at))
      out.replace(at, refused.size(), "?");
  }
  return xml_text(out);
}

std::string junit_case_text(const std::string& suite, const JunitCase& one) {
  constexpr std::array kElements{"", "failure", "error", "skipped"};
  const std::string head = "    <testcase classname=\"" + attribute_text(suite) + "\" name=\"" +
                           attribute_text(one.name) + "\"" +
                           (one.took_s ? formatted(" time=\"%.3f\"", *one.took_s) : "");
  if (one.result == JunitResult::Passed) return head + "/>\n";
  return head + "><" + kElements.at(static_cast<std::size_t>(one.result)) + " message=\"" +
         attribute_text(one.message) + "\"/></testcase>\n";
}

std::string junit_suite_text(const JunitSuite& suite) {
  const auto with = [&](JunitResult result) {
    return std::ranges::count(suite.cases, result, &JunitCase::result);
  };
  std::string out = "  <testsuite name=\"" + attribute_text(suite.name) +
                    formatted("\" tests=\"%zu\" failures=\"%td\" errors=\"%td\" skipped=\"%td\">\n",
                              suite.cases.size(), with(JunitResult::Failure),
                              with(JunitResult::Error), with(JunitResult::Skipped));
  if (!suite.properties.empty()) {
    out += "    <properties>\n";
    for (const auto& [name, value] : suite.properties)
      out += "      <property name=\"" + attribute_text(name) + "\" value=\"" +
             attribute_text(value) + "\"/>\n";
    out += "    </properties>\n";
  }
  for (const JunitCase& one : suite.cases) out += junit_case_text(suite.name, one);
  return out + "  </testsuite>\n";
}

}  // namespace

std::string junit_text(const std::string& name, std::span<const JunitSuite> suites) {
  std::string out = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"" +
                    attribute_text(name) + "\">\n";
  for (const JunitSuite& suite : suites) out += junit_suite_text(suite);
  return out + "</testsuites>\n";
}

}  // namespace roulette::chaos::inline base
