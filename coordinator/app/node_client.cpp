// JSON-RPC behind NodeCall: see node_client.h.
#include "coordinator/app/node_client.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <set>

#include <sys/stat.h>

#include "common/base/base64.h"
#include "common/base/saved_text.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/http_client.h"
#include "common/runtime/limits.h"
#include "common/wire/limits.h"

namespace roulette::coordinator {
namespace {

constexpr std::size_t kConnections = 8;
constexpr Duration kDeadline = seconds(2);  // a paused node must not hold a poll for ever
constexpr Duration kProbeDeadline = seconds(1);
// A node takes one transaction at a time, however many ask. What waits meanwhile goes together, in
// its order, as one JSON-RPC batch: the rest of a call costs both sides more than the transaction.
constexpr std::size_t kSendCalls = 4;
constexpr std::size_t kSendsTogether = 32;
constexpr std::size_t kSendHexTogether = 2 * limits::kMaxTransactionBytes;
constexpr int kNoSuchHeight = -8;  // RPC_INVALID_PARAMETER: "Block height out of range"
constexpr int kWarmingUp = -28;    // RPC_IN_WARMUP: nothing was done yet
constexpr int kUnauthorized = 401;
// 0.21.1, the first that relays taproot's spends and reads its addresses (BIP 341, 350). All else
// that is asked of a node is older: getblock by number (0.15), and sendrawtransaction's txid for
// what is in the mempool already (0.19).
constexpr std::int64_t kOldestNode = 210100;

struct RpcAnswer {
  json result;
  int code = 0;  // of the JSON-RPC error, 0 without
  std::string message;
  bool answered = false;  // a JSON-RPC body came
  std::size_t node = 0;   // whose it is
};

RpcAnswer no_answer(std::string why) {
  RpcAnswer answer;
  answer.message = std::move(why);
  return answer;
}

RpcAnswer answer_in(const json& body) {
  RpcAnswer answer;
  answer.answered = true;
  if (body.contains("error") && body["error"].is_object()) {
    answer.code = body["error"].value("code", 0);
    answer.message = body["error"].value("message", "");
  } else if (body.contains("result")) {
    answer.result = body["result"];
  }
  return answer;
}

RpcAnswer parse(const Result<runtime::HttpResponse>& response) {
  if (!response) return no_answer(response.error().message);
  const json body = json::parse(response->body, nullptr, false);
  if (!body.is_object())
    return no_answer("HTTP " + std::to_string(response->status) + " without a JSON-RPC body");
  return answer_in(body);
}

// By place in the batch, whose ids begin with `first_id`. Nothing where no batch was answered.
std::optional<std::vector<RpcAnswer>> parse_batch(const runtime::HttpResponse& response,
                                                  std::uint64_t first_id, std::size_t calls) {
  const json body = json::parse(response.body, nullptr, false);
  if (!body.is_array()) return std::nullopt;
  std::vector<RpcAnswer> answers(calls, no_answer("the node's batch response omits this call"));
  for (const json& one : body) {
    if (!one.is_object() || !one.contains("id") || !one["id"].is_number_unsigned()) continue;
    const std::uint64_t place = one["id"].get<std::uint64_t>() - first_id;
    if (place < calls) answers[place] = answer_in(one);
  }
  return answers;
}

bool failed(const RpcAnswer& answer) {
  return !answer.answered || answer.code != 0;
}

const char* error_of(const std::string& method, const RpcAnswer& answer) {
  if (!answer.answered) return "no-answer";
  if (answer.code == kWarmingUp) return "warming-up";
  const bool the_answer = (method == "getblockhash" && answer.code == kNoSuchHeight) ||
                          method == "sendrawtransaction";
  return answer.code == 0 || the_answer ? nullptr : "refused";
}

NodeAnswerBody unavailable(const RpcAnswer& answer) {
  return NodeUnavailable{answer.message +
                         (answer.code != 0 ? " (" + std::to_string(answer.code) + ")" : "")};
}

NodeAnswerBody not_understood() {
  return NodeUnavailable{"the node's answer was not understood"};
}

// The connections to one node.
class NodeLink {
 public:
  NodeLink(runtime::EventLoop& loop, NodeAddress node)
      : cookie_(std::move(node.cookie)),
        http_(loop, {.address = node.rpc.host,
                     .port = node.rpc.port,
                     .connections = kConnections}) {}

  void rpc(const std::string& method, const json& params, Duration deadline,
           std::function<void(RpcAnswer)> done) {
    post(request(method, params).dump(), deadline,
         [done = std::move(done)](const Result<runtime::HttpResponse>& r) { done(parse(r)); });
  }

