// See signature_json.h.
#include "chaos/base/signature/signature_json.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "chaos/base/text/words.h"
#include "common/base/bytes.h"

namespace roulette::chaos::inline base::signature {
namespace {

constexpr std::size_t kMostListedBytes = 200;

// The first of these members that the object has, whatever its case and underscores; or null.
const json* member_named(const json& object, std::initializer_list<std::string_view> names) {
  if (!object.is_object()) return nullptr;
  for (const std::string_view name : names) {
    if (object.contains(name)) return &object.at(name);
    for (const auto& [key, value] : object.items()) {
      if (folded_name(key) == name) return &object.at(key);
    }
  }
  return nullptr;
}

}  // namespace

std::string text_of_bytes(const json& value) {
  if (value.is_string()) return value.text();
  // Node.js writes a Buffer like this, and a Uint8Array as an object with the keys "0", "1", ...
  if (value.contains("type") && value.at("type") == "Buffer" && value.contains("data"))
    return text_of_bytes(value.at("data"));
  if (!value.is_structured() || value.size() > kMostListedBytes) return {};
  Bytes bytes;
  for (std::size_t i = 0; i < value.size(); ++i) {
    if (value.is_object() && !value.contains(std::to_string(i))) return {};
    const json& one = value.is_object() ? value.at(std::to_string(i)) : value.at(i);
    if (!one.is_number_integer()) return {};
    const auto number = one.get<double>();
    if (number < -128 || number > 255) return {};  // Java's bytes are signed
    bytes.push_back(static_cast<std::uint8_t>(one.get<int>()));
  }
  return to_hex(bytes);
}

std::string text_of_number(const json& value) {
  if (value.is_number_unsigned()) return value.dump();
  const json* const inner = member_named(value, {"scalar", "affinepoint", "point", "x", "hex"});
  return inner != nullptr ? text_of_number(*inner) : text_of_bytes(value);
}

std::optional<std::pair<std::string, std::string>> texts_of_pair(const json& value) {
  if (value.is_array() && (value.size() == 2 || value.size() == 3))
    return std::pair(text_of_number(value.front()), text_of_number(value.at(std::size_t{1})));
  const json* const r = member_named(value, {"r", "bigr"});
  const json* const s = member_named(value, {"s", "z"});  // RFC 9591 calls it z
  if (r == nullptr || s == nullptr) return std::nullopt;
  return std::pair(text_of_number(*r), text_of_number(*s));
}

const json* recovery_id_member(const json& value) {
  if (value.is_array()) return value.size() == 3 ? &value.at(std::size_t{2}) : nullptr;
  return member_named(value, {"v", "recoveryid", "recid", "recovery", "recoveryparam", "yparity"});
}

}  // namespace roulette::chaos::inline base::signature
