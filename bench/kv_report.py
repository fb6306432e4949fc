"""Rows of figures, their targets, and how they are printed."""
import statistics
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from sizing import Figures

T = TypeVar("T")
Runs = dict[str, list[Figures]]  # The rounds of each server.


@dataclass
class Row:
    what: str
    figures: Figures  # By server.
    ratio: float | None = None
    target: str = ""
    met: bool | None = None


@dataclass
class Result:
    rows: list[Row] = field(default_factory=list)
    runs: dict[str, object] = field(default_factory=dict)


def interleaved(items: Sequence[T], turn: int) -> Iterator[T]:
    """Each round begins with another, so that none always runs first."""
    return (items[(turn + at) % len(items)] for at in range(len(items)))


def medians(runs: Runs, name: str, unit: float = 1) -> Figures:
    return {server: statistics.median(run[name] for run in rounds) / unit for server, rounds in runs.items()}


def beside_valkey(what: str, figures: Figures, at_most: float | None = None) -> Row:
    ratio = figures["trefoil"] / figures["valkey"] if figures["valkey"] > 0 else None
    if at_most is None:
        return Row(what, figures, ratio)
    return Row(what, figures, ratio, f"<= {at_most} x valkey", ratio is not None and ratio <= at_most)


def number(value: float | None) -> str:
    if value is None:
        return ""
    return f"{value:.{0 if value >= 100 or isinstance(value, int) else 1 if value >= 10 else 2}f}"


def show(title: str, rows: list[Row]) -> None:
    names = list(dict.fromkeys(name for row in rows for name in row.figures))
    print(f"\n{title:50}{''.join(f'{name:>9}' for name in names)}{'ratio':>7}  target")
    for row in rows:
        cells = "".join(f"{number(row.figures.get(name)):>9}" for name in names)
        verdict = "" if row.met is None else ": met" if row.met else ": MISSED"
        print(f"{row.what:50}{cells}{number(row.ratio):>7}  {row.target}{verdict}".rstrip(), flush=True)
