// Command lines that kill containers, units and pods: see foreign_plan.h.
//
// Invariant: a flag that is in no table is refused, and nothing after it is read or quoted, for the
// next word may be its value. What a table sets aside changes no fault.
#include <algorithm>
#include <filesystem>
#include <initializer_list>
#include <map>
#include <utility>

#include "chaos/cli/discover/system_draft.h"
#include "chaos/cli/import/foreign_cluster.h"
#include "chaos/cli/import/foreign_plan.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::string_view kDockerSocket = "/var/run/docker.sock";

struct ForeignFlag {
  std::string_view names;  // "--signal -s"
  bool takes_value = false;
  std::string_view aside;  // why it has no effect here; empty: it is read
};
using Table = std::initializer_list<ForeignFlag>;

constexpr std::string_view kPumbasOwn = "only affects how Pumba runs and reports";

const Table kPumba{
    {"--interval -i", true, ""},
    {"--random -r", false, ""},
    {"--dry-run", false, ""},
    {"--label", true, ""},
    {"--runtime", true, ""},
    {"--host -H", true, ""},
    {"--podman-socket", true, ""},
    {"--log-level -l --output -o --run-id --slackhook --slackchannel", true, kPumbasOwn},
    {"--json -j --debug", false, kPumbasOwn},
    {"--skip-error", false, "a fault that fails makes the run inconclusive"},
};
const Table kPumbaKill{{"--signal -s", true, ""}, {"--limit -l", true, ""}};
const Table kPumbaPause{{"--duration -d", true, ""}, {"--limit -l", true, ""}};
const Table kEngine{{"--host -H --url", true, ""}};
const Table kEngineKill{{"--signal -s", true, ""}};
const Table kEngineRun{
    {"--detach -d -dit -itd -dt -di -td -id", false, ""},
    {"--volume -v", true, ""},
    {"--env -e", true, ""},
    {"--name --network --net --pid --user -u --cap-add --pull --platform", true, kPumbasOwn},
    {"--rm -i -t -it -ti --interactive --tty --privileged --init", false, kPumbasOwn},
};
const Table kUnitKill{{"--signal -s", true, ""},
                      {"--kill-whom --kill-who", true, ""},
                      {"--system --no-ask-password --no-pager --quiet -q", false, "has no effect"}};
const Table kKubectl{{"--namespace -n", true, ""}, {"--context", true, ""}};
const Table kKubectlDelete{{"--namespace -n", true, ""},
                           {"--context", true, ""},
                           {"--selector -l", true, ""},
                           {"--grace-period", true, ""},
                           {"--force --now", false, ""},
                           {"--wait", false, "the times of faults are fixed before a run"},
                           {"--ignore-not-found", false, "a missing pod stops the run"}};
const Table kKubectlExec{{"--namespace -n", true, ""},
                         {"--context", true, ""},
                         {"--container -c", true, ""},
                         {"--stdin -i --tty -t -it -ti --quiet -q", false, "has no effect"}};

// The words of one command, read from the front. Only its first defect is reported.
class Words {
 public:
  Words(std::vector<std::string> words, int line, ForeignPlan& out)
      : words_(std::move(words)), line_(line), out_(out) {}

  void refuse(const std::string& why) {
    if (!refused_) out_.refused.push_back({line_, why});
    refused_ = true;
  }
  [[nodiscard]] bool refused() const { return refused_; }
  [[nodiscard]] int line() const { return line_; }
  [[nodiscard]] bool empty() const { return next_ >= words_.size(); }
  std::string next() { return empty() ? "" : words_[next_++]; }
  bool skip(const std::string& word) {
    if (empty() || words_[next_] != word) return false;
    ++next_;
    return true;
  }
  ForeignPlan& plan() { return out_; }

  // Flags up to the first word that is none; `everywhere`: also those between other words, which
  // are returned.
  std::vector<std::string> read(const Table& table, bool everywhere) {
    std::vector<std::string> plain;
    bool flags = true;
    while (!empty() && !refused_) {
      const std::string word = words_[next_];
      const bool flag = flags && word.starts_with('-') && word != "-";
      if (!flag && !everywhere) break;
      ++next_;
      if (!flag)
        plain.push_back(word);
      else if (word == "--")
        flags = false;
      else
        read_flag(word, table);
    }
    return plain;
  }
  // By a flag's first name. If a flag is repeated, all of these programs take its last value.
  [[nodiscard]] std::string value(const std::string& flag, const std::string& otherwise) const {
    return has(flag) ? values_.at(flag).back() : otherwise;
  }
  [[nodiscard]] std::vector<std::string> values(const std::string& flag) const {
    return has(flag) ? values_.at(flag) : std::vector<std::string>{};
  }
  [[nodiscard]] bool has(const std::string& flag) const { return values_.contains(flag); }
  void forget_flags() { values_.clear(); }

