// See programme_file.h.
#include "chaos/evidence/programme/programme_file.h"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <set>

#include "chaos/evidence/programme/person_name.h"
#include "chaos/experiment/yaml_input.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr std::size_t kMostEntries = 1000;  // of tests, findings, services
constexpr double kLongestObjectiveS = 30.0 * 86'400;

// Thrown and caught in this file: the first defect ends the reading.
struct Refused {
  Error error;
};

// One object of the file, whose values are taken by name.
class Fields {
 public:
  Fields(const json& object, std::string pointer, const experiment::LineMap& lines,
         const std::string& name)
      : object_(object), pointer_(std::move(pointer)), lines_(lines), name_(name) {
    if (!object.is_object()) refuse("", "write `key: value` lines here");
  }

  [[noreturn]] void refuse(const std::string& key, const std::string& what) const {
    std::string at = key.empty() ? pointer_ : pointer_ + "/" + key;
    while (!lines_.contains(at) && !at.empty()) at.resize(at.rfind('/'));
    const auto line = lines_.find(at);
    throw Refused{experiment::error_at(name_, line == lines_.end() ? 1 : line->second, what)};
  }

  void only(std::initializer_list<const char*> known) const {
    const std::string list = joined(known, ", ");
    for (const auto& [key, value] : object_.items()) {
      if (std::find(known.begin(), known.end(), key) == known.end())
        refuse(key, "unknown key '" + key + "': " + list + " are allowed here");
    }
  }

  [[nodiscard]] bool has(const char* key) const { return object_.contains(key); }
  [[nodiscard]] const json& at(const char* key, const char* example) const {
    if (!has(key))
      refuse("", std::string(key) + " is missing: write `" + key + ": " + example + "`");
    return object_.at(key);
  }
  [[nodiscard]] std::string text(const char* key, const char* example) const {
    const json& value = at(key, example);
    if (!value.is_string() || is_blank_name(value.get<std::string>()))
      refuse(key, std::string(key) + " must be a string, such as " + example);
    return value.get<std::string>();
  }
  // One text, or a list of them.
  [[nodiscard]] std::vector<std::string> texts(const char* key, const char* example) const {
    const json& value = at(key, example);
    if (value.is_string()) return {text(key, example)};
    std::vector<std::string> out;
    for (const json& one : value.is_array() ? value : json::array({nullptr})) {
      if (!one.is_string() || is_blank_name(one.get<std::string>()))
        refuse(key,
               std::string(key) + " must be a string or a list of strings, such as " + example);
      out.push_back(one.get<std::string>());
    }
    if (out.empty()) refuse(key, std::string(key) + " is empty: write " + example);
    return out;
  }
  [[nodiscard]] double number(const char* key, const char* example, double most) const {
    const json& value = at(key, example);
    if (!value.is_number() || value.get<double>() <= 0 || value.get<double>() > most)
      refuse(key, std::string(key) + " must be a number above 0 and up to " +
                      std::to_string(static_cast<std::int64_t>(most)) + ", such as " + example);
    return value.get<double>();
  }
  [[nodiscard]] Day day(const char* key) const {
    const auto day = read_day(text(key, "2026-03-31"));
    if (!day) refuse(key, std::string(key) + " must be a valid date, such as 2026-03-31");
    return *day;
  }
  // The objects of a list; a list that is not there is empty.
  [[nodiscard]] std::vector<Fields> list(const char* key) const {
    std::vector<Fields> out;
    if (!has(key)) return out;
    const json& all = object_.at(key);
    if (!all.is_array() || all.size() > kMostEntries)
      refuse(key, std::string(key) + " must be a list of up to " + std::to_string(kMostEntries) +
                      " entries, each after a dash");
    for (std::size_t i = 0; i < all.size(); ++i)
      out.emplace_back(all[i], pointer_ + "/" + key + "/" + std::to_string(i), lines_, name_);
    return out;
  }
  [[nodiscard]] Fields object(const std::string& key) const {
    return {object_.at(key), pointer_ + "/" + key, lines_, name_};
  }
  [[nodiscard]] std::vector<std::string> keys() const {
    std::vector<std::string> out;
    for (const auto& [key, value] : object_.items()) out.push_back(key);
    return out;
  }

