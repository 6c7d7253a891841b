// See system_draft.h.
#include "chaos/cli/discover/system_draft.h"

#include <algorithm>
#include <cctype>

#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::size_t kNameLimit = 40;  // as the schema has it
constexpr std::string_view kTap = "127.0.0.1:18500";

constexpr std::string_view kHead =
    R"(# A payout service of your own: faults are injected, and the chain shows who was paid.
#   roulette run FILE --dry-run      check this file against this machine; changes nothing
#   roulette explore FILE            try faults at every point of the service; needs no `faults`
#   roulette run FILE                inject only the `faults` below
# Exit codes: 0 pass, 1 fail, 2 inconclusive, 64 this file is wrong.
# Every key: docs/reference/experiment-file.md.
)";

constexpr std::string_view kPartNotes =
    R"(# The processes that may be killed, under your own names. Identify each by one of:
#   systemd: NAME.service      a unit
#   container: NAME            a container of Docker or Podman, by its name
#   pid_file, executable       you keep it running; add `start` if nothing else restarts it
#   command: [words]           the run starts and stops it
)";

constexpr std::string_view kExamplePart = R"(  payout:
    pid_file: /run/payout.pid
    executable: /usr/bin/payout          # the program that this pid must be running
    start: [/usr/bin/payout, --config, /etc/payout.toml]
    ready: {tcp: "127.0.0.1:8080"}       # accepts connections when the part serves again
    returns_within_ms: 5000
)";

constexpr std::string_view kTapNotes =
    R"(# A proxy between your service and its node. A fault can fire at any message.
# Configure the service to use `listen` as its node's address.
)";

constexpr std::string_view kPodTapNotes =
    R"(# A proxy beside your service, at the address by which it calls its node.
# With it, a fault can fire at any message. It needs `kubernetes.agent`.
# taps:
#   node-rpc: {beside: PART, to: "10.96.0.20:18443"}
)";

constexpr std::string_view kAgentExample =
    R"(agent: {image: "registry.invalid/roulette-agent", namespace: roulette-agents})";

constexpr std::string_view kPaymentNotes =
    R"(# The request for one payment. {id}, {address}, {amount_btc} and {amount_sat}
# are filled in; as a JSON number: "{amount_sat|number}". Secrets are named, never written:
# headers: {Authorization: {env: PAYOUT_TOKEN}}.
)";

constexpr std::string_view kPaymentRest =
    R"(  # Any other status is an unknown outcome, and the request is retried. Most services
  # return 409 for an id that they already have: add it to `accepted` if that order is paid.
  accepted: [200, 202]        # HTTP statuses with which your service promises to pay
  refused: [400, 422]         # statuses with which it promises never to pay
  paid_within_s: 30           # an accepted payment not made by then is late or lost
  # Without these two, change and fees are not checked. The wallet is one of the node,
  # or {descriptors: [...]}. See docs/guides/your-system.md.
  # wallet: {name: payouts}
  # max_fee_sat: 100000
)";

constexpr std::string_view kExampleFault =
    R"(  # The node has accepted the payment, but the service has no response yet. If it has not
  # recorded the payment, it pays twice. Use your service's RPC method: sendtoaddress, ...
  - target: {part: PART}
    trigger: {point: node-rpc.sendrawtransaction.answer.before, occurrence: 2}
    signal: SIGKILL
)";

constexpr std::string_view kSigningHead =
    R"(# Your own signer under faults. The run asks it for signatures and verifies each one.
#   roulette run FILE --dry-run      check this file, and make and verify one signature
#   roulette explore FILE            try faults at every point of the signer; needs no `faults`
#   roulette run FILE                inject only the `faults` below
# Exit codes: 0 pass, 1 fail, 2 inconclusive, 64 this file is wrong.
# Tutorial: docs/start/signer.md. Every key: docs/reference/experiment-file.md.
)";

constexpr std::string_view kSigningKey = R"(signing:
  scheme: bip340              # or ecdsa-secp256k1, ecdsa-p256, ed25519
  # The run is refused until you name the public key here. By naming it you declare that it
  # guards nothing of value: the run kills its signers and makes them sign test digests.
  # test_key: "THE PUBLIC KEY IN HEX OR BASE64"
  # For ECDSA, the form that your chain needs. Bitcoin: {low_s: true}. Ethereum:
  # form: {low_s: true, recovery_id: 27}
  # Whether nonce reuse shows in signatures depends on the protocol.
)";

constexpr std::string_view kSigningRest = R"(    body: {digest: "{digest_hex}"}
    signature: /signature     # JSON pointer to the signature in the response
  # For gRPC, a signed request or an SDK, replace `request` (docs/guides/requests.md):
  # driver: {command: [python3, my_driver.py]}
  objectives:
    outage_ms: 3000           # the longest wait for a signature while a quorum is up
    # p99_ms: 500
    # success_percent: 99     # of first attempts, once it has recovered from a fault
)";

