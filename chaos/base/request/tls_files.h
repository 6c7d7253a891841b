// `tls:` of an experiment file: the PEM files for an https:// address.
//
// Invariant: the server's certificate and name are always verified; no key turns that off.
#pragma once

#include <string>

namespace roulette::chaos::inline base {

struct TlsFiles {
  std::string ca = {};    // the only certificate authorities to trust; empty: those of the machine
  std::string cert = {};  // a client certificate; empty: none
  std::string key = {};   // its private key; empty: it is in `cert`
};

}  // namespace roulette::chaos::inline base
