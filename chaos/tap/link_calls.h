// Says of each message of one connection what it changes, and which operation it belongs to.
//
// Invariants: a message that is not known to change nothing counts as a write. A message belongs to
// an operation if it has one of its marks, if it answers such a request, or if it follows one in
// the same transaction. Nothing of a payload is kept.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/text/followed_operations.h"
#include "chaos/record/system_files.h"
#include "chaos/tap/message_names.h"

namespace roulette::chaos::tap {

class LinkCalls {
 public:
  // Sets `access` and `operation_us`. `names` are those of its protocol, without the file's own.
  void describe(record::TapMessage& message, const MessageNames& names, std::string_view payload,
                FollowedOperations& followed);

 private:
  struct Asked {
    std::string name;
    record::Access access = record::Access::Unknown;
    std::int64_t operation_us = 0;
  };
  void take_request(record::TapMessage& message, const MessageNames& names);
  void take_answer(record::TapMessage& message, const MessageNames& names);
  [[nodiscard]] record::Access take_statement(const std::string& name, bool only_reads);

  std::vector<Asked> asked_;  // the last requests that had no answer between them
  std::size_t answers_ = 0;   // since then
  bool in_transaction_ = false, has_written_ = false;
  std::int64_t transaction_us_ = 0;  // the operation of the open transaction
};

}  // namespace roulette::chaos::tap
