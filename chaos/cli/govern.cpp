// `roulette govern`: people, plans, approvals and the log that has them.
#include <ctime>
#include <filesystem>
#include <iostream>
#include <set>

#include "chaos/base/attestation/key_file.h"
#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/cli/command.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/engine/strategy/planned.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/exploration_plan.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/log_stamps.h"
#include "chaos/evidence/govern/people_change.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/evidence/govern/requirement.h"
#include "chaos/evidence/govern/time_authority.h"
#include "chaos/experiment/experiment_input.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct GovernOptions {
  std::string folder, key;
  std::vector<std::string> people, remove;
  std::uint32_t approvals = 2;
  std::optional<std::uint32_t> new_approvals;
  bool clusters_too = false, search = false, explore = false;
  std::optional<std::uint32_t> minutes;
  std::uint64_t plan = 0;  // or a proposal
  std::string from, until, act, file, reason, url;
  engine::RunOptions run;  // what is planned
};

constexpr std::size_t kMostNotedBytes = std::size_t{64} << 20;
constexpr std::size_t kMostKeyBytes = 4096;
constexpr std::int64_t kUsualWindowS = 24 * 3600;
constexpr char kTime[] = "%Y-%m-%dT%H:%M:%SZ";

std::string time_text(std::int64_t at) {
  const std::time_t seconds = at;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char text[32];
  std::strftime(text, sizeof text, kTime, &parts);
  return text;
}

Result<std::int64_t> read_time(const std::string& flag, const std::string& text,
                               std::int64_t otherwise) {
  if (text.empty()) return otherwise;
  std::tm parts{};
  const char* end = ::strptime(text.c_str(), kTime, &parts);
  const std::int64_t at = end == nullptr || *end != '\0' ? -1 : ::timegm(&parts);
  // What does not exist (February 30) reads as another day.
  if (at < 0 || time_text(at) != text)
    return Error{ErrorKind::Usage, flag + " " + text + ": not a valid UTC time; write it like " +
                                       time_text(otherwise)};
  return at;
}

Result<evidence::govern::Actor> actor_of(const GovernOptions& options) {
  const auto folder = evidence::govern::folder_to_manage(options.folder);
  if (!folder) return folder.error();
  return evidence::govern::actor_in(*folder, options.key);
}

// "ada:operator:KEY", the key as 64 digits or a file.
Result<evidence::govern::Person> person_of(const std::string& text) {
  const auto invalid = [&text](const std::string& why) {
    return Error{ErrorKind::Usage, "--person " + text + ": " + why};
  };
  const std::size_t name = text.find(':'), role = text.find(':', name + 1);
  if (name == std::string::npos || role == std::string::npos)
    return invalid("write NAME:ROLE:KEY, where KEY is 64 hex digits or a PEM file");
  evidence::govern::Person person;
  person.name = text.substr(0, name);
  const std::string word = text.substr(name + 1, role - name - 1), key = text.substr(role + 1);
  const auto known = evidence::govern::role_of(word);
  if (!known) return invalid("the role must be viewer, operator, approver or auditor");
  person.role = *known;
  if (const auto digits = array_from_hex<32>(key)) {
    person.key = *digits;
    return person;
  }
  const auto file = runtime::read_whole_file(key, kMostKeyBytes);
  if (!file) return invalid(file.error().message);
  const auto pem = public_key_of_file(*file);
  if (!pem) return invalid(key + ": " + pem.error().message);
  if (pem->has_value()) {
    person.key = **pem;
    return person;
  }
  const auto own = read_operator_key(key);
  if (!own) return invalid(own.error().message);
  person.key = own->public_key();
  return person;
}

void print_plan(std::uint64_t number, const json& plan) {
  std::cout << "plan " << number << ": "
            << visible_line(unmasked(evidence::govern::plan_sentence(plan)))
            << "\n  experiment SHA-256 " << plan.at("experiment").get<std::string>() << "\n";
}

