// See redirects.h, and RFC 9110, 15.4.
#include "chaos/base/http/redirects.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <curl/curl.h>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/request/web_address.h"
#include "common/base/freed_by.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::inline base {
namespace {

struct Redirected {
  CurlRequest request;
  std::vector<std::string> servers;
  CurlClient::Callback done;
  std::int64_t until_us = 0;
  std::size_t followed = 0;
};

// After the other statuses a server may have acted on a POST, and expects a GET.
bool asks_for_same_request(int status, const std::string& method) {
  return status == 307 || status == 308 || (method == "GET" && status >= 301 && status <= 303);
}

// Empty if `location` is not a valid reference.
std::string absolute_location(const std::string& from, const std::string& location) {
  const std::unique_ptr<CURLU, FreedBy<curl_url_cleanup>> url(curl_url());
  char* text = nullptr;
  if (url && !location.empty() &&
      curl_url_set(url.get(), CURLUPART_URL, from.c_str(), 0) == CURLUE_OK &&
      curl_url_set(url.get(), CURLUPART_URL, printable_url(location).c_str(), 0) == CURLUE_OK)
    curl_url_get(url.get(), CURLUPART_URL, &text, 0);
  const std::unique_ptr<char, FreedBy<curl_free>> owned(text);
  return owned ? owned.get() : "";
}

bool have_same_server(const std::string& url, const std::string& other) {
  const Result<WebAddress> one = parse_web_address(url), two = parse_web_address(other);
  return one && two && one->same_server(*two);
}

// Makes `call.request` the next one to send. False if there is none.
bool take_redirect(Redirected& call, const runtime::HttpResponse& response) {
  CurlRequest& request = call.request;
  const Duration left = microseconds(call.until_us - runtime::monotonic_us());
  if (!asks_for_same_request(response.status, request.method) || call.followed == kMostRedirects ||
      left <= Duration{})
    return false;
  const std::string url = absolute_location(
      request.url, std::string(runtime::find_field(response.headers, "location")));
  const auto is_its_server = [&url](const std::string& one) { return have_same_server(url, one); };
  if (std::ranges::none_of(call.servers, is_its_server)) return false;
  if (!is_its_server(request.url))
    std::erase_if(request.headers,
                  [](const auto& header) { return runtime::same_word(header.first, "host"); });
  request.url = url;
  request.timeout = left;
  ++call.followed;
  return true;
}

void send_redirected(CurlClient& client, const std::shared_ptr<Redirected>& call) {
  client.call(call->request, [&client, call](Result<runtime::HttpResponse> response) {
    if (response && take_redirect(*call, *response)) return send_redirected(client, call);
    if (response || call->followed == 0) return call->done(std::move(response));
    // Not `not_sent`: the first server has seen it.
    call->done(Error{ErrorKind::Network, "after a redirect: " + response.error().message});
  });
}

}  // namespace

void call_with_redirects(CurlClient& client, CurlRequest request,
                         const std::vector<std::string>& servers, CurlClient::Callback done) {
  if (servers.empty()) return client.call(std::move(request), std::move(done));
  const std::int64_t until_us = runtime::monotonic_us() + request.timeout.us;
  send_redirected(client, std::make_shared<Redirected>(
                              Redirected{std::move(request), servers, std::move(done), until_us}));
}

}  // namespace roulette::chaos::inline base
