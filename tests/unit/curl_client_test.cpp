// The libcurl client: one request for each call, and the response that belongs to it.
#include "chaos/base/http/curl_client.h"

#include <cstdlib>
#include <list>
#include <thread>

#include <poll.h>
#include <catch2/catch.hpp>

#include "chaos/tap/tap_address.h"
#include "common/runtime/environment.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"
#include "tests/unit/scripted_server.h"

using namespace roulette;
using namespace roulette::chaos::base;
using runtime::test::ScriptedServer;
using Canned = ScriptedServer::Reply;

namespace {

Canned numbered(std::size_t number) {
  return {ScriptedServer::response(200, std::to_string(number))};
}

std::string body_or_error(const Result<runtime::HttpResponse>& response) {
  return response ? response->body : response.error().message;
}

}  // namespace

TEST_CASE("libcurl: 1xx responses are skipped, and each call gets its own final response") {
  const ScriptedServer server([](std::size_t number) {
    return Canned{
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 102 Processing\r\n\r\n"
        "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" +
        numbered(number).bytes};
  });
  runtime::EventLoop loop;
  CurlClient client(loop);
  for (const char* expected : {"0", "1", "2"}) {
    const auto response = client.call_and_wait({.method = "POST", .url = server.url()});
    REQUIRE(body_or_error(response) == expected);
    CHECK(response->status == 200);
    CHECK(response->headers == runtime::HttpFields{{"content-length", "1"}});
  }
}

