// See nft_table.h.
#include "chaos/targets/system/network/nft_table.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <string_view>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/spawner.h"
#include "chaos/targets/system/network/network_namespace.h"

namespace roulette::chaos::targets {
namespace {

constexpr int kNftSilenceMs = 3000;  // shorter than the agent's lease
constexpr std::size_t kMostNftOutput = 1 << 20;
// `nft -i` acknowledges nothing, so each command is followed by one whose output is known.
constexpr std::string_view kNftMarkerCommand = "\ndescribe meta mark\n";
constexpr std::string_view kNftMarker = "meta expression, datatype mark";

Error nft_failure(const std::string& what) {
  return Error{ErrorKind::Preflight, "nft: " + what};
}

std::string nft_line_at(const std::string& output, std::size_t start) {
  return output.substr(start, output.find('\n', start) - start);
}

// What nft printed before the marker.
Result<std::string> read_nft_output(int channel) {
  std::string output;
  while (output.size() < kMostNftOutput) {
    const std::size_t marker = output.find(kNftMarker);
    if (marker != std::string::npos && output.ends_with('\n')) return output.substr(0, marker);
    pollfd readable{channel, POLLIN, 0};
    const int ready = ::poll(&readable, 1, kNftSilenceMs);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return nft_failure("it does not answer");
    std::array<char, 4096> buffer{};
    const ssize_t size = ::read(channel, buffer.data(), buffer.size());
    if (size <= 0) return nft_failure("it has exited. " + nft_line_at(output, 0));
    output.append(buffer.data(), static_cast<std::size_t>(size));
  }
  return nft_failure("its output is too long");
}

}  // namespace

NftTable::NftTable(std::string table, pid_t owner, runtime::Descriptor channel)
    : name_(std::move(table)), owner_(owner), channel_(std::move(channel)) {}

NftTable::~NftTable() {
  kill_and_reap(owner_);
}

Result<std::unique_ptr<NftTable>> NftTable::create(agent::Session& session, int network,
                                                   const std::string& rules,
                                                   const std::string& family) {
  const Result<std::vector<std::string>> words = session.nft();
  if (!words) return words.error();
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return network_call_error("cannot start nft");
  runtime::Descriptor ours(ends[0]), theirs(ends[1]);
  SpawnRequest request;
  request.argv = *words;
  request.argv.emplace_back("-i");
  request.environment = {"HOME=" + session.folder(), "LC_ALL=C"};  // it keeps a history in HOME
  request.stdin_fd = request.stdout_fd = request.stderr_fd = theirs.get();
  request.lookup = Lookup::Path;
  std::unique_ptr<NftTable> table;
  const Status started = within_network(network, [&]() -> Status {
    const Result<Spawned> child = spawn(request);
    if (!child) return child.error().with_context("cannot start nft");
    // Agents in different pid namespaces may share a network namespace, so a pid is not enough.
    const std::string unique =
        std::to_string(child->pid) + "_" + std::to_string(session.loop().now().us);
    table.reset(new NftTable(family + " roulette_" + unique, child->pid, std::move(ours)));
    return {};
  });
  if (!started) return started.error();
  ::close(theirs.release());
  const Result<std::string> made =
      table->run("table " + table->name() + " { flags owner; " + rules + "; }");
  if (made) return table;
  return Error{ErrorKind::Preflight,
               made.error().message + " (network rules need root, Linux 5.16 and nftables 1.0.1)"};
}

Result<std::string> NftTable::run(std::string commands) {
  std::ranges::replace(commands, '\n', ';');
  commands += kNftMarkerCommand;
  if (!std::exchange(in_step_, false)) return nft_failure("it has stopped answering");
  // If nft has exited, reading gives its last words.
  (void)::send(channel_.get(), commands.data(), commands.size(), MSG_NOSIGNAL);
  Result<std::string> output = read_nft_output(channel_.get());
  if (!output) return output;
  in_step_ = true;
  for (const char* sign : {"Error:", "netlink:"}) {
    const std::size_t found = output->find(sign);
    if (found != std::string::npos) return nft_failure(nft_line_at(*output, found));
  }
  return output;
}

Result<std::int64_t> NftTable::packets(const std::string& counter) {
  constexpr std::string_view kLabel = "packets ";
  const Result<std::string> listed = run("list counter " + name_ + " " + counter);
  if (!listed) return listed.error();
  const std::size_t label = listed->rfind(kLabel);  // the counter's name may end with it too
  const char* end = listed->data() + listed->size();
  std::int64_t count = 0;
  if (label == std::string::npos ||
      std::from_chars(listed->data() + label + kLabel.size(), end, count).ec != std::errc{})
    return nft_failure("it does not list the counter " + counter);
  return count;
}

}  // namespace roulette::chaos::targets
