// See chain_driver.h.
#include "chaos/workload/payments/driver/chain_driver.h"

#include <optional>
#include <utility>

#include "chaos/base/process/software.h"
#include "chaos/base/text/masks.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/workload/client/limits.h"

namespace roulette::chaos::workload::payments {

Status ChainDriver::start(const experiment::DriverPlan& plan, const std::string& log) {
  Result<std::unique_ptr<DriverCalls>> calls = open_driver_calls(loop_, plan, log);
  if (!calls) return calls.error().with_context("chain.driver");
  calls_ = std::move(calls).value();
  limit_ = milliseconds(plan.timeout_ms) + kDriverGrace * 2;
  return {};
}

Status ChainDriver::ask(const std::string& operation, json arguments, record::FieldList result) {
  if (const std::string failed = failure(); !failed.empty())
    return Error{ErrorKind::Corrupt, failed};
  const auto answer = std::make_shared<std::optional<Result<Reply>>>();
  calls_->invoke(operation, std::move(arguments),
                 [answer](const Result<Reply>& reply) { *answer = reply; });
  const std::string named = "`" + operation + "`";
  if (!loop_.run_until([answer] { return answer->has_value(); }, limit_))
    return fail("did not answer " + named);
  const Result<Reply>& reply = answer->value();
  if (!reply) return fail("did not answer " + named + ": " + reply.error().message);
  if (reply->outcome == ReplyOutcome::Refused)
    return Error{ErrorKind::Refused, "the chain driver refused " + named + ": " + reply->problem};
  if (reply->outcome != ReplyOutcome::Accepted)
    return Error{ErrorKind::Network, "the chain driver failed at " + named + ": " + reply->problem};
  record::LineParser parser;
  const std::string text = reply->result.is_object() ? reply->result.dump() : "{}";
  record::FieldReader fields = parser.parse(text);
  result(fields);
  if (fields.good()) return {};
  return fail("gave an invalid result for " + named + ": " +
              masked(calls_->quote(fields.defect())));
}

Status ChainDriver::ask(const std::string& operation, json arguments) {
  return ask(operation, std::move(arguments), [](record::FieldVisitor& /*field*/) {});
}

std::vector<DriverFile> ChainDriver::files() const {
  std::vector<DriverFile> out;
  for (const SoftwareItem& item : software_of_trees({calls_->pid()}))
    out.push_back({item.kind, item.name, item.value.substr(item.value.find(':') + 1)});
  return out;
}

Error ChainDriver::fail(const std::string& what) {
  const std::lock_guard lock(failure_mutex_);
  if (failure_.empty()) failure_ = "the chain driver " + what;
  return {ErrorKind::Corrupt, failure_};
}

std::string ChainDriver::failure() const {
  const std::lock_guard lock(failure_mutex_);
  return failure_;
}

}  // namespace roulette::chaos::workload::payments