constexpr std::string_view kFailover =
    R"(  # Failover: the others must sign while this member is away for longer than outage_ms.
  - {target: {part: PART}, trigger: {at_ms: 9000}, signal: SIGSTOP, recover: {after_ms: 4500}}
  # Leaves exactly `threshold` members up, so every signature needs the restarted one.
  - {probe: member-rejoins, member: PART, trigger: {at_ms: 15000}}
)";

constexpr std::string_view kThresholdProbes =
    R"(  # Each member in turn is left with one peer too few, so nothing may be signed.
  # These are full outages. Its peers are killed, if the run starts them, and then paused.
  - {probe: threshold-enforced, each_member: true, trigger: {at_ms: 24000}}
  - {probe: threshold-enforced, each_member: true, trigger: {at_ms: 56000}, signal: SIGSTOP}
# The members that may be down at once. One more than the quorum can spare allows those
# probes, also in `explore`. Without them, the result says "threshold not tested".
)";

std::string comments(const std::vector<std::string>& notes, const std::string& indent) {
  std::string out;
  for (const std::string& note : notes)
    out += indent + (note.empty() ? "#" : "# ") + visible_line(note) + "\n";
  return out;
}

std::string opening(const std::string& title) {
  return "title: " + yaml_text(title) +
         "\ndescription: >-\n  Say here what you expect, in words that an auditor understands.\n";
}

std::string with_indent(std::string_view lines, std::size_t spaces) {
  std::string out;
  for (const char c : lines) {
    if (out.empty() || out.back() == '\n') out.append(spaces, ' ');
    out += c;
  }
  return out;
}

// `system` has the keys of the system, and `rest` the other keys of the extension.
std::string in_form(DraftForm form, const std::string& system, const std::string& rest) {
  if (form == DraftForm::Short) return system + rest;
  return "extensions:\n  - name: quorum-roulette\n    version: 1\n    seed: 1\n    system:\n" +
         with_indent(system, 6) + with_indent(rest, 4);
}

std::string with_part(std::string_view text, const std::string& part) {
  std::string out(text);
  for (std::size_t at = 0; (at = out.find("PART", at)) != std::string::npos; at += part.size())
    out.replace(at, 4, part);
  return out;
}

std::string parts_text(const std::vector<DraftPart>& parts) {
  std::string out = std::string(kPartNotes) + "parts:\n";
  if (parts.empty()) return out + std::string(kExamplePart);
  for (const DraftPart& part : parts) {
    out += comments(part.notes, "  ") + "  " + part.name + ":\n";
    for (const std::string& line : part.lines) out += "    " + line + "\n";
  }
  return out;
}

std::string cluster_text(const DraftCluster& cluster) {
  if (cluster.context.empty()) return "";
  return "kubernetes:\n  context: " + yaml_text(cluster.context) +
         "\n  # Signals, taps and network faults need an agent: name your image and its "
         "namespace.\n  " +
         (cluster.needs_agent ? "" : "# ") + std::string(kAgentExample) + "\n";
}

std::string taps_text(const SystemDraft& draft) {
  if (!draft.cluster.context.empty()) return with_part(kPodTapNotes, draft.parts.at(0).name);
  return std::string(kTapNotes) + "taps:\n  node-rpc: {listen: \"" + std::string(kTap) +
         "\", to: " + yaml_text(draft.rpc) + "}\n";
}

std::string faults_text(const SystemDraft& draft) {
  std::string out = "faults:\n";
  for (const std::string& fault : draft.faults) out += "  - " + fault + "\n";
  if (!draft.faults.empty()) return out;
  return out + with_part(kExampleFault, draft.parts.empty() ? "payout" : draft.parts.front().name);
}

void add_example_members(SigningDraft& draft) {
  for (const std::string number : {"1", "2", "3"}) {
    draft.addresses.push_back("127.0.0.1:700" + number);
    draft.members.push_back(
        {"signer-" + number,
         {},
         {"systemd: signer@" + number + ".service",
          "ready: {http: " + yaml_text("http://" + draft.addresses.back() + "/health") + "}"}});
  }
}

// From the key `workload` on.
std::string signing_faults_text(const std::vector<DraftPart>& members, std::size_t threshold) {
  const std::size_t spare = members.size() - threshold;
  std::string out =
      "workload: {rate_per_s: 10, duration_s: " + std::string(threshold > 1 ? "100" : "60") +
      ", undisturbed_s: 5}\nfaults:\n" +
      "  - {target: {part: PART}, trigger: {at_ms: 6000}, signal: SIGKILL}\n";
  if (spare > 0) out += kFailover;
  if (threshold > 1)
    out += std::string(kThresholdProbes) + "blast_radius: {signers: " + std::to_string(spare + 1) +
           "}\n";
  return with_part(out, members.front().name);
}

}  // namespace

