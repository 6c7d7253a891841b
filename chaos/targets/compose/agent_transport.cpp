// See agent_transport.h.
#include "chaos/targets/compose/agent_transport.h"

#include <algorithm>
#include <filesystem>

#include <sys/socket.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "chaos/base/files/temporary_path.h"
#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/compose_program.h"
#include "chaos/targets/compose/inside/project_guard.h"
#include "common/base/json_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr char kAgentPlace[] = "the engine's machine";
constexpr char kAgentProject[] = "roulette-agent";
constexpr char kAgentMounts[] = "/roulette";

// 0 if that process is not visible here.
pid_t listener_of_socket(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const runtime::Descriptor client(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::connect(client.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0)
    ::getsockopt(client.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size);
  return peer.pid;
}

// Not if the engine runs in a virtual machine, or this tool in a container.
bool shares_machine(const EngineApi& engine, const EngineFacts& facts) {
  utsname machine{};
  ::uname(&machine);
  const std::filesystem::path its = proc_folder(listener_of_socket(engine.socket()));
  std::error_code error;
  return (facts.machine.empty() || facts.machine == machine.nodename) &&
         std::filesystem::equivalent(its / "ns/net", "/proc/self/ns/net", error) &&
         std::filesystem::equivalent(its / "root" += kBootFolder, kBootFolder, error);
}

// The launch script then finds this very program, and copies nothing.
Result<std::unique_ptr<agent::Link>> open_beside_us(runtime::EventLoop& loop,
                                                    const std::vector<std::string>& prefix) {
  const auto shell = [&prefix](const std::string& script) {
    std::error_code error;
    const std::string program = std::filesystem::read_symlink("/proc/self/exe", error);
    std::vector<std::string> words = prefix;
    words.insert(words.end(),
                 {"sh", "-c", "roulette() { " + shell_word(program) + " \"$@\"; }; " + script});
    return words;
  };
  return agent::Link::open(loop, {kAgentPlace, shell, false});
}

// It has the engine's socket at the same path. Without a log, the engine does not store what the
// agent carries.
json agent_container_model(const std::string& image, const std::string& socket,
                           const AgentContainer& container) {
  json mounts = json::array({json{{"type", "bind"}, {"source", socket}, {"target", socket}}});
  for (const auto& [path, is_writable] : container.mounts) {
    mounts.push_back(json{{"type", "bind"},
                          {"source", escaped_dollars(path)},
                          {"target", kAgentMounts + escaped_dollars(path)},
                          {"read_only", !is_writable}});
  }
  const json service{{"image", image},
                     {"entrypoint", json::array({"/bin/sh", "-c"})},
                     {"environment", {{kMountsVariable, kAgentMounts}}},
                     {"user", "0:0"},
                     {"privileged", true},
                     {"pid", "host"},
                     {"cgroup", "host"},
                     {"network_mode", "host"},
                     {"userns_mode", "host"},
                     {"volumes", mounts},
                     {"healthcheck", {{"disable", true}}},
                     {"logging", {{"driver", "none"}}}};
  return {{"services", {{"agent", service}}}};
}

Result<std::unique_ptr<agent::Link>> open_in_container(runtime::EventLoop& loop,
                                                       const EngineApi& engine,
                                                       const std::string& image,
                                                       const AgentContainer& container) {
  const Result<ComposeProgram> program = ComposeProgram::find(engine.socket());
  if (!program) return program.error().with_context("without root, the agent needs Compose");
  // Compose reads it once, before the agent starts.
  const auto folder = files::make_temporary_folder("roulette-compose-");
  if (!folder) return folder.error();
  const std::string file = (*folder)->path() / "compose.json";
  const std::string model = json_line(agent_container_model(image, engine.socket(), container));
  if (const Status written = runtime::write_file_durably(file, as_bytes(model)); !written)
    return written.error();
  const auto shell = [&](const std::string& script) {
    return program->words(kAgentProject, {"--file", file, "run", "--rm", "-T", "agent", script});
  };
  auto link = agent::Link::open(loop, {kAgentPlace, shell, true});
  if (link) return link;
  return Error{ErrorKind::Preflight,
               link.error().message + "; the agent runs in a privileged container of the image " +
                   image + ": set `compose.agent_image` to one with a shell's usual commands, " +
                   "such as busybox, or run as root"};
}

}  // namespace

AgentContainer agent_container_for(const std::string& image, const Containers& containers) {
  AgentContainer out{image, {}};
  for (const ContainerFacts& one : containers) out.images.push_back(one.image_id);
  return out;
}

Result<std::unique_ptr<agent::Link>> open_agent(runtime::EventLoop& loop, const EngineApi& engine,
                                                const AgentContainer& container) {
  if (!container.image.empty()) return open_in_container(loop, engine, container.image, container);
  const Result<EngineFacts> facts = engine.facts();
  if (!facts) return facts.error();
  const bool is_root = ::geteuid() == 0;
  if (is_root && !facts->is_rootless && shares_machine(engine, *facts))
    return open_beside_us(loop, {});
  // The bridges of rootless Podman are in a network namespace of their own.
  if (!is_root && facts->is_rootless && facts->is_podman && program_on_path("podman"))
    return open_beside_us(loop, {"podman", "unshare", "--rootless-netns"});
  Result<std::unique_ptr<agent::Link>> link =
      Error{ErrorKind::Preflight, "the stack has no image: set `compose.agent_image`"};
  std::set<std::string> tried;
  for (const std::string& image : container.images) {
    if (!link && tried.insert(image).second)
      link = open_in_container(loop, engine, image, container);
  }
  return link;
}

}  // namespace roulette::chaos::targets::compose
