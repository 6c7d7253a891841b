// See discovered_draft.h.
#include "chaos/cli/discover/discovered_draft.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "chaos/base/http/curl_client.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/cli/discover/running_here.h"
#include "chaos/cli/discover/service_guess.h"
#include "chaos/cli/discover/system_draft.h"
#include "chaos/experiment/part_plan.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostUnits = 200;
constexpr std::size_t kMostMembers = 64;  // the URLs of one request
constexpr std::size_t kMaxAnswer = 8 << 20;

// Container id -> name, by the Docker Engine API, which Podman serves too.
Result<std::map<std::string, std::string>> container_names(const std::string& socket) {
  const auto answer = curl_fetch({.url = "http://localhost/containers/json",
                                  .max_response_bytes = kMaxAnswer,
                                  .unix_socket = socket});
  if (!answer) return answer.error().with_context(socket);
  const json found = json::parse(answer->body, nullptr, false);
  if (!found.is_array())
    return Error{ErrorKind::Preflight,
                 socket + " does not list containers: HTTP " + std::to_string(answer->status)};
  std::map<std::string, std::string> out;
  for (const json& one : found) {
    if (!one.is_object()) continue;
    const json names = one.value("Names", json::array());
    const std::string id = one.value("Id", "");
    std::string name = names.empty() || !names[0].is_string() ? id : names[0].get<std::string>();
    if (name.starts_with('/')) name.erase(0, 1);
    if (!id.empty()) out[id] = name;
  }
  return out;
}

// Where an engine may listen, in the order in which its own clients look.
std::vector<std::string> engines(const std::string& engine) {
  if (!engine.empty()) return {engine};
  std::vector<std::string> out{"/var/run/docker.sock", "/run/podman/podman.sock"};
  if (const auto folder = runtime::environment_folder("XDG_RUNTIME_DIR"))
    out.push_back(*folder / "podman/podman.sock");
  return out;
}

// Every line is said: what may not be asked is not the same as nothing there.
std::map<std::string, std::string> containers(const std::string& engine,
                                              std::vector<std::string>& remarks) {
  std::map<std::string, std::string> out;
  for (const std::string& socket : engines(engine)) {
    std::error_code error;
    if (engine.empty() && !fs::exists(socket, error)) continue;
    const auto names = container_names(socket);
    if (names)
      out.insert(names->begin(), names->end());
    else
      remarks.push_back("containers: " + names.error().message);
  }
  return out;
}

// Running services by systemd's own list; nothing where there is no systemd.
std::vector<std::string> units() {
  std::vector<std::string> out;
  std::istringstream lines(
      program_output({"systemctl", "list-units", "--type=service", "--state=running", "--plain",
                      "--no-legend", "--no-pager"},
                     seconds(10), Stderr::Discard)
          .text);
  for (std::string line; out.size() < kMostUnits && std::getline(lines, line);) {
    const std::string name = line.substr(0, line.find(' '));
    if (name.ends_with(".service")) out.push_back(name);
  }
  return out;
}

std::string program_of(const RunningProcess& process) {
  if (!process.executable.empty()) return process.executable;
  if (process.words.empty()) return "a program that this user may not inspect";
  // A process may overwrite its command line with one text, arguments included.
  return process.words.front().substr(0, process.words.front().find_first_of(" :=@"));
}

std::string described(const RunningProcess& process, const std::string& container) {
  std::string out = joined(process.listens, ", ") + (process.listens.empty() ? "" : "  ") +
                    program_of(process) + ", process " + std::to_string(process.pid) + " of user " +
                    std::to_string(process.uid);
  if (!container.empty())
    out += ", container " + container;
  else if (!process.unit.empty())
    out += ", unit " + process.unit;
  return out;
}