TEST_CASE("libcurl: a request goes to a Unix socket where one is named") {
  const std::string path = runtime::temporary_folder() / ("curl-" + std::to_string(::getpid()));
  const CurlRequest request{.url = "http://localhost/list", .unix_socket = path};
  CHECK(CurlClient::not_sent(curl_fetch(request).error()));
  const runtime::Descriptor listener =
      chaos::tap::bound_socket(chaos::tap::unix_address(path).value());
  REQUIRE(::listen(listener.get(), 1) == 0);
  std::thread server([&listener] {
    pollfd waiting{listener.get(), POLLIN, 0};
    if (::poll(&waiting, 1, 20'000) != 1) return;
    const runtime::Descriptor client(::accept(listener.get(), nullptr, nullptr));
    std::string head;
    for (char c = 0; !head.ends_with("\r\n\r\n") && ::recv(client.get(), &c, 1, 0) == 1;) head += c;
    const std::string reply = ScriptedServer::response(200, head.substr(0, head.find(" HTTP")));
    ::send(client.get(), reply.data(), reply.size(), MSG_NOSIGNAL);
  });
  const std::string body = body_or_error(curl_fetch(request));
  server.join();
  ::unlink(path.c_str());
  CHECK(body == "GET /list");
}

TEST_CASE("libcurl: a request is not sent again when its reused connection closes") {
  const std::string method = GENERATE("POST", "GET");
  const ScriptedServer server([](std::size_t number) {
    return number == 1 ? Canned{"", true} : numbered(number);
  });
  runtime::EventLoop loop;
  CurlClient client(loop);
  const CurlRequest request{.method = method, .url = server.url()};
  REQUIRE(client.call_and_wait(request).ok());
  CHECK(body_or_error(client.call_and_wait(request)) == "the connection closed without a response");
  CHECK(body_or_error(client.call_and_wait(request)) == "2");
}

TEST_CASE("libcurl: a response that nobody asked for is not given to the next call") {
  const ScriptedServer server(numbered);
  runtime::EventLoop loop;
  CurlClient client(loop);
  REQUIRE(client.call_and_wait({.url = server.url()}).ok());
  server.send(ScriptedServer::response(408, "idle"));
  CHECK(body_or_error(client.call_and_wait({.url = server.url()})) == "1");
}

TEST_CASE("libcurl: an incomplete response is an error whose outcome is unknown") {
  const std::string bytes = GENERATE("", "HTTP/1.1 103 Early Hints\r\n\r\n", "HTTP/1.1 200 OK\r\n",
                                     "HTTP/1.1 101 Switching Protocols\r\n\r\n", "not HTTP\r\n",
                                     "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nA: b\r\n",
                                     "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{");
  CAPTURE(bytes);
  const ScriptedServer server([&](std::size_t) { return Canned{bytes, true}; });
  const auto response = curl_fetch({.url = server.url()});
  REQUIRE_FALSE(response.ok());
  CHECK_FALSE(CurlClient::not_sent(response.error()));
}

TEST_CASE("libcurl: the request goes as written, without proxy, redirect or Expect") {
  const ScriptedServer proxy(numbered);
  const ScriptedServer server([&](std::size_t) {
    return Canned{"HTTP/1.1 307 X\r\nLocation: " + proxy.url() + "\r\nContent-Length: 0\r\n\r\n"};
  });
  ::setenv("http_proxy", proxy.url().c_str(), 1);
  ::unsetenv("no_proxy");
  ::unsetenv("NO_PROXY");
  const std::string body(2'000'000, 'x');  // libcurl sends Expect from 1 MB on
  const auto response = curl_fetch({.method = "PUT",
                                    .url = server.url() + "/a/../b?c=%2F",
                                    .headers = {{"X-Empty", ""}},
                                    .body = body});
  ::unsetenv("http_proxy");
  REQUIRE(response.ok());
  CHECK(response->status == 307);
  CHECK(proxy.requests().empty());
  const std::string request = server.requests().at(0);
  CHECK(request.substr(0, request.size() - body.size()) ==
        "PUT /a/../b?c=%2F HTTP/1.1\r\nHost: " + server.url().substr(7) +
            "\r\nAccept: */*\r\nAccept-Encoding: identity\r\nContent-Type: application/json\r\n"
            "X-Empty:\r\nContent-Length: 2000000\r\n\r\n");
}

TEST_CASE("libcurl: only a request that certainly did not leave is reported as not sent") {
  const auto not_sent = [](const CurlRequest& request) {
    const auto response = curl_fetch(request);
    return !response && CurlClient::not_sent(response.error());
  };
  const ScriptedServer silent([](std::size_t) { return Canned{}; });
  const std::string closed = ScriptedServer(numbered).url();
  CHECK(not_sent({.url = closed}));
  CHECK(not_sent({.url = "file:///dev/null"}));
  CHECK(not_sent({.url = silent.url(), .headers = {{"A", "b\r\nC: d"}}}));
  CHECK(silent.requests().empty());
  CHECK(body_or_error(curl_fetch({.url = silent.url(), .timeout = seconds(1)})) ==
        "no response within 1000 ms");
}

TEST_CASE("libcurl: a response beyond the limit is an error that names the limit") {
  const ScriptedServer server(
      [](std::size_t) { return Canned{ScriptedServer::response(200, "12345")}; });
  CHECK(body_or_error(curl_fetch({.url = server.url(), .max_response_bytes = 5})) == "12345");
  CHECK(body_or_error(curl_fetch({.url = server.url(), .max_response_bytes = 4})) ==
        "the response exceeds 4 bytes");
}

TEST_CASE("libcurl: responses that stall below their limit are limited together") {
  const auto stall = [](std::size_t) {
    return Canned{"HTTP/1.1 200 OK\r\nContent-Length: 16000000\r\n\r\n" +
                  std::string(std::size_t{14} << 20U, ' ')};
  };
  std::list<ScriptedServer> stalling;
  const ScriptedServer healthy(numbered);
  runtime::EventLoop loop;
  CurlClient client(loop);
  std::vector<std::string> ended;
  for (int i = 0; i < 5; ++i) {
    client.call({.url = stalling.emplace_back(stall).url(), .timeout = seconds(600)},
                [&](const auto& response) { ended.push_back(body_or_error(response)); });
  }
  REQUIRE(loop.run_until([&] { return !ended.empty(); }, seconds(120)));
  CHECK(client.dropped() == "the unfinished responses together exceed 67108864 bytes");
  CHECK(ended == std::vector{client.dropped()});
  CHECK(body_or_error(client.call_and_wait({.url = healthy.url()})) == "0");
}

TEST_CASE("libcurl: hundreds of calls at a time each get their own response") {
  constexpr int kCalls = 300;
  runtime::EventLoop loop;
  runtime::HttpServer server(
      loop, runtime::HttpServer::Options{.handler = [](const runtime::HttpRequest& request,
                                                       const runtime::HttpResponder& respond) {
        respond({.body = request.body});
      }});
  const std::string url =
      "http://127.0.0.1:" + std::to_string(server.listen("127.0.0.1", 0).value());
  CurlClient client(loop);
  int ended = 0;
  for (int round = 1; round <= 2; ++round) {  // the second one reuses the connections
    for (int i = 0; i < kCalls; ++i) {
      const std::string body = std::to_string(round * kCalls + i);
      client.call({.method = "POST", .url = url, .body = body, .timeout = seconds(60)},
                  [&ended, body](const auto& response) {
                    CHECK(body_or_error(response) == body);
                    ++ended;
                  });
    }
    REQUIRE(loop.run_until([&] { return ended == round * kCalls; }, seconds(90)));
  }
}

TEST_CASE("libcurl: a callback may destroy the client, which ends its other calls silently") {
  const ScriptedServer server(numbered);
  runtime::EventLoop loop;
  auto client = std::make_unique<CurlClient>(loop);
  int callbacks = 0;
  for (int i = 0; i < 3; ++i) {
    client->call({.url = server.url(), .own_connection = true}, [&](const auto&) {
      ++callbacks;
      client.reset();
    });
  }
  CHECK(callbacks == 0);
  REQUIRE(loop.run_until([&] { return callbacks > 0; }, seconds(30)));
  CHECK_FALSE(loop.run_until([&] { return callbacks > 1; }, milliseconds(100)));
}
