// See answers.h.
#include "chaos/view/serve/answers.h"

#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {
namespace {

// Scripts and styles are files of ours; nothing is loaded from elsewhere.
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
    "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

}  // namespace

runtime::HttpResponse guarded(runtime::HttpResponse response) {
  response.headers.emplace_back("Content-Security-Policy", kPolicy);
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  response.headers.emplace_back("Referrer-Policy", "no-referrer");
  response.headers.emplace_back("Cross-Origin-Resource-Policy", "same-origin");
  response.headers.emplace_back("Cache-Control", "no-store");
  return response;
}

runtime::HttpResponse json_answer(const ordered_json& value, int status) {
  return json_text_answer(json_line(value), status);
}

runtime::HttpResponse json_text_answer(std::string text, int status) {
  return guarded({.status = status, .body = std::move(text) + "\n"});
}

runtime::HttpResponse problem(int status, std::string_view type, std::string_view title,
                              std::string_view detail) {
  runtime::HttpResponse response =
      json_answer({{"type", "urn:quorum-roulette:" + std::string(type)},
                   {"title", title},
                   {"status", status},
                   {"detail", detail}},
                  status);
  response.content_type = "application/problem+json";
  return response;
}

}  // namespace roulette::chaos::view::serve