std::string words_of(const evidence::govern::AuditEntry& entry) {
  std::string out = std::to_string(entry.number) + "  " + time_text(entry.at) + "  " + entry.who +
                    "  " + entry.act;
  if (entry.act == evidence::govern::acts::kCreated) return out;
  for (const auto& [key, value] : entry.facts.items())
    if (!value.is_structured() && !(value.is_string() && value.get<std::string>().empty()))
      out += "  " + key + "=" + (value.is_string() ? value.get<std::string>() : value.dump());
  return visible_line(out);
}

void print_people(const evidence::govern::People& people, const std::set<std::string>& changed) {
  for (const std::string& name : changed)
    if (people.by_name(name) == nullptr) std::cout << name << ": removed\n";
  for (const evidence::govern::Person& person : people.all)
    std::cout << person.name << ": " << evidence::govern::role_word(person.role) << ", "
              << to_hex(person.key) << (changed.contains(person.name) ? ", changed" : "") << "\n";
  std::cout << "approvals needed: " << people.approvals_needed << "\n";
}

// Who is there now, with what the flags change.
Result<evidence::govern::People> changed(evidence::govern::People people,
                                         const GovernOptions& options) {
  for (const std::string& name : options.remove)
    if (std::erase_if(people.all,
                      [&](const evidence::govern::Person& one) { return one.name == name; }) == 0)
      return Error{ErrorKind::Usage, "--remove " + name + ": nobody has this name"};
  for (const std::string& text : options.people) {
    auto person = person_of(text);
    if (!person) return person.error();
    std::erase_if(people.all,
                  [&](const evidence::govern::Person& one) { return one.name == person->name; });
    people.all.push_back(std::move(person).value());
  }
  if (options.new_approvals) people.approvals_needed = *options.new_approvals;
  return people;
}

int print_proposal(const evidence::govern::GovernanceState& state, std::uint64_t number) {
  const auto proposal = state.proposals().find(number);
  if (proposal == state.proposals().end()) {
    std::cout << "in force\n";
    return kExitPass;
  }
  std::cout << "proposal " << number << ": "
            << evidence::govern::change_lacks(state.people(), proposal->second.people,
                                              proposal->second.signers)
            << "\n  sign it: roulette govern agree " << number << "\n";
  return kExitPass;
}

Result<int> govern_init_command(const GovernOptions& options) {
  evidence::govern::People people;
  people.approvals_needed = options.approvals;
  people.clusters_too = options.clusters_too;
  for (const std::string& text : options.people) {
    auto person = person_of(text);
    if (!person) return person.error();
    people.all.push_back(std::move(person).value());
  }
  const auto sound = evidence::govern::read_people(evidence::govern::people_json(people));
  if (!sound) return sound.error();
  if (const Status made = runtime::create_folder_durably(options.folder); !made)
    return Error{ErrorKind::Preflight, made.error().message};
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const std::string text = evidence::govern::people_json(people).dump(2) + "\n";
  const std::pair<const char*, std::string> files[] = {{"lock", ""}, {"people.json", text}};
  if (const Status created = evidence::govern::create_log(*actor, people); !created)
    return created.error();
  for (const auto& [name, content] : files) {
    const Status written =
        runtime::write_file_durably(actor->folder / name, as_bytes(content), 0660);
    if (!written) return Error{ErrorKind::Preflight, written.error().message};
  }
  std::cout << evidence::govern::read_log(*evidence::govern::log_text(actor->folder)).fingerprint()
            << "\n";
  std::cerr << "created. Give this fingerprint to auditors, for `roulette verify BUNDLE "
               "--governance`. To apply the rules, set "
            << evidence::govern::kGovernVariable << "=" << fs::absolute(actor->folder).string()
            << "; to enforce them for all users, name the folder in "
            << evidence::govern::kMachineDirectory << "/" << evidence::govern::kMachineFile << "\n";
  return kExitPass;
}

