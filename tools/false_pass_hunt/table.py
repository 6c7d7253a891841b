"""The end of a hunt: each pair that was no success, a table by disguise, and one last line."""
import collections

from .outcome import CAUGHT, RIGHT, WRONG, Results, State, flaws_never_shown


def print_pairs(results: Results) -> None:
    for state in State:
        if state in RIGHT or state == State.NOT_REACHED:
            continue
        for pair, outcome in sorted(results, key=lambda result: result[0].name):
            if outcome.state == state:
                print(f"{state.value}: {pair.name}: {outcome.detail}" +
                      (f" ({outcome.records})" if outcome.records else ""))


def print_table(results: Results) -> None:
    counts = collections.Counter((row, outcome.state) for pair, outcome in results
                                 for row in (pair.disguise, "all"))
    states = [state for state in State if counts["all", state]]
    rows = [["disguise", *(state.value for state in states)],
            *([row, *(str(counts[row, state]) for state in states)]
              for row in [*sorted({pair.disguise for pair, _ in results}), "all"])]
    widths = [max(map(len, column)) for column in zip(*rows)]
    print()
    for name, *cells in rows:
        print(name.ljust(widths[0]), *map(str.rjust, cells, widths[1:]), sep="  ")
    print()


def print_results(results: Results, seed: int, stopped: str) -> None:
    def count(*states: State) -> int:
        return sum(outcome.state in states for _, outcome in results)
    never_shown = ", ".join(flaws_never_shown(results))
    print_pairs(results)
    print_table(results)
    print(f"{len(results)} pairs with seed {seed}: {count(*WRONG)} wrong, {count(*CAUGHT)} flaws "
          f"caught, {count(*RIGHT - CAUGHT)} twins right, {count(State.NO_DAMAGE)} without damage, "
          f"{count(State.COULD_NOT_RUN)} could not run, {count(State.NOT_REACHED)} not reached" +
          (f"; {never_shown} did no damage in any pair" if never_shown else "") +
          (f"; stopped because {stopped}" if stopped else ""))
