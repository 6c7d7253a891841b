// Linked into every program of a sanitizer build: where its reports go.
//
// The options are compiled in because the tool starts daemons with an empty environment.
// ASAN_OPTIONS=log_path=stderr (also UBSAN_OPTIONS, TSAN_OPTIONS) shows reports on the terminal.
#include <sanitizer/common_interface_defs.h>

#include <cstdlib>

#ifndef ROULETTE_REPORTS  // clang-tidy reads this file without a sanitizer build
#define ROULETTE_REPORTS "."
#endif
#define ROULETTE_LOG "log_path='" ROULETTE_REPORTS "/report':log_exe_name=1"

// NOLINTBEGIN: the sanitizers and libstdc++ chose these names.
extern "C" const char* __asan_default_options() {
  return ROULETTE_LOG;
}

extern "C" const char* __ubsan_default_options() {
  return ROULETTE_LOG ":print_stacktrace=1";
}

// The tool starts threads in a child that it forked while it had threads.
extern "C" const char* __tsan_default_options() {
  return ROULETTE_LOG ":die_after_fork=0:second_deadlock_stack=1";
}

// A failed check of _GLIBCXX_ASSERTIONS becomes a report as well.
namespace std {
[[noreturn]] void __glibcxx_assert_fail(const char* /*file*/, int /*line*/,
                                        const char* /*function*/, const char* condition) noexcept {
  __sanitizer_report_error_summary("SUMMARY: a precondition of the standard library was violated:");
  __sanitizer_report_error_summary(condition);
  __sanitizer_print_stack_trace();
  std::abort();
}
}  // namespace std
// NOLINTEND
