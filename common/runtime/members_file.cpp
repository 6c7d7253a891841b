// See members_file.h.
#include "common/runtime/members_file.h"

#include "common/crypto/dealer.h"
#include "common/runtime/config_file.h"
#include "common/runtime/durable_file.h"
#include "common/wire/limits.h"

namespace roulette::runtime {
namespace {

constexpr const char* kFormat = "roulette-members";
constexpr int kVersion = 1;

}  // namespace

Status write_members_file(const std::filesystem::path& path, const crypto::KeyPlan& plan) {
  const crypto::chilldkg::Params& params = plan.params;
  std::string json = "{\"format\":\"" + std::string(kFormat) +
                     "\",\"version\":" + std::to_string(kVersion) +
                     ",\"threshold\":" + std::to_string(params.t) + ",\n \"host_keys\":[";
  for (std::size_t i = 0; i < params.host_keys.size(); ++i)
    json += (i == 0 ? "\n  \"" : ",\n  \"") + to_hex(params.host_keys[i]) + "\"";
  json += "]";
  if (plan.scheme != crypto::KeyPlan().scheme) json += ",\n \"scheme\":\"" + plan.scheme + "\"";
  if (plan.renews)
    json += ",\n \"renews\":{\"threshold_key\":\"" + to_hex(plan.renews->key) +
            "\",\"share_epoch\":" + std::to_string(plan.renews->share_epoch) + "}";
  return write_file_durably(path, as_bytes(json + "}\n"), 0644);
}

Result<crypto::KeyPlan> read_members_file(const std::filesystem::path& path) {
  auto file = ConfigFile::load(path);
  if (!file) return file.error();
  ConfigObject root = file->root();
  root.expect_format(kFormat, kVersion);
  crypto::KeyPlan plan;
  crypto::chilldkg::Params& params = plan.params;
  params.t = static_cast<std::uint16_t>(root.integer("threshold", 1, limits::kMaxSigners));
  for (const std::string& text : root.texts("host_keys")) {
    const auto key = array_from_hex<33>(text);
    if (!key) root.fail("host_keys", "an entry is not 33 bytes of hex");
    params.host_keys.push_back(key.value_or(crypto::PubKey33{}));
  }
  plan.scheme = root.text("scheme", plan.scheme);
  if (!crypto::shares_one_key(plan.scheme)) root.fail("scheme", "does not use shares of one key");
  if (root.has("renews")) {
    ConfigObject renews = root.object("renews");
    const auto key = array_from_hex<33>(renews.text("threshold_key"));
    if (!key) renews.fail("threshold_key", "is not 33 bytes of hex");
    plan.renews = {key.value_or(crypto::PubKey33{}),
                   static_cast<std::uint32_t>(renews.integer("share_epoch", 2, 0xffffffff))};
  }
  if (auto complete = file->finish(); !complete) return complete.error();
  const auto n = static_cast<std::uint16_t>(params.host_keys.size());
  const Status shape = crypto::check_quorum_shape(params.t, n);
  if (!shape) return shape.error().with_context(path.string());
  const auto hash = crypto::chilldkg::params_hash(params);
  if (const auto* failure = std::get_if<crypto::chilldkg::Failure>(&hash)) {
    const std::string whose =
        failure->participant ? "host_keys[" + std::to_string(*failure->participant) + "]: " : "";
    return Error{ErrorKind::Usage, path.string() + ": " + whose + failure->what};
  }
  return plan;
}

}  // namespace roulette::runtime