// `name` is for a process that has neither a container nor a unit to be named after.
DraftPart part_of(const RunningProcess& process, const std::string& container,
                  const std::string& name) {
  DraftPart out;
  out.notes = {described(process, container)};
  if (!container.empty()) {
    out.name = part_name(container);
    out.lines = {"container: " + yaml_text(container)};
  } else if (!process.unit.empty()) {
    out.name = part_name(process.unit.substr(0, process.unit.rfind('.')));
    out.lines = {"systemd: " + yaml_text(process.unit)};
  } else {
    out.name = part_name(name);
    const SafeCommand command = safe_command(process);
    const std::string start = joined(command.words, ", ", yaml_text);
    out.notes.push_back("not in a systemd unit: make it write a pid file, and name that file here");
    out.lines = {"pid_file: " + yaml_text("/run/" + out.name + ".pid"),
                 "executable: " + yaml_text(program_of(process))};
    if (!command.complete)
      out.lines.emplace_back(
          "# *** may be a secret. This file goes into bundles: name a script that supplies it.");
    if (!start.empty())
      out.lines.push_back((command.complete ? "start: [" : "# start: [") + start + "]");
  }
  if (!process.listens.empty())
    out.lines.push_back("ready: {tcp: " + yaml_text(process.listens.front()) + "}");
  return out;
}

std::string container_of(const RunningProcess& process,
                         const std::map<std::string, std::string>& names) {
  const auto found = names.find(process.container);
  return found == names.end() ? process.container : found->second;
}

void add_node(const std::vector<BitcoinNode>& nodes, SystemDraft& draft,
              std::vector<std::string>& remarks) {
  const BitcoinNode* chosen = nullptr;
  for (const BitcoinNode& node : nodes) {
    const std::string process = "process " + std::to_string(node.pid);
    if (!node.doubt.empty()) {
      remarks.push_back("Bitcoin node, " + process + ": " + node.doubt);
      draft.chain_notes.push_back(remarks.back());
    }
    if (!node.regtest)
      draft.chain_notes.push_back(process +
                                  (node.doubt.empty()
                                       ? " is a node on another network, not on regtest"
                                       : " is not known to be on regtest") +
                                  ", so it is not used");
    else if (chosen == nullptr)
      chosen = &node;
    else
      draft.chain_notes.push_back("another regtest node: " + node.rpc + ", " + node.cookie);
  }
  if (chosen == nullptr) {
    draft.chain_notes.push_back("no regtest node was found: `roulette node FOLDER` starts one");
    return;
  }
  draft.rpc = chosen->rpc;
  draft.cookie = chosen->cookie;
  draft.chain_notes.push_back("found: process " + std::to_string(chosen->pid));
  if (!draft.cookie.empty()) return;
  draft.cookie = "rpc-credentials";
  remarks.emplace_back(
      "the node writes no cookie: put USER:PASSWORD into the file rpc-credentials");
  draft.chain_notes.push_back(remarks.back());
}

// States the guess above the part, and on the screen.
void note_guess(DraftPart& part, const char* role, const ServiceGuess& guess,
                std::vector<std::string>& warnings) {
  warnings.push_back("guess: " + part.name + " is " + role + ", because " + guess.reason);
  part.notes.push_back(warnings.back());
}

void add_payout_parts(const RunningHere& here, const std::map<std::string, std::string>& names,
                      SystemDraft& draft, std::vector<std::string>& warnings) {
  const std::uint16_t node_port =
      experiment::split_address(draft.rpc).value_or(experiment::HostPort{}).port;
  bool has_address = false;
  std::set<std::vector<std::string>> commands;
  for (const ServiceGuess& guess : guess_payout_service(here, node_port)) {
    const RunningProcess& process = *guess.process;
    DraftPart part = part_of(process, container_of(process, names),
                             fs::path(program_of(process)).filename().string());
    // A second process of one unit, container or command is the same part.
    const bool is_kept = !process.unit.empty() || !process.container.empty();
    if (is_kept ? std::ranges::count(draft.parts, part.name, &DraftPart::name) > 0
                : !commands.insert(process.words).second)
      continue;
    if (!is_kept) part = part_of(process, "", unused_part_name(part.name, draft));
    const bool takes_requests = !has_address && !process.listens.empty();
    note_guess(part, takes_requests ? "the payout service" : "a part of the payout service", guess,
               warnings);
    if (takes_requests) draft.service = process.listens.front();
    has_address = has_address || takes_requests;
    draft.parts.push_back(std::move(part));
  }
  warnings.emplace_back(has_address
                            ? "guess: the payment request has that service's first port; its "
                              "path, its body and the fault are examples"
                            : "no program was seen that may take payment requests: the file "
                              "has an example. Run this again while the service pays");
  draft.notes.push_back(warnings.back());
}

