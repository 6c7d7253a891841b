// See first_connections.h.
#include "chaos/engine/strategy/first_connections.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <tuple>
#include <utility>

#include "chaos/engine/strategy/one_run.h"
#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "chaos/targets/system/system_subject.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::engine {
namespace {

constexpr std::size_t kTrialOperations = 4;     // at least, and two for each URL
constexpr std::size_t kMostTrialTries = 8;      // beyond those, for a service that declines some
constexpr Duration kTrialLimit = seconds(120);  // beyond the time that the file gives an operation
constexpr Duration kTrialAnswerWait = seconds(15);
constexpr Duration kTrialLook = milliseconds(20);
constexpr Duration kAfterTrial = seconds(2);  // for what follows an operation's effect
constexpr std::size_t kMostTapNameBytes = 40, kTapNumberBytes = 4;

std::string as_host(const std::string& ip) {
  return ip.find(':') == std::string::npos ? ip : "[" + ip + "]";
}

class TrialWatcher final : public RunWatcher {
  void began(const experiment::Experiment& /*experiment*/, const std::string& /*folder*/) override {
  }
  void phase(const std::string& /*name*/, const targets::Victims& /*victims*/) override {}
  void say(const std::string& /*line*/) override {}
  void progress(const LoadProgress& /*facts*/) override {}
};

class TrialScript final : public RunScript {
 public:
  explicit TrialScript(const experiment::Experiment& trial) : trial_(trial) {}

  Result<workload::UnderTest> make(RunFolder& folder) override {
    const Result<MakeUnderTest> found = find_subject(trial_, {}, false);
    Result<workload::UnderTest> made = found ? (*found)(folder) : found.error();
    if (!made) return made;
    subject_ = &dynamic_cast<targets::SystemSubject&>(*made->subject);
    workload_ = made->workload.get();
    return made;
  }

  Status drive(const StartedRun& run) override {
    const std::map<std::string, std::vector<targets::Location>> places = subject_->locations();
    for (const auto& [part, locations] : places) {
      for (const targets::Location& one : locations) {
        if (Status watched = targets::watch_connections(one); !watched) return watched;
      }
    }
    workload_->begin();
    subject_->begin();
    run.folder.phase("undisturbed");
    run.faults.begin(run.folder.loop().now());
    if (Status sent = send_operations(run); !sent) return sent;
    static_cast<void>(run.folder.loop().run_until(run.stopped, kAfterTrial));
    workload_->skip_late_watch();
    return collect(places);
  }

  FirstConnections result;

 private:
  Status await(const StartedRun& run, const std::function<bool()>& done, const char* otherwise) {
    runtime::EventLoop& loop = run.folder.loop();
    const Instant until = loop.now() + workload_->success_limit() + kTrialLimit;
    while (!done()) {
      if (run.stopped()) return Error{ErrorKind::Preflight, "interrupted"};
      if (const auto why = workload_->hopeless(false)) return Error{ErrorKind::Preflight, *why};
      if (loop.now() > until)
        return Error{ErrorKind::Preflight, std::string("without any fault, ") + otherwise};
      static_cast<void>(loop.run_until(run.stopped, kTrialLook));
    }
    return {};
  }

  // The load forgets an operation that ends with its response.
  OperationSeen outcome_of(const StartedRun& run, std::size_t number,
                           std::uint64_t accepted_before) const {
    if (workload_->lifetime() != workload::Lifetime::Immediate) return run.load.seen(number);
    const LoadCounts counts = run.load.counts();
    OperationSeen out;
    out.acknowledged = counts.acknowledged > accepted_before;
    out.rejected = !out.acknowledged && counts.open == 0;
    out.problem =
        counts.last_status == 0 ? "no response" : "HTTP " + std::to_string(counts.last_status);
    return out;
  }

  Status send_operations(const StartedRun& run) {
    const std::size_t endpoints = workload_->client().endpoints().size();
    const std::size_t wanted = std::max(kTrialOperations, 2 * endpoints);
    std::vector<std::string> accepted;
    for (std::size_t sent = 0; accepted.size() < wanted; ++sent) {
      const std::uint64_t accepted_before = run.load.counts().acknowledged;
      const std::size_t number = run.load.request(sent % endpoints);
      // A request that may not be repeated stays open after an error.
      const Instant until = run.folder.loop().now() + kTrialAnswerWait;
      const auto is_over = [&] {
        const OperationSeen so_far = outcome_of(run, number, accepted_before);
        return so_far.acknowledged || so_far.rejected || run.folder.loop().now() >= until;
      };
      if (Status waited = await(run, is_over, "a request got no response"); !waited) return waited;
      const OperationSeen outcome = outcome_of(run, number, accepted_before);
      if (outcome.acknowledged) accepted.push_back(outcome.key);
      if (outcome.acknowledged || sent + 1 < accepted.size() + kMostTrialTries) continue;
      if (!accepted.empty()) break;
      return Error{ErrorKind::Preflight,
                   workload_->hopeless(true).value_or("the service accepted no request: " +
                                                      outcome.problem)};
    }
    const auto has_effect = [this](const std::string& key) {
      return workload_->has_taken_effect(key);
    };
    // The end of the run waits for the others, which may fail by design.
    return await(
        run, [&] { return std::ranges::any_of(accepted, has_effect); },
        "no accepted operation was carried out");
  }

