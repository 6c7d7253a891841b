// A cluster that `roulette up` keeps, as another process of this machine finds it.
//
// Invariant: a cluster that find_running() returns was ready once, and its `up` process still runs
// and locks work/. The result has addresses and file names, but no secret.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/cluster/target/request_signer.h"
#include "common/base/result.h"
#include "common/runtime/http_url.h"

namespace roulette::chaos::cluster {

struct RunningCluster {
  std::string run_dir;
  std::vector<runtime::HttpUrl> coordinators;
  std::vector<std::string> accounts;
  std::int64_t withdrawal_fee_sat = 0;  // what an account pays besides the amount
  std::string token_file;
  struct Client {
    std::string name, key_file, cluster_id;
  };
  std::optional<Client> client;  // none where requests need no signature
};

// Writes `up_json` (of `up --json`) where find_running() looks, without what a restart changes.
// `restarts`: a process that ends is started again, on which `roulette renew` relies.
[[nodiscard]] Status announce(const std::string& run_dir, const std::string& up_json,
                              bool restarts);

// The cluster in `run_dir`; where that is empty, the only one below `runs_dir`. Preflight where
// none runs, Usage where several do: both say what to type.
[[nodiscard]] Result<RunningCluster> find_running(const std::string& run_dir,
                                                  const std::string& runs_dir);

// Signs this client's requests; Preflight or Usage where the key's file is not there or no key.
[[nodiscard]] Result<RequestSigner> request_signer(const RunningCluster::Client& client);

}  // namespace roulette::chaos::cluster