// The comments that list everything that was found, so that the user can choose other parts.
std::vector<std::string> inventory(const RunningHere& here,
                                   const std::map<std::string, std::string>& names,
                                   const std::vector<std::string>& warnings) {
  std::vector<std::string> out{"", "What listens here, as `roulette discover` found it:"};
  for (const RunningProcess& process : here.listeners) {
    const std::string known = infrastructure_of(process);
    out.push_back("  " + described(process, container_of(process, names)) +
                  (known.empty() ? "" : ": " + known));
  }
  if (!here.nobodys.empty())
    out.push_back("  " + joined(here.nobodys, ", ") +
                  "  belong to other users' processes: run as root to identify them");
  if (const auto running = units(); !running.empty()) {
    out.emplace_back("Running units:");
    for (const std::string& unit : running) out.push_back("  " + unit);
  }
  if (!names.empty()) out.emplace_back("Running containers:");
  for (const auto& [id, name] : names) out.push_back("  " + name);
  out.insert(out.end(), warnings.begin(), warnings.end());
  return out;
}

}  // namespace

Result<Discovery> discover_payouts(const std::string& proc, const std::string& engine) {
  const Result<RunningHere> here = look_around(proc);
  if (!here) return here.error();
  std::vector<std::string> warnings;
  const auto names = containers(engine, warnings);
  SystemDraft draft;
  draft.notes = inventory(*here, names, warnings);
  const std::vector<BitcoinNode> nodes = bitcoin_nodes(*here);
  add_node(nodes, draft, warnings);
  add_payout_parts(*here, names, draft, warnings);
  if (nodes.empty())
    warnings.emplace_back("no Bitcoin node was found; to test a signer instead, add --signing");
  return Discovery{system_file(draft), std::move(warnings),
                   counted(here->listeners.size(), "listening program") + ", " +
                       counted(nodes.size(), "Bitcoin node") + ", " +
                       counted(names.size(), "container") +
                       "; edit it to describe the payment request"};
}

Result<Discovery> discover_signers(const std::string& proc, const std::string& engine) {
  const Result<RunningHere> here = look_around(proc);
  if (!here) return here.error();
  std::vector<std::string> warnings;
  const auto names = containers(engine, warnings);
  SigningDraft draft;
  draft.notes = inventory(*here, names, warnings);
  for (const ServiceGuess& guess : guess_signers(*here)) {
    const RunningProcess* process = guess.process;
    const std::string name = "signer-" + std::to_string(draft.members.size() + 1);
    DraftPart part = part_of(*process, container_of(*process, names), name);
    if (std::ranges::count(draft.members, part.name, &DraftPart::name) > 0) continue;
    if (draft.members.size() == kMostMembers) {
      warnings.push_back("only the first " + counted(kMostMembers, "member") + " are listed");
      break;
    }
    note_guess(part, "a signer", guess, warnings);
    draft.members.push_back(std::move(part));
    draft.addresses.push_back(process->listens.front());
  }
  std::string summary = counted(here->listeners.size(), "listening program") + ", " +
                        counted(draft.members.size(), "possible signer") + "; " +
                        std::string(kSigningEdits);
  return Discovery{signing_file(std::move(draft)), std::move(warnings), std::move(summary)};
}

}  // namespace roulette::chaos::cli
