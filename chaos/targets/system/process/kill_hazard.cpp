// Finding what a kill would destroy or miss: see kill_hazard.h.
#include "chaos/targets/system/process/kill_hazard.h"

#include <algorithm>
#include <initializer_list>
#include <sstream>
#include <string_view>

#include <unistd.h>

#include "chaos/base/process/held_process.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

// A larger tree is never signalled (held_process.cpp).
constexpr std::size_t kMostProcessesRead = 4096;

using Words = std::vector<std::string>;
using Names = std::initializer_list<std::string_view>;

bool is_among(std::string_view word, Names names) {
  return std::find(names.begin(), names.end(), word) != names.end();
}

std::string file_name(const std::string& word) {
  return word.substr(word.find_last_of("/=") + 1);  // systemctl shows argv[]=docker
}

std::string proc_text(pid_t pid, const char* name) {
  return joined(proc_lines(proc_folder(pid) / name), "\n");
}

std::string program_name_of(pid_t pid) {
  const Words words = command_line_of(pid);
  return words.empty() ? "" : file_name(words.front());
}

// Cut at a shell's separators. Quotes are dropped, so a script within a script is read, too.
std::vector<Words> simple_commands(const Words& words) {
  std::string text;
  for (const std::string& word : words) text += word + " ";
  std::vector<Words> out(1);
  std::string word;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool escaped = i > 0 && text[i - 1] == '\\';
    const bool redirects = c == '&' && i > 0 && text[i - 1] == '>';
    const bool ends_command =
        std::string_view(";&|\n").find(c) != std::string_view::npos && !escaped && !redirects;
    if (!ends_command && std::string_view(" \t\r\n()`").find(c) == std::string_view::npos) {
      if (c != '"' && c != '\'' && c != '\\') word += c;
      continue;
    }
    if (!word.empty()) out.back().push_back(std::move(word));
    word.clear();
    if (ends_command && !out.back().empty()) out.emplace_back();
  }
  if (out.back().empty()) out.pop_back();
  return out;
}

struct EngineCall {
  std::string program, verb;
  std::string removes;  // the verb or flag by which it removes a container; empty: none
  bool detaches = false;
};

EngineCall engine_call_in(const Words& command) {
  const auto program = std::find_if(command.begin(), command.end(), [](const std::string& word) {
    return is_among(file_name(word),
                    {"docker", "podman", "podman-remote", "nerdctl", "ctr", "docker-compose",
                     "podman-compose", "kubectl", "conmon", "systemd-nspawn"});
  });
  if (program == command.end()) return {};
  EngineCall call;
  call.program = file_name(*program);
  const auto first_of = [&](Names names) {
    const auto found = std::find_if(program + 1, command.end(), [&](const std::string& word) {
      return is_among(word.substr(0, word.find('=')), names) && !word.ends_with("=false") &&
             !word.ends_with("=no");
    });
    return found == command.end() ? "" : found->substr(0, found->find('='));
  };
  if (call.program == "conmon") {  // Podman's monitor carries the command that cleans up
    call.removes = first_of({"--rm"});
  } else if (call.program == "systemd-nspawn") {
    call.removes = first_of({"--ephemeral", "-x", "--volatile"});
  } else {
    call.verb = first_of({"run", "create", "up", "play", "start", "attach", "exec", "rm", "remove",
                          "down", "prune", "delete"});
    call.detaches = !first_of({"-d", "--detach", "-dit", "-itd"}).empty() ||
                    (call.verb == "start" && first_of({"-a", "--attach", "-ai", "-ia"}).empty());
    if (is_among(call.verb, {"rm", "remove", "down", "prune", "delete"}))
      call.removes = call.verb;
    else if (is_among(call.verb, {"run", "create", "up", "play"}))
      call.removes =
          first_of({"--rm", "--rmi", "--replace", "--force-recreate", "--renew-anon-volumes"});
  }
  return call;
}

std::string in_words(const EngineCall& call) {
  std::string out = "`" + call.program;
  if (!call.verb.empty()) out += " " + call.verb;
  if (!call.removes.empty() && call.removes != call.verb) out += " " + call.removes;
  return out + "`";
}

// The first run of exactly 64 hex digits that follows `before`.
std::string id_after(const std::string& text, std::string_view before) {
  for (std::size_t at = 0; (at = text.find(before, at)) != std::string::npos;) {
    at += before.size();
    const std::size_t end = std::min(text.find_first_not_of("0123456789abcdef", at), text.size());
    if (end - at == kContainerIdDigits) return text.substr(at, kContainerIdDigits);
  }
  return "";
}

std::string container_of(pid_t pid) {
  const std::string id = container_id_in_cgroup(proc_text(pid, "cgroup"));
  return id.empty() ? container_id_in_mounts(proc_text(pid, "mountinfo")) : id;
}

