// See launch.h. The script writes lines that begin with "@roulette"; any other is a login banner.
// It asks for one file at a time, because `head` may read more than it was asked for.
#include "chaos/targets/agent/launch.h"

#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>

#include <link.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "chaos/targets/agent/limits.h"
#include "common/base/version.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets::agent {
namespace {

constexpr std::string_view kRequestMark = "@roulette ";

// By the name of the copy in the agent's folder: the local file.
using Payload = std::map<std::string, std::string>;

// The dynamic loader that `program` names. Empty if it names none.
std::string named_loader(const std::string& program) {
  std::ifstream file(program, std::ios::binary);
  const auto read_at = [&file](std::uint64_t offset, void* into, std::size_t size) {
    file.seekg(static_cast<std::streamoff>(offset));
    return file.read(static_cast<char*>(into), static_cast<std::streamsize>(size)).good();
  };
  ElfW(Ehdr) header{};
  if (!read_at(0, &header, sizeof header) || std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0)
    return "";
  for (std::size_t i = 0; i < header.e_phnum; ++i) {
    ElfW(Phdr) segment{};
    if (!read_at(header.e_phoff + i * sizeof segment, &segment, sizeof segment)) break;
    if (segment.p_type != PT_INTERP || segment.p_filesz == 0 || segment.p_filesz > PATH_MAX)
      continue;
    std::string path(segment.p_filesz - 1, '\0');
    return read_at(segment.p_offset, path.data(), path.size()) ? path : "";
  }
  return "";
}

// The loader of `program` with its flags. A program of the archive names none, and finds its own
// among its libraries (tools/packaging/own_loader.c).
std::vector<std::string> loader_words(const std::string& program) {
  if (const std::string named = named_loader(program); !named.empty()) return {named};
  return {std::filesystem::path(program).replace_filename("lib/ld-linux-x86-64.so.2").string(),
          "--library-path", "$ORIGIN/lib"};
}

// `program` as NAME/NAME, with its loader and libraries beside it.
Result<Payload> payload_of(const std::string& name, const std::string& program) {
  std::vector<std::string> words = loader_words(program);
  const std::string loader = words.front();
  words.insert(words.end(), {"--list", program});
  const Result<std::string> listed = program_answer(words, kLaunchStepLimit);
  if (!listed) return listed.error().with_context("cannot list the libraries of " + program);
  Payload files{{name + "/" + name, program}, {name + "/loader", loader}};
  for (const std::string& line : split_at(*listed, '\n')) {
    const std::size_t arrow = line.find(" => /"), address = line.rfind(" (0x");
    if (arrow == std::string::npos || address == std::string::npos) continue;
    const std::size_t begin = line.find_first_not_of(" \t");
    const std::string library = line.substr(begin, arrow - begin);
    if (is_word_of(library, "._+-"))
      files[name + "/" + library] = line.substr(arrow + 4, address - arrow - 4);
  }
  return files;
}

// Empty if this machine has no `nft`; the agent then reports that it has none.
Payload nft_payload() {
  for (const char* name : {"nft", "/usr/sbin/nft", "/sbin/nft"}) {
    const Result<std::string> program = find_program(name);
    if (!program) continue;
    if (const Result<Payload> files = payload_of("nft", *program)) return *files;
  }
  return {};
}

std::string copy_commands(const std::string& name, const Payload& files) {
  std::string out = "fits; mkdir \"$d/" + name + "\"; ";
  for (const auto& [copy, path] : files) {
    std::error_code unreadable;  // upload() reports it
    out +=
        "get " + copy + " " + std::to_string(std::filesystem::file_size(path, unreadable)) + "; ";
  }
  return out;
}

// One line without backslashes, single quotes or exclamation marks, for any login shell.
std::string launch_script(const Payload& own, const Payload& nft) {
  utsname machine{};
  ::uname(&machine);
  const std::string platform = std::string(machine.sysname) + " " + machine.machine;
  std::string out =
      R"sh(say() { echo "@roulette $*"; }; echo; d=; )sh"
      R"sh(clean() { [ -z "$d" ] || rm -rf "$d"; d=; }; )sh"
      R"sh(trap clean EXIT; trap "exit 1" HUP INT TERM PIPE; )sh"
      R"sh(for b in "${TMPDIR:-/tmp}" /tmp /var/tmp /dev/shm "${HOME:-/tmp}"; do )sh"
      R"sh(d=$(mktemp -d "$b/)sh" +
      std::string(kFolderPrefix) +
      R"sh(XXXXXX" 2>/dev/null) || continue; )sh"
      R"sh(echo : >"$d/x" && chmod 700 "$d/x" && "$d/x" 2>/dev/null && break; clean; done; )sh"
      R"sh([ -n "$d" ] || { say nowhere; exit 1; }; say folder "$d"; )sh"
      R"sh(limit=; timeout 9 true 2>/dev/null && limit="timeout 600"; )sh"
      R"sh(get() { say send "$1"; $limit head -c "$2" >"$d/$1" && )sh"
      R"sh([ $(wc -c <"$d/$1") -eq "$2" ] && chmod 700 "$d/$1" || exit 1; }; )sh"
      R"sh(fits() { [ "$(uname -sm)" = )sh" +
      ("\"" + platform + "\"") + R"sh( ] || { say platform "$(uname -sm)"; exit 1; }; }; )sh";
  if (!nft.empty()) {
    out += R"sh((PATH=$PATH:/usr/sbin:/sbin; command -v nft) >/dev/null || { )sh" +
           copy_commands("nft", nft) + "}; ";
  }
  return out + R"sh(if [ "$(roulette --version 2>/dev/null </dev/null)" = "roulette )sh" +
         ROULETTE_VERSION + R"sh(" ] && roulette agent --help 2>/dev/null </dev/null | )sh" +
         R"sh(grep -q "roulette agent"; then roulette agent; else )sh" +
         copy_commands("roulette", own) +
         R"sh("$d/roulette/loader" --library-path "$d/roulette" )sh" +
         R"sh("$d/roulette/roulette" agent; fi)sh";
}