std::string system_file(const SystemDraft& draft, DraftForm form) {
  const std::string service = "http://" + draft.service;
  std::string out = "# A node on regtest; any other is refused. Blocks are mined by the run.\n";
  out += comments(draft.chain_notes, "");
  out += "chain:\n  rpc: " + yaml_text("http://" + draft.rpc) +
         "\n  cookie: " + yaml_text(draft.cookie) + "\n  mine_every_ms: 500\n  confirmations: 1\n";
  out += cluster_text(draft.cluster) + parts_text(draft.parts) + taps_text(draft);
  out += std::string(kPaymentNotes) + "payment:\n  request:\n    method: POST\n";
  out += "    url: " + yaml_text(service + "/payouts") + "\n";
  out += "    body: {id: \"{id}\", to: \"{address}\", btc: \"{amount_btc}\"}\n";
  out += std::string(kPaymentRest);
  out += "  # status: {url: " + yaml_text(service + "/payouts/{id}") +
         ", paid: {/state: done}, failed: {/state: failed}}\n";
  std::string rest =
      "workload: {clients: 2, rate_per_s: 0, duration_s: " + std::to_string(draft.duration_s) +
      ", undisturbed_s: 5, think_ms: 300}\n";
  if (draft.cluster.most_victims > 1)
    rest += "blast_radius: {pods: " + std::to_string(draft.cluster.most_victims) + "}\n";
  rest += faults_text(draft) +
          "# With fewer payments or kills than this, the verdict is inconclusive.\n"
          "floor: {settled: 5, kills: 1}\n";
  return std::string(kHead) + comments(draft.notes, "") + opening(draft.title) +
         in_form(form, out, rest);
}

std::string signing_file(SigningDraft draft, DraftForm form) {
  if (draft.members.empty()) add_example_members(draft);
  const bool group = draft.members.size() > 1;
  const std::size_t threshold = draft.members.size() / 2 + 1;
  std::string out =
      cluster_text(draft.cluster) + parts_text(draft.members) + std::string(kSigningKey);
  out += group ? "  protocol: frost             # or musig2, threshold-ecdsa, single\n"
               : "  protocol: single            # or frost, musig2, threshold-ecdsa\n";
  out += "  quorum:\n    parts: [" +
         joined(draft.members, ", ", [](const DraftPart& part) { return part.name; }) + "]\n";
  out += "    threshold: " + std::to_string(threshold) +
         "              # a guess: set the number of members that a signature needs\n";
  out += "  # Secrets are named, never written: headers: {Authorization: {env: TOKEN}}.\n";
  out += "  request:\n    urls:                     # a retry goes to the next one\n";
  for (const std::string& address : draft.addresses)
    out += "      - " + yaml_text("http://" + address + "/sign") + "\n";
  return std::string(kSigningHead) + comments(draft.notes, "") +
         opening("Signing continues while a signer is killed and restarted") +
         in_form(form, out + std::string(kSigningRest),
                 signing_faults_text(draft.members, threshold));
}

std::string part_name(std::string_view text) {
  std::string out;
  for (const char c : lower_case(text)) {
    if (is_alphanumeric(c))
      out += c;
    else if (!out.empty() && out.back() != '-')
      out += '-';
  }
  if (out.empty() || std::isdigit(static_cast<unsigned char>(out.front())) != 0)
    out = "part-" + out;
  out.resize(std::min(out.size(), kNameLimit));
  while (out.ends_with('-')) out.pop_back();
  return out;
}

std::string unused_part_name(std::string_view text, const SystemDraft& draft) {
  std::string name = part_name(text);
  const std::string stem = name.substr(0, kNameLimit - 5) + "-";
  for (int number = 2; std::ranges::count(draft.parts, name, &DraftPart::name) != 0; ++number)
    name = stem + std::to_string(number);
  return name;
}

bool can_be_kubernetes_name(const std::string& name) {
  constexpr std::size_t kMostBytes = 253;
  return is_word_of(name, ".-") && name == lower_case(name) && name.size() <= kMostBytes &&
         is_alphanumeric(name.front()) && is_alphanumeric(name.back());
}

std::string namespace_defect(const std::string& name) {
  if (!can_be_kubernetes_name(name))
    return "a namespace's name has only lower-case letters, digits and -";
  return name.starts_with("kube-") ? name + " is a system namespace, which gets no faults" : "";
}

std::string yaml_text(const std::string& text) {
  std::string out = visible_line(json_line(json(text)));
  for (std::size_t at = 0; (at = out.find("${", at)) != std::string::npos;)
    out.replace(at, 1, "\\u0024");  // not a variable
  return out;
}

}  // namespace roulette::chaos::cli
