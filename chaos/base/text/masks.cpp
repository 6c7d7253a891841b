// See masks.h. A line of the log, or of masks_in(), is a mask, a space and its text.
#include "chaos/base/text/masks.h"

#include <algorithm>
#include <fstream>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include <openssl/hmac.h>
#include <sys/random.h>

#include "chaos/base/text/configuration_folder.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/terminal_text.h"
#include "common/base/assert.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::chaos::inline base {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaskDigits = 12, kLastingMaskDigits = 32;
constexpr std::size_t kMaxMaskedBytes = 16 << 20;  // in memory; the log keeps the earlier texts
constexpr std::size_t kMinMaskKeyBytes = 16, kMaxMaskKeyBytes = 4096;
constexpr char kMaskLog[] = "logs/masked.txt";

std::string hmac_hex(std::string_view key, std::string_view text) {
  ByteArray<32> out{};
  const unsigned char* const done = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                                         as_bytes(text).data(), text.size(), out.data(), nullptr);
  ROULETTE_ASSERT(done != nullptr);
  return to_hex(out);
}

std::string random_mask_key() {
  ByteArray<32> key{};
  const ssize_t drawn = ::getrandom(key.data(), key.size(), 0);
  ROULETTE_ASSERT(drawn == std::ssize(key));
  return to_hex(key);
}

std::optional<std::string> mask_key_in(const fs::path& file) {
  const Result<Bytes> key = runtime::read_whole_file(file, kMaxMaskKeyBytes);
  if (!key || key->size() < kMinMaskKeyBytes) return std::nullopt;
  return std::string(key->begin(), key->end());
}

// Of two runs that start together, the first link stays.
Status store_mask_key(const fs::path& file, const std::string& key, mode_t mode) {
  const fs::path draft = file.string() + "." + random_mask_key().substr(0, kMaskDigits);
  Status done = runtime::create_folder_durably(fs::absolute(file).parent_path());
  if (done) done = runtime::write_file_durably(draft, as_bytes(key), mode);
  std::error_code error;
  if (done) fs::create_hard_link(draft, file, error);
  if (error && error != std::errc::file_exists) fs::rename(draft, file, error);  // as on FAT
  fs::remove(draft, error);
  return done;
}

// Machines that share an operator key get the same mask key. One that cannot be stored is as safe.
std::string own_mask_key() {
  const std::optional<fs::path> folder = configuration_folder();
  const fs::path file =
      runtime::environment_value(kMaskKeyVariable).value_or(folder ? *folder / "mask.key" : "");
  if (const auto stored = mask_key_in(file)) return *stored;
  const auto seed = folder ? mask_key_in(*folder / kOperatorKeyFile) : std::nullopt;
  const std::string fresh = seed ? hmac_hex(*seed, "quorum-roulette/mask-key") : random_mask_key();
  if (!file.empty()) static_cast<void>(store_mask_key(file, fresh, 0600));
  return mask_key_in(file).value_or(fresh);
}

struct MaskTable {
  std::mutex mutex;
  const std::string process_key = random_mask_key();
  std::string key;  // empty until it is needed
  bool is_adopted = false;
  std::map<std::string, std::string, std::less<>> texts, values;  // by mask; by lasting mask
  std::size_t bytes = 0;                                          // of `texts`
  fs::path log;
  std::set<std::string> logged;

  void add(const std::string& mask, std::string_view text) {
    if (bytes > kMaxMaskedBytes) {
      texts.clear();
      logged.clear();
      bytes = 0;
    }
    if (texts.emplace(mask, text).second) bytes += text.size() + 2 * sizeof(*texts.begin());
    if (log.empty() || !logged.insert(mask).second) return;
    std::error_code unused;  // the log is not a record
    fs::create_directory(log.parent_path(), unused);
    std::ofstream(log, std::ios::app) << mask << ' ' << text << '\n';
  }
  const std::string& lasting_key() {
    if (key.empty()) key = own_mask_key();
    return key;
  }
};

MaskTable& mask_table() {
  static auto* const table = new MaskTable;  // never destroyed: exit() still flushes stderr
  return *table;
}

// `replacement` gets "***" and the hex digits that follow it, and returns nothing to keep them.
std::string with_masks_replaced(
    std::string_view text, std::size_t digits,
    const std::function<std::optional<std::string>(std::string_view)>& replacement) {
  std::string out;
  for (std::size_t at = 0; (at = text.find(kHidden, at)) != std::string_view::npos;) {
    const std::string_view mask = text.substr(at, kHidden.size() + digits);
    const bool is_mask = mask.size() == kHidden.size() + digits &&
                         consists_of(mask.substr(kHidden.size()), "0123456789abcdef");
    const std::optional<std::string> other = is_mask ? replacement(mask) : std::nullopt;
    ++at;
    if (!other) continue;
    out.append(text.substr(0, at - 1)).append(*other);
    text.remove_prefix(std::exchange(at, 0) - 1 + mask.size());
  }
  return out.append(text);
}

