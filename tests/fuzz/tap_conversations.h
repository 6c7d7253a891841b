// A conversation in each protocol that a tap reads, with the points that it must have. They are the
// cases of the unit tests and the seeds of the fuzz targets.
#pragma once

#include <string>
#include <vector>

namespace roulette::fuzz {

struct Turn {
  bool answer;  // the server sends it
  std::string bytes;
  std::string recorded = {};  // the names of each message that ends in it, with "; " between them
};

struct Conversation {
  std::string name;
  std::vector<Turn> turns;
};

// Each secret in them contains "sesame".
[[nodiscard]] const std::vector<Conversation>& tap_conversations();
// Those of them that are in mysql_conversations.cpp.
[[nodiscard]] std::vector<Conversation> mysql_conversations();

}  // namespace roulette::fuzz
