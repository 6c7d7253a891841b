// See agent_transport.h.
#include "chaos/targets/compose/agent_transport.h"

#include <algorithm>
#include <filesystem>

#include <unistd.h>

#include "chaos/base/files/temporary_path.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/targets/compose/compose_program.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/json_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr char kAgentPlace[] = "the engine's machine";
constexpr char kAgentProject[] = "roulette-agent";

// Not if the engine runs in a virtual machine, or this tool in a container.
bool sees_processes(const EngineApi& engine, const Containers& containers) {
  return std::ranges::any_of(containers, [&engine](const ContainerFacts& one) {
    const Result<Kept> kept =
        one.runs() ? engine_container(one.id, engine.socket())->look() : Kept{};
    return kept && kept->process;
  });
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

Result<std::string> image_with_shell(const EngineApi& engine, const Containers& containers) {
  for (const ContainerFacts& one : containers) {
    if (engine.ask("HEAD", "/containers/" + one.id + "/archive?path=/bin/sh")) return one.image_id;
  }
  return Error{ErrorKind::Preflight,
               "the agent needs an image with /bin/sh, and the stack has none: set "
               "`compose.agent_image`, such as busybox, or run as root"};
}

Result<std::unique_ptr<agent::Link>> open_in_container(runtime::EventLoop& loop,
                                                       const EngineApi& engine,
                                                       const std::string& image) {
  const Result<ComposeProgram> program = ComposeProgram::find(engine.socket());
  if (!program) return program.error().with_context("without root, the agent needs Compose");
  // Compose reads it once, before the agent starts.
  const auto folder = files::make_temporary_folder("roulette-compose-");
  if (!folder) return folder.error();
  const std::string file = (*folder)->path() / "compose.json";
  const std::string model = json_line(agent_container_model(image, engine.socket()));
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

// Without a log, the engine does not store what the agent carries.
json agent_container_model(const std::string& image, const std::string& socket) {
  const json mount{{"type", "bind"}, {"source", socket}, {"target", socket}};
  const json service{{"image", image},
                     {"entrypoint", json::array({"/bin/sh", "-c"})},
                     {"user", "0:0"},
                     {"privileged", true},
                     {"pid", "host"},
                     {"cgroup", "host"},
                     {"network_mode", "host"},
                     {"userns_mode", "host"},
                     {"volumes", json::array({mount})},
                     {"healthcheck", {{"disable", true}}},
                     {"logging", {{"driver", "none"}}}};
  return {{"services", {{"agent", service}}}};
}

Result<std::unique_ptr<agent::Link>> open_agent(runtime::EventLoop& loop, const ComposePlan& plan,
                                                const EngineApi& engine,
                                                const Containers& containers) {
  if (!plan.agent_image.empty()) return open_in_container(loop, engine, plan.agent_image);
  const Result<EngineFacts> facts = engine.facts();
  if (!facts) return facts.error();
  const bool is_root = ::geteuid() == 0;
  if (is_root && !facts->is_rootless && sees_processes(engine, containers))
    return open_beside_us(loop, {});
  // The bridges of rootless Podman are in a network namespace of their own.
  if (!is_root && facts->is_rootless && facts->is_podman && program_on_path("podman"))
    return open_beside_us(loop, {"podman", "unshare", "--rootless-netns"});
  const Result<std::string> image = image_with_shell(engine, containers);
  return image ? open_in_container(loop, engine, *image) : image.error();
}

}  // namespace roulette::chaos::targets::compose
