// The names of the SQL statements in a query: each one's verb, and its table.
//
// Invariant: a name consists of a known verb and an identifier. Literals, comments and parameters
// never become part of it. This is a tokenizer, not a parser: it does not validate the SQL.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "chaos/tap/message_names.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxSqlStatements = 100'000;  // later ones of a query are left out

// MySqlWithoutEscapes: under the SQL mode NO_BACKSLASH_ESCAPES.
enum class SqlDialect : std::uint8_t { Postgres, MySql, MySqlWithoutEscapes };

struct SqlStatement {
  MessageNames names;
  bool writes = false;
  bool ends_transaction = false;  // it commits or rolls back
  bool only_commits = false;      // a COMMIT without AND CHAIN, PREPARED or the like
};

// Without the empty ones, for which the server sends no result.
[[nodiscard]] std::vector<SqlStatement> sql_statements(std::string_view query, SqlDialect dialect);

}  // namespace roulette::chaos::tap