  // One answer each, in the order of the calls. `batched` is false where the node answered, but no
  // batch.
  using BatchDone = std::function<void(std::vector<RpcAnswer>, bool batched)>;
  void batch(const std::string& method, const std::vector<json>& params, Duration deadline,
             BatchDone done) {
    const std::uint64_t first_id = next_id_ + 1;
    json calls = json::array();
    for (const json& one : params) calls.push_back(request(method, one));
    post(calls.dump(), deadline,
         [first_id, count = params.size(),
          done = std::move(done)](const Result<runtime::HttpResponse>& r) {
           if (!r) return done(std::vector(count, no_answer(r.error().message)), true);
           auto answers = parse_batch(*r, first_id, count);
           if (answers) return done(*std::move(answers), true);
           done(std::vector(count, parse(r)), false);
         });
  }

 private:
  json request(const std::string& method, const json& params) {
    return {{"jsonrpc", "2.0"}, {"id", ++next_id_}, {"method", method}, {"params", params}};
  }

  void post(std::string body, Duration deadline, runtime::HttpClient::Callback done,
            bool again = true) {
    runtime::HttpCall call;
    call.method = "POST";
    call.headers = {{"authorization", authorization()}};
    call.body = body;
    call.deadline = deadline;
    http_.call(std::move(call), [this, body = std::move(body), deadline, done = std::move(done),
                                 again](Result<runtime::HttpResponse> r) {
      // Restarted since the call was queued. Nothing was done, so asking once more is safe.
      if (again && r.ok() && r->status == kUnauthorized) return post(body, deadline, done, false);
      done(std::move(r));
    });
  }

  // Looked at before every call: the cookie changes at each restart of the node, and bitcoind
  // stands still for 250 ms at every wrong one (eight connections with the old cookie cost it two
  // seconds).
  const std::string& authorization() {
    struct stat now = {};
    const bool there = ::stat(cookie_.c_str(), &now) == 0;
    const CookieFile file{now.st_ino, now.st_size, now.st_mtim.tv_sec, now.st_mtim.tv_nsec};
    if (there && file == read_from_) return authorization_;
    const Result<Bytes> content = runtime::read_whole_file(cookie_, runtime::kMaxConfigFileBytes);
    const std::string cookie = content ? first_line_of_file(*content) : "";
    authorization_ = "Basic " + encode_base64(as_bytes(cookie));
    // What is being written is read again at the next call.
    read_from_ = there && !cookie.empty() ? file : CookieFile{};
    return authorization_;
  }

  struct CookieFile {
    ino_t number = 0;
    off_t size = 0;
    time_t modified_s = 0;
    long modified_ns = 0;
    bool operator==(const CookieFile&) const = default;
  };

  std::filesystem::path cookie_;
  CookieFile read_from_;  // as it was before it was read
  std::string authorization_;
  runtime::HttpClient http_;
  std::uint64_t next_id_ = 0;
};

}  // namespace

struct NodeClient::State : std::enable_shared_from_this<State> {
  runtime::EventLoop& loop;
  Options options;
  NodeChoice choice;
  std::vector<std::unique_ptr<NodeLink>> links;
  std::vector<bool> probing;
  std::vector<bool> version_asked;  // since it was last away
  runtime::Timer probe_timer;

  State(runtime::EventLoop& l, Options o)
      : loop(l),
        options(std::move(o)),
        choice(options.nodes.size()),
        probing(options.nodes.size()),
        version_asked(options.nodes.size()),
        probe_timer(l, [this] { probe_all(); }) {
    for (const NodeAddress& node : options.nodes)
      links.push_back(std::make_unique<NodeLink>(loop, node));
    if (links.size() > 1) probe_timer.arm(loop.now());
  }

  // ---- which node ----

  void note(const std::optional<NodeChoice::Change>& change) {
    if (change) options.chosen(*change);
  }

  void observe(std::size_t node, const std::string& method, Instant begun, const RpcAnswer& a) {
    options.observed({node, method, loop.now() - begun, error_of(method, a)});
  }

  static bool unreachable(const RpcAnswer& answer) {
    return !answer.answered || answer.code == kWarmingUp;
  }

  void probe_all() {
    probe_timer.arm(loop.now() + kNodeProbe);
    for (std::size_t node = 0; node < links.size(); ++node) {
      if (probing[node]) continue;
      probing[node] = true;
      const Instant begun = loop.now();
      links[node]->rpc("getblockchaininfo", json::array(), kProbeDeadline,
                       [this, node, begun](const RpcAnswer& a) {
                         probing[node] = false;
                         observe(node, "getblockchaininfo", begun, a);
                         if (unreachable(a)) version_asked[node] = false;
                         if (failed(a)) return note(choice.failed(node, loop.now()));
                         (void)read_tip(node, a);
                       });
    }
  }

