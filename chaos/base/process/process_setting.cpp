// See process_setting.h.
#include "chaos/base/process/process_setting.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>

#include <pwd.h>
#include <unistd.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/words.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostScriptBytes = 64 * 1024;
// They start a program as a user of their own choice, or ask a supervisor to.
constexpr auto kUserChoosers = std::to_array<std::string_view>({"su",          "runuser",
                                                                "setpriv",     "gosu",
                                                                "su-exec",     "chpst",
                                                                "setuidgid",   "s6-setuidgid",
                                                                "chroot",      "start-stop-daemon",
                                                                "systemctl",   "systemd-run",
                                                                "invoke-rc.d", "rc-service",
                                                                "s6-svc",      "supervisorctl",
                                                                "monit",       "pg_ctlcluster",
                                                                "docker",      "podman"});
// The same, but these count only as the command's program: a script has them for other purposes.
constexpr auto kUserChoosingPrograms =
    std::to_array<std::string_view>({"sudo", "doas", "service", "sv", "daemonize"});
// They describe descriptors that a supervisor gave to the old process.
constexpr auto kSocketVariables =
    std::to_array<std::string_view>({"LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES"});

// proc(5): "Uid:" and "Gid:" begin with the real id.
std::optional<UnixAccount> account_in(const fs::path& folder) {
  UnixAccount out;
  int found = 0;
  for (const std::string& line : proc_lines(folder / "status")) {
    std::istringstream fields(line);
    std::string name;
    fields >> name;
    if (name == "Uid:" && fields >> out.uid) ++found;
    if (name == "Gid:" && fields >> out.gid) ++found;
    for (gid_t group = 0; name == "Groups:" && fields >> group;) out.groups.push_back(group);
  }
  return found == 2 ? std::optional(out) : std::nullopt;
}

bool is_assignment(const std::string& entry) {
  const std::size_t sign = entry.find('=');
  return sign != std::string::npos && sign > 0 && entry.find(' ') > sign;
}

bool is_same_file(const fs::path& one, const fs::path& other) {
  std::error_code missing;
  return fs::equivalent(one, other, missing);
}

// The names and paths in a shell's text or a script, without comments.
std::vector<std::string> tokens_in(const std::string& text) {
  std::vector<std::string> out;
  for (std::string line : split_at(text, '\n')) {
    line = line.substr(0, (" " + line).find(" #"));
    std::ranges::replace_if(
        line,
        [](char c) {
          return !is_word_of({&c, 1}, "_-./");
        },
        ' ');
    std::istringstream words(line);
    for (std::string word; words >> word;) out.push_back(word);
  }
  return out;
}

// Those of the command, and of the shell scripts that it names.
std::vector<std::string> tokens_with_scripts(const std::vector<std::string>& command) {
  const std::vector<std::string> own = tokens_in(joined(command, "\n"));
  std::vector<std::string> out = own, files = own;
  if (const Result<std::string> program = find_program(command.front())) files.push_back(*program);
  for (const std::string& file : files) {
    if (std::error_code missing; !fs::is_regular_file(file, missing)) continue;
    std::string text(kMostScriptBytes, '\0');
    std::ifstream(file, std::ios::binary).read(text.data(), std::ssize(text));
    const std::string first_line = text.substr(0, text.find('\n')) + " ";
    const bool has_shell = first_line.starts_with("#!") && first_line.find("sh ") != text.npos;
    if (!has_shell && !file.ends_with(".sh")) continue;
    for (std::string& token : tokens_in(text)) {
      if (token != ".") out.push_back(std::move(token));  // there, that reads another script
    }
  }
  return out;
}

bool chooses_user(const std::vector<std::string>& command, const std::vector<std::string>& tokens) {
  const auto is_in = [](const auto& names, const std::string& word) {
    return std::ranges::count(names, fs::path(word).filename().string()) > 0;
  };
  if (is_in(kUserChoosingPrograms, command.front())) return true;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const auto is_at = [&](std::size_t ahead, std::string_view word) {
      return i + ahead < tokens.size() && tokens[i + ahead] == word;
    };
    const bool names_user = is_at(1, "-u") || is_at(2, "-u") || is_at(1, "--user");
    const bool starts = is_at(2, "start") || is_at(2, "restart");
    if (is_in(kUserChoosers, tokens[i]) || tokens[i].starts_with("/etc/init.d/") ||
        (is_at(0, "sudo") && names_user) || (is_at(0, "service") && starts))
      return true;
  }
  return false;
}