  // What a part sends to a client looks like a request if it began to listen during the watch.
  Status collect(const std::map<std::string, std::vector<targets::Location>>& places) {
    std::map<std::string, std::set<std::uint16_t>> listening;
    std::vector<std::pair<std::string, targets::SeenServer>> servers;
    for (const auto& [part, locations] : places) {
      for (const targets::Location& one : locations) {
        const Result<targets::SeenConnections> found = targets::seen_connections(one);
        if (!found) return found.error();
        for (const std::string& address : one.addresses) listening[address] = found->listening;
        if (!one.addresses.empty() && experiment::is_quorum_member(*trial_.system, part))
          result.members.emplace(part, as_host(one.addresses.front()));
        for (const targets::SeenServer& server : found->servers) {
          if (std::ranges::count(one.addresses, server.address) == 0)
            servers.emplace_back(part, server);
        }
      }
    }
    for (const auto& [part, server] : servers) {
      const auto known = listening.find(server.address);
      if (!server.used || !targets::is_routed_address(server.address) ||
          (known != listening.end() && !known->second.contains(server.port)))
        continue;
      result.seen.push_back({part, as_host(server.address) + ":" + std::to_string(server.port)});
    }
    return {};
  }

  const experiment::Experiment& trial_;
  targets::SystemSubject* subject_ = nullptr;
  workload::Workload* workload_ = nullptr;
};

std::string unused_tap_name(const std::string& wanted, std::set<std::string>& taken) {
  std::string name = wanted.substr(0, kMostTapNameBytes);
  for (int number = 2; !taken.insert(name).second; ++number)
    name = wanted.substr(0, kMostTapNameBytes - kTapNumberBytes) + "-" + std::to_string(number);
  return name;
}

}  // namespace

Result<FirstConnections> first_connections(const experiment::Experiment& trial) {
  RunSettings settings;
  settings.runs_dir = (runtime::temporary_folder() / "roulette-first-operations-XXXXXX").string();
  if (::mkdtemp(settings.runs_dir.data()) == nullptr)
    return Error{ErrorKind::Preflight, "cannot create " + settings.runs_dir + ": set TMPDIR"};
  std::cerr << "sending a few operations to see which parts talk to which" << std::endl;
  set_environment();
  TrialScript script(trial);
  TrialWatcher watcher;
  settings.script = &script;
  Run run(trial, settings, watcher);
  const Result<RunEnd> end = run.execute();
  if (!end) return end.error();
  if (run.signalled()) return Error{ErrorKind::Preflight, "interrupted"};
  if (end->verdict.verdict == judge::VerdictKind::Fail)
    return Error{ErrorKind::Preflight,
                 "the system fails without any fault: " + end->verdict.summary +
                     " (records: " + end->run_dir + ")"};
  std::error_code ignored;
  std::filesystem::remove_all(settings.runs_dir, ignored);
  return std::move(script.result);
}

std::vector<FoundTap> taps_for(const std::vector<PartConnection>& seen, const json& parts,
                               experiment::Stack& stack, std::ostream& notes,
                               const MemberHosts& members) {
  // By client, port and server.
  std::map<std::tuple<std::string, std::string, std::string>, experiment::StackServer> servers;
  std::set<std::string> outside, taken;
  for (const auto& [client, address] : seen) {
    if (!parts.contains(client)) continue;
    if (const std::optional<experiment::StackServer> server = stack.server_at(address))
      servers[{client, address.substr(address.rfind(':')), server->name}] = *server;
    else
      outside.insert(client + " also talks to " + address);
  }
  for (const auto& [key, server] : std::map(servers)) {
    const auto& [client, port, name] = key;
    if (!members.contains(name)) continue;
    for (const auto& [member, host] : members) {
      if (const auto other = stack.server_at(host + port))
        servers.emplace(std::tuple(client, port, other->name), *other);
    }
  }
  for (const auto& [key, server] : std::map(servers)) {
    const auto& [client, port, name] = key;
    if (!members.contains(client)) continue;
    for (const auto& [member, host] : members)
      servers.emplace(std::tuple(member, port, name), server);
  }
  for (const auto& [name, part] : parts.items()) taken.insert(name);
  std::vector<FoundTap> out;
  for (const auto& [key, server] : servers) {
    const auto& [client, port, name] = key;
    if (client == name && members.contains(name)) continue;
    out.push_back({unused_tap_name(client + "-" + name, taken), client, server});
    notes << "found: " << client << " talks to " << server.to << ", tap " << out.back().name
          << "\n";
  }
  for (const std::string& line : outside)
    notes << "warning: " << line << ", which is no part and gets no tap\n";
  return out;
}

}  // namespace roulette::chaos::engine