// "0::/system.slice/payout.service". The units of a user's own systemd are not asked for.
std::string unit_of(pid_t pid) {
  for (const std::string& line : proc_lines(proc_folder(pid) / "cgroup")) {
    if (line.ends_with(".service") && line.find("/user@") == std::string::npos)
      return line.substr(line.rfind('/') + 1);
  }
  return "";
}

}  // namespace

Hazards hazards_of_command(const Words& words, const std::string& source, bool is_the_part) {
  Hazards out;
  EngineCall last;
  for (const Words& command : simple_commands(words)) {
    last = engine_call_in(command);
    if (!last.removes.empty())
      out.push_back({Hazard::Kind::Destroys,
                     source + " has " + in_words(last) +
                         ", so a kill would remove the container with its files and anonymous "
                         "volumes. Create the container once without removal, and name it with "
                         "`container:`"});
  }
  if (is_the_part && !last.detaches &&
      is_among(last.verb, {"run", "up", "start", "attach", "exec"}))
    out.push_back({Hazard::Kind::OnlyClient,
                   source + " is " + in_words(last) +
                       ", a client: the signal would not reach the service in the container. Start "
                       "the container yourself, and name it with `container:`"});
  return out;
}

Hazards hazards_of_tree(pid_t root) {
  Hazards out;
  // A client that the service itself calls is not the part; one behind a start script is.
  std::vector<std::pair<pid_t, bool>> tree{{root, true}};
  for (std::size_t i = 0; i < tree.size() && i < kMostProcessesRead; ++i) {
    const auto [pid, is_the_part] = tree[i];
    const Words words = command_line_of(pid);
    append(out, hazards_of_command(words, "its process " + std::to_string(pid), is_the_part));
    const bool wraps = is_the_part && !words.empty() &&
                       is_among(file_name(words.front()),
                                {"sh", "bash", "dash", "zsh", "sudo", "timeout", "make", "flock"});
    for (const ProcessFacts& child : list_children({pid})) tree.emplace_back(child.pid, wraps);
  }
  return out;
}

Hazards hazards_around(pid_t pid, const std::string& engine) {
  Hazards out;
  bool monitored = false;
  pid_t at = pid;
  for (std::size_t step = 0; step < kMostProcessesRead && at > 1 && !monitored; ++step) {
    at = proc_stat(at).value_or(ProcStat{}).parent;
    monitored = is_among(program_name_of(at), {"conmon", "systemd-nspawn"});
    if (monitored)
      append(out, hazards_of_command(command_line_of(at), "the monitor of its container", false));
  }
  const std::string id = container_of(pid);
  if (!monitored && !id.empty() && id != container_of(::getpid())) {
    const Result<Kept> kept = engine_container(id, engine)->look();
    if (kept)
      append(out, kept->hazards);
    else
      out.push_back({Hazard::Kind::Destroys,
                     "it runs in container " + id.substr(0, 12) +
                         ", which a kill may remove, and its engine cannot be asked (" +
                         kept.error().message + "). Name the engine's socket with `engine:`"});
  }
  if (const std::string unit = unit_of(pid); !unit.empty() && unit != unit_of(::getpid())) {
    const Result<Kept> kept = systemd_unit(unit)->look();
    const pid_t main = kept && kept->process ? kept->process->facts().pid : 0;
    if (main != 0 && (main == pid || main == at)) append(out, kept->hazards);
  }
  return out;
}

bool is_engine_helper(pid_t pid) {
  return is_among(program_name_of(pid), {"conmon", "catatonit", "podman", "slirp4netns", "pasta",
                                         "aardvark-dns", "rootlessport", "fuse-overlayfs"});
}

// /docker/ID, /system.slice/docker-ID.scope, /machine.slice/libpod-ID.scope, /kubepods/.../ID
std::string container_id_in_cgroup(const std::string& text) {
  const std::string id = id_after(text, "/");
  return id.empty() ? id_after(text, "-") : id;
}

// An engine mounts /etc/hostname from a folder that is named after the container. The mounts of the
// engine's host name containers, too, but at other mount points.
std::string container_id_in_mounts(const std::string& text) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.find(" /etc/hostname ") != std::string::npos) return id_after(line, "/");
  }
  return "";
}

Status refuse_hazards(const Hazards& hazards, const experiment::PartSignals& signals,
                      bool disposable) {
  const bool ends = signals.kill || signals.term;
  for (const Hazard& hazard : hazards) {
    if (hazard.kind == Hazard::Kind::Destroys && ends && !disposable)
      return Error{ErrorKind::Refused,
                   "refused as a target: " + hazard.what +
                       "; or write `disposable: true` if losing it is intended"};
    if ((hazard.kind == Hazard::Kind::StopsMachine && ends) ||
        (hazard.kind == Hazard::Kind::OnlyClient && (signals.kill || signals.pause)))
      return Error{ErrorKind::Refused, "refused as a target: " + hazard.what};
  }
  return {};
}

}  // namespace roulette::chaos::targets
