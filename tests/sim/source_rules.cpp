// A scan for calls and their string literals: see source_rules.h.
#include "tests/sim/source_rules.h"

#include <cctype>
#include <fstream>
#include <sstream>

#include <catch2/catch.hpp>

namespace roulette::chaos {
namespace {

std::string without_comments(const std::string& path) {
  std::ifstream file(std::string(ROULETTE_SOURCE_DIR) + "/" + path);
  INFO(path);
  REQUIRE(file.good());
  std::string text;
  for (std::string line; std::getline(file, line);) text += line.substr(0, line.find("// ")) + "\n";
  return text;
}

bool in_a_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

struct Call {
  std::string literals;       // joined by '*'
  std::string last_argument;  // without white space
  std::string whole;
  bool definition = false;
};

// From behind the opening parenthesis on.
Call read_call(const std::string& text, std::size_t at) {
  const std::size_t from = at;
  Call call;
  bool any = false;
  for (int depth = 1; depth > 0; ++at) {
    REQUIRE(at < text.size());
    const char c = text[at];
    if (c == '"') {
      const std::size_t end = text.find('"', at + 1);
      call.literals += (any ? "*" : "") + text.substr(at + 1, end - at - 1);
      any = true;
      at = end;
    } else if (c == '(' || c == '{') {
      ++depth;
    } else if (c == ')' || c == '}') {
      --depth;
    }
    if (c == ',' && depth == 1)
      call.last_argument.clear();
    else if (depth > 0 && std::isspace(static_cast<unsigned char>(c)) == 0)
      call.last_argument += c;
  }
  call.whole = text.substr(from, at - from);
  const std::size_t next = text.find_first_not_of(" \n", at);
  call.definition = next != std::string::npos && text[next] == '{';
  return call;
}

// An outcome of the ledger by which something was done.
bool accepts(const std::string& call) {
  return call.find("OutcomeKind::Applied") != std::string::npos ||
         call.find("OutcomeKind::Duplicate") != std::string::npos;
}

}  // namespace

std::vector<std::string> rules_in(std::initializer_list<const char*> files,
                                  std::initializer_list<std::string_view> openings) {
  std::vector<std::string> rules;
  for (const char* path : files) {
    const std::string text = without_comments(path);
    for (const std::string_view opening : openings) {
      for (auto at = text.find(opening); at != std::string::npos; at = text.find(opening, at + 1)) {
        if (at > 0 && in_a_word(text[at - 1])) continue;
        const Call call = read_call(text, at + opening.size());
        if (!call.definition && !accepts(call.whole))
          rules.push_back(call.literals.empty() ? call.last_argument : call.literals);
      }
    }
  }
  return rules;
}

std::vector<std::string> words_after(const char* file,
                                     std::initializer_list<std::string_view> beginnings) {
  std::vector<std::string> words;
  const std::string text = without_comments(file);
  for (const std::string_view beginning : beginnings) {
    const std::string quoted = std::string(beginning) + '"';
    for (auto at = text.find(quoted); at != std::string::npos; at = text.find(quoted, at + 1)) {
      const std::size_t from = at + quoted.size();
      words.push_back(text.substr(from, text.find('"', from) - from));
    }
  }
  return words;
}

bool says(std::string_view rule, std::string_view said) {
  while (true) {
    const std::string_view piece = rule.substr(0, rule.find('*'));
    const std::size_t at = said.find(piece);
    if (at == std::string_view::npos) return false;
    said.remove_prefix(at + piece.size());
    if (piece.size() == rule.size()) return true;
    rule.remove_prefix(piece.size() + 1);
  }
}

}  // namespace roulette::chaos