 private:
  const json& object_;
  std::string pointer_;
  const experiment::LineMap& lines_;
  const std::string& name_;
};

void read_services(const Fields& root, ProgrammeFile& out) {
  if (!root.has("services"))
    root.refuse("", "services is missing: name each service that the programme covers");
  const Fields services = root.object("services");
  for (const std::string& name : services.keys()) {
    if (name.find('/') != std::string::npos || name.find('~') != std::string::npos)
      services.refuse("", "'" + name + "': a service's name must not contain / or ~");
    const Fields fields = services.object(name);
    fields.only({"operated_by", "recovery_objective_s", "test_every_days"});
    ServiceEntry& service = out.services[name];
    service.operated_by = fields.texts("operated_by", "Ana Example");
    service.recovery_objective_s = fields.number("recovery_objective_s", "60", kLongestObjectiveS);
    if (fields.has("test_every_days"))
      service.test_every_days = static_cast<Day>(fields.number("test_every_days", "100", 3660));
  }
  if (out.services.empty()) root.refuse("services", "services is empty");
}

std::string service_of(const Fields& fields, const ProgrammeFile& file) {
  const std::string name = fields.text("service", "payouts");
  if (!file.services.contains(name))
    fields.refuse("service", "no service '" + name + "' is listed under services");
  return name;
}

void read_tests(const Fields& root, ProgrammeFile& out) {
  std::set<std::string> bundles;
  for (const Fields& fields : root.list("tests")) {
    fields.only({"bundle", "service", "tested_by", "reason"});
    TestEntry test;
    test.bundle = fields.text("bundle", "march.tar");
    if (test.bundle.find('/') != std::string::npos)
      fields.refuse("bundle", "bundles must be in this file's folder: write only the file name");
    if (!bundles.insert(test.bundle).second)
      fields.refuse("bundle", test.bundle + " is listed twice");
    test.service = service_of(fields, out);
    if (fields.has("tested_by")) test.tested_by = fields.texts("tested_by", "Ben Example");
    test.reason = fields.text("reason", "quarterly test");
    out.tests.push_back(std::move(test));
  }
}

std::string test_of(const Fields& fields, const char* key, const std::string& service,
                    const ProgrammeFile& file) {
  const std::string name = fields.text(key, "march.tar");
  const auto found = std::find_if(file.tests.begin(), file.tests.end(),
                                  [&](const TestEntry& test) { return test.bundle == name; });
  if (found == file.tests.end())
    fields.refuse(key, "no bundle '" + name + "' is listed under tests");
  if (found->service != service)
    fields.refuse(key, name + " is a test of " + found->service + ", not of " + service);
  return name;
}

void read_findings(const Fields& root, ProgrammeFile& out) {
  std::set<std::string> ids;
  for (const Fields& fields : root.list("findings")) {
    fields.only({"id", "service", "found_in", "what", "owner", "deadline", "retested_in", "fix"});
    FindingEntry finding;
    finding.id = fields.text("id", "F-1");
    if (!ids.insert(finding.id).second) fields.refuse("id", finding.id + " is listed twice");
    finding.service = service_of(fields, out);
    finding.found_in = test_of(fields, "found_in", finding.service, out);
    finding.what = fields.text("what", "a payment was made twice");
    finding.owner = fields.text("owner", "Ana Example");
    finding.deadline = fields.day("deadline");
    if (fields.has("fix")) finding.fix = fields.text("fix", "added a unique index on the order id");
    if (fields.has("retested_in"))
      finding.retested_in = test_of(fields, "retested_in", finding.service, out);
    if (finding.retested_in == finding.found_in)
      fields.refuse("retested_in", "the run that found it cannot be its retest: name a later one");
    out.findings.push_back(std::move(finding));
  }
}

bool is_fingerprint(const std::string& text) {
  constexpr std::string_view kPrefix = "SHA256:";
  return text.starts_with(kPrefix) && text.size() == kPrefix.size() + 64 &&
         text.find_first_not_of("0123456789abcdef", kPrefix.size()) == std::string::npos;
}