bool needs_our_folder(const std::vector<std::string>& tokens, const fs::path& other) {
  return std::ranges::any_of(tokens, [&](const std::string& token) {
    std::error_code missing;
    return !token.starts_with('/') && fs::exists(token, missing) &&
           !is_same_file(token, other / token);
  });
}

// A daemon changes to the root folder, and PWD still says where a shell has started it.
bool has_left_our_folder(const ProcessSetting& was) {
  if (was.folder != "/" || !was.environment) return false;
  return std::ranges::any_of(*was.environment, [](const std::string& entry) {
    return entry.starts_with("PWD=") && is_same_file(entry.substr(entry.find('=') + 1), ".");
  });
}

// What `login` would set, in place of root's variables.
std::vector<std::string> login_environment(uid_t uid) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> texts{};
  if (::getpwuid_r(uid, &entry, texts.data(), texts.size(), &found) != 0 || found == nullptr)
    return {};
  const std::string name = entry.pw_name;
  return {"HOME=" + std::string(entry.pw_dir), "USER=" + name, "LOGNAME=" + name};
}

// Its own, and of ours only PATH and those that the command names, if it lacks them.
std::vector<std::string> environment_for(std::vector<std::string> own,
                                         const std::vector<std::string>& tokens) {
  const auto name_of = [](const std::string& entry) { return entry.substr(0, entry.find('=')); };
  std::set<std::string> wanted{"PATH"};
  for (const std::string& token : tokens)
    wanted.insert(token.substr(0, token.find_first_of("/.-")));
  for (const std::string& entry : own) wanted.erase(name_of(entry));
  for (const std::string& entry : own_environment()) {
    if (wanted.contains(name_of(entry))) own.push_back(entry);
  }
  std::erase_if(own, [&](const std::string& entry) {
    return std::ranges::count(kSocketVariables, name_of(entry)) > 0;
  });
  return own;
}

}  // namespace

std::optional<ProcessSetting> setting_of(const HeldProcess& process) {
  const fs::path folder = proc_folder(process.facts().pid);
  const std::optional<UnixAccount> account = account_in(folder);
  if (!account) return std::nullopt;
  ProcessSetting out{*account};
  out.has_own_root = !is_same_file(folder / "root", "/");
  if (const std::string path = proc_link(folder / "cwd"); is_same_file(folder / "cwd", path))
    out.folder = path;
  std::vector<std::string> variables = environment_of(process.facts().pid);
  if (!variables.empty() && std::ranges::all_of(variables, is_assignment))
    out.environment = std::move(variables);
  if (process.gone()) return std::nullopt;  // its pid may have been another process's
  return out;
}

StartSetting start_setting(const ProcessSetting& was, const std::vector<std::string>& command) {
  const std::vector<std::string> tokens = tokens_with_scripts(command);
  const bool is_ours = was.account.uid == ::geteuid(), is_root = ::geteuid() == 0;
  StartSetting out;
  if (was.has_own_root || (!is_ours && (!is_root || chooses_user(command, tokens)))) return out;
  if (is_root && was.account != account_in("/proc/self")) out.account = was.account;
  if (!was.folder.empty() && !needs_our_folder(tokens, was.folder) && !has_left_our_folder(was))
    out.folder = was.folder;
  if (was.environment || !is_ours)
    out.environment =
        environment_for(was.environment.value_or(login_environment(was.account.uid)), tokens);
  return out;
}

Status check_may_execute(const StartSetting& setting, const std::vector<std::string>& command) {
  if (!setting.account) return {};
  const Result<std::string> program = find_program(command.front());
  if (!program) return program.error();
  SpawnRequest request{.argv = {"/bin/sh", "-c", "test -x \"$0\"", *program},
                       .work_dir = setting.folder,
                       .output_path = "/dev/null"};
  request.account = setting.account;
  const Result<Spawned> child = spawn(request);
  if (child && wait_for_exit(child->pid) == 0) return {};
  return Error{ErrorKind::Preflight,
               "its `start` runs as its own user " + std::to_string(setting.account->uid) +
                   ", who cannot execute " + quoted_command({*program}) +
                   (child ? "" : " (" + child.error().message + ")") +
                   ": allow that, or begin `start` with `sudo` if it must run as root"};
}

}  // namespace roulette::chaos::inline base