  // A proxy may keep the version to itself: then nothing is known, and nothing refused.
  void ask_version(std::size_t node) {
    if (version_asked[node]) return;
    version_asked[node] = true;
    const Instant begun = loop.now();
    links[node]->rpc("getnetworkinfo", json::array(), kDeadline,
                     [this, node, begun](const RpcAnswer& a) {
                       observe(node, "getnetworkinfo", begun, a);
                       if (unreachable(a)) version_asked[node] = false;
                       if (!a.result.is_object() || !a.result.contains("version")) return;
                       const json& version = a.result["version"];
                       if (!version.is_number_integer()) return;
                       if (version.get<std::int64_t>() >= kOldestNode) return;
                       const runtime::Address& at = options.nodes[node].rpc;
                       options.unfit("the node at " + at.host + ":" + std::to_string(at.port) +
                                     " has version number " + version.dump() +
                                     "; Bitcoin Core 0.21.1 (" + std::to_string(kOldestNode) +
                                     ") is the oldest that supports taproot: install a newer one");
                     });
  }

  std::optional<bitcoin::TipFacts> read_tip(std::size_t node, const RpcAnswer& a) {
    if (!a.result.is_object()) return std::nullopt;
    const std::string chain = a.result.value("chain", "");
    if (chain != "regtest") {
      options.unfit("the node serves the chain '" + chain + "'; only regtest is allowed");
      return std::nullopt;
    }
    ask_version(node);
    const auto hash = bitcoin::txid_from_hex(a.result.value("bestblockhash", ""));
    if (!hash) return std::nullopt;
    const std::int64_t height = a.result.value("blocks", std::int64_t{0});
    note(choice.seen(node, height, loop.now()));
    return bitcoin::TipFacts{*hash, height};
  }

  using Answered = std::function<void(const RpcAnswer&)>;
  void rpc(const std::string& method, const json& params, Answered done) {
    attempt(std::set<std::size_t>{}, method, params, std::move(done));
  }

  void attempt(std::set<std::size_t> tried, const std::string& method, const json& params,
               Answered done) {
    const std::size_t node = choice.asked();
    tried.insert(node);
    const Instant begun = loop.now();
    links[node]->rpc(method, params, kDeadline,
                     [this, node, begun, tried, method, params, done](RpcAnswer a) {
                       a.node = node;
                       observe(node, method, begun, a);
                       if (!unreachable(a)) return done(a);
                       version_asked[node] = false;
                       note(choice.failed(node, loop.now()));
                       if (tried.contains(choice.asked())) return done(a);
                       attempt(tried, method, params, done);
                     });
  }

  // ---- the calls ----

  void get_tip(const Done& done) {
    rpc("getblockchaininfo", json::array(), [this, done](const RpcAnswer& a) {
      if (failed(a)) return done(unavailable(a));
      const auto tip = read_tip(a.node, a);
      if (!tip) return done(not_understood());
      done(*tip);
    });
  }

  void get_block_hash(std::uint32_t height, const Done& done) {
    rpc("getblockhash", json::array({height}), [this, height, done](const RpcAnswer& a) {
      if (a.code == kNoSuchHeight && links.size() > 1 && !choice.all_below(height))
        return done(NodeUnavailable{"the node has no block at that height, and may lag"});
      if (a.code == kNoSuchHeight) return done(BlockHashAt{std::nullopt});
      if (failed(a)) return done(unavailable(a));
      const auto hash =
          a.result.is_string() ? bitcoin::txid_from_hex(a.result.get<std::string>()) : std::nullopt;
      if (!hash) return done(not_understood());
      done(BlockHashAt{*hash});
    });
  }

  void get_block(std::uint32_t height, const Done& done) {
    rpc("getblockhash", json::array({height}), [this, height, done](const RpcAnswer& a) {
      if (failed(a)) return done(unavailable(a));
      rpc("getblock", json::array({a.result, 0}), [this, height, done](const RpcAnswer& block) {
        if (failed(block)) return done(unavailable(block));
        if (!block.result.is_string()) return done(not_understood());
        const auto parsed = bitcoin::parse_block_hex(block.result.get<std::string>());
        if (!parsed)
          return done(
              NodeUnavailable{"block " + std::to_string(height) + ": " + parsed.error().message});
        done(bitcoin::block_facts(*parsed, height, options.wallet_script));
      });
    });
  }

