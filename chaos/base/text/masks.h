// Masks: what a record has in place of a text that may hold a secret.
//
// A mask is "***" and the start of the text's HMAC, so equal texts have equal masks, and a reader
// without the key cannot test a guess. Nothing here tries to recognise a secret.
//
// Invariant: a text from a user's program or service is masked where it is read, so every message
// and record that is built from it has only the mask. Only unmasked() and masks_in() return the
// text. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

#include <sys/types.h>

#include "common/base/result.h"

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMaskKeyDigits = 4;  // that begin a lasting mask, and name its key
inline constexpr char kMaskKeyVariable[] = "ROULETTE_MASK_KEY";

// For one line of output or of a response. Its key is never stored. An empty text stays empty.
[[nodiscard]] std::string masked(std::string_view line);
// For a value that approvals bind and that retests compare. Its key is the mask key.
[[nodiscard]] std::string lasting_mask(std::string_view value);
// With the server of the URL, and a mask for the rest.
[[nodiscard]] std::string masked_url(std::string_view url);
// `message` with `word` readable if its masked text has it. Otherwise the result lacks `word`.
[[nodiscard]] std::string with_readable(const std::string& message, const std::string& word);
// With the first `digits` digits of each lasting mask.
[[nodiscard]] std::string with_masks_cut(std::string_view text, std::size_t digits = 0);

// For the terminal only: with the text of each mask that this process or that run has made.
[[nodiscard]] std::string unmasked(std::string_view message,
                                   const std::filesystem::path& run_dir = {});
// From now on, the text of each new mask is also appended to logs/masked.txt of this folder.
void log_masks_in(const std::filesystem::path& run_dir);
// The texts of the masks in `message`, for learn_masks() in the process that receives it.
[[nodiscard]] std::string masks_in(std::string_view message);
void learn_masks(std::string_view lines);

// The mask key is the first that one of these two finds. Until then it is the user's own, which is
// created when it is first needed.
void adopt_mask_key(const std::filesystem::path& file);
// Also stores the key in `file` if that is missing.
[[nodiscard]] Status keep_mask_key(const std::filesystem::path& file, mode_t mode = 0600);

}  // namespace roulette::chaos::inline base