Error launch_refusal(const std::vector<std::string>& request) {
  if (request[0] == "platform")
    return {ErrorKind::Preflight,
            "it is " + visible_line(request[1]) +
                ", so programs of this machine cannot be copied there: install roulette " +
                ROULETTE_VERSION + " on its PATH, and nftables for network faults"};
  if (request[0] == "nowhere")
    return {ErrorKind::Preflight,
            "none of $TMPDIR, /tmp, /var/tmp, /dev/shm and $HOME is writable and allows "
            "execution: set TMPDIR there to a folder that does"};
  return {ErrorKind::Preflight, "unexpected output: " + visible_line(request[0])};
}

}  // namespace

Result<std::unique_ptr<Launched>> Launched::start(const Transport& transport) {
  std::error_code unreadable;
  Result<Payload> files =
      payload_of("roulette", std::filesystem::read_symlink("/proc/self/exe", unreadable));
  if (!files) return files.error();
  Payload nft = transport.needs_nft ? nft_payload() : Payload{};
  std::unique_ptr<Launched> out(new Launched);
  Status going = out->spawn_transport(transport.shell(launch_script(*files, nft)));
  files->merge(nft);
  while (going) {
    const Result<std::vector<std::string>> request = out->next_request();
    if (!request) {
      going = request.error();
      break;
    }
    const std::string &verb = (*request)[0], &object = (*request)[1];
    if (std::string(kRequestMark) + verb == kStartedLine) return out;
    if (verb == "folder") {
      out->folder_ = object;
    } else if (const auto file = files->find(object); verb == "send" && file != files->end()) {
      const std::string copy = out->folder_ + "/nft";
      if (object == "nft/nft")
        out->nft_ = {copy + "/loader", "--library-path", copy, copy + "/nft"};
      out->copied_ = out->copied_ || object == "roulette/roulette";
      going = out->upload(file->second);
      files->erase(file);
    } else {
      return launch_refusal(*request);
    }
  }
  return Error{going.error().kind, going.error().message + out->complaint()};
}

