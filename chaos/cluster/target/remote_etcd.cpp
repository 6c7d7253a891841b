// The user's etcd, as the tool itself speaks to it: see remote_etcd.h.
#include "chaos/cluster/target/remote_etcd.h"

#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <tuple>

#include "common/etcd/client.h"
#include "common/etcd/remedies.h"
#include "common/etcd/version.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/tls_client.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kAnswer = seconds(5);
constexpr std::size_t kMostMembers = 16;
constexpr char kProbeKey[] = "run-preflight/head";  // every cluster_id begins with "run-"

Error usage(const std::string& what) {
  return Error{ErrorKind::Usage, what};
}

// One call, waited for. Errors name the member.
class Member {
 public:
  static Result<std::unique_ptr<Member>> connect(runtime::EventLoop& loop, const EtcdAccess& etcd,
                                                 const runtime::HttpUrl& url) {
    etcd_api::Client::Options options;
    const auto address = runtime::resolve_ipv4(url.host);
    if (!address) return failed(url, address.error().message);
    options.address = *address;
    options.port = url.port;
    options.host = url.host;
    if (url.tls) {
      auto tls = runtime::TlsClientContext::load({etcd.ca, etcd.cert, etcd.key});
      if (!tls) return tls.error();
      options.tls = std::move(tls).value();
    }
    return std::unique_ptr<Member>(new Member(loop, url, std::move(options)));
  }

  template <class Request>
  Result<typename etcd_api::AnswerOf<Request>::Type> ask(const Request& request) {
    auto answer = wait_for<typename etcd_api::AnswerOf<Request>::Type>(
        [&](auto done) { client_.ask(request, kAnswer, done); });
    if (!answer) return failed(url_, explain(answer.error()));
    return answer;
  }

  // What the member's status says against it. Many versions give their status to root only
  // (docs/cluster/configuration.md); try_writing() then finds the same faults.
  Status check_status() {
    const auto status = wait_for<etcd_api::StatusResponse>(
        [&](auto done) { client_.ask(etcd_api::StatusRequest(), kAnswer, done); });
    if (!status && etcd_api::Client::denied(status.error())) return {};
    if (!status) return failed(url_, explain(status.error()));
    if (status->leader() == 0)
      return failed(url_, "it has no leader: start a majority of the members");
    if (status->is_learner())
      return failed(url_, "it is a learner: promote it, or list only the other members");
    for (const std::string& said : status->errors())
      return failed(url_, said + etcd_api::remedy_of(0, said));
    return {};
  }

  // A transaction whose comparison is never true. etcd commits it like a write and checks
  // permissions and alarms for both branches, but no key changes. Returns the etcd cluster's id.
  Result<std::uint64_t> try_writing() {
    etcd_api::TxnRequest probe;
    etcd_api::Compare& never = *probe.add_compare();
    never.set_target(etcd_api::Compare::MOD);
    never.set_key(kProbeKey);
    never.set_mod_revision(-1);
    probe.add_success()->mutable_put()->set_key(kProbeKey);
    const auto answer = wait_for<etcd_api::TxnResponse>(
        [&](auto done) { client_.ask(probe, kAnswer, done); });
    if (answer) return answer->header().cluster_id();
    const Error& error = answer.error();
    const bool stalls = error.kind == ErrorKind::Network ||
                        error.message.find("timed out") != std::string::npos;
    if (!stalls) return failed(url_, error.message);
    return failed(
        url_, "it cannot commit a write (" + error.message + "): start a majority of the members");
  }

  Result<std::string> version() {
    auto answer = wait_for<std::string>([&](auto done) { client_.ask_version(kAnswer, done); });
    if (!answer) return failed(url_, explain(answer.error()));
    return answer;
  }

 private:
  // `begin` starts a call, given its callback. A version may take two requests.
  template <class Answer, class Begin>
  Result<Answer> wait_for(const Begin& begin) {
    const auto answer = std::make_shared<std::optional<Result<Answer>>>();
    begin([answer](Result<Answer> given) { *answer = std::move(given); });
    if (!loop_.run_until([&] { return answer->has_value(); }, kAnswer + kAnswer + seconds(1)))
      return Error{ErrorKind::Network, "it does not respond"};
    return std::move(**answer);
  }

  Member(runtime::EventLoop& loop, runtime::HttpUrl url, etcd_api::Client::Options options)
      : loop_(loop), url_(std::move(url)), client_(loop, std::move(options)) {}

  static Error failed(const runtime::HttpUrl& url, const std::string& why) {
    return Error{ErrorKind::Preflight, "etcd " + url.text() + ": " + why};
  }