void read_governance(const Fields& root, ProgrammeFile& out) {
  for (const Fields& fields : root.list("governance")) {
    fields.only({"folder", "fingerprint", "explained"});
    GovernanceEntry log{
        fields.text("folder", "rules"), fields.text("fingerprint", "SHA256:..."), {}};
    if (!is_fingerprint(log.fingerprint))
      fields.refuse("fingerprint",
                    "not a valid fingerprint: write it as `roulette govern status` prints it");
    for (const Fields& one : fields.list("explained")) {
      one.only({"entry", "reason"});
      const json& entry = one.at("entry", "12");
      if (!entry.is_number_integer() || entry < 1)
        one.refuse("entry", "entry must be the number of an entry of the audit log, such as 12");
      const std::string reason = one.text("reason", "the test machine lost power");
      if (!log.explained.emplace(entry.get<std::uint64_t>(), reason).second)
        one.refuse("entry", "entry " + entry.dump() + " is listed twice");
    }
    out.governance.push_back(std::move(log));
  }
}

void read_signing_names(const Fields& root, ProgrammeFile& out) {
  for (const Fields& fields : root.list("people")) {
    fields.only({"name", "signs_as"});
    for (const std::string& signer : fields.texts("signs_as", "ben")) {
      if (!is_fingerprint(signer) &&
          !consists_of(signer, "abcdefghijklmnopqrstuvwxyz0123456789-_."))
        fields.refuse("signs_as", "'" + signer +
                                      "' is neither a name of an audit log (lower case, without "
                                      "spaces) nor a key's fingerprint");
      if (!out.people.emplace(signer, fields.text("name", "Ben Example")).second)
        fields.refuse("signs_as", signer + " is listed twice");
    }
  }
}

ProgrammeFile read_root(const Fields& root) {
  root.only({"format", "version", "title", "from", "to", "trust", "governance", "tsa", "people",
             "services", "tests", "findings"});
  if (root.text("format", "roulette-programme") != "roulette-programme")
    root.refuse("format", "not format 'roulette-programme'");
  if (root.at("version", "1") != json(1)) root.refuse("version", "this roulette reads version 1");
  ProgrammeFile out;
  out.title = root.text("title", "Resilience tests of 2026");
  out.from = root.day("from");
  out.to = root.day("to");
  if (out.to < out.from) root.refuse("to", "`to` is before `from`");
  if (root.has("trust")) out.trust = root.texts("trust", "SHA256:... (`roulette key show`)");
  for (const std::string& signer : out.trust) {
    if (!is_fingerprint(signer))
      root.refuse("trust", "'" + signer +
                               "' is not a valid fingerprint: write SHA256: and 64 hex digits, as "
                               "`roulette key show` prints it");
  }
  read_governance(root, out);
  if (root.has("tsa")) out.tsa = root.text("tsa", "tsa.pem");
  read_signing_names(root, out);
  read_services(root, out);
  read_tests(root, out);
  read_findings(root, out);
  return out;
}

}  // namespace

std::optional<Day> read_day(const std::string& text) {
  if (text.size() != 10 || text[4] != '-' || text[7] != '-') return std::nullopt;
  const auto year = read_whole_number<int>(text.substr(0, 4), 1970, 9999);
  const auto month = read_whole_number<unsigned>(text.substr(5, 2), 1, 12);
  const auto day = read_whole_number<unsigned>(text.substr(8, 2), 1, 31);
  if (!year || !month || !day) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(*year), std::chrono::month(*month),
                                         std::chrono::day(*day)};
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

std::string day_text(Day day) {
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day))};
  return formatted("%04d-%02u-%02u", static_cast<int>(date.year()),
                   static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()));
}

Result<ProgrammeFile> parse_programme(const std::string& text, const std::string& name) {
  const auto document = experiment::parse_yaml_input(text, name);
  if (!document) return document.error();
  try {
    return read_root(Fields(document->tree, "", document->lines, name));
  } catch (const Refused& refused) {
    return refused.error;
  }
}

}  // namespace roulette::chaos::evidence::programme
