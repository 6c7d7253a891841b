// A sanitizer build is 20 to 80 times slower. There, a loop that repeats the same code for many
// seeds or positions takes only a sample of them.
#pragma once

namespace roulette::test {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kSanitized = true;
#else
inline constexpr bool kSanitized = false;
#endif

// The step of such a loop. It is prime, so that the sample has every bit of a byte.
inline constexpr unsigned kSampleStep = kSanitized ? 11 : 1;

}  // namespace roulette::test
