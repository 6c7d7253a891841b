// See container_probes.h, and proc(5).
#include "chaos/targets/compose/inside/container_probes.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <vector>

#include <netinet/tcp.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/base/text/words.h"
#include "chaos/targets/system/process/kill_hazard.h"
#include "common/base/time.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr std::size_t kMostProbedProcesses = 4096;
constexpr Duration kLongestContainerSetup = seconds(10);

// "NSpid:\t4711\t1" has its pid in our namespace, and in each one below.
bool is_first_of_inner_namespace(pid_t pid) {
  return std::ranges::any_of(proc_lines(proc_folder(pid) / "status"), [](const std::string& line) {
    return line.starts_with("NSpid:") && line.ends_with("\t1") &&
           std::ranges::count(line, '\t') > 1;
  });
}

// It may still have the mounts of its engine.
bool is_young(pid_t pid) {
  const std::optional<ProcStat> stat = proc_stat(pid);
  return stat && age_of(stat->start_ticks) < kLongestContainerSetup;
}

std::string container_in_mounts_of(pid_t pid) {
  return container_id_in_mounts(joined(proc_lines(proc_folder(pid) / "mountinfo"), "\n"));
}

std::vector<pid_t> pids_of_tree(pid_t root) {
  std::vector<pid_t> out{root};
  for (std::set<pid_t> parents{root}; !parents.empty() && out.size() < kMostProbedProcesses;) {
    for (const ProcessFacts& child : list_children(std::exchange(parents, {}))) {
      out.push_back(child.pid);
      parents.insert(child.pid);
    }
  }
  return out;
}

bool is_tcp_socket(const std::filesystem::path& descriptor) {
  std::array<char, 32> protocol{};
  return ::getxattr(descriptor.c_str(), "system.sockprotoname", protocol.data(),
                    protocol.size() - 1) > 0 &&
         std::string_view(protocol.data()).starts_with("TCP");
}

}  // namespace

Duration age_of(std::uint64_t start_ticks) {
  const std::int64_t tick_us = seconds(1).us / ::sysconf(_SC_CLK_TCK);
  return {runtime::clock_us(CLOCK_BOOTTIME) - static_cast<std::int64_t>(start_ticks) * tick_us};
}

std::optional<HeldProcess> StartWatch::find() {
  for (const pid_t pid : proc_pids()) {
    if (others_.contains(pid)) continue;
    const bool is_first = is_first_of_inner_namespace(pid);
    if (!is_first || container_in_mounts_of(pid) != id_) {
      if (!is_first || !is_young(pid)) others_.insert(pid);
      continue;
    }
    Result<HeldProcess> held = HeldProcess::hold_unread(pid);
    if (held && container_in_mounts_of(pid) == id_ && !held->gone()) return std::move(held).value();
  }
  return std::nullopt;
}

bool StartWatch::can_find(pid_t pid) const {
  return is_first_of_inner_namespace(pid) && container_in_mounts_of(pid) == id_;
}

// Two lines begin with "Tcp:", the names and the values (RFC 4022).
bool has_ever_connected(pid_t pid) {
  std::vector<std::vector<std::string>> rows;
  for (const std::string& line : proc_lines(proc_folder(pid) / "net/snmp")) {
    if (line.starts_with("Tcp: ")) rows.push_back(split_at(line, ' '));
  }
  for (std::size_t i = 0; rows.size() == 2 && i < std::min(rows[0].size(), rows[1].size()); ++i) {
    if (rows[0][i] == "ActiveOpens") return rows[1][i] != "0";
  }
  return true;
}

// The kernel's table no longer has a connection that was reset.
bool keeps_connection(pid_t root, const std::set<std::uint16_t>& ports) {
  std::set<std::string> harmless;
  for (const TcpSocket& one : tcp_sockets(proc_folder(root))) {
    if (one.state == TCP_LISTEN || !ports.contains(one.remote.port))
      harmless.insert("socket:[" + std::to_string(one.inode) + "]");
  }
  for (const pid_t pid : pids_of_tree(root)) {
    std::error_code error;
    for (std::filesystem::directory_iterator i(proc_folder(pid) / "fd", error), end;
         !error && i != end; i.increment(error)) {
      const std::string target = proc_link(i->path());
      if (target.starts_with("socket:") && !harmless.contains(target) && is_tcp_socket(i->path()))
        return true;
    }
  }
  return false;
}

std::optional<experiment::WitnessAccess> node_below(pid_t root) {
  for (const pid_t pid : pids_of_tree(root)) {
    if (const auto node = experiment::witness_in_process(pid)) return node->access;
  }
  return std::nullopt;
}

}  // namespace roulette::chaos::targets::compose