Result<int> govern_status_command(const GovernOptions& options) {
  const auto folder = evidence::govern::folder_to_manage(options.folder);
  if (!folder) return folder.error();
  const auto text = evidence::govern::log_text(*folder);
  if (!text) return text.error();
  const evidence::govern::Reading log = evidence::govern::read_log(*text);
  if (!log.findings.empty())
    return Error{ErrorKind::Preflight, (fs::path(*folder) / log.findings.front()).string()};
  std::cout << log.fingerprint() << ", entries: " << log.entries.size() << "\n";
  for (const evidence::govern::Person& person : log.state.people().all)
    std::cout << person.name << ": " << evidence::govern::role_word(person.role) << "\n";
  std::cout << "approvals needed: " << log.state.people().approvals_needed << ", for runs on "
            << (log.state.people().clusters_too ? "systems and clusters" : "systems") << "\n";
  std::cout << "lever: "
            << evidence::govern::describe_lever(*folder, log.state).value_or("released") << "\n";
  for (const auto& [number, proposal] : log.state.proposals()) print_proposal(log.state, number);
  const std::int64_t now = std::time(nullptr);
  for (const auto& [number, plan] : log.state.plans()) {
    if (log.state.is_used_up(number) || plan.facts.at("until") <= now) continue;
    print_plan(number, plan.facts);
    std::cout << "  approvals: " << plan.approvers.size() << " of "
              << log.state.people().approvals_needed << "\n";
    if (plan.facts.contains(evidence::govern::kExplore))
      std::cout << "  time left: " << log.state.remaining_s(number) << " s\n";
  }
  return kExitPass;
}

// Whether the entry's clock agrees with it.
bool print_stamp(const evidence::govern::AuditEntry& entry,
                 const evidence::govern::LogStamp& stamp) {
  std::cout << "entry " << entry.number << " was time-stamped at " << time_text(stamp.at) << "\n";
  const std::string defect = evidence::govern::clock_defect(entry, stamp);
  if (!defect.empty()) std::cerr << "finding: " << defect << "\n";
  return defect.empty();
}

Result<int> govern_log_command(const GovernOptions& options) {
  const auto folder = evidence::govern::folder_to_manage(options.folder);
  if (!folder) return folder.error();
  const auto text = evidence::govern::log_text(*folder);
  if (!text) return text.error();
  const evidence::govern::Reading log = evidence::govern::read_log(*text);
  for (const evidence::govern::AuditEntry& entry : log.entries)
    std::cout << words_of(entry) << "\n";
  for (const std::string& finding : log.findings) std::cerr << "NOT AUTHENTIC  " << finding << "\n";
  if (!log.findings.empty()) return kExitFail;
  const auto authority = evidence::govern::read_time_authority(*folder);
  if (!authority) return authority.error();
  const evidence::govern::LogStamps stamps = evidence::govern::read_log_stamps(
      *folder, log, authority->value_or(evidence::govern::TimeAuthority()).certificates);
  bool good = stamps.findings.empty();
  for (const evidence::govern::LogStamp& stamp : stamps.valid)
    good = print_stamp(log.entries.at(stamp.entry - 1), stamp) && good;
  for (const std::string& finding : stamps.findings)
    std::cerr << "NOT AUTHENTIC  " << visible_line(finding) << "\n";
  return good ? kExitPass : kExitFail;
}

Result<int> govern_authority_command(const GovernOptions& options) {
  if (const Status valid = evidence::govern::check_authority_url(options.url); !valid)
    return valid.error();
  const auto certificates = read_authority_certificates(options.file);
  if (!certificates) return certificates.error();
  const auto folder = evidence::govern::folder_to_manage(options.folder);
  if (!folder) return folder.error();
  const auto text = evidence::govern::log_text(*folder);
  if (!text) return text.error();
  const evidence::govern::TimeAuthority authority{options.url, *certificates};
  const auto trial = evidence::govern::request_stamp(authority, crypto::sha256(as_bytes(*text)));
  if (!trial)
    return Error{ErrorKind::Preflight,
                 trial.error().message + ". Nothing was changed: check the URL and --tsa"};
  if (const Status kept = evidence::govern::write_time_authority(*folder, authority); !kept)
    return kept.error();
  std::cout << "runs, checkpoints and bundles are now time-stamped; the authority's time is "
            << time_text(trial->stamp.unix_s) << "\n";
  return kExitPass;
}

