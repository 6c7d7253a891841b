"""The shapes of the records in docs/reference/records.md, as far as the typed modules read them.

They are for the type checker, and validate nothing. A record of another shape raises one of
MISREAD where it is used, which becomes a finding.
"""
from typing import Any, Dict, List, Optional, Tuple, TypedDict

# A JSON object that is still to be validated, or whose keys depend on its kind.
Record = Dict[str, Any]
Span = Tuple[float, float]  # from and until, in microseconds


class Proof(TypedDict, total=False):
    send_result: Optional[int]
    sent_us: int
    reaped_us: Optional[int]
    exit_code: Optional[int]
    wtermsig: Optional[int]
    token_calls: int
    token_back_us: int
    stopped: bool
    continued: bool
    writes_seen: Optional[int]
    syncs_seen: Optional[int]
    dropped: Optional[Record]
    doubt: Optional[str]
    seen: Record  # by the kind of fault


class Fault(TypedDict, total=False):
    """A line of faults.ndjson. Only a fault that fired has a proof."""
    where: str
    fault_id: int
    rule: int
    role: str
    point: str
    victim: str
    signal: str
    recover: str
    probe: str
    parameters: Dict[str, int]
    fired: bool
    proven: bool
    proof: Proof
    hit: Record
    sender: str
    sender_relation: str
    restarted_us: Optional[int]
    ready_us: Optional[int]
    stays_away: bool


class MessageTerms(TypedDict, total=False):
    hash: str
    slot_after_hex: str  # this and the following only where the file has them
    slot_encoding: str
    cosigner_keys: List[str]


class SigningTerms(TypedDict, total=False):
    scheme: str
    protocol: str
    public_key: str
    members: List[str]
    threshold: int
    outage_ms: int
    p99_ms: Optional[float]
    conflicting_slots: bool
    form: Dict[str, int]  # this and the following only where the file has them
    success_percent: int
    member_error: str
    least_commitments: int
    real_messages: MessageTerms


class SequenceTerms(TypedDict):
    optional: bool
    during_recovery: List[int]
    survey: bool  # only if true


class Terms(TypedDict, total=False):
    """`terms` in environment.json: what the experiment demands of a user's own system."""
    returns_within_us: Dict[str, int]
    proven_ready: List[str]
    part_kinds: Dict[str, str]
    other_instance: bool
    sequence: SequenceTerms
    maintenance: Record  # only with `procedures` or an `upgrade`
    # Payments:
    accepted: List[int]
    refused: List[int]
    status: bool
    confirmations: int
    fee_from_amount_sat: int
    paid_within_us: int
    hold_blocks_s: int
    success_percent: int
    max_fee_sat: int
    wallet: str
    chain_driver: Dict[str, str]  # its amounts: fee_from_amount, and perhaps max_fee
    customers: Record  # their fees, and settles_within_us
    # Signing:
    signing: SigningTerms
    endpoint_members: Dict[str, List[str]]
    tap_members: Dict[str, str]
    replicated: List[str]
    started_by_run: List[str]


class StatedInvariant(TypedDict, total=False):
    id: str
    status: str
    checked: int
    violations: List[str]


class StatedFinding(TypedDict, total=False):
    kind: str
    code: str
    invariant: str
    arguments: Record  # by the code
    causes: List[Any]  # findings again


class StatedFaults(TypedDict):
    requested: int
    fired: int
    proven: int
    by_point: Dict[str, int]


class StatedCoverage(TypedDict):
    points_tested: Dict[str, int]
    limits: List[StatedFinding]


class StatedClaim(TypedDict, total=False):
    id: str
    state: str
    waived_by: str
    checked: int
    findings: List[StatedFinding]


class Results(TypedDict):
    """What the operator's statement says of any kind of bundle."""
    verdict: str
    invariants: List[StatedInvariant]


class Verdict(Results, total=False):
    """verdict.json"""
    rules: int
    wording: int
    seed: int
    schedule_hash: str
    reasons: List[str]
    findings: List[StatedFinding]
    claims: List[StatedClaim]
    strength: Record
    violation_counts: Dict[str, int]
    coverage: StatedCoverage
    faults: StatedFaults
    load: Dict[str, int]
    latency_ms: Dict[str, Dict[str, Dict[str, float]]]  # by operation, phase and quantile
    latency_histogram_us: Dict[str, List[Tuple[int, int]]]  # by phase
