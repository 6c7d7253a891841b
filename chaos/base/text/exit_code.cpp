// See exit_code.h.
#include "chaos/base/text/exit_code.h"

#include <cstdio>
#include <iostream>

#include "chaos/base/text/secret_text.h"

namespace roulette::chaos::inline base {

int report_error(const Error& error) {
  std::cerr << "error: " << without_url_secrets(error.message) << std::endl;
  return exit_code(error.kind);
}

int checked_exit_code(int code) {
  std::cout.flush();
  const bool flushed = std::fflush(stdout) == 0;
  if (flushed && std::cout && std::ferror(stdout) == 0) return code;
  std::cerr << "error: cannot write to stdout, so the command's result was not reported"
            << std::endl;
  return code == kExitPass ? kExitInternal : code;
}

}  // namespace roulette::chaos::inline base