Result<int> govern_checkpoint_command(const GovernOptions& options) {
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const auto written = evidence::govern::write_entry(*actor, evidence::govern::acts::kCheckpoint,
                                                     evidence::govern::fixed_facts(json::object()));
  if (!written) return written.error();
  std::cout << words_of(written->entry) << "\n";
  const auto stamped = evidence::govern::stamp_entry(actor->folder, written->entry);
  if (!stamped) return stamped.error();
  const std::optional<evidence::govern::LogStamp>& stamp = *stamped;
  return !stamp || print_stamp(written->entry, *stamp) ? kExitPass : kExitFail;
}

Result<json> facts_to_approve(const fs::path& folder, const GovernOptions& options) {
  engine::RunOptions reading = options.run;
  reading.govern = folder;
  reading.stack_use = experiment::StackUse::Check;
  // A search writes out what each of its steps requires.
  Result<experiment::Experiment> experiment =
      options.search ? experiment::load_experiment_input(options.file)
                     : engine::complete_experiment(options.file, reading);
  if (!experiment) return experiment.error();
  if (options.run.seed) experiment->seed = *options.run.seed;
  if (!options.minutes)
    return engine::planned(folder, *experiment,
                           options.search ? engine::PlanKind::Search : engine::PlanKind::Run);
  experiment->workload.duration_s = *options.minutes * 60;
  return engine::planned(folder, *experiment, engine::PlanKind::Exploration);
}

Result<int> govern_plan_command(const GovernOptions& options) {
  if (options.explore && !options.minutes)
    return Error{ErrorKind::Usage,
                 "--explore needs --minutes N: the time that all its runs may take together"};
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const std::int64_t now = std::time(nullptr);
  const auto from = read_time("--from", options.from, now);
  if (!from) return from.error();
  const auto until = read_time("--until", options.until, *from + kUsualWindowS);
  if (!until) return until.error();
  Result<json> drawn = facts_to_approve(actor->folder, options);
  if (!drawn) return drawn.error();
  json facts = std::move(drawn).value();
  facts["from"] = *from;
  facts["until"] = *until;
  const auto entry = evidence::govern::write_entry(*actor, evidence::govern::acts::kPlanned,
                                                   evidence::govern::fixed_facts(facts));
  if (!entry) return entry.error();
  print_plan(entry->entry.number, facts);
  std::cout << "  approve it: roulette govern approve " << entry->entry.number << "\n";
  return kExitPass;
}

Result<int> govern_approve_command(const GovernOptions& options) {
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const auto entry = evidence::govern::write_entry(
      *actor, evidence::govern::acts::kApproved,
      [&](const evidence::govern::GovernanceState& state) -> Result<json> {
        const auto plan = state.plans().find(options.plan);
        if (plan == state.plans().end())
          return Error{ErrorKind::Refused, "there is no plan " + std::to_string(options.plan)};
        const auto schedule = engine::checked_plan(actor->folder, plan->second.facts);
        if (!schedule) return schedule.error();
        print_plan(options.plan, plan->second.facts);
        std::cout << *schedule;
        return json{{"plan", options.plan}, {"plan_hash", to_hex(plan->second.hash)}};
      });
  if (!entry) return entry.error();
  const std::size_t have = entry->state.plans().at(options.plan).approvers.size();
  std::cout << "approved by " << entry->entry.who << ": " << have << " of "
            << entry->state.people().approvals_needed << "\n";
  return kExitPass;
}

