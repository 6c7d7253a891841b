"""Checks that each fault in the built-in cluster has a proof."""
import math
import operator

from .fault_proofs import NETWORK_FAULTS, last_used_share, network_unproven, token_calls

NEAR_US = 250_000
HANG_SLACK_US = 1_000_000  # how late the end of a signer may be seen whose token hung

# A token's fault, and what its PKCS#11 module wrote down of each call that met it.
TOKEN_ANSWERS = {"token-removed": "removed", "token-session-lost": "session-lost",
                 "token-refusing": "refuse", "token-slow": "slow", "token-hangs": "hang"}


def proof_defect(fault):
    """By kind, from the proof's own fields; what the tool calls proven is not believed alone."""
    proof, signal = fault.get("proof"), fault["signal"]
    if not isinstance(proof, dict):
        return "it has no proof"
    if proof.get("send_result") != 0:
        return "its signal was not sent"
    if not fault["point"].endswith(".process.at_time") and not fault.get("hit"):
        return "its point was never hit"
    if signal == "SIGKILL" or signal == "SIGTERM" and proof.get("escalated"):
        right = proof.get("wtermsig") == 9
    elif signal == "SIGTERM" and fault["role"] == "etcd" and proof.get("wtermsig") == 15:
        right = True
    elif signal == "SIGTERM":
        right = proof.get("exit_code") == 0 and (
            fault["role"] in ("etcd", "bitcoind") or proof.get("shutdown_started") is True)
    elif signal == "power-loss":
        watched = (proof.get("writes_seen") or 0) + (proof.get("syncs_seen") or 0)
        right = proof.get("wtermsig") == 9 and isinstance(proof.get("dropped"), dict) and \
            not proof.get("doubt") and watched > 0
    elif signal in NETWORK_FAULTS:
        right = signal != "lose-node" and not network_unproven(fault)
    elif signal in TOKEN_ANSWERS:
        right = (proof.get("token_calls") or 0) > 0 and proof.get("token_back_us") is not None
    else:
        right = signal == "SIGSTOP" and proof.get("stopped") is True and (
            proof.get("continued") is True or fault["recover"] == "none")
    return "" if right and fault.get("proven") is True else "it does not prove " + signal


def untold(run, fault):
    """Whether the tool's own log tells the fault's moments at these times."""
    victim, proof = fault["victim"], fault["proof"]

    def told(kind, at, fits):
        return any(event.get("name") == victim and fits(event)
                   for event in run.by_time(kind).between(at - NEAR_US, at + NEAR_US))

    def logged(moment, at):
        return any(abs(when - at) <= NEAR_US for when in run.moments(fault, moment))
    if not logged("sent", proof["sent_us"]):
        return "the tool's log has no signal at that time"
    if fault["signal"] in TOKEN_ANSWERS:
        if "state/token-%s.ndjson" % victim not in run.archive.files:
            return "there is no record of its token"
        calls = token_calls(run, victim, TOKEN_ANSWERS[fault["signal"]])
        met = [at for at, _ in sorted(calls.between(proof["sent_us"], proof["token_back_us"]),
                                      key=operator.itemgetter(1))]
        if len(met) != proof["token_calls"]:
            return "its token recorded %d affected calls" % len(met)
        if not logged("token_back", proof["token_back_us"]):
            return "the tool's log has no recovery of its token at that time"
        late = proof["token_back_us"] + HANG_SLACK_US
        if fault["signal"] == "token-hangs" and late - met[0] >= \
                run.patience_us + 2 * HANG_SLACK_US and not any(
                    event.get("name") == victim
                    for event in run.by_time("exited").between(met[0], late)):
            return "its signer waited longer than its timeout"
    lost = ("dropped", "writes_seen", "syncs_seen", "doubt")
    if fault["signal"] == "power-loss" and not any(
            event.get("name") == victim and
            all(event.get(field) == proof.get(field) for field in lost)
            for event in run.by_time("exited").between(proof["sent_us"], math.inf)):
        return "the tool's log has no matching data loss when its target exited"
    if fault.get("restarted_us") is not None and not logged("restarted", fault["restarted_us"]):
        return "the tool's log has no restart at that time"
    code = proof["exit_code"] if proof.get("exit_code") is not None else -1
    if proof.get("reaped_us") is not None and not told(
            "exited", proof["reaped_us"], lambda event: event["signal"] ==
            (proof.get("wtermsig") or 0) and event["code"] == code):
        return "the tool's log has no matching exit of its target at that time"
    if fault["signal"] in NETWORK_FAULTS and logged("ready", fault["ready_us"]):
        return ""
    if fault.get("ready_us") is not None and not told("up", fault["ready_us"], lambda _: True):
        return "the tool's log has no recovery of its target at that time"
    return ""


def unrestored(run, fault):
    """Of one that took a share alone: whether it was gone, came back, and signs again."""
    if fault["recover"] != "restored":
        return ""
    gone, back = (next(iter(run.moments(fault, moment)), None)
                  for moment in ("share_gone", "share_restored"))
    reaped, ready = fault["proof"].get("reaped_us"), fault.get("ready_us")
    if gone is None or reaped is None or gone < reaped:
        return "the tool's log does not show that its share was gone after it exited"
    if back is None or ready is None or not gone <= back <= ready:
        return "the tool's log does not show that its share was restored before it served again"
    if run.defects["journals"] or run.defects["replicas"]:
        return "its journal, or the ledger, cannot be read"
    used = last_used_share(run, fault["victim"]) >= ready
    return "" if used else "no later signature uses its share"


def check_faults(run, report, verdict):
    fired = proven = 0
    for fault in run.faults:
        if fault.get("fired") is not True:
            why = "it did not fire"
        else:
            fired += 1
            why = proof_defect(fault) or untold(run, fault) or unrestored(run, fault)
        proven += not why
        if why and verdict["verdict"] == "pass":
            report.find("%s: fault %d (%s to %s): %s, yet verdict.json says pass" %
                        (fault["where"], fault["fault_id"], fault["signal"], fault["victim"], why))
    report.count("faults with a proof", proven)
    told, takes_shares = verdict["faults"], any(f["recover"] == "restored" for f in run.faults)
    if takes_shares and (run.defects["journals"] or run.defects["replicas"]):
        return
    if not run.defects["faults"] and not run.defects["events"] and \
            [told["requested"], told["fired"], told["proven"]] != [len(run.faults), fired, proven]:
        report.find("verdict.json: it counts %s of %s faults as proven, the records prove %d of %d"
                    % (told["proven"], told["requested"], proven, len(run.faults)))
