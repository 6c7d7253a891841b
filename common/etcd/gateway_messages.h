// The messages of etcd_api.proto as its JSON gateway writes them.
//
// Invariant: reading never throws; what is no such answer is an Error of kind Corrupt. 64-bit
// numbers travel as JSON strings, byte strings as base64; a member that has its default value may
// be left out.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "etcd_api.pb.h"

namespace roulette::etcd_api {

[[nodiscard]] std::string to_json(const RangeRequest& request);
[[nodiscard]] std::string to_json(const TxnRequest& request);
[[nodiscard]] std::string to_json(const CompactionRequest& request);
[[nodiscard]] std::string to_json(const WatchRequest& request);
[[nodiscard]] std::string to_json(const StatusRequest& request);

[[nodiscard]] Status from_json(std::string_view text, RangeResponse& out);
[[nodiscard]] Status from_json(std::string_view text, TxnResponse& out);
[[nodiscard]] Status from_json(std::string_view text, CompactionResponse& out);
[[nodiscard]] Status from_json(std::string_view text, StatusResponse& out);
// The member's version in the answer to GET /version.
[[nodiscard]] Result<std::string> version_from_json(std::string_view text);
// A line of the watch: an answer, or why it ends, which is reported as a cancelled watch.
[[nodiscard]] Status from_json(std::string_view text, WatchResponse& out);

}  // namespace roulette::etcd_api