 private:
  void read_flag(const std::string& word, const Table& table) {
    const std::size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const auto flag = std::ranges::find_if(table, [&](const ForeignFlag& one) {
      return (" " + std::string(one.names) + " ").find(" " + name + " ") != std::string::npos;
    });
    // A short flag's value may be attached to it.
    if (flag == table.end())
      return refuse((name.starts_with("--") ? name : name.substr(0, 2)) +
                    ": this flag is unknown or cannot be imported");
    const std::string key(flag->names.substr(0, flag->names.find(' ')));
    std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
    if (flag->takes_value && equals == std::string::npos) {
      if (empty()) return refuse(name + ": its value is missing");
      value = next();
    }
    const auto on = flag->takes_value || equals == std::string::npos ? std::optional(true)
                                                                     : read_go_boolean(value);
    if (!on) return refuse(name + ": write true or false");
    if (!flag->aside.empty())
      out_.aside.push_back({line_, name + ": " + std::string(flag->aside)});
    else if (*on)
      values_[key].push_back(value);
    else
      values_.erase(key);
  }

  std::vector<std::string> words_;
  int line_;
  ForeignPlan& out_;
  std::size_t next_ = 0;
  std::map<std::string, std::vector<std::string>> values_;
  bool refused_ = false;
};

// Whether it is SIGTERM; signals other than that and SIGKILL are refused.
bool command_sends_sigterm(Words& words, const std::string& otherwise) {
  std::string signal = words.value("--signal", otherwise);
  std::transform(signal.begin(), signal.end(), signal.begin(),
                 [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  if (signal.starts_with("SIG")) signal.erase(0, 3);
  if (signal == "TERM" || signal == "15") return true;
  if (signal != "KILL" && signal != "9")
    words.refuse("signal " + signal + ": only SIGKILL and SIGTERM can be imported");
  return false;
}

// The socket that `flag` names, if it is given.
void read_engine(Words& words, const std::string& flag, ForeignKill& kill) {
  constexpr std::string_view kUnix = "unix://";
  if (!words.has(flag)) return;
  std::string socket = words.value(flag, "");
  if (socket.starts_with(kUnix)) socket.erase(0, kUnix.size());
  if (!socket.starts_with('/'))
    words.refuse(flag + ": only an engine on this machine can be used (unix:///PATH)");
  kill.engine = socket;
}

// "re2:^payout$" is one name. Pumba reads a pattern only if it is the only argument.
void resolve_pattern(Words& words, std::vector<std::string>& names) {
  constexpr std::string_view kAnchored = "re2:^";
  if (names.size() != 1 || !names[0].starts_with("re2:")) return;
  std::string name = names[0].starts_with(kAnchored) && names[0].ends_with('$')
                         ? names[0].substr(kAnchored.size(), names[0].size() - kAnchored.size() - 1)
                         : "";
  bool exact = !name.empty();
  for (std::size_t i = 0; exact && i < name.size(); ++i) {
    if (name.compare(i, 2, "\\.") == 0 || name.compare(i, 2, "\\-") == 0)
      name.erase(i, 1);
    else
      exact = std::string_view("^$.*+?()[]{}|\\").find(name[i]) == std::string_view::npos;
  }
  if (!exact) words.refuse("'" + names[0] + "' is a pattern: name each container");
  names[0] = name;
}

void add_kills(Words& words, const std::vector<std::string>& names, ForeignKill kill) {
  if (names.empty()) words.refuse("it names no target");
  std::vector<ForeignKill> kills;
  kill.line = words.line();
  for (const std::string& name : names) {
    kill.name = name.substr(!kill.unit && name.starts_with('/') ? 1 : 0);
    if (!can_be_name(kill.name, kill.unit))
      words.refuse("'" + name + "' is not a valid name of a " +
                   (kill.unit ? "service unit" : "container"));
    if (std::ranges::find(kills, kill.name, &ForeignKill::name) == kills.end())
      kills.push_back(kill);
  }
  if (!words.refused())
    words.plan().kills.insert(words.plan().kills.end(), kills.begin(), kills.end());
}

void read_pumba_flags(Words& words, ForeignKill& kill) {
  words.read(kPumba, false);
  const auto every = read_duration_ms(words.value("--interval", "0"));
  if (!every) words.refuse("--interval: write a time with its unit, such as 30s, up to 1h");
  kill.every_ms = every.value_or(0);
  if (words.has("--dry-run")) words.refuse("--dry-run: Pumba injects no fault with this flag");
  if (words.has("--label")) words.refuse("--label: name each container instead");
  const std::string runtime = words.value("--runtime", "docker");
  if (runtime != "docker" && runtime != "podman")
    words.refuse("--runtime " + runtime + ": only docker and podman can be imported");
  read_engine(words, runtime == "podman" ? "--podman-socket" : "--host", kill);
}

// `mounts`: of Pumba's own container, from the path inside it to the path on this machine.
void read_pumba(Words& words, const std::map<std::string, std::string>& mounts,
                CommandClock& clock) {
  ForeignKill kill;
  kill.at_ms = clock.now_ms;
  read_pumba_flags(words, kill);
  const auto mount = mounts.find(kill.engine.empty() ? std::string(kDockerSocket) : kill.engine);
  if (mount != mounts.end() && mount->first != mount->second) kill.engine = mount->second;
  if (!kill.engine.empty() && !kill.engine.starts_with('/'))
    words.refuse("--volume: write the absolute path of the engine's socket");
  const bool pauses = words.skip("pause");
  if (!pauses && !words.skip("kill"))
    words.refuse("pumba " + words.next() + ": only `kill` and `pause` can be imported");
  std::vector<std::string> names = words.read(pauses ? kPumbaPause : kPumbaKill, true);
  resolve_pattern(words, names);
  kill.asks = command_sends_sigterm(words, "SIGKILL");
  if (pauses) kill.pause_ms = read_duration_ms(words.value("--duration", "")).value_or(0);
  if (pauses && kill.pause_ms == 0)
    words.refuse("--duration: write a time with its unit, such as 30s, up to 1h");
  if (kill.every_ms > 0 && kill.pause_ms >= kill.every_ms)
    words.refuse("--duration: it must be shorter than --interval");
  if (words.has("--random") && names.size() > 1)
    words.refuse("--random: name one container, or remove the flag to target them all");
  const auto limit = read_whole_number<std::size_t>(words.value("--limit", "0"));
  if (!limit || (*limit != 0 && *limit < names.size()))
    words.refuse("--limit: Pumba would choose at random; name only the containers to target");
  add_kills(words, names, kill);
  clock.now_ms += kill.pause_ms;
  if (kill.every_ms > 0) clock.endless_line = words.line();
}

// `docker run ... gaiaadm/pumba ...`: the same as Pumba itself.
void read_pumba_container(Words& words, CommandClock& clock) {
  words.read(kEngineRun, false);
  const std::string image = words.next();
  const std::string last = image.substr(image.rfind('/') + 1);
  if (last != "pumba" && !last.starts_with("pumba:") && !last.starts_with("pumba@"))
    words.refuse("run: only Pumba's image can be imported");
  words.skip("pumba");  // older images had no entry point
  for (const std::string& variable : words.values("--env")) {
    const std::string name = variable.substr(0, variable.find('='));
    if (name != "LOG_LEVEL" && name != "LOG_JSON" && name != "TZ")
      words.refuse("--env " + name + ": give Pumba its settings as flags");
  }
  std::map<std::string, std::string> mounts;
  for (const std::string& volume : words.values("--volume")) {
    const std::size_t inside = volume.find(':') + 1;
    if (inside != 0)
      mounts[volume.substr(inside, volume.find(':', inside) - inside)] =
          volume.substr(0, inside - 1);
  }
  words.plan().aside.push_back({words.line(), "run: Pumba's own container is not needed"});
  CommandClock detached = clock;
  CommandClock& used = words.has("--detach") ? detached : clock;
  words.forget_flags();
  read_pumba(words, mounts, used);
}

void read_engine_command(Words& words, const std::string& program, CommandClock& clock) {
  ForeignKill kill;
  kill.at_ms = clock.now_ms;
  words.read(kEngine, false);
  read_engine(words, "--host", kill);
  words.skip("container");
  if (!words.has("--host") && words.skip("run")) return read_pumba_container(words, clock);
  if (!words.skip("kill"))
    words.refuse(program + " " + words.next() + ": only `" + program + " kill` can be imported");
  const std::vector<std::string> names = words.read(kEngineKill, true);
  kill.asks = command_sends_sigterm(words, "SIGKILL");
  add_kills(words, names, kill);
}

// systemctl(1): a name without the suffix of a unit type is a service's.
std::string unit_name(const std::string& name) {
  for (const char* type : {".service", ".socket", ".target", ".device", ".mount", ".automount",
                           ".swap", ".timer", ".path", ".slice", ".scope"}) {
    if (name.ends_with(type)) return name;
  }
  return name + ".service";
}

void read_systemctl(Words& words, const CommandClock& clock) {
  ForeignKill kill;
  kill.at_ms = clock.now_ms;
  kill.unit = true;
  words.read(kUnitKill, false);
  if (!words.skip("kill"))
    words.refuse("systemctl " + words.next() + ": only `systemctl kill` can be imported");
  std::vector<std::string> names = words.read(kUnitKill, true);
  kill.asks = command_sends_sigterm(words, "SIGTERM");
  if (words.value("--kill-whom", "all") != "all")
    words.refuse("--kill-whom: a fault reaches all processes of a unit");
  std::ranges::transform(names, names.begin(), unit_name);
  add_kills(words, names, kill);
}

void add_pod_kills(Words& words, std::vector<std::string> pods, ForeignKill kill) {
  const ImportCluster& cluster = words.plan().cluster;
  if (words.value("--context", cluster.context) != cluster.context)
    words.refuse("--context: it differs from the context of this import");
  const Result<std::string> space = pod_namespace(words.value("--namespace", ""), cluster);
  if (!space) words.refuse(space.error().message);
  if (words.refused()) return;
  kill.in_pods = true;
  kill.space = *space;
  kill.line = words.line();
  for (std::string& name : pods) {
    kill.name = std::move(name);
    words.plan().kills.push_back(kill);
  }
}

// "db-0" of "pod/db-0", and "deployment/api" of "deploy/api". Empty for any other resource.
std::string kubectl_resource(const std::string& word) {
  const std::size_t slash = word.find('/');
  const std::string name = word.substr(slash + 1);
  const std::string kind = slash == std::string::npos ? "pod" : word.substr(0, slash);
  if (!can_be_kubernetes_name(name)) return "";
  if (kind == "pod" || kind == "pods" || kind == "po") return name;
  if (kind == "deployment" || kind == "deployments" || kind == "deploy")
    return "deployment/" + name;
  if (kind == "statefulset" || kind == "statefulsets" || kind == "sts")
    return "statefulset/" + name;
  return "";
}

void read_kubectl_delete(Words& words, ForeignKill kill) {
  std::vector<std::string> names = words.read(kKubectlDelete, true);
  const bool typed =
      !names.empty() && (names[0] == "pod" || names[0] == "pods" || names[0] == "po");
  if (typed) names.erase(names.begin());
  for (std::string& name : names) {
    const bool has_kind = name.find('/') != std::string::npos;
    name = kubectl_resource(name);
    if (typed == has_kind || name.empty() || !is_named_pod(name))
      words.refuse("kubectl delete: only pods can be imported");
  }
  if (names.empty() != words.has("--selector") || (names.empty() && !typed))
    words.refuse("kubectl delete: write `pod` and either names or --selector");
  const Result<PodLabels> labels = equality_labels(words.value("--selector", ""));
  const auto targets = labels ? pod_targets(names, *labels) : labels.error();
  if (!targets) return words.refuse("--selector: " + targets.error().message);
  const Status hit = names.empty() ? hit_share(100, words.plan().cluster, kill) : Status{};
  if (!hit) words.refuse("--selector: " + hit.error().message);
  kill.action = "delete-pod";
  add_pod_kills(words, *targets, kill);
  if (words.refused()) return;
  std::vector<Remark>& differs = words.plan().differs;
  differs.push_back(
      {words.line(), "kubectl waits until the pods are gone; here the times are fixed"});
  if (words.has("--grace-period") || words.has("--force"))
    differs.push_back({words.line(), kOwnGracePeriod});
}

// The words after "pkill". The pattern is never quoted: with -f it may be part of a secret.
bool pkill_asks_only(Words& words, const std::vector<std::string>& given) {
  std::string signal = "TERM";
  std::size_t patterns = 0;
  for (std::size_t i = 0; i < given.size(); ++i) {
    const std::string& word = given[i];
    const auto is_one_of = [&word](std::initializer_list<std::string_view> names) {
      return std::ranges::count(names, word) > 0;
    };
    if (word == "--signal" && i + 1 < given.size())
      signal = given[++i];
    else if (word.starts_with("--signal="))
      signal = word.substr(word.find('=') + 1);
    else if (is_one_of({"-9", "-KILL", "-SIGKILL", "-15", "-TERM", "-SIGTERM"}))
      signal = word.substr(1);
    else if (!word.starts_with('-'))
      ++patterns;
    else if (!is_one_of({"-f", "--full", "-x", "--exact"}))
      words.refuse("pkill: only SIGKILL, SIGTERM, -f and -x can be imported");
  }
  if (patterns != 1) words.refuse("pkill: write one pattern");
  return command_sends_sigterm(words, signal);
}

void read_kubectl_exec(Words& words, ForeignKill kill) {
  const std::vector<std::string> given = words.read(kKubectlExec, true);
  if (given.size() < 2 || std::filesystem::path(given[1]).filename() != "pkill")
    return words.refuse("kubectl exec: only `POD -- pkill PATTERN` can be imported");
  const std::string name = kubectl_resource(given[0]);
  if (name.empty()) words.refuse("kubectl exec: name a pod, a deployment or a statefulset");
  kill.container = words.value("--container", "");
  if (words.has("--container") && !can_be_kubernetes_name(kill.container))
    words.refuse("--container: name one container of the pod");
  kill.asks = pkill_asks_only(words, {given.begin() + 2, given.end()});
  add_pod_kills(words, {name}, kill);
  if (!words.refused())
    words.plan().differs.push_back(
        {words.line(),
         "pkill: the pattern is not used; the signal goes to the container as a whole, including "
         "its first process, which pkill cannot kill"});
}

void read_kubectl(Words& words, const CommandClock& clock) {
  ForeignKill kill;
  kill.at_ms = clock.now_ms;
  if (!words.plan().cluster.is_given())
    return words.refuse("kubectl: name the cluster with `roulette import --context NAME`");
  words.read(kKubectl, false);
  if (words.skip("delete")) return read_kubectl_delete(words, kill);
  if (words.skip("exec")) return read_kubectl_exec(words, kill);
  words.refuse("kubectl: only `delete pod` and `exec POD -- pkill` can be imported");
}

// sleep(1): the sum of numbers, each in seconds or with one of the suffixes s, m and h.
void read_sleep(Words& words, CommandClock& clock) {
  do {
    const std::string word = words.next();
    const bool suffix = !word.empty() && word.find_first_of("smh") == word.size() - 1;
    const auto time = suffix ? read_duration_ms(word) : read_seconds_ms(word);
    if (!time) words.refuse("sleep: write a time such as 30, 0.5 or 2m, up to 1h");
    clock.now_ms += time.value_or(0);
  } while (!words.empty());
}

}  // namespace

void read_command(std::vector<std::string> given, int line, CommandClock& clock, ForeignPlan& out) {
  Words words(std::move(given), line, out);
  words.skip("sudo");
  const std::string first = words.next();
  const std::string program = std::filesystem::path(first).filename().string();
  if (clock.endless_line != 0)
    words.refuse("this never runs: the command in line " + std::to_string(clock.endless_line) +
                 " repeats without end. Run that one in the background");
  else if (first.find('=') != std::string::npos)
    words.refuse(first.substr(0, first.find('=')) + ": variables cannot be imported");
  else if (program == "pumba")
    read_pumba(words, {}, clock);
  else if (program == "docker" || program == "podman")
    read_engine_command(words, program, clock);
  else if (program == "systemctl")
    read_systemctl(words, clock);
  else if (program == "kubectl")
    read_kubectl(words, clock);
  else if (program == "sleep")
    read_sleep(words, clock);
  else if (program == "kill" || program == "pkill" || program == "killall")
    words.refuse(program +
                 ": a number or a name may match another process: write a part with a pid_file "
                 "(docs/guides/your-system.md)");
  else  // a single word may be the content of a password file that was named by mistake
    words.refuse((words.empty() || !can_be_name(program, false) ? "" : "'" + program + "': ") +
                 "only pumba, docker kill, podman kill, systemctl kill and sleep can be imported");
}

}  // namespace roulette::chaos::cli
