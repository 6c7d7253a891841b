// ceremonies.json: see key_history.h.
//
// The reader turns an invalid value into a valid one, which then fails the comparison of the text.
#include <algorithm>

#include "chaos/cluster/ceremony/key_history.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::uint64_t kKeyHistoryVersion = 1;

json signatures_json(const std::vector<crypto::Signature>& signatures) {
  json out = json::array();
  for (const crypto::Signature& one : signatures) out.push_back(to_hex(one));
  return out;
}

template <std::size_t kSize>
ByteArray<kSize> hex_in(const json& text) {
  return array_from_hex<kSize>(text.get<std::string>()).value_or(ByteArray<kSize>{});
}

std::vector<crypto::Signature> signatures_in(const json& list) {
  std::vector<crypto::Signature> out;
  for (const json& one : list) out.push_back(hex_in<64>(one));
  return out;
}

std::int64_t clamped_number(const json& value, std::int64_t least, std::int64_t most) {
  return value.is_number_integer() ? std::clamp(value.get<std::int64_t>(), least, most) : least;
}

std::uint32_t epoch_in(const json& value) {
  return static_cast<std::uint32_t>(clamped_number(value, 1, kMaxShareEpoch));
}

KeyHistory history_in(const json& document) {
  KeyHistory out;
  out.key = hex_in<33>(document.at("threshold_key"));
  for (const json& one : document.at("ceremonies"))
    out.ceremonies[epoch_in(one.at("share_epoch"))] = {
        from_hex(one.at("recovery").get<std::string>()).value_or(Bytes{}),
        signatures_in(one.at("acknowledgements")), signatures_in(one.at("test_signatures"))};
  for (const json& one : document.at("restores"))
    out.restores.insert(
        {clamped_number(one.at("time"), 0, runtime::kLatestReceiptTime),
         static_cast<std::uint32_t>(clamped_number(one.at("signer"), 0, UINT32_MAX)),
         epoch_in(one.at("share_epoch")), hex_in<64>(one.at("signature"))});
  for (const json& one : document.at("configured_epochs"))
    out.configured_epochs.insert(epoch_in(one));
  return out;
}

}  // namespace

std::string key_history_json(const KeyHistory& history) {
  json ceremonies = json::array(), restores = json::array();
  for (const auto& [epoch, proof] : history.ceremonies)
    ceremonies.push_back({{"share_epoch", epoch},
                          {"recovery", to_hex(proof.kept)},
                          {"acknowledgements", signatures_json(proof.words)},
                          {"test_signatures", signatures_json(proof.trials)}});
  for (const runtime::RestoreReceipt& one : history.restores)
    restores.push_back({{"time", one.time_s},
                        {"signer", one.signer},
                        {"share_epoch", one.share_epoch},
                        {"signature", to_hex(one.signature)}});
  return json_document(json{{"format", "roulette-ceremonies"},
                            {"version", kKeyHistoryVersion},
                            {"threshold_key", to_hex(history.key)},
                            {"ceremonies", ceremonies},
                            {"restores", restores},
                            {"configured_epochs", history.configured_epochs}});
}

Result<KeyHistory> read_key_history(std::string_view text) {
  if (text.size() > kMaxKeyHistoryBytes) return Error{ErrorKind::Corrupt, "larger than 32 MiB"};
  const Error malformed{ErrorKind::Corrupt, "not in the tool's canonical format"};
  try {
    const json document = json::parse(text);
    if (const auto version = unsigned_member(document, "version"); version > kKeyHistoryVersion)
      return Error{ErrorKind::Preflight, "not verified: its ceremonies have format version " +
                                             std::to_string(version) + ": use a later roulette"};
    KeyHistory history = history_in(document);
    if (key_history_json(history) != text) return malformed;
    return history;
  } catch (const json::exception&) {
    return malformed;
  }
}

}  // namespace roulette::chaos::cluster
