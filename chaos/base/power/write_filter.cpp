// The filter's program: see write_filter.h.
#include "chaos/base/power/write_filter.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstddef>
#include <span>

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace roulette::chaos::inline base::power {
namespace {

#if defined(__x86_64__)
constexpr unsigned kArchitecture = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr unsigned kArchitecture = AUDIT_ARCH_AARCH64;
#else
#error "name this architecture's AUDIT_ARCH_ constant"
#endif
constexpr unsigned kOtherNumbering = 0x40000000;  // x32 calls on x86-64

static_assert(std::endian::native == std::endian::little, "arguments are read by their low half");
constexpr unsigned low_half_of_argument(unsigned index) {
  return static_cast<unsigned>(offsetof(seccomp_data, args) + index * sizeof(__u64));
}

constexpr sock_filter load(unsigned offset) {
  return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset);
}
constexpr sock_filter answer(unsigned action) {
  return BPF_STMT(BPF_RET | BPF_K, action);
}
// Goes on with the next instruction if it is so, else skips `skipped` of them.
constexpr sock_filter if_equal(unsigned value, unsigned char skipped) {
  return BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, skipped);
}
constexpr unsigned kNotThere = SECCOMP_RET_ERRNO | ENOSYS;
constexpr unsigned kNotSupported = SECCOMP_RET_ERRNO | EOPNOTSUPP;
constexpr unsigned kDoneAlready = SECCOMP_RET_ERRNO | 0;

// In an argument that sendmsg does not have.
constexpr unsigned kUnwatchedMark = 0x7e5a11d3;
constexpr std::size_t kMaxInstructions = 128;

// A program is kStart, the chosen sections, and kEnd. Each section starts and ends with the call's
// number loaded.
constexpr sock_filter kStart[] = {
    load(offsetof(seccomp_data, arch)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kArchitecture, 1, 0),
    answer(kNotThere),
    load(offsetof(seccomp_data, nr)),
    BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, kOtherNumbering, 0, 1),
    answer(kNotThere),

#define WATCH(call) if_equal(SYS_##call, 1), answer(SECCOMP_RET_USER_NOTIF)
    WATCH(fsync),
    WATCH(fdatasync),
    WATCH(syncfs),
    WATCH(sync),
};

constexpr sock_filter kWrites[] = {
    WATCH(write),     WATCH(pwrite64),  WATCH(writev),          WATCH(pwritev),  WATCH(pwritev2),
    WATCH(ftruncate), WATCH(fallocate), WATCH(copy_file_range), WATCH(sendfile), WATCH(splice),
};

constexpr sock_filter kRenames[] = {
#ifdef SYS_rename
    WATCH(rename),
#endif
    WATCH(renameat),
    WATCH(renameat2),
};

constexpr sock_filter kConnects[] = {WATCH(connect)};

constexpr sock_filter kSends[] = {
    WATCH(sendto),
    WATCH(sendmmsg),
    if_equal(SYS_sendmsg, 4),
    load(low_half_of_argument(3)),
    if_equal(kUnwatchedMark, 1),
    answer(SECCOMP_RET_ALLOW),
    answer(SECCOMP_RET_USER_NOTIF),
};

#define WATCH_WITH_O_TRUNC(call, argument)                                                 \
  if_equal(SYS_##call, 4), load(low_half_of_argument(argument)),                           \
      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_TRUNC, 0, 1), answer(SECCOMP_RET_USER_NOTIF), \
      answer(SECCOMP_RET_ALLOW)
constexpr sock_filter kTruncations[] = {
#ifdef SYS_open
    WATCH(creat),
    WATCH_WITH_O_TRUNC(open, 1),
#endif
    WATCH(truncate),
    WATCH(openat2),  // a filter cannot read its flags
    WATCH_WITH_O_TRUNC(openat, 2),
};
#undef WATCH_WITH_O_TRUNC
#undef WATCH

constexpr sock_filter kMappings[] = {
    // A file whose memory is shared with it.
    if_equal(SYS_mmap, 5),
    load(low_half_of_argument(3)),
    BPF_STMT(BPF_ALU | BPF_AND | BPF_K, MAP_SHARED | MAP_ANONYMOUS),
    if_equal(MAP_SHARED, 1),
    answer(SECCOMP_RET_USER_NOTIF),
    answer(SECCOMP_RET_ALLOW),

    // A mapping that becomes writable later.
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pkey_mprotect, 1, 0),
    if_equal(SYS_mprotect, 4),
    load(low_half_of_argument(2)),
    BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, PROT_WRITE, 0, 1),
    answer(SECCOMP_RET_USER_NOTIF),
    answer(SECCOMP_RET_ALLOW),
};

constexpr sock_filter kEnd[] = {
    // Writes that no call of these would show.
    if_equal(SYS_io_uring_setup, 1),
    answer(kNotThere),
    if_equal(SYS_io_setup, 1),
    answer(kNotThere),
    if_equal(SYS_ioctl, 6),
    load(low_half_of_argument(1)),
    if_equal(FICLONE, 1),
    answer(kNotSupported),
    if_equal(FICLONERANGE, 1),
    answer(kNotSupported),
    answer(SECCOMP_RET_ALLOW),

    // Only root can read the descriptors of a process that is not dumpable.
    if_equal(SYS_prctl, 5),
    load(low_half_of_argument(0)),
    if_equal(PR_SET_DUMPABLE, 3),
    load(low_half_of_argument(1)),
    if_equal(0, 1),
    answer(kDoneAlready),

    answer(SECCOMP_RET_ALLOW),
};

}  // namespace

int install_write_filter(WatchedCalls calls) {
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  static_assert(sizeof kStart + sizeof kWrites + sizeof kRenames + sizeof kConnects +
                    sizeof kSends + sizeof kTruncations + sizeof kMappings + sizeof kEnd <=
                kMaxInstructions * sizeof(sock_filter));
  std::array<sock_filter, kMaxInstructions> instructions{};
  sock_filter* end = instructions.data();
  const auto add = [&end](std::span<const sock_filter> section) {
    end = std::copy(section.begin(), section.end(), end);
  };
  add(kStart);
  if (calls.writes) add(kWrites);
  if (calls.renames) add(kRenames);
  if (calls.connects) add(kConnects);
  if (calls.sends) add(kSends);
  if (calls.truncations) add(kTruncations);
  if (calls.mappings) add(kMappings);
  add(kEnd);
  const sock_fprog program{static_cast<unsigned short>(end - instructions.data()),
                           instructions.data()};
  const unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  // Linux 5.19: only a deadly signal interrupts a call that we are looking at.
  const auto listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                                flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
  if (listener >= 0 || errno != EINVAL) return static_cast<int>(listener);
  return static_cast<int>(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program));
}

ssize_t unwatched_sendmsg(int socket, const msghdr* message, int flags) {
  return syscall(SYS_sendmsg, socket, message, flags, kUnwatchedMark);
}

// The kernel checks the flags before it reads the program.
bool can_hold_calls() {
  const unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, nullptr) < 0 && errno == EFAULT;
}

}  // namespace roulette::chaos::inline base::power
