// Internal: the contents of Seeds. Only this library, its tests and the simulator may include this
// file.
#pragma once

#include "common/crypto/dkls/base_ot.h"
#include "common/crypto/dkls/channel.h"
#include "common/crypto/dkls/seed_setup.h"

namespace roulette::crypto::dkls {

struct SeedValues {
  Hash32 group;
  SignerId self, peer;
  Hash32 transcript;
  Channel channel;
  Hash32 zero_seed;
  BothKeys both;      // for extensions in which this signer is the receiver
  ChosenKeys chosen;  // for those in which it is the sender
};

struct SeedMaterial : Erased<SeedValues> {
  using Erased::Erased;
};

}  // namespace roulette::crypto::dkls
