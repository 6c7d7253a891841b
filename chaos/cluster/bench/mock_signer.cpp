// See mock_signer.h.
#include "chaos/cluster/bench/mock_signer.h"

#include <secp256k1.h>

#include <chrono>
#include <memory>

#include "common/base/bytes.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"

namespace roulette::chaos::cluster::bench {
namespace {

// The secret key is 1, so the public key is the generator of the curve.
constexpr char kGenerator[] = "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798";
constexpr std::size_t kConnections = 2048;

// The path is "/" and the digest in hex.
runtime::HttpResponse sign(const secp256k1_context* context, const runtime::HttpRequest& request) {
  const auto digest = from_hex(std::string_view(request.path).substr(1));
  if (!digest || digest->size() != 32) return {.status = 400};
  ByteArray<32> secret{};
  secret.back() = 1;
  secp256k1_ecdsa_signature signature;
  ByteArray<64> compact{};
  if (secp256k1_ecdsa_sign(context, &signature, digest->data(), secret.data(), nullptr, nullptr) !=
      1)
    return {.status = 500};
  secp256k1_ecdsa_signature_serialize_compact(context, compact.data(), &signature);
  return {.body = R"({"signature":")" + to_hex(compact) + "\"}"};
}

}  // namespace

MockSigner::MockSigner(std::uint64_t stall_at, Duration stall)
    : thread_([this, stall_at, stall] { serve(stall_at, stall); }) {}

MockSigner::~MockSigner() {
  ending_ = true;
  thread_.join();
}

void MockSigner::serve(std::uint64_t stall_at, Duration stall) {
  const std::shared_ptr<secp256k1_context> context(
      secp256k1_context_create(SECP256K1_CONTEXT_NONE),
      [](secp256k1_context* made) { secp256k1_context_destroy(made); });
  runtime::EventLoop loop;
  const auto handle = [&](const runtime::HttpRequest& request,
                          const runtime::HttpResponder& respond) {
    if (request.id == stall_at) {
      const Instant from = loop.now();
      std::this_thread::sleep_for(std::chrono::microseconds(stall.us));
      stalled_us_ = (loop.now() - from).us;
    }
    respond(sign(context.get(), request));
  };
  runtime::HttpServer server(loop, {.handler = handle, .connections = kConnections});
  port_.set_value(server.listen("127.0.0.1", 0));
  while (!ending_) static_cast<void>(loop.run_until([] { return false; }, milliseconds(100)));
}

Result<std::string> MockSigner::experiment(double rate_per_s, std::uint32_t seconds) {
  const Result<std::uint16_t> port = port_.get_future().get();
  if (!port) return port.error();
  const std::string url = "http://127.0.0.1:" + std::to_string(*port) + "/{digest_hex}";
  const json signing{{"scheme", "ecdsa-secp256k1"},
                     {"test_key", kGenerator},
                     {"quorum", {{"parts", {"mock"}}, {"threshold", 1}}},
                     {"request", {{"url", url}, {"signature", "/signature"}}}};
  // A quorum needs a part. This one stands in for the thread, and no fault hits it.
  const json parts{{"mock", {{"command", json::array({"sleep", "86400"})}}}};
  const json extension{
      {"name", "quorum-roulette"},
      {"version", 1},
      {"system", {{"parts", parts}, {"signing", signing}}},
      {"workload",
       {{"rate_per_s", rate_per_s}, {"duration_s", seconds + 1}, {"undisturbed_s", 1}}}};
  const json file{{"title", "The load generator against a mock signer"},
                  {"description", "An open loop without faults."},
                  {"extensions", json::array({extension})}};
  return file.dump(2) + "\n";
}

}  // namespace roulette::chaos::cluster::bench
