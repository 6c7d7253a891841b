"""Checks that each fault in the built-in cluster has a proof."""
from .fault_proofs import NETWORK_FAULTS, TOKEN_ANSWERS, last_used_share, network_unproven, untold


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
