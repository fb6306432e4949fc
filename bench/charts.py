"""Draws the bar charts of docs/benchmarks.md. Each shows the table that follows its image on the page."""
import re
import sys
from argparse import ArgumentParser
from dataclasses import dataclass
from html import escape
from itertools import dropwhile, takewhile
from pathlib import Path

PAGE = Path(__file__).resolve().parent.parent / "docs" / "benchmarks.md"
WIDTH, MARGIN, BAR_LEFT, BAR_WIDTH, LINE, BAR_HEIGHT = 720, 16, 210, 420, 22, 16
INK, PAPER, OURS, THEIRS = "#1f2328", "#ffffff", "#0969da", "#8c959f"
NUMBER = re.compile(r"\d+(?: \d{3})*(?:\.\d+)?")


@dataclass(frozen=True)
class Chart:
    image: str  # As the page links to it.
    title: str
    columns: tuple[str, ...]
    has_one_scale: bool = True


@dataclass(frozen=True)
class Bar:
    name: str
    text: str

    @property
    def value(self) -> float:
        return float(self.text.replace(" ", ""))


Groups = dict[str, list[Bar]]  # By the first cell of their row.

CHARTS = (
    Chart("images/bench-keys.svg", "Thousand durable SETs per second (longer is better; each group has its own scale)",
          ("Trefoil", "Trefoil, relayed", "Valkey"), has_one_scale=False),
    Chart("images/bench-failover.svg", "Median pause of writes in ms, by the primary's fault (shorter is better)",
          ("Trefoil", "Valkey with Sentinel", "etcd")),
    Chart("images/bench-points.svg", "Thousand points written per second (longer is better)",
          ("Trefoil, three nodes", "InfluxDB, one", "VictoriaMetrics, one", "VictoriaMetrics, three")),
)


def table_after(image: str, page: str) -> list[list[str]]:
    lines = page.partition(f"]({image})")[2].splitlines()
    table = takewhile(lambda line: line.startswith("|"), dropwhile(lambda line: not line.startswith("|"), lines))
    return [[cell.strip().replace("`", "") for cell in line.split("|")[1:-1]] for line in table]


def read_groups(chart: Chart, page: str) -> Groups:
    """A bar is the number with which its cell begins. An empty cell has no bar."""
    table = table_after(chart.image, page)
    if len(table) < 3 or not set(chart.columns) <= set(table[0]):
        raise ValueError(f"no table with the columns {chart.columns} follows it")
    groups: Groups = {}
    for row in table[2:]:
        for name, cell in zip(table[0], row, strict=True):
            if name in chart.columns and cell:
                if not (number := NUMBER.match(cell)):
                    raise ValueError(f"{cell!r} in the row {row[0]!r} is not a number")
                groups.setdefault(row[0], []).append(Bar(name, number[0]))
    return groups


def label(x: float, y: int, text: str, attributes: str = "") -> str:
    return f'<text x="{x:g}" y="{y}"{attributes}>{escape(text)}</text>'


def draw(chart: Chart, groups: Groups) -> str:
    """The chart has its own background, so that it is as legible on a dark page."""
    y = MARGIN + BAR_HEIGHT
    shapes = [label(MARGIN, y, chart.title, ' font-size="15"')]
    every_bar = [bar for bars in groups.values() for bar in bars]
    for heading, bars in groups.items():
        y += LINE + LINE // 2
        shapes.append(label(MARGIN, y, heading, ' font-weight="bold"'))
        longest = max(bar.value for bar in (every_bar if chart.has_one_scale else bars)) or 1
        for bar in bars:
            y += LINE
            width = max(1, round(BAR_WIDTH * bar.value / longest))
            colour = OURS if bar.name.startswith("Trefoil") else THEIRS
            shapes += [label(BAR_LEFT - 8, y, bar.name, ' text-anchor="end"'),
                       f'<rect x="{BAR_LEFT}" y="{y - 13}" width="{width}" height="{BAR_HEIGHT}" fill="{colour}"/>',
                       label(BAR_LEFT + width + 6, y, bar.text)]
    height = y + MARGIN
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}"'
        f' role="img" font-family="Helvetica, Arial, sans-serif" font-size="14" fill="{INK}">',
        f"<title>{escape(chart.title)}</title>",
        f'<rect width="{WIDTH}" height="{height}" rx="6" fill="{PAPER}"/>',
        *shapes, "</svg>\n"])


def main() -> None:
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a chart is out of date")
    options = parser.parse_args()
    page, problems = PAGE.read_text(encoding="utf-8"), []
    for chart in CHARTS:
        path = PAGE.parent / chart.image
        try:
            drawn = draw(chart, read_groups(chart, page))
        except ValueError as problem:
            problems.append(f"{PAGE.name}, {chart.image}: {problem}")
            continue
        if not options.check:
            path.write_text(drawn, encoding="utf-8")
        elif not path.exists() or path.read_text(encoding="utf-8") != drawn:
            problems.append(f"docs/{chart.image} is out of date; run python3 bench/charts.py")
    if problems:
        sys.exit("\n".join(problems))


if __name__ == "__main__":
    main()
