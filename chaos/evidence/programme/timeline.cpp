// The timeline of a programme's page: one lane for each service and finding. See programme.h.
//
// Invariant: results differ in shape as well as colour, and each has its own row of a lane, so a
// pass never covers a failure. Every text from a file is escaped.
#include <algorithm>
#include <array>
#include <chrono>

#include "chaos/base/text/xml_text.h"
#include "chaos/evidence/programme/programme.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr Day kMostTicks = 13;

struct Symbol {
  const char *name, *style, *path;
  int y;
};
// The first three are in the order of judge::VerdictKind.
constexpr std::array<Symbol, 4> kSymbols{{
    {"pass", "pass", "M-5 0a5 5 0 1 0 10 0a5 5 0 1 0-10 0", 8},
    {"fail", "fail", "M0-6L6 5H-6z", 32},
    {"inconclusive or no verdict", "doubt", "M0-5L5 0L0 5L-5 0z", 20},
    {"passed, but does not count", "doubt", "M-4-4h8v8h-8z", 20},
}};

std::string drawn(const Symbol& symbol, const std::string& x, int y, const std::string& title) {
  return formatted(R"(<svg x="%s" y="%d"><path class="%s" d="%s"><title>%s</title></path></svg>)",
                   x.c_str(), y, symbol.style, symbol.path, xml_text(title).c_str());
}

class YearChart {
 public:
  explicit YearChart(const Programme& programme) : p_(programme) {}

  std::string make() {
    std::string labels;
    for (const auto& [day, label] : ticks()) {
      grid_ += rule(day, "grid");
      if (percent(day) < 95)
        labels += "<text dx=\"3\" y=\"13\" x=\"" + x(day) + "\">" + label + "</text>";
    }
    lane("", 18, labels);
    if (p_.as_of >= p_.from && p_.as_of < p_.to) grid_ += rule(p_.as_of + 1, "now");
    for (const ServiceSummary& service : p_.services) {
      add_tests(service.name);
      for (const FindingRow& finding : p_.findings)
        if (finding.entry.service == service.name) add_bar(finding);
    }
    add_missing_runs();
    std::string legend;
    for (const Symbol& symbol : kSymbols)
      legend += R"(<svg width="16" height="12">)" + drawn(symbol, "7", 7, symbol.name) + "</svg> " +
                symbol.name + " &emsp;";
    return "<div class=\"wide\"><table class=\"timeline\">\n<caption>" + legend +
           "<br>A bar lasts from a finding to its retest, and a tick marks its deadline. A dashed "
           "line marks the day of this report.</caption>\n" +
           lanes_ + "</table></div>\n";
  }

 private:
  [[nodiscard]] double percent(Day day, double part = 0) const {
    const double share =
        (static_cast<double>(day - p_.from) + part) / static_cast<double>(p_.to + 1 - p_.from);
    return 100 * std::clamp(share, 0.0, 1.0);
  }
  [[nodiscard]] std::string x(Day day, double part = 0) const {
    return formatted("%.2f%%", percent(day, part));
  }
  [[nodiscard]] std::string rule(Day day, const char* style) const {
    return formatted(R"(<line class="%s" x1="%s" x2="%s" y2="100%%"/>)", style, x(day).c_str(),
                     x(day).c_str());
  }
  [[nodiscard]] std::string mark(std::size_t kind, Day day, const std::string& title) const {
    return drawn(kSymbols.at(kind), x(day, 0.5), kSymbols.at(kind).y, title);
  }

  // Days in a short period, and else the first days of months.
  [[nodiscard]] std::vector<std::pair<Day, std::string>> ticks() const {
    namespace chrono = std::chrono;
    std::vector<std::pair<Day, std::string>> out;
    const Day length = p_.to - p_.from;
    if (length < 62) {
      for (Day day = p_.from; day <= p_.to; day += length / kMostTicks + 1)
        out.emplace_back(day, day_text(day).substr(5));
      return out;
    }
    const chrono::year_month_day first{chrono::sys_days(chrono::days(p_.from))};
    const chrono::months step(length / 30 / kMostTicks + 1);
    for (auto month = first.year() / first.month();; month += step) {
      const Day day = chrono::sys_days(month / 1).time_since_epoch().count();
      if (day > p_.to) return out;
      if (day >= p_.from) out.emplace_back(day, day_text(day).substr(0, 7));
    }
  }

  void lane(const std::string& name, int height, const std::string& content) {
    lanes_ += "<tr><th scope=\"row\">" + xml_text(name) +
              formatted(R"(</th><td><svg width="100%%" height="%d">)", height) + grid_ + content +
              "</svg></td></tr>\n";
  }

  void add_tests(const std::string& service) {
    std::string marks;
    for (const TestRow& test : p_.tests) {
      if (test.entry.service != service) continue;
      const bool void_pass = !test.counts && test.verdict == judge::VerdictKind::Pass;
      const std::size_t kind = void_pass ? 3 : static_cast<std::size_t>(test.verdict);
      marks += mark(kind, test.day,
                    day_text(test.day) + " " + test.entry.bundle + ": " + kSymbols.at(kind).name);
    }
    lane(service, 40, marks);
  }

  void add_bar(const FindingRow& finding) {
    const bool closed = finding.state == FindingState::Retested;
    Day from = p_.from, to = p_.as_of;
    for (const TestRow& test : p_.tests) {
      if (test.entry.bundle == finding.entry.found_in) from = test.day;
      if (closed && test.entry.bundle == finding.entry.retested_in) to = test.day;
    }
    const Day due = finding.entry.deadline;
    lane(finding.entry.id + ": " + finding.state_text(), 22,
         formatted(R"(<rect class="%s" x="%s" y="8" width="%.2f%%" height="6"/>)",
                   closed ? "closed" : "fail", x(from).c_str(),
                   percent(std::max(from, to) + 1) - percent(from)) +
             (due >= p_.from && due <= p_.to ? rule(due + 1, "due") : ""));
  }

  void add_missing_runs() {
    std::string marks;
    for (const LoggedRun& run : p_.logged_runs) {
      const std::size_t kind = run.verdict == "fail" ? 1 : run.verdict == "pass" ? 3 : 2;
      if (run.bundle.empty())
        marks += mark(kind, day_of(run.at), run.label() + ": " + run.outcome());
    }
    if (!marks.empty()) lane("Runs without a bundle", 40, marks);
  }

  const Programme& p_;
  std::string grid_, lanes_;
};

}  // namespace

std::string timeline_html(const Programme& programme) {
  return YearChart(programme).make();
}

}  // namespace roulette::chaos::evidence::programme
