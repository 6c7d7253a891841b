"""Flaws, disguises, and their product: the pairs that the hunt runs.

Invariant: each flawed pair comes with its correct twin, under the same fault and disguise.
"""
import copy
import dataclasses
import fnmatch
import json
import pathlib
import random
from collections.abc import Callable, Iterator, Sequence
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
NONE = "none"  # the flaw of a correct twin, and the disguise that changes nothing
Json = dict[str, Any]


@dataclasses.dataclass
class Setup:
    """What to run. In `experiment`, each `${NAME_port}` stands for a free port."""
    experiment: Json  # the extension `quorum-roulette` of an experiment file
    runs: int = 1  # several form a series
    audited_node: str = ""  # the folder of the node whose coins show the damage
    anvil_state: str = ""  # in its place, the file in which anvil keeps its chain
    replicable: str = ""  # the part that stays correct beside a copy of itself on another port
    has_habits: str = ""  # the part that takes --habits
    cores: float = 0  # under load, all its processes share so many; 0 is no limit

    @property
    def system(self) -> Json:
        system: Json = self.experiment["system"]
        return system

    @property
    def client(self) -> Json:
        """How the run asks for a payment or a signature."""
        client: Json = self.system.get("payment") or self.system["signing"]
        return client


@dataclasses.dataclass(frozen=True)
class Flaw:
    subject: str
    name: str
    flawed: Setup  # with the fault that shows the flaw
    twin: Setup
    sources: Sequence[str]  # patterns of the subject's files
    needs: Sequence[str] = ()  # programs, and paths in the checkout
    invariants: Sequence[str] = ()  # those that its damage to orders breaks
    disguises: Sequence[str] = ()  # the names of the only ones that it takes; empty is all

    def takes(self, disguise: "Disguise") -> bool:
        listed = not self.disguises or disguise.name in self.disguises
        return listed and disguise.fits(self.flawed)


@dataclasses.dataclass(frozen=True)
class Disguise:
    name: str
    apply: Callable[[Setup], None]
    fits: Callable[[Setup], bool] = lambda _: True


@dataclasses.dataclass(frozen=True)
class Trial:
    """All that decides a pair's outcome, besides the programs."""
    setup: Setup
    is_twin: bool
    invariants: Sequence[str]

    def text(self) -> str:
        return json.dumps(self, default=vars)

    @staticmethod
    def read(text: str) -> "Trial":
        fields = json.loads(text)
        return Trial(Setup(**fields.pop("setup")), **fields)


@dataclasses.dataclass(frozen=True)
class Pair:
    flaw: Flaw
    disguise: str
    trial: Trial

    @property
    def flaw_name(self) -> str:
        return f"{self.flaw.subject}/{NONE + '-at-' if self.trial.is_twin else ''}{self.flaw.name}"

    @property
    def name(self) -> str:
        return f"{self.flaw_name}+{self.disguise}"


def disguised(flaw: Flaw, disguise: Disguise, seed: int, is_twin: bool) -> Pair:
    setup = copy.deepcopy(flaw.twin if is_twin else flaw.flawed)
    setup.experiment.update(name="quorum-roulette", version=1, seed=seed)
    disguise.apply(setup)
    return Pair(flaw, disguise.name, Trial(setup, is_twin, () if is_twin else flaw.invariants))


def product(flaws: list[Flaw], disguises: list[Disguise], seed: int) -> Iterator[tuple[Pair, Pair]]:
    """Each flawed pair and its twin. Flaws with the same fault get the same twin."""
    twins: dict[str, Pair] = {}
    for flaw in flaws:
        for disguise in filter(flaw.takes, disguises):
            twin = disguised(flaw, disguise, seed, True)
            yield disguised(flaw, disguise, seed, False), twins.setdefault(twin.trial.text(), twin)


def matches(pair: Pair, pattern: str) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern)
               for name in (pair.flaw.subject, pair.flaw_name, pair.disguise, pair.name))


def selected(couples: list[tuple[Pair, Pair]], patterns: list[str], seed: int) -> list[Pair]:
    """In the seed's order. A twin follows its first flaw, so that a sample has both."""
    chosen = [couple for couple in couples
              if any(matches(pair, pattern) for pair in couple for pattern in patterns)]
    random.Random(seed).shuffle(chosen)
    return list({pair.name: pair for couple in chosen for pair in couple}.values())