Status Launched::spawn_transport(const std::vector<std::string>& words) {
  std::array<int, 2> ends{};
  errors_ = runtime::Descriptor(::memfd_create("agent-errors", MFD_CLOEXEC));
  if (!errors_ || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Error{ErrorKind::Io, std::string("socketpair: ") + std::strerror(errno)};
  socket_ = runtime::Descriptor(ends[0]);
  const runtime::Descriptor theirs(ends[1]);
  SpawnRequest request;
  request.argv = words;
  request.environment = own_environment();
  request.stdin_fd = request.stdout_fd = theirs.get();
  request.stderr_fd = errors_.get();
  request.lookup = Lookup::Path;
  request.death_signal = 0;  // it has to pass the end of its input on to the agent
  const Result<Spawned> child = spawn(request);
  if (!child) return child.error().with_context("cannot start " + words.front());
  pid_ = child->pid;
  return {};
}

bool Launched::await(short events, Duration limit) const {
  pollfd wait{socket_.get(), events, 0};
  int ready = 0;
  do {
    ready = ::poll(&wait, 1, static_cast<int>(limit.us / 1000));
  } while (ready < 0 && errno == EINTR);
  return ready == 1;
}

// A verb, and the rest of its line. Reads no byte beyond that line.
Result<std::vector<std::string>> Launched::next_request() {
  std::string line;
  for (std::size_t count = 0; count < kMaxBannerBytes; ++count) {
    if (!await(POLLIN, kLaunchStepLimit)) {
      abandon();
      return Error{ErrorKind::Network, "the connection gave no answer"};
    }
    char next = 0;
    if (::read(socket_.get(), &next, 1) != 1)
      return Error{ErrorKind::Network, "the connection ended before the agent started"};
    if (next != '\n') {
      line += next;
    } else if (line.starts_with(kRequestMark)) {
      line.erase(0, kRequestMark.size());
      const std::size_t space = line.find(' ');
      return std::vector{line.substr(0, space),
                         space == std::string::npos ? std::string() : line.substr(space + 1)};
    } else {
      line.clear();
    }
  }
  abandon();
  return Error{ErrorKind::Preflight, "its login scripts write too much to standard output"};
}

Status Launched::upload(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return Error{ErrorKind::Preflight, "cannot read " + path};
  std::vector<char> block(256 * 1024);
  while (in.read(block.data(), std::ssize(block)) || in.gcount() > 0) {
    for (std::string_view left(block.data(), static_cast<std::size_t>(in.gcount()));
         !left.empty();) {
      if (!await(POLLOUT, kLaunchStepLimit))
        return Error{ErrorKind::Preflight, "the copy of " + path + " made no progress"};
      const ssize_t sent =
          ::send(socket_.get(), left.data(), left.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0 && errno != EAGAIN && errno != EINTR)
        return Error{ErrorKind::Preflight, "the connection ended during the copy of " + path};
      if (sent > 0) left.remove_prefix(static_cast<std::size_t>(sent));
    }
  }
  return {};
}

std::string Launched::complaint() const {
  const std::string said = errors_ ? quoted_log(errors_.link(), 0) : "";
  return said.empty() ? "" : " (" + said + ")";
}

Launched::~Launched() {
  if (pid_ < 0) return;
  ::shutdown(socket_.get(), SHUT_WR);
  const std::int64_t until_us = runtime::monotonic_us() + (abandoned_ ? 0 : kExitWait.us);
  std::array<char, 4096> unread{};
  while (runtime::monotonic_us() < until_us) {
    if (await(POLLIN, milliseconds(20)) && ::read(socket_.get(), unread.data(), unread.size()) > 0)
      continue;
    if (!still_runs(pid_)) return;
    ::poll(nullptr, 0, 10);
  }
  ::kill(-pid_, SIGKILL);  // not reaped, so the group is still its own; it has the ProxyCommand
  wait_for_exit(pid_);
}

}  // namespace roulette::chaos::targets::agent
