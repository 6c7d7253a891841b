// The entry point of each program in the archive: it starts the dynamic loader that lies beside the
// program, so that the machine's own C library is never used. tools/archive adds it.
//
// The kernel finds a loader only by an absolute path. A script that calls the loader would make
// /proc/self/exe name the loader, and LD_LIBRARY_PATH would reach the user's own commands. This
// code maps the loader into the process, and gives it the arguments of
//   LOADER --library-path $ORIGIN/LIBRARIES --argv0 ARGV0 PROGRAM ARGUMENTS...
// The loader maps the program again and enters it here once more. See the System V ABI for x86-64,
// section 3.4. There is no C library yet, and no data may need a relocation.
#include <elf.h>
#include <linux/fcntl.h>
#include <linux/limits.h>
#include <linux/mman.h>
#include <sys/syscall.h>

enum { kPage = 4096, kCannotRun = 127, kLibrariesBytes = 64 };

// The first bytes of this code; tools/archive fills them in.
struct Settings {
  long entry;                       // of the program, counted from these settings
  char libraries[kLibrariesBytes];  // the loader's folder, relative to the program's
};
extern const struct Settings settings __attribute__((visibility("hidden")));

// A loader passes a function in %rdx, and the kernel passes 0.
__asm__(
    ".section .start, \"ax\"\n"
    "settings: .zero 72\n"
    "  test %rdx, %rdx\n"
    "  jnz 1f\n"
    "  mov %rsp, %rdi\n"
    "  call start_loader\n"
    "1:lea settings(%rip), %rax\n"
    "  add (%rax), %rax\n"
    "  jmp *%rax\n"
    ".text\n");

static long call(long number, long a, long b, long c, long d, long e, long f) {
  register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
  __asm__ volatile("syscall"
                   : "+a"(number)
                   : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                   : "rcx", "r11", "memory");
  return number;
}

// Returns the new end.
static char* append(char* end, const char* text) {
  while ((*end = *text++) != 0) ++end;
  return end;
}

static _Noreturn void refuse(const char* why, const char* path) {
  char line[2 * PATH_MAX];
  const char* end = append(append(append(append(line, "error: "), why), path), "\n");
  call(SYS_write, 2, (long)line, end - line, 0, 0, 0);
  for (;;) call(SYS_exit_group, kCannotRun, 0, 0, 0, 0, 0);
}

static long page_up(long address) {
  return (address + kPage - 1) & -kPage;
}

static int map_segment(long base, const Elf64_Phdr* segment, long file) {
  const long rights = (segment->p_flags & PF_R ? PROT_READ : 0) |
                      (segment->p_flags & PF_W ? PROT_WRITE : 0) |
                      (segment->p_flags & PF_X ? PROT_EXEC : 0);
  const long begin = base + segment->p_vaddr, page = begin & -kPage;
  const long file_end = begin + segment->p_filesz, zeros = page_up(file_end);
  if (call(SYS_mmap, page, zeros - page, rights, MAP_PRIVATE | MAP_FIXED, file,
           segment->p_offset & -kPage) < 0)
    return 0;
  if (segment->p_memsz == segment->p_filesz) return 1;
  for (volatile char* at = (char*)file_end; at < (char*)zeros; ++at) *at = 0;
  return call(SYS_mprotect, zeros, page_up(begin + segment->p_memsz) - zeros, rights, 0, 0, 0) == 0;
}

// Null if it cannot be mapped.
static const Elf64_Ehdr* map_loader(const char* path) {
  _Alignas(Elf64_Ehdr) char head[kPage];
  const long file = call(SYS_open, (long)path, O_RDONLY, 0, 0, 0, 0);
  if (file < 0 || call(SYS_read, file, (long)head, kPage, 0, 0, 0) != kPage) return 0;
  const Elf64_Ehdr* header = (Elf64_Ehdr*)head;
  if (header->e_type != ET_DYN || header->e_phoff > kPage ||
      header->e_phoff + header->e_phnum * sizeof(Elf64_Phdr) > kPage)
    return 0;
  const Elf64_Phdr* segments = (Elf64_Phdr*)(head + header->e_phoff);
  long size = 0;
  for (int i = 0; i < header->e_phnum; ++i)
    if (segments[i].p_type == PT_LOAD) size = segments[i].p_vaddr + segments[i].p_memsz;
  const long base = call(SYS_mmap, 0, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (base < 0) return 0;
  for (int i = 0; i < header->e_phnum; ++i)
    if (segments[i].p_type == PT_LOAD && !map_segment(base, &segments[i], file)) return 0;
  call(SYS_close, file, 0, 0, 0, 0, 0);
  return (Elf64_Ehdr*)base;
}

// As if the kernel had started the loader itself.
static void describe_loader(Elf64_auxv_t* facts, const Elf64_Ehdr* loader, const char* program) {
  for (; facts->a_type != AT_NULL; ++facts) {
    if (facts->a_type == AT_PHDR) facts->a_un.a_val = (long)loader + loader->e_phoff;
    if (facts->a_type == AT_PHNUM) facts->a_un.a_val = loader->e_phnum;
    if (facts->a_type == AT_ENTRY) facts->a_un.a_val = (long)loader + loader->e_entry;
    if (facts->a_type == AT_SECURE && facts->a_un.a_val != 0)
      refuse("a program of the archive cannot be setuid or have file capabilities: ", program);
  }
}

// `stack` has argc, the arguments, the environment and the auxiliary vector. This frame stays in
// use, because the new stack begins below it.
__attribute__((used)) static _Noreturn void start_loader(long* stack) {
  char program[PATH_MAX], path[PATH_MAX + 2 * kLibrariesBytes], libraries[2 * kLibrariesBytes];
  const long length =
      call(SYS_readlink, (long)"/proc/self/exe", (long)program, PATH_MAX - 1, 0, 0, 0);
  if (length <= 0) refuse("mount /proc, because this program must read ", "/proc/self/exe");
  program[length] = 0;
  char* name = append(path, program);
  while (name > path && name[-1] != '/') --name;
  append(append(name, settings.libraries), "/ld-linux-x86-64.so.2");
  append(append(libraries, "$ORIGIN/"), settings.libraries);  // a path could have a colon
  const Elf64_Ehdr* loader = map_loader(path);
  if (!loader) refuse("keep the archive's folders together; this program cannot load ", path);

  long* end = stack + stack[0] + 2;
  while (*end++ != 0) continue;
  describe_loader((Elf64_auxv_t*)end, loader, program);
  for (; *end != AT_NULL; end += 2) continue;
  end += 2;
  const long* from = stack + (stack[0] > 0 ? 2 : 1);
  _Alignas(16) long words[7 + (end - from)];
  volatile long* to = words;
  *to++ = 6 + (stack[0] > 0 ? stack[0] - 1 : 0);
  *to++ = (long)path;
  *to++ = (long)"--library-path";
  *to++ = (long)libraries;
  *to++ = (long)"--argv0";
  *to++ = stack[0] > 0 ? stack[1] : (long)program;
  *to++ = (long)program;
  while (from < end) *to++ = *from++;
  __asm__ volatile("mov %0, %%rsp; jmp *%1"
                   :
                   : "r"(words), "r"((long)loader + loader->e_entry), "d"(0L)
                   : "memory");
  __builtin_unreachable();
}
