// etcd's own words (3.4 to 3.6) and the remedies of its operators' guide: see remedies.h.
#include "common/etcd/remedies.h"

namespace roulette::etcd_api {
namespace {

struct Remedy {
  std::string_view words;
  const char* means;
};

constexpr const char* kFull =
    "its database has reached --quota-backend-bytes and accepts no more writes: run `etcdctl "
    "compact` with a recent revision, `etcdctl defrag --cluster`, then `etcdctl alarm disarm`";
constexpr const char* kCorrupt =
    "a member's data differs from the others': `etcdctl endpoint hashkv --cluster` shows which; "
    "remove that member and add it again with an empty folder, then `etcdctl alarm disarm`";
// Its gateway is a client of its own member, with the member's certificate for both.
constexpr const char* kOwnCertificate =
    "its JSON gateway cannot connect to the member itself: with --client-cert-auth, the "
    "certificate in --cert-file must also allow client authentication";

constexpr const char* kNotForClients =
    "this address does not serve clients: use one from --listen-client-urls, not the metrics "
    "address";

constexpr Remedy kRemedies[] = {
    {"database space exceeded", kFull},
    {"alarm:NOSPACE", kFull},
    {"corrupt cluster", kCorrupt},
    {"alarm:CORRUPT", kCorrupt},
    {"authentication handshake failed", kOwnCertificate},
    {"bad certificate", kOwnCertificate},
    {"HTTPS server", "does this member use https?"},
    {"user name is empty",
     "authentication is enabled (`etcdctl auth enable`): use a client certificate whose common "
     "name is an etcd user, and an address that serves gRPC"},
    {"user name not found",
     "the common name of the client certificate is not an etcd user: run `etcdctl user add NAME "
     "--no-password`, then `etcdctl user grant-role NAME ROLE`"},
    {"permission denied",
     "the common name of the client certificate must be a user that may read and write the "
     "cluster's keys: `etcdctl role grant-permission ROLE --prefix=true readwrite run-` (a "
     "deployed cluster: its cluster_id), then `etcdctl user grant-role NAME ROLE`"},
    {"no gRPC status", kNotForClients},
    {"not supported for learner", "it is a learner: promote it, or list only the other members"},
};

}  // namespace

std::string remedy_of(int status, std::string_view text) {
  for (const Remedy& remedy : kRemedies)
    if (text.find(remedy.words) != std::string_view::npos) return std::string(": ") + remedy.means;
  return status == 404 ? std::string(": ") + kNotForClients : std::string();
}

}  // namespace roulette::etcd_api
