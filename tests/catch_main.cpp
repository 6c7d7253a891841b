// The Catch2 runner that every test program links.
#define CATCH_CONFIG_RUNNER
#include <catch2/catch.hpp>

// Weak, so that a program with its own main() can link fixtures that use Catch2.
[[gnu::weak]] int main(int argc, char** argv) {
  return Catch::Session().run(argc, argv);
}
