// See ot_extension.h.

// The notation is in hashes.cpp.
//
// The extension turns the seeds into 512 OTs with one message. It is SoftSpokenOT with its smallest
// field, made non-interactive by hashing. The roles are reversed: its receiver i holds k_l0 and
// k_l1, and its sender holds Δ and k_l. C_i is the receiver's commitment from round 1, which is
// fresh for each session and digest.
//
// The receiver draws five blocks x_0 to x_4. The first four are its choice bits β_0 to β_511, and
// the last masks them in the check. For each column l and each p from 0 to 4, it computes:
//
//   context = H("extension", transcript, request digest, i, digest index, C_i)
//   T_pl = block p of E("extension-column", context, l, k_l0)
//   U_pl = T_pl ⊕ x_p ⊕ block p of E("extension-column", context, l, k_l1)
//   e = H("extension-matrix", context, U)                      U is ordered by p, then by l
//   e_p = the first 16 bytes of H("extension-challenge", e, p)
//   F(y) = e_0·y_0 ⊕ e_1·y_1 ⊕ e_2·y_2 ⊕ e_3·y_3 ⊕ y_4         in GF(2^128)
//   x' = F(x)    t'_l = F(column l of T)
//   OT digest = H("extension-transcript", e, x', t')
//
// It sends U, x' and t'. The sender computes Q_pl = Δ_l·U_pl ⊕ block p of
// E(`extension-column`, context, l, k_l). It checks that F(column l of Q) = t'_l ⊕ Δ_l·x' for every
// l ([extension]).
//
// Row 128p + m of a matrix is the block whose bit l is bit m of the entry pl. The rows satisfy
// Q_n = T_n ⊕ β_n·Δ.

#include "common/crypto/dkls/ot_extension.h"

#include "common/crypto/dkls/hashes.h"
#include "common/crypto/publish.h"

namespace roulette::crypto::dkls {
namespace {

using Challenge = std::array<Block, kTiles - 1>;
using Column = std::array<Block, 6>;
static_assert(kTiles <= std::tuple_size_v<Column>, "more OTs need a longer output of Expander");

// Swaps the off-diagonal quarters of ever smaller squares.
void transpose(Tile& tile) {
  for (std::size_t i = 0; i < 64; ++i) std::swap(tile[i].high, tile[i + 64].low);
  std::uint64_t left = 0xffffffff;
  for (std::size_t width = 32; width > 0; width /= 2, left ^= left << width) {
    for (std::size_t i = 0; i < tile.size(); i = (i + width + 1) & ~width) {
      const Block change =
          (Block{tile[i].low >> width, tile[i].high >> width} ^ tile[i + width]) & left;
      tile[i] ^= Block{change.low << width, change.high << width};
      tile[i + width] ^= change;
    }
  }
}

Challenge challenge_of(const Hash32& matrix_digest) {
  Challenge out;
  for (std::size_t p = 0; p < out.size(); ++p)
    out[p] = first_block(hash<"extension-challenge">(matrix_digest, p));
  return out;
}

// F of every column. Row m of a tile holds the coefficient of z^m for all 128 columns, so one
// schoolbook multiplication serves them all, and it branches only on the public challenge.
Tile fold(const Matrix& rows, const Challenge& challenge) {
  std::array<Block, 2 * kBaseOts> product{};
  for (std::size_t p = 0; p < challenge.size(); ++p) {
    for (std::size_t shift = 0; shift < kBaseOts; ++shift) {
      if (challenge[p].bit(shift) == 0) continue;
#pragma GCC unroll 16
      for (std::size_t m = 0; m < kBaseOts; ++m) product[shift + m] ^= rows[p][m];
    }
  }
  for (std::size_t m = kBaseOts; m-- > 0;) {  // z^128 = z^7 + z^2 + z + 1
    for (const std::size_t term : {7U, 2U, 1U, 0U}) product[m + term] ^= product[kBaseOts + m];
  }
  Tile out = rows.back();
  for (std::size_t m = 0; m < kBaseOts; ++m) out[m] ^= product[m];
  transpose(out);
  return out;
}

// F of one column, by Horner's rule.
Block fold(const ChoiceBits& choices, const Challenge& challenge) {
  Block sum{};
  for (std::size_t shift = kBaseOts; shift-- > 0;) {
    sum = Block{sum.low << 1, sum.high << 1 | sum.low >> 63} ^ (Block{0x87, 0} & sum.bit(127));
    for (std::size_t p = 0; p < challenge.size(); ++p) sum ^= choices[p] & challenge[p].bit(shift);
  }
  return sum ^ choices.back();
}

Hash32 transcript_of(const Hash32& matrix_digest, const ExtensionMessage& message) {
  return hash<"extension-transcript">(matrix_digest, message.folded_choices,
                                      message.folded_columns);
}

}  // namespace

void extend_as_receiver(const BothKeys& keys, const Hash32& context, Randomness& random,
                        ReceiverOts& ots, ExtensionMessage& message) {
  for (Block& block : ots.choices) block = first_block(random.next());
  const Expander expand(tag<"extension-column">(), context);
  for (std::size_t l = 0; l < kBaseOts; ++l) {
    const auto zero = std::bit_cast<Column>(expand(l, keys[l][0]));
    const auto one = std::bit_cast<Column>(expand(l, keys[l][1]));
    for (std::size_t p = 0; p < kTiles; ++p) {
      ots.tiles[p][l] = zero[p];
      message.columns[p][l] = zero[p] ^ one[p] ^ ots.choices[p];
    }
  }
  for (Tile& tile : ots.tiles) transpose(tile);
  publish(writable_bytes_of(message.columns));

  const Hash32 matrix_digest = hash<"extension-matrix">(context, message.columns);
  const Challenge challenge = challenge_of(matrix_digest);
  message.folded_choices = fold(ots.choices, challenge);
  message.folded_columns = fold(ots.tiles, challenge);
  ots.transcript = transcript_of(matrix_digest, message);
}

bool extend_as_sender(const ChosenKeys& chosen, const Hash32& context,
                      const ExtensionMessage& message, SenderOts& ots) {
  const Expander expand(tag<"extension-column">(), context);
  Tile expected;
  for (std::size_t l = 0; l < kBaseOts; ++l) {
    const auto column = std::bit_cast<Column>(expand(l, chosen.keys[l]));
    const Mask choice = chosen.choices.bit(l);
    for (std::size_t p = 0; p < kTiles; ++p)
      ots.tiles[p][l] = column[p] ^ (message.columns[p][l] & choice);
    expected[l] = message.folded_columns[l] ^ (message.folded_choices & choice);
  }
  for (Tile& tile : ots.tiles) transpose(tile);

  const Hash32 matrix_digest = hash<"extension-matrix">(context, message.columns);
  ots.transcript = transcript_of(matrix_digest, message);
  ots.delta = chosen.choices;
  return secrets_equal(fold(ots.tiles, challenge_of(matrix_digest)), expected);
}

}  // namespace roulette::crypto::dkls
