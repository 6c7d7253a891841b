// The answers of the live page's server, with the headers that all of them carry.
//
// Invariant: no answer may be framed, sniffed, cached or read by another origin's page; what went
// wrong is a problem document (RFC 9457) with a remedy in `detail`.
#pragma once

#include <string>
#include <string_view>

#include "common/json/json.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::view::serve {

// Adds what all answers carry.
[[nodiscard]] runtime::HttpResponse guarded(runtime::HttpResponse response);
[[nodiscard]] runtime::HttpResponse json_answer(const ordered_json& value, int status = 200);
// The same of what is JSON already.
[[nodiscard]] runtime::HttpResponse json_text_answer(std::string text, int status = 200);
[[nodiscard]] runtime::HttpResponse problem(int status, std::string_view type,
                                            std::string_view title, std::string_view detail);

}  // namespace roulette::chaos::view::serve
