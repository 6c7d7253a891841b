// See sql_statement.h. The syntax is that of the PostgreSQL manual, "Lexical Structure", and of
// the MySQL manual, "Language Structure".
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
constexpr std::string_view kMysqlVerbs = " describe flush load rename replace use xa ";
constexpr std::string_view kWritingVerbs =
    " call delete insert load merge replace truncate update ";
// What may stand between a verb and its table.
constexpr std::string_view kBeforeTable = " from into only table ";
constexpr std::string_view kMysqlModifiers =
    " delayed high_priority ignore low_priority quick tables ";
// MariaDB runs these outside stored programs too.
constexpr std::string_view kCompoundStarts = " case for if loop repeat while ";
// What may precede a parenthesis in a query that changes nothing: keywords, types and functions.
constexpr std::string_view kHarmlessCalls =
    " all and any array as between by case distinct else except exists filter from group having "
    "ilike in index intersect join lateral like limit materialized not offset on or over row "
    "select some then union using values when where "
    "char datetime decimal numeric timestamp varchar "
    "abs array_agg avg bool_and bool_or cast ceil clock_timestamp coalesce concat convert count "
    "current_schema current_setting current_timestamp database date date_add date_sub date_trunc "
    "decode encode extract floor greatest hex if ifnull json_agg json_build_object json_extract "
    "jsonb_agg jsonb_build_object least length lower make_interval max min now nullif round "
    "row_number row_to_json string_agg substring sum to_char to_json to_jsonb to_timestamp trim "
    "unhex unix_timestamp unnest upper utc_timestamp version ";

bool has_word(std::string_view list, const std::string& word) {
  return list.find(" " + word + " ") != kNoEnd;
}

struct SqlToken {
  std::string text;  // in lower case; "'" for any literal
  bool quoted = false;
  int depth = 0;  // of parentheses

  [[nodiscard]] bool is(std::string_view keyword) const { return !quoted && text == keyword; }
  [[nodiscard]] bool is_among(std::string_view list) const {
    return !quoted && has_word(list, text);
  }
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

// Each takes one token from `text`. Its text is empty for white space and comments.
SqlToken take_token(std::string_view& text, std::size_t length, std::string its_text) {
  text.remove_prefix(std::min(length, text.size()));
  return {std::move(its_text)};
}

SqlToken take_quoted_name(std::string_view& text) {
  const std::size_t length = quoted_length(text, false);
  SqlToken token =
      take_token(text, length, lower_case(text.substr(1, std::min(length - 2, kMaxIdentifier))));
  token.quoted = true;
  return token;
}

SqlToken take_plain_token(std::string_view& text) {
  if (static_cast<unsigned char>(text[0]) <= ' ') return take_token(text, 1, "");
  std::size_t length = 1;
  while (is_identifier_byte(text[0]) && length < text.size() && is_identifier_byte(text[length]))
    ++length;
  return take_token(text, length, lower_case(text.substr(0, std::min(length, kMaxIdentifier))));
}

SqlToken take_postgres_token(std::string_view& text) {
  if (text.starts_with("--")) return take_token(text, text.find_first_of("\r\n"), "");
  if (text.starts_with("/*")) return take_token(text, block_comment_length(text), "");
  if (text.starts_with("E'") || text.starts_with("e'"))
    return take_token(text, 1 + quoted_length(text.substr(1), true), "'");
  if (text[0] == '$') return take_token(text, dollar_quoted_length(text), "'");
  if (text[0] == '\'') return take_token(text, quoted_length(text, false), "'");
  return text[0] == '"' ? take_quoted_name(text) : take_plain_token(text);
}

// Whether the server runs the content of /*! ... */ depends on its version, so that is a comment.
// Double quotes enclose a value unless the SQL mode says otherwise, so they never give a name.
SqlToken take_mysql_token(std::string_view& text, bool backslash_escapes) {
  const bool dashes =
      text.starts_with("--") && (text.size() == 2 || static_cast<unsigned char>(text[2]) <= ' ');
  if (dashes || text[0] == '#') return take_token(text, text.find('\n'), "");
  if (text.starts_with("/*"))
    return take_token(text, std::min(text.find("*/", 2), text.size()) + 2, "");
  if (text[0] == '\'' || text[0] == '"')
    return take_token(text, quoted_length(text, backslash_escapes), "'");
  return text[0] == '`' ? take_quoted_name(text) : take_plain_token(text);
}

// The body of a stored program or a compound statement has semicolons of its own.
bool is_compound(const SqlTokens& tokens) {
  const auto is_begin = [](const SqlToken& token) { return token.is("begin"); };
  if (tokens.size() < 2) return false;
  return tokens[0].is_among(kCompoundStarts) || tokens[1].is(":") ||
         (is_begin(tokens[0]) && tokens[1].is("not")) ||
         (tokens[0].is_among(" alter create ") && std::ranges::any_of(tokens, is_begin));
}

bool calls_unknown_function(const SqlTokens& tokens, std::size_t name) {
  const SqlToken& token = tokens[name];
  if (!token.quoted && !is_identifier_byte(token.text[0])) return false;
  const bool is_of_user =
      name > 1 && tokens[name - 1].is(".") && !tokens[name - 2].is("pg_catalog");
  return is_of_user || !token.is_among(kHarmlessCalls);
}

// Whatever its verb: it calls a function that is not known, locks rows (FOR UPDATE, FOR SHARE and
// their variants), stores its result, or is too long to be searched.
bool may_have_effect(const SqlTokens& tokens) {
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    const SqlToken& next = tokens[i + 1];
    if ((next.is("(") && calls_unknown_function(tokens, i)) || next.is("into") ||
        (tokens[i].is_among(" for in ") && next.is_among(" key no share update ")))
      return true;
  }
  return tokens.size() == kMaxSqlTokens;
}

