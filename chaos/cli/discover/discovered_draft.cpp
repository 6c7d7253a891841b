// See discovered_draft.h.
#include "chaos/cli/discover/discovered_draft.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <sstream>

#include "chaos/base/http/curl_client.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/program_identity.h"
#include "chaos/cli/discover/running_here.h"
#include "chaos/cli/discover/system_draft.h"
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
  std::string out = joined(process.listens, ", ") + "  " + program_of(process) + ", process " +
                    std::to_string(process.pid) + " of user " + std::to_string(process.uid);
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

// The listeners that can be the user's own service: neither a Bitcoin node nor one of our taps.
std::vector<const RunningProcess*> services(const RunningHere& here,
                                            const std::vector<BitcoinNode>& nodes) {
  std::vector<const RunningProcess*> out;
  for (const RunningProcess& process : here.listeners)
    if (std::ranges::count(nodes, process.pid, &BitcoinNode::pid) == 0 &&
        fs::path(program_of(process)).filename() != "roulette")
      out.push_back(&process);
  return out;
}

// A process that is connected to the node is probably the one that pays.
std::vector<const RunningProcess*> likeliest(const RunningHere& here, const SystemDraft& draft,
                                             const std::vector<BitcoinNode>& nodes) {
  std::vector<const RunningProcess*> others = services(here, nodes), talking;
  const std::string port = draft.rpc.substr(draft.rpc.rfind(':') + 1);
  for (const RunningProcess* process : others) {
    if (std::any_of(process->talks_to.begin(), process->talks_to.end(),
                    [&](std::uint16_t one) { return std::to_string(one) == port; }))
      talking.push_back(process);
  }
  if (!talking.empty()) return talking;
  if (others.size() > 1) others.resize(1);
  return others;
}

// The members of a signer run one program at different addresses. Prefers a program whose name
// suggests signing, and then the one with the most instances.
std::vector<const RunningProcess*> likeliest_members(const RunningHere& here) {
  std::map<std::string, std::map<std::string, const RunningProcess*>> by_program_and_address;
  for (const RunningProcess* process : services(here, bitcoin_nodes(here))) {
    const std::string program = identify_program(process->executable, process->words).name;
    by_program_and_address[program].emplace(process->listens.front(), process);
  }
  std::vector<const RunningProcess*> best;
  std::pair<bool, std::size_t> best_rank;
  for (const auto& [name, instances] : by_program_and_address) {
    const bool signs =
        std::ranges::any_of(std::array{"sign", "frost", "musig", "mpc", "tss", "hsm", "horcrux"},
                            [folded = lower_case(name)](const char* word) {
                              return folded.find(word) != std::string::npos;
                            });
    const std::pair rank{signs, instances.size()};
    if (rank <= best_rank) continue;
    best_rank = rank;
    best.clear();
    for (const auto& instance : instances) best.push_back(instance.second);
  }
  return best;
}

// The comments that list everything that was found, so that the user can choose other parts.
std::vector<std::string> inventory(const RunningHere& here,
                                   const std::map<std::string, std::string>& names,
                                   const std::vector<std::string>& warnings) {
  std::vector<std::string> out{"", "What listens here, as `roulette discover` found it:"};
  for (const RunningProcess& process : here.listeners)
    out.push_back("  " + described(process, container_of(process, names)));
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
  for (const RunningProcess* process : likeliest(*here, draft, nodes)) {
    DraftPart part = part_of(*process, container_of(*process, names),
                             fs::path(program_of(*process)).filename().string());
    // A second process of one unit or container is the same part.
    if (std::ranges::count(draft.parts, part.name, &DraftPart::name) > 0) continue;
    if (draft.parts.empty()) draft.service = process->listens.front();
    draft.parts.push_back(std::move(part));
  }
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
  for (const RunningProcess* process : likeliest_members(*here)) {
    const std::string name = "signer-" + std::to_string(draft.members.size() + 1);
    DraftPart part = part_of(*process, container_of(*process, names), name);
    if (std::ranges::count(draft.members, part.name, &DraftPart::name) > 0) continue;
    if (draft.members.size() == kMostMembers) {
      warnings.push_back("only the first " + counted(kMostMembers, "member") + " are listed");
      break;
    }
    draft.members.push_back(std::move(part));
    draft.addresses.push_back(process->listens.front());
  }
  std::string summary = counted(here->listeners.size(), "listening program") + ", " +
                        counted(draft.members.size(), "possible signer") + "; " +
                        std::string(kSigningEdits);
  return Discovery{signing_file(std::move(draft)), std::move(warnings), std::move(summary)};
}

}  // namespace roulette::chaos::cli
