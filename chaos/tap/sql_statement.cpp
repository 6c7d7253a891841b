// See sql_statement.h. The syntax is that of the PostgreSQL manual, "Lexical Structure".
#include "chaos/tap/sql_statement.h"

#include <algorithm>
#include <string>
#include <utility>

#include "chaos/base/text/words.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kMaxSqlTokens = 4096;  // of one statement that are searched for names
constexpr std::size_t kMaxIdentifier = 63;
constexpr std::size_t kNoEnd = std::string_view::npos;
constexpr std::string_view kSqlVerbs =
    " alter analyze begin call checkpoint close comment commit copy create deallocate declare "
    "delete discard do drop execute explain fetch grant insert listen lock merge move notify "
    "prepare refresh reindex release reset revoke rollback savepoint select set show truncate "
    "unlisten update vacuum values ";

struct SqlToken {
  std::string text;  // in lower case; "'" for any literal
  bool quoted = false;
  int depth = 0;  // of parentheses

  [[nodiscard]] bool is(std::string_view keyword) const { return !quoted && text == keyword; }
};
using SqlTokens = std::vector<SqlToken>;

bool is_identifier_byte(char c) {
  return is_alphanumeric(c) || c == '_' || c == '$' || static_cast<unsigned char>(c) > 0x7f;
}

// Each returns the length of what `text` starts with; an unterminated one takes the rest.
std::size_t block_comment_length(std::string_view text) {
  std::size_t at = 2;
  for (int open = 1; open > 0 && at < text.size();) {
    const std::string_view pair = text.substr(at, 2);
    open += pair == "/*" ? 1 : pair == "*/" ? -1 : 0;
    at += pair == "/*" || pair == "*/" ? 2U : 1U;
  }
  return at;
}

std::size_t quoted_length(std::string_view text, bool backslash_escapes) {
  for (std::size_t at = 1; at < text.size(); ++at) {
    const bool doubled = text[at] == text[0] && at + 1 < text.size() && text[at + 1] == text[0];
    if (doubled || (backslash_escapes && text[at] == '\\'))
      ++at;
    else if (text[at] == text[0])
      return at + 1;
  }
  return text.size();
}

// 1 where the `$` starts a parameter.
std::size_t dollar_quoted_length(std::string_view text) {
  std::size_t end = 1;
  while (end < text.size() && text[end] != '$' && is_identifier_byte(text[end])) ++end;
  if (end == text.size() || text[end] != '$' || (text[1] >= '0' && text[1] <= '9')) return 1;
  const std::string_view tag = text.substr(0, end + 1);
  const std::size_t close = text.find(tag, tag.size());
  return close == kNoEnd ? text.size() : close + tag.size();
}

// Takes one token from `text`. Its text is empty for white space and comments.
SqlToken take_sql_token(std::string_view& text) {
  SqlToken token;
  std::size_t length = 1;
  if (text.starts_with("--")) {
    length = text.find_first_of("\r\n");
  } else if (text.starts_with("/*")) {
    length = block_comment_length(text);
  } else if (text.starts_with("E'") || text.starts_with("e'")) {
    length = 1 + quoted_length(text.substr(1), true);
    token.text = "'";
  } else if (text[0] == '\'' || text[0] == '$') {
    length = text[0] == '$' ? dollar_quoted_length(text) : quoted_length(text, false);
    token.text = "'";
  } else if (text[0] == '"') {
    length = quoted_length(text, false);
    token.text = lower_case(text.substr(1, std::min(length - 2, kMaxIdentifier)));
    token.quoted = true;
  } else if (static_cast<unsigned char>(text[0]) > ' ') {
    while (is_identifier_byte(text[0]) && length < text.size() && is_identifier_byte(text[length]))
      ++length;
    token.text = lower_case(text.substr(0, std::min(length, kMaxIdentifier)));
  }
  text.remove_prefix(std::min(length, text.size()));
  return token;
}

class StatementNamer {
 public:
  explicit StatementNamer(const SqlTokens& tokens) : tokens_(tokens) {}

  SqlStatement name() && {
    std::size_t first = 0;
    while (at(first).is("(")) ++first;
    if (at(first).is("with"))
      name_with(first);
    else
      name_verb(first);
    if (statement_.names.recorded.empty()) statement_.names.add("sql");
    statement_.names.alias("sql");
    return std::move(statement_);
  }

 private:
  [[nodiscard]] const SqlToken& at(std::size_t i) const {
    static const SqlToken kEnd;
    return i < tokens_.size() ? tokens_[i] : kEnd;
  }

  // WITH a AS (DELETE ...), b AS (SELECT ...) INSERT ...
  void name_with(std::size_t first) {
    for (std::size_t i = first + 1; i < tokens_.size(); ++i) {
      const bool main = at(i - 1).is(")") && at(i).depth == at(first).depth;
      const bool write =
          at(i).is("insert") || at(i).is("update") || at(i).is("delete") || at(i).is("merge");
      if (write && at(i - 1).is("(")) name_verb(i);
      if (main && (write || at(i).is("select"))) return name_verb(i);
    }
  }

  void name_verb(std::size_t i) {
    std::string verb = at(i).quoted ? "" : at(i).text;
    if (verb == "end") verb = "commit";
    if (verb == "abort") verb = "rollback";
    if (verb == "start") verb = "begin";
    if (kSqlVerbs.find(" " + verb + " ") == kNoEnd) return;
    const bool write = verb == "insert" || verb == "update" || verb == "delete" ||
                       verb == "merge" || verb == "truncate" || verb == "call";
    statement_.writes =
        statement_.writes || write || (verb == "copy" && from_of(i) != tokens_.size());
    if (write || verb == "copy" || verb == "lock") return name_table(verb, i + 1);
    if (verb != "select") return statement_.names.add(verb);
    const bool function = at(i + 2).is("(") || (at(i + 2).is(".") && at(i + 4).is("("));
    const std::size_t from = from_of(i);
    name_table(verb, from == tokens_.size() && function ? i + 1 : from + 1);
  }

  [[nodiscard]] std::size_t from_of(std::size_t verb) const {
    std::size_t i = verb + 1;
    while (i < tokens_.size() && !(at(i).is("from") && at(i).depth == at(verb).depth)) ++i;
    return i;
  }

  void name_table(const std::string& verb, std::size_t i) {
    while (at(i).is("into") || at(i).is("from") || at(i).is("table") || at(i).is("only")) ++i;
    const bool qualified = at(i + 1).is(".");
    const std::string& table = at(qualified ? i + 2 : i).text;
    statement_.names.add(is_plain_word(table) ? verb + "." + table : verb);
    statement_.names.alias(verb);
    statement_.names.alias(verb + "." + table);
    if (qualified) statement_.names.alias(verb + "." + at(i).text + "." + table);
  }

  const SqlTokens& tokens_;
  SqlStatement statement_;
};

}  // namespace

std::vector<SqlStatement> sql_statements(std::string_view query) {
  std::vector<SqlStatement> statements;
  SqlTokens tokens;
  int depth = 0;
  while (!query.empty() && statements.size() < kMaxSqlStatements) {
    SqlToken token = take_sql_token(query);
    if (token.is(")")) --depth;
    token.depth = depth;
    if (token.is("(")) ++depth;
    const bool ends = token.is(";") && depth <= 0;
    if (!ends && !token.text.empty() && tokens.size() < kMaxSqlTokens)
      tokens.push_back(std::move(token));
    if ((ends || query.empty()) && !tokens.empty()) {
      statements.push_back(StatementNamer(tokens).name());
      tokens.clear();
    }
  }
  return statements;
}

}  // namespace roulette::chaos::tap