Result<int> govern_change_command(const GovernOptions& options) {
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const auto entry = evidence::govern::write_entry(
      *actor, evidence::govern::acts::kPeopleProposed,
      [&](const evidence::govern::GovernanceState& state) -> Result<json> {
        const auto people = changed(state.people(), options);
        if (!people) return people.error();
        return json{{"people", evidence::govern::people_json(*people)}, {"reason", options.reason}};
      });
  return entry ? Result<int>(print_proposal(entry->state, entry->entry.number)) : entry.error();
}

Result<int> govern_agree_command(const GovernOptions& options) {
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const auto entry = evidence::govern::write_entry(
      *actor, evidence::govern::acts::kPeopleAgreed,
      [&](const evidence::govern::GovernanceState& state) -> Result<json> {
        const auto proposal = state.proposals().find(options.plan);
        if (proposal == state.proposals().end())
          return Error{ErrorKind::Refused,
                       "there is no open proposal " + std::to_string(options.plan)};
        print_people(proposal->second.people,
                     evidence::govern::changed_people(state.people(), proposal->second.people));
        return json{{"proposal", options.plan}, {"proposal_hash", to_hex(proposal->second.hash)}};
      });
  return entry ? Result<int>(print_proposal(entry->state, options.plan)) : entry.error();
}

Result<int> govern_note_command(const GovernOptions& options) {
  const auto actor = actor_of(options);
  if (!actor) return actor.error();
  const auto file = runtime::read_whole_file(options.file, kMostNotedBytes);
  if (!file) return Error{ErrorKind::Usage, file.error().message};
  const json facts{{"file", fs::path(options.file).filename().string()},
                   {"sha256", to_hex(crypto::sha256(*file))},
                   {"reason", options.reason}};
  const auto entry =
      evidence::govern::write_entry(*actor, options.act, evidence::govern::fixed_facts(facts));
  if (!entry) return entry.error();
  std::cout << words_of(entry->entry) << "\n";
  return kExitPass;
}

const Registration kGovernCommand(Task::Govern, "govern", [](Command& c) {
  c.summary = "Manage who may run experiments: roles, approvals and the audit log";
  c.example = "roulette govern status --govern governance";
});

const Registration kGovernInitCommand(Task::Govern, "govern init", [](Command& c) {
  c.summary = "Create a governance folder";
  c.example =
      "roulette govern init governance --person ada:operator:ada.pem --person bo:approver:bo.pem "
      "--approvals 1";
  auto& o = c.runs(govern_init_command);
  c.text("FOLDER", o.folder, "Governance folder; created if it is missing").required();
  c.text("--person NAME:ROLE:KEY", o.people,
         "Add a viewer, operator, approver or auditor; KEY is 64 hex digits or a PEM file")
      .required()
      .one_value_each();
  c.number("--approvals N", o.approvals, "Require this many different approvers for a run", 1, 100);
  c.toggle("--clusters-too", o.clusters_too, "Require approval for the built-in cluster too");
  add_operator_key(c, o.key);
});

const Registration kGovernStatusCommand(Task::Govern, "govern status", [](Command& c) {
  c.summary = "Show the people, the lever and the open plans";
  c.example = "roulette govern status";
  add_governance_folder(c, c.runs(govern_status_command).folder);
});

const Registration kGovernLogCommand(Task::Govern, "govern log", [](Command& c) {
  c.summary = "Print and verify the audit log";
  c.example = "roulette govern log";
  c.exit_codes = "1: the log was altered, or disagrees with a time stamp.";
  add_governance_folder(c, c.runs(govern_log_command).folder);
});

const Registration kGovernAuthorityCommand(Task::Govern, "govern authority", [](Command& c) {
  c.summary = "Set the RFC 3161 authority that time-stamps runs, checkpoints and bundles";
  c.example = "roulette govern authority https://tsa.example/stamp --tsa tsa.pem";
  auto& o = c.runs(govern_authority_command);
  c.text("URL", o.url, "Address of the time-stamping authority").required();
  c.text("--tsa FILE", o.file, "Accept only time stamps under these certificates").required();
  add_governance_folder(c, o.folder);
});

