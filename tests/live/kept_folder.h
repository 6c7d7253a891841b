// The working folder of a live test's processes.
//
// Invariant: under tests/harness/launch.py its files outlive the test, and the launcher deletes
// them only if the test passed. Otherwise it is a TemporaryFolder.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "tests/unit/runtime_fixture.h"

namespace roulette::runtime::test {

class KeptFolder : public TemporaryFolder {
 public:
  ~KeptFolder() {
    if (std::getenv("ROULETTE_TEST_KEEPS") == nullptr) return;
    std::error_code error;
    std::filesystem::rename(path(), path().string() + "-kept", error);
    if (error) std::cerr << path() << " could not be kept: " << error.message() << '\n';
  }
};

}  // namespace roulette::runtime::test
