// Internal: the functions H and E of the specification, which begins in hashes.cpp.
//
// Invariant: each name is used for one purpose, with arguments whose lengths are unambiguous.
#pragma once

#include <string>

#include "common/base/entropy.h"
#include "common/base/ids.h"
#include "common/crypto/dkls/messages.h"
#include "common/crypto/hash.h"

namespace roulette::crypto::dkls {

[[nodiscard]] std::string tag_text(std::string_view name);

// A string literal as a template argument, so that each tag is hashed once per process.
template <std::size_t N>
struct TagName {
  constexpr TagName(const char (&name)[N]) {
    for (std::size_t i = 0; i < N; ++i) text[i] = name[i];
  }
  char text[N]{};
};

template <TagName name>
[[nodiscard]] const Tag& tag() {
  static const Tag known(tag_text(name.text));
  return known;
}

inline void absorb(Sha256& state, std::size_t number) {
  state.update_u32(static_cast<std::uint32_t>(number));
}
inline void absorb(Sha256& state, SignerId id) {
  state.update_u32(id.value());
}
template <Packed T>
void absorb(Sha256& state, const T& value) {
  state.update(bytes_of(value));
}
template <class T>
void absorb(Sha256& state, const std::vector<T>& values) {
  for (const T& value : values) absorb(state, value);
}

template <TagName name, class... Arguments>
[[nodiscard]] Hash32 hash(const Arguments&... arguments) {
  Sha256 state(tag<name>());
  (absorb(state, arguments), ...);
  return state.finish();
}

[[nodiscard]] inline Block first_block(const Hash32& digest) {
  return std::bit_cast<std::array<Block, 2>>(digest)[0];
}

// All random values of one set-up or session. They also depend on the key share and on `purpose`,
// in case the entropy source is weak.
class Randomness {
 public:
  Randomness(EntropySource& entropy, std::span<const std::uint8_t, 32> share,
             const Hash32& purpose);
  [[nodiscard]] Hash32 next();

 private:
  Hash32 key_;
  std::size_t drawn_ = 0;
};

// E for one name and context.
class Expander {
 public:
  Expander(const Tag& name, const Hash32& context);
  ~Expander();
  [[nodiscard]] std::array<Hash32, 3> operator()(std::size_t index, Block key) const;

 private:
  struct Prefix;
  std::unique_ptr<Prefix> prefix_;
};

}  // namespace roulette::crypto::dkls
