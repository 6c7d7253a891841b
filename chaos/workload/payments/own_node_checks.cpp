// What must hold on this machine before the run starts its node: see own_node.h.
#include <filesystem>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/regtest/bitcoind.h"
#include "chaos/base/regtest/regtest_node.h"
#include "chaos/tap/running_taps.h"
#include "chaos/targets/system/data_directory.h"
#include "chaos/workload/payments/own_node.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::workload::payments {
namespace {

namespace fs = std::filesystem;

// Beside the folder, so that it outlasts it.
fs::path mark_of_use(const OwnNodePlan& node) {
  fs::path folder = fs::path(node.folder).lexically_normal();
  if (!folder.has_filename()) folder = folder.parent_path();
  return folder += ".used";
}

// The run would mine into another node's chain, and a bitcoind that finds its folder locked may
// delete the cookie of the one that runs.
Status check_folder_is_ours(const OwnNodePlan& node) {
  const std::string remedy =
      ": name a new `folder`. For a node of your own, write `rpc` and `cookie` under `chain`, "
      "without `node`";
  if (regtest::has_running_node(node.folder))
    return Error{ErrorKind::Preflight, "a node already runs in " + node.folder + remedy};
  if (!regtest::has_foreign_data(node.folder)) return {};
  return Error{ErrorKind::Preflight,
               node.folder + " is neither an empty folder nor one that the tool has made" + remedy};
}

// A service that has coins, transactions or a height from another chain loses orders or stalls.
Status check_kept_chain(const OwnNodePlan& node) {
  std::error_code missing;
  const fs::path mark = mark_of_use(node);
  if (!regtest::is_funded(node.folder)) {
    if (!fs::exists(mark, missing)) return {};
    return Error{ErrorKind::Preflight,
                 "the chain of earlier runs is no longer in " + node.folder +
                     ", and your service's data may remember it: restore that folder, or reset the "
                     "service's data and then delete " +
                     mark.string()};
  }
  if (regtest::has_wallet(node.folder, node.wallet)) return {};
  return Error{ErrorKind::Preflight, "the node in " + node.folder + " has no wallet '" +
                                         node.wallet +
                                         "': correct `wallet`, or use a new `folder`"};
}

// bitcoind replaces that file at its start, and deletes it at its end.
Status check_cookie_is_free(const OwnNodePlan& node) {
  std::error_code missing;
  const fs::path written = fs::absolute(with_home(node.cookie), missing);
  // A symbolic link would be replaced, wherever it leads.
  const fs::path cookie = targets::resolved_path(written.parent_path()) / written.filename();
  if (cookie == targets::resolved_path(node.folder + "/regtest") / ".cookie" ||
      !fs::exists(fs::symlink_status(cookie, missing)))
    return {};
  return Error{ErrorKind::Preflight,
               "the node would overwrite " + cookie.string() +
                   " with its cookie: stop the node that uses that file, or delete it. For a fixed "
                   "password, write `user` and `password` under `node`"};
}

}  // namespace

Status check_own_node(const OwnNodePlan& node) {
  if (Status ours = check_folder_is_ours(node); !ours) return ours;
  if (Status kept = check_kept_chain(node); !kept) return kept;
  const std::string address = experiment::address_of_url(node.rpc);
  if (const auto place = tap::describe_tap(address, experiment::address_of_url(node.direct_rpc()));
      !place)
    return place.error().with_context("the run cannot start its node at " + address +
                                      " (for a node that already runs, write `rpc` and `cookie` "
                                      "under `chain`, without `node`)");
  if (Status unused = check_cookie_is_free(node); !unused) return unused;
  if (const auto found = regtest::find_bitcoind(""); !found) return found.error();
  if (node.user.empty()) return {};
  const Result<std::string> password = read_secret(node.password);
  return password ? Status{} : password.error().with_context("the node's `password`");
}

Status note_chain_in_use(const OwnNodePlan& node) {
  std::error_code missing;
  if (fs::exists(mark_of_use(node), missing)) return {};
  const std::string text = "A service has used the chain in " + node.folder +
                           ". Delete this file only together with that service's data.\n";
  return runtime::write_file_durably(fs::absolute(mark_of_use(node), missing), as_bytes(text),
                                     0644);
}

}  // namespace roulette::chaos::workload::payments