std::optional<std::string> text_of_mask(std::string_view mask) {
  MaskTable& table = mask_table();
  const std::scoped_lock lock(table.mutex);
  const auto& known = mask.size() > kHidden.size() + kMaskDigits ? table.values : table.texts;
  const auto found = known.find(mask);
  return found == known.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> logged_text(std::string_view mask, const fs::path& run_dir) {
  std::ifstream log(run_dir / kMaskLog);
  for (std::string line; std::getline(log, line);) {
    if (line.size() > mask.size() && line.starts_with(mask)) return line.substr(mask.size() + 1);
  }
  return std::nullopt;
}

}  // namespace

std::string masked(std::string_view line) {
  if (line.empty()) return "";
  MaskTable& table = mask_table();
  std::string mask =
      std::string(kHidden) + hmac_hex(table.process_key, line).substr(0, kMaskDigits);
  const std::string text = visible_line(line);
  const std::scoped_lock lock(table.mutex);
  table.add(mask, text);
  return mask;
}

std::string lasting_mask(std::string_view value) {
  MaskTable& table = mask_table();
  const std::scoped_lock lock(table.mutex);
  const std::string& key = table.lasting_key();
  std::string mask =
      std::string(kHidden) + hmac_hex(key, "key").substr(0, kMaskKeyDigits) +
      hmac_hex(key, "value " + std::string(value)).substr(0, kLastingMaskDigits - kMaskKeyDigits);
  table.values.emplace(mask, visible_line(value));
  return mask;
}

std::string masked_url(std::string_view url) {
  const std::size_t scheme = url.find("://");
  if (scheme == std::string_view::npos) return masked(url);
  const std::size_t end = std::min(url.find_first_of("/?#", scheme + 3), url.size());
  const std::string_view rest = url.substr(end);
  return without_url_secrets(url.substr(0, end)) +
         (rest == "/" ? "/" : masked(without_url_secrets("://" + std::string(rest)).substr(3)));
}

std::string with_readable(const std::string& message, const std::string& word) {
  if (word.empty()) return message;
  const std::string text = with_masks_replaced(message, kMaskDigits, text_of_mask);
  if (const std::size_t at = text.find(word); at != std::string::npos)
    return masked(text.substr(0, at)) + word + masked(text.substr(at + word.size()));
  // A word such as "503" can occur among the digits of a mask.
  return message.find(word) == std::string::npos ? message : "";
}

std::string with_masks_cut(std::string_view text, std::size_t digits) {
  return with_masks_replaced(text, kLastingMaskDigits, [digits](std::string_view mask) {
    return std::string(mask.substr(0, kHidden.size() + digits));
  });
}

std::string unmasked(std::string_view message, const fs::path& run_dir) {
  const auto shown = [&run_dir](std::string_view mask) {
    std::optional<std::string> text = text_of_mask(mask);
    if (!text && !run_dir.empty() && mask.size() == kHidden.size() + kMaskDigits)
      text = logged_text(mask, run_dir);
    if (!text) return text;
    const std::scoped_lock lock(mask_table().mutex);
    const std::string values =
        joined(mask_table().values, " ", [](auto& one) { return one.second; });
    return std::optional(safe_output(*text, values));
  };
  return with_masks_replaced(with_masks_replaced(message, kLastingMaskDigits, shown), kMaskDigits,
                             shown);
}

void log_masks_in(const fs::path& run_dir) {
  MaskTable& table = mask_table();
  const std::scoped_lock lock(table.mutex);
  table.log = run_dir / kMaskLog;
  table.logged.clear();
}

std::string masks_in(std::string_view message) {
  std::string out;
  with_masks_replaced(message, kMaskDigits, [&out](std::string_view mask) {
    if (const auto text = text_of_mask(mask)) out.append(mask).append(" " + *text + "\n");
    return std::nullopt;
  });
  return out;
}

void learn_masks(std::string_view lines) {
  constexpr std::size_t kLength = kHidden.size() + kMaskDigits;
  std::istringstream in{std::string(lines)};
  for (std::string line; std::getline(in, line) && line.size() > kLength;) {
    const std::scoped_lock lock(mask_table().mutex);
    mask_table().add(line.substr(0, kLength), std::string_view(line).substr(kLength + 1));
  }
}

void adopt_mask_key(const fs::path& file) {
  MaskTable& table = mask_table();
  const std::scoped_lock lock(table.mutex);
  const std::optional<std::string> key = table.is_adopted ? std::nullopt : mask_key_in(file);
  table.is_adopted = table.is_adopted || key.has_value();
  if (key) table.key = *key;
}

Status keep_mask_key(const fs::path& file, mode_t mode) {
  if (std::error_code error; !fs::exists(file, error)) {
    const std::scoped_lock lock(mask_table().mutex);
    if (Status stored = store_mask_key(file, mask_table().lasting_key(), mode); !stored)
      return stored;
  }
  adopt_mask_key(file);
  if (mask_key_in(file)) return {};
  return Error{ErrorKind::Preflight,
               file.string() +
                   ": the mask key cannot be read: restore it, or allow this account to read it"};
}

}  // namespace roulette::chaos::inline base