const Registration kGovernCheckpointCommand(Task::Govern, "govern checkpoint", [](Command& c) {
  c.summary = "Sign and time-stamp the end of the audit log, as an approver or auditor";
  c.example = "roulette govern checkpoint";
  c.exit_codes = "1: this machine's clock disagrees with the time stamp.";
  auto& o = c.runs(govern_checkpoint_command);
  add_actor_flags(c, o.folder, o.key);
});

const Registration kGovernPlanCommand(Task::Govern, "govern plan", [](Command& c) {
  c.summary = "Request approval for one run, a search or an exploration";
  c.details = "Give the same --seed, --duration and --var as you will give to `roulette run`.";
  c.example = "roulette govern plan experiment.yaml --until 2027-01-15T18:00:00Z";
  auto& o = c.runs(govern_plan_command);
  c.text("FILE", o.file, "Experiment file").required();
  c.number("--seed N", o.run.seed, "Draw the schedule from this seed")
      .by_default("seed in the file");
  c.number("--duration SECONDS", o.run.duration_s, "Run the load for this long")
      .by_default("duration_s in the file");
  c.text("--var NAME=VALUE", o.run.variables, "Override a variable of the file's configuration")
      .one_value_each();
  c.toggle("--search", o.search, "Request approval for a whole `roulette escalate` of the file");
  c.toggle("--explore", o.explore, "Request approval for `roulette explore` of the file")
      .excludes({"--search", "--seed", "--duration"});
  c.number("--minutes N", o.minutes, "Allow the exploration this much time, over all its runs", 1,
           evidence::govern::kMostExploredMinutes)
      .needs("--explore");
  c.text("--from TIME", o.from, "Allow the run from this time, in UTC").by_default("now");
  c.text("--until TIME", o.until, "Allow faults until this time").by_default("a day after --from");
  add_actor_flags(c, o.folder, o.key);
});

const Registration kGovernApproveCommand(Task::Govern, "govern approve", [](Command& c) {
  c.summary = "Show a plan and sign it as an approver";
  c.example = "roulette govern approve 4";
  auto& o = c.runs(govern_approve_command);
  c.number("PLAN", o.plan, "Number of the plan").required();
  add_actor_flags(c, o.folder, o.key);
});

const Registration kGovernChangeCommand(Task::Govern, "govern change", [](Command& c) {
  c.summary = "Propose a change of people or roles, for the others to sign";
  c.example = "roulette govern change --remove bo --reason \"left the team\"";
  auto& o = c.runs(govern_change_command);
  c.text("--person NAME:ROLE:KEY", o.people, "Add a person, or change a role or key")
      .one_value_each();
  c.text("--remove NAME", o.remove, "Remove a person").one_value_each();
  c.number("--approvals N", o.new_approvals, "Require this many different approvers for a run")
      .by_default("unchanged");
  c.text("--reason TEXT", o.reason, "Record this reason").free_text();
  add_actor_flags(c, o.folder, o.key);
});

const Registration kGovernAgreeCommand(Task::Govern, "govern agree", [](Command& c) {
  c.summary = "Sign a proposed change of people or roles";
  c.example = "roulette govern agree 7";
  auto& o = c.runs(govern_agree_command);
  c.number("PROPOSAL", o.plan, "Number of the proposal").required();
  add_actor_flags(c, o.folder, o.key);
});

const Registration kGovernNoteCommand(Task::Govern, "govern note", [](Command& c) {
  c.summary = "Record a manual action in the audit log";
  c.example = "roulette govern note tokens-changed tokens.txt";
  auto& o = c.runs(govern_note_command);
  c.text("ACT", o.act, "provisioned or tokens-changed")
      .required()
      .one_of({"provisioned", "tokens-changed"});
  c.text("FILE", o.file, "File that resulted from the action; its SHA-256 is logged").required();
  c.text("--reason TEXT", o.reason, "Record this reason").free_text();
  add_actor_flags(c, o.folder, o.key);
});

}  // namespace
}  // namespace roulette::chaos::cli