  [[nodiscard]] std::string explain(const Error& error) const {
    const bool spoken = error.cause == NetworkCause::Transfer && !error.not_sent;
    if (!url_.tls && spoken) return error.message + ": does this member use https?";
    if (error.cause != NetworkCause::Connect) return error.message;
    return error.message + ": is this member up, and may this machine connect to it?";
  }

  runtime::EventLoop& loop_;
  runtime::HttpUrl url_;
  etcd_api::Client client_;
};

Status read_file_flag(const char* flag, const std::string& value, std::string& out) {
  if (value.empty()) return {};
  if (value.find("-----BEGIN") != std::string::npos)
    return usage(std::string(flag) + " takes the path of a file, not its content");
  std::error_code unused;
  if (!std::filesystem::is_regular_file(value, unused))
    return usage(std::string(flag) + ": '" + value + "' is not a file");
  out = std::filesystem::absolute(value, unused).string();
  return {};
}

}  // namespace

bool names_members(const BinaryOptions& options) {
  return options.etcd.find("://") != std::string::npos;
}

Result<EtcdAccess> read_etcd_access(const BinaryOptions& options) {
  EtcdAccess out;
  if (!names_members(options)) {
    if (options.etcd_ca.empty() && options.etcd_cert.empty() && options.etcd_key.empty())
      return out;
    return usage("--etcd-ca, --etcd-cert and --etcd-key require --etcd https://HOST:PORT,...");
  }
  std::string rest = options.etcd;
  while (!rest.empty()) {
    const std::size_t comma = rest.find(',');
    const auto url = runtime::parse_http_url(rest.substr(0, comma));
    if (!url) return url.error().with_context("--etcd");
    out.members.push_back(*url);
    rest = comma == std::string::npos ? "" : rest.substr(comma + 1);
  }
  if (out.members.size() > kMostMembers)
    return usage("--etcd names more than " + std::to_string(kMostMembers) + " members");
  const bool tls = out.members.front().tls;
  for (const runtime::HttpUrl& url : out.members)
    if (url.tls != tls) return usage("--etcd mixes http and https");
  for (const auto& [flag, value, slot] :
       {std::tuple{"--etcd-ca", options.etcd_ca, &out.ca},
        std::tuple{"--etcd-cert", options.etcd_cert, &out.cert},
        std::tuple{"--etcd-key", options.etcd_key, &out.key}}) {
    if (!tls && !value.empty()) return usage(std::string(flag) + " cannot be used with http://");
    if (const Status read = read_file_flag(flag, value, *slot); !read) return read.error();
  }
  if (tls && out.ca.empty())
    return usage("https:// needs --etcd-ca with the CA certificate to trust");
  if (out.cert.empty() != out.key.empty())
    return usage("--etcd-cert and --etcd-key must be given together");
  return out;
}

Result<std::vector<std::string>> examine_members(const EtcdAccess& etcd) {
  runtime::EventLoop loop;
  std::uint64_t cluster = 0;
  std::string first;
  std::vector<std::string> warnings;
  for (const runtime::HttpUrl& url : etcd.members) {
    const auto member = Member::connect(loop, etcd, url);
    if (!member) return member.error();
    if (const Status fit = (*member)->check_status(); !fit) return fit.error();
    const auto id = (*member)->try_writing();
    if (!id) return id.error();
    if (!first.empty() && *id != cluster)
      return Error{ErrorKind::Preflight,
                   "etcd " + url.text() + ": it belongs to a different etcd cluster than " + first};
    cluster = *id;
    first = first.empty() ? url.text() : first;
    const auto version = (*member)->version();
    if (!version) return version.error();
    if (const auto warning = etcd_api::version_warning(*version))
      warnings.push_back("etcd " + url.text() + ": " + *warning);
  }
  return warnings;
}

Status check_members(const EtcdAccess& etcd) {
  const auto warnings = examine_members(etcd);
  if (!warnings) return warnings.error();
  for (const std::string& warning : *warnings)
    std::fprintf(stderr, "warning: %s\n", warning.c_str());
  return {};
}

Status remove_keys(const EtcdAccess& etcd, const std::string& cluster) {
  etcd_api::TxnRequest removal;
  etcd_api::DeleteRangeRequest& range = *removal.add_success()->mutable_delete_range();
  range.set_key(cluster + "/");
  range.set_range_end(cluster + "0");  // '/' + 1: behind every key of this cluster, and of no other
  runtime::EventLoop loop;
  Status last = Error{ErrorKind::Network, "no member was asked"};
  for (const runtime::HttpUrl& url : etcd.members) {
    const auto member = Member::connect(loop, etcd, url);
    if (!member) {
      last = member.error();
      continue;
    }
    const auto removed = (*member)->ask(removal);
    if (removed) return {};
    last = removed.error();
  }
  return last;
}

}  // namespace roulette::chaos::cluster
