// Decodes each line of its input as a message between the daemons, and prints it encoded again.
// Both are in hex. It exits with 1 at the first line that does not decode.
#include <iostream>
#include <string>

#include "common/wire/codec.h"

int main() {
  using namespace roulette;
  for (std::string line; std::getline(std::cin, line);) {
    const auto bytes = from_hex(line);
    if (!bytes) {
      std::cerr << "a line is not hex\n";
      return 1;
    }
    const auto message = wire::decode_message(*bytes);
    if (!message) {
      std::cerr << message.error().message << '\n';
      return 1;
    }
    std::cout << to_hex(wire::encode_message(*message)) << '\n';
  }
  return 0;
}
