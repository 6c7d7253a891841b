// etcd's own words (3.4 to 3.6) and the remedies of its operators' guide: see remedies.h.
#include "common/etcd/remedies.h"

namespace roulette::etcd_api {
namespace {

struct Remedy {
  std::string_view words;
  const char* means;
};

constexpr const char* kFull =
    "its database has reached --quota-backend-bytes and takes no more writes: `etcdctl compact` a "
    "late revision, `etcdctl defrag --cluster`, then `etcdctl alarm disarm`";
constexpr const char* kCorrupt =
    "a member's data differs from the others': `etcdctl endpoint hashkv --cluster` shows which; "
    "remove that member and add it again with an empty folder, then `etcdctl alarm disarm`";
// Its gateway is a client of its own member, with the member's certificate for both.
constexpr const char* kOwnCertificate =
    "its JSON gateway cannot speak to the member itself: with --client-cert-auth the certificate "
    "of --cert-file must be good for client authentication, too";

constexpr const char* kNotForClients =
    "no client is served there: name an address of --listen-client-urls, not the metrics'";

constexpr Remedy kRemedies[] = {
    {"database space exceeded", kFull},
    {"alarm:NOSPACE", kFull},
    {"corrupt cluster", kCorrupt},
    {"alarm:CORRUPT", kCorrupt},
    {"authentication handshake failed", kOwnCertificate},
    {"bad certificate", kOwnCertificate},
    {"HTTPS server", "is it https?"},
    {"user name is empty",
     "its users are on (`etcdctl auth enable`): name a client certificate whose common name is one "
     "of them, and an address that speaks gRPC"},
    {"user name not found",
     "the common name of the client certificate is not one of its users: `etcdctl user add NAME "
     "--no-password`, then `etcdctl user grant-role NAME ROLE`"},
    {"permission denied",
     "the common name of the client certificate must be a user that may read and write the "
     "cluster's keys: `etcdctl role grant-permission ROLE --prefix=true readwrite run-` (a "
     "deployed cluster: its cluster_id), then `etcdctl user grant-role NAME ROLE`"},
    {"no gRPC status", kNotForClients},
    {"not supported for learner", "it is a learner: promote it, or name the other members alone"},
};

}  // namespace

std::string remedy_of(int status, std::string_view text) {
  for (const Remedy& remedy : kRemedies)
    if (text.find(remedy.words) != std::string_view::npos) return std::string(": ") + remedy.means;
  return status == 404 ? std::string(": ") + kNotForClients : std::string();
}

}  // namespace roulette::etcd_api
