// The Catch2 runner that every test program links.
#define CATCH_CONFIG_RUNNER
#include <catch2/catch.hpp>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>

// Weak, so that a program with its own main() can link fixtures that use Catch2.
[[gnu::weak]] int main(int argc, char** argv) {
  // In the user's folder, real runs would report the parts that a test has left down.
  std::string runtime = (std::filesystem::temp_directory_path() / "roulette-XXXXXX").string();
  if (::mkdtemp(runtime.data()) == nullptr ||
      ::setenv("XDG_RUNTIME_DIR", runtime.c_str(), 1) != 0) {
    std::perror(runtime.c_str());
    return EXIT_FAILURE;
  }
  const int status = Catch::Session().run(argc, argv);
  std::filesystem::remove_all(runtime);
  return status;
}
