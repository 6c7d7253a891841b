// See service.h; link.cpp lists the messages. The lease is kept on the channel's thread, so a busy
// service does not end it, and a stuck one does not prolong it.
#include "chaos/targets/agent/service.h"

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <future>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/targets/agent/channel.h"
#include "chaos/targets/agent/launch.h"
#include "chaos/targets/agent/limits.h"
#include "common/base/version.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::targets::agent {
namespace {

std::atomic<bool> asked_to_exit = false;

// Handlers, because children would inherit an ignored signal.
void handle_exit_signals() {
  struct sigaction action {};
  action.sa_flags = SA_RESTART;
  action.sa_handler = [](int) { asked_to_exit = true; };
  for (const int number : {SIGTERM, SIGHUP, SIGINT}) ::sigaction(number, &action, nullptr);
  action.sa_handler = [](int) {};
  ::sigaction(SIGPIPE, &action, nullptr);
}

// Link-local IPv6 addresses mean nothing without their interface, and are left out.
std::vector<std::string> interface_addresses() {
  std::vector<std::string> out;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return out;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr) continue;
    const int family = one->ifa_addr->sa_family;
    const void* address = nullptr;
    if (family == AF_INET) address = &reinterpret_cast<sockaddr_in*>(one->ifa_addr)->sin_addr;
    if (family == AF_INET6) {
      const in6_addr* six = &reinterpret_cast<sockaddr_in6*>(one->ifa_addr)->sin6_addr;
      if (!IN6_IS_ADDR_LINKLOCAL(six)) address = six;
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (address != nullptr && ::inet_ntop(family, address, text.data(), INET6_ADDRSTRLEN))
      out.emplace_back(text.data());
  }
  ::freeifaddrs(all);
  // The loopback device may have routed addresses too.
  std::erase_if(out,
                [](const std::string& one) { return one.starts_with("127.") || one == "::1"; });
  return out;
}

json own_greeting() {
  std::array<char, 256> host_name{};
  ::gethostname(host_name.data(), host_name.size() - 1);
  const std::vector<std::string> machine_id = proc_lines("/etc/machine-id");
  return {{"protocol", kProtocol},
          {"version", ROULETTE_VERSION},
          {"host_name", host_name.data()},
          {"machine_id", machine_id.empty() ? "" : machine_id.front()},
          {"uid", ::geteuid()},
          {"addresses", interface_addresses()},
          {"ssh_connection", runtime::environment_value("SSH_CONNECTION").value_or("")}};
}

class AgentSession final : public Session {
 public:
  AgentSession(const Services& services, int input, int output)
      : services_(services), channel_(input, output) {}

  void run() {
    std::future<void> undone = undone_.get_future();
    channel_.start({[this](json message) { receive(std::move(message)); },
                    [this] {
                      if (asked_to_exit) channel_.fail("signalled");
                    },
                    [&](const std::string&) { end_lease(undone); }});
    loop_.run();
    end_services();
    remove_folder();
    undone_.set_value();
    channel_.stop();
  }

  runtime::EventLoop& loop() override { return loop_; }
  const std::string& folder() const override { return folder_; }
  void emit(const std::string& topic, const json& event) override {
    channel_.send({{"topic", topic}, {"event", event}});
  }

  Result<std::vector<std::string>> nft() const override {
    if (!nft_.empty()) return nft_;
    for (const char* name : {"nft", "/usr/sbin/nft", "/sbin/nft"}) {
      if (const Result<std::string> found = find_program(name)) return std::vector{*found};
    }
    return Error{ErrorKind::Preflight,
                 "`nft` was not found: install nftables there, or on the machine of the run"};
  }

 private:
  // ---- on the channel's thread ----
  void receive(json message) {
    if (message.contains("renew"))
      return channel_.send({{"renewed", message.at("renew")}, {"clock", runtime::monotonic_us()}});
    if (!greeted_) return greet(message);
    const auto id = message.at("id").get<std::uint64_t>();
    loop_.post([this, id, request = std::move(message)] { dispatch(id, request); });
  }

  void greet(const json& hello) {
    const std::filesystem::path given = hello.at("folder").get<std::string>();
    if (!given.filename().string().starts_with(kFolderPrefix))
      return channel_.fail("not an agent's folder");
    folder_ = given;
    hello.at("nft").get_to(nft_);
    greeted_ = true;
    channel_.send({{"greeting", own_greeting()}});
  }

  // If the loop is stuck, our exit lets the kernel and the standby processes undo the rest.
  void end_lease(const std::future<void>& undone) {
    ended_ = true;
    loop_.stop();
    if (undone.wait_for(std::chrono::microseconds(kUndoLimit.us)) == std::future_status::ready)
      return;
    remove_folder();
    ::_exit(1);
  }

  void remove_folder() const {
    std::error_code ignored;  // the shell that started us tries again
    if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
  }

  // ---- on the loop ----
  void end_services() {
    while (!made_.empty()) {  // the latest first
      const std::unique_ptr<Service> service = std::move(made_.back().second);
      made_.pop_back();
    }
  }

  Service* service_named(const std::string& name) {
    for (const auto& [made, service] : made_) {
      if (made == name) return service.get();
    }
    const auto maker = services_.find(name);
    if (maker == services_.end()) return nullptr;
    std::unique_ptr<Service> service = maker->second(*this);
    return made_.emplace_back(name, std::move(service)).second.get();
  }

  void dispatch(std::uint64_t id, const json& request) {
    if (ended_) return;  // no fault begins after the lease
    const Service::Reply reply = [this, id](const Result<json>& outcome) {
      if (outcome) return channel_.send({{"id", id}, {"result", *outcome}});
      channel_.send({{"id", id},
                     {"error", outcome.error().message},
                     {"kind", static_cast<int>(outcome.error().kind)}});
    };
    try {
      if (request.at("service") == kSessionService && request.at("operation") == kUndoOperation) {
        end_services();
        return reply(json::object());
      }
      Service* service = service_named(request.at("service"));
      if (service == nullptr) return reply(Error{ErrorKind::Usage, "there is no such service"});
      service->handle(request.at("operation"), request.at("arguments"), reply);
    } catch (const json::exception& error) {
      reply(Error{ErrorKind::Corrupt, std::string("malformed request: ") + error.what()});
    }
  }

  const Services& services_;
  runtime::EventLoop loop_;
  std::string folder_;
  std::vector<std::string> nft_;
  bool greeted_ = false;
  std::atomic<bool> ended_ = false;
  std::promise<void> undone_;
  Channel channel_;
  std::vector<std::pair<std::string, std::unique_ptr<Service>>> made_;
};

}  // namespace

Status serve(const Services& services) {
  if (::isatty(STDIN_FILENO) != 0 || ::isatty(STDOUT_FILENO) != 0)
    return Error{
        ErrorKind::Usage,
        "`roulette agent` is not for a terminal: a run starts it (see docs/guides/hosts.md)"};
  handle_exit_signals();
  // No child inherits the connection, and no stray output gets into it.
  const runtime::Descriptor input(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3));
  const runtime::Descriptor output(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3));
  const runtime::Descriptor nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  const std::string started = std::string(kStartedLine) + "\n";
  if (!input || !output || !nothing || ::dup2(nothing.get(), STDIN_FILENO) < 0 ||
      ::dup2(nothing.get(), STDOUT_FILENO) < 0 ||
      ::write(output.get(), started.data(), started.size()) < 0)
    return Error{ErrorKind::Io, "the agent cannot use its standard input and output"};
  AgentSession(services, input.get(), output.get()).run();
  return {};
}

}  // namespace roulette::chaos::targets::agent