class StatementNamer {
 public:
  StatementNamer(const SqlTokens& tokens, bool is_mysql) : tokens_(tokens), is_mysql_(is_mysql) {}

  SqlStatement name() && {
    std::size_t first = 0;
    while (at(first).is("(")) ++first;
    if (at(first).is("with"))
      name_with(first);
    else if (!is_mysql_ || !is_compound(tokens_))
      name_verb(first);
    if (statement_.names.recorded.empty()) statement_.names.add("sql");
    statement_.names.alias("sql");
    statement_.names.may_write = may_have_effect(tokens_);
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

  // Empty if it is not a known one.
  [[nodiscard]] std::string verb_at(std::size_t i) const {
    if (at(i).is("start")) return !is_mysql_ || at(i + 1).is("transaction") ? "begin" : "";
    if (is_mysql_ && at(i).is_among(kMysqlVerbs)) return at(i).text;
    if (!is_mysql_ && at(i).is("end")) return "commit";
    if (!is_mysql_ && at(i).is("abort")) return "rollback";
    return at(i).is_among(kSqlVerbs) ? at(i).text : "";
  }

  void name_verb(std::size_t i) {
    const std::string verb = verb_at(i);
    if (verb.empty()) return;
    const bool write = has_word(kWritingVerbs, verb);
    statement_.writes =
        statement_.writes || write || (verb == "copy" && clause_of(i, "from") != tokens_.size());
    statement_.ends_transaction = verb == "commit" || verb == "rollback";
    statement_.only_commits =
        verb == "commit" && tokens_.size() == (at(1).is_among(" transaction work ") ? 2U : 1U);
    if (verb == "load") return name_table(verb, clause_of(i, "into"));
    if (write || verb == "copy" || verb == "lock") return name_table(verb, i + 1);
    if (verb != "select") return statement_.names.add(verb);
    const bool function = at(i + 2).is("(") || (at(i + 2).is(".") && at(i + 4).is("("));
    const std::size_t from = clause_of(i, "from");
    name_table(verb, from == tokens_.size() && function ? i + 1 : from + 1);
  }

  [[nodiscard]] std::size_t clause_of(std::size_t verb, std::string_view keyword) const {
    std::size_t i = verb + 1;
    while (i < tokens_.size() && !(at(i).is(keyword) && at(i).depth == at(verb).depth)) ++i;
    return i;
  }

  void name_table(const std::string& verb, std::size_t i) {
    while (at(i).is_among(kBeforeTable) || (is_mysql_ && at(i).is_among(kMysqlModifiers))) ++i;
    const bool qualified = at(i + 1).is(".");
    const std::string& table = at(qualified ? i + 2 : i).text;
    statement_.names.add(is_plain_word(table) ? verb + "." + table : verb);
    statement_.names.alias(verb);
    statement_.names.alias(verb + "." + table);
    if (qualified) statement_.names.alias(verb + "." + at(i).text + "." + table);
  }

  const SqlTokens& tokens_;
  bool is_mysql_;
  SqlStatement statement_;
};

}  // namespace

std::vector<SqlStatement> sql_statements(std::string_view query, SqlDialect dialect) {
  const bool is_mysql = dialect != SqlDialect::Postgres;
  std::vector<SqlStatement> statements;
  SqlTokens tokens;
  int depth = 0;
  while (!query.empty() && statements.size() < kMaxSqlStatements) {
    SqlToken token = is_mysql ? take_mysql_token(query, dialect == SqlDialect::MySql)
                              : take_postgres_token(query);
    if (token.is(")")) --depth;
    token.depth = depth;
    if (token.is("(")) ++depth;
    const bool ends = token.is(";") && depth <= 0;
    if (!ends && !token.text.empty() && tokens.size() < kMaxSqlTokens)
      tokens.push_back(std::move(token));
    if ((ends || query.empty()) && !tokens.empty()) {
      statements.push_back(StatementNamer(tokens, is_mysql).name());
      if (is_mysql && is_compound(tokens)) break;
      tokens.clear();
    }
  }
  return statements;
}

}  // namespace roulette::chaos::tap
