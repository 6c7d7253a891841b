// Preloaded into `roulette`: kills it when it begins to report the step that $KILL_AT_STEP names.
// A test that reads the report and then sends the signal can be a step late.
#define _GNU_SOURCE
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t write(int fd, const void* text, size_t size) {
  const char* step = getenv("KILL_AT_STEP");
  if (fd == STDERR_FILENO && step != NULL && size >= strlen(step) &&
      memcmp(text, step, strlen(step)) == 0)
    raise(SIGKILL);
  return syscall(SYS_write, fd, text, size);
}