  void get_mempool(const Done& done) {
    rpc("getrawmempool", json::array(), [done](const RpcAnswer& a) {
      if (failed(a)) return done(unavailable(a));
      MempoolTxids out;
      for (const json& entry : a.result) {
        const auto id =
            entry.is_string() ? bitcoin::txid_from_hex(entry.get<std::string>()) : std::nullopt;
        if (!id) return done(not_understood());
        out.txids.push_back(*id);
      }
      done(out);
    });
  }

  // ---- transactions ----

  struct Sending {
    std::string hex;
    Done done;
  };
  using Sendings = std::shared_ptr<std::vector<Sending>>;
  std::deque<Sending> waiting;
  std::size_t send_calls = 0;  // under way
  bool takes_batches = true;

  void send_transaction(const SendTransaction& order, const Done& done) {
    waiting.push_back({to_hex(order.bytes), done});
    // Behind what else this turn brings.
    if (waiting.size() == 1)
      loop.post([weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->send_waiting();
      });
  }

  void send_waiting() {
    while (!waiting.empty() && send_calls < kSendCalls) {
      const auto together = std::make_shared<std::vector<Sending>>();
      std::size_t hex = 0;
      do {
        hex += waiting.front().hex.size();
        together->push_back(std::move(waiting.front()));
        waiting.pop_front();
      } while (takes_batches && !waiting.empty() && together->size() < kSendsTogether &&
               hex + waiting.front().hex.size() <= kSendHexTogether);
      ++send_calls;
      send({}, together);
    }
  }

  // No fee is too high here: signers have checked it, and nothing else can be sent in its place.
  // With a limit the node tries each transaction twice.
  static json sending(const Sending& one) {
    return json::array({one.hex, 0});
  }

  void send(std::set<std::size_t> tried, const Sendings& together) {
    const std::size_t node = choice.asked();
    tried.insert(node);
    const Instant begun = loop.now();
    if (together->size() == 1) {
      return links[node]->rpc("sendrawtransaction", sending(together->front()), kDeadline,
                              [this, node, begun, tried, together](RpcAnswer a) {
                                sent(node, begun, tried, together, {std::move(a)});
                              });
    }
    std::vector<json> params;
    for (const Sending& one : *together) params.push_back(sending(one));
    links[node]->batch(
        "sendrawtransaction", params, kDeadline,
        [this, node, begun, tried, together](const std::vector<RpcAnswer>& answers, bool batched) {
          if (batched || unreachable(answers.front()))
            return sent(node, begun, tried, together, answers);
          // Something between us and the node that knows single calls only.
          takes_batches = false;
          --send_calls;
          for (std::size_t i = together->size(); i > 0; --i)
            waiting.push_front(std::move((*together)[i - 1]));
          send_waiting();
        });
  }

  void sent(std::size_t node, Instant begun, const std::set<std::size_t>& tried,
            const Sendings& together, const std::vector<RpcAnswer>& answers) {
    for (const RpcAnswer& a : answers) observe(node, "sendrawtransaction", begun, a);
    if (std::all_of(answers.begin(), answers.end(), unreachable)) {
      version_asked[node] = false;
      note(choice.failed(node, loop.now()));
      if (!tried.contains(choice.asked())) return send(tried, together);
    }
    --send_calls;
    send_waiting();
    for (std::size_t i = 0; i < answers.size(); ++i) {
      const RpcAnswer& a = answers[i];
      bitcoin::SendOutcome outcome = bitcoin::SendOutcome::Accepted;
      if (!a.answered) outcome = bitcoin::SendOutcome::NodeUnavailable;
      else if (a.code != 0) outcome = bitcoin::classify_send_error(a.code, a.message);
      (*together)[i].done(SendResult{outcome, a.message});
    }
  }
};

NodeClient::NodeClient(runtime::EventLoop& loop, Options options)
    : state_(std::make_shared<State>(loop, std::move(options))) {}
NodeClient::~NodeClient() = default;

void NodeClient::call(const NodeCallBody& body, Done done) {
  struct Make {
    State& s;
    const Done& done;
    void operator()(const GetTip&) const { s.get_tip(done); }
    void operator()(const GetBlockHash& c) const { s.get_block_hash(c.height, done); }
    void operator()(const GetBlock& c) const { s.get_block(c.height, done); }
    void operator()(const GetMempool&) const { s.get_mempool(done); }
    void operator()(const SendTransaction& c) const { s.send_transaction(c, done); }
  };
  std::visit(Make{*state_, done}, body);
}

}  // namespace roulette::coordinator
