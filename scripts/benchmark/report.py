"""Writes the results as Markdown tables, as JSON and as a plot."""

import html
import json
import statistics
from pathlib import Path

from . import capacity_plot
from .mirror_maker import MIRROR_MAKER
from .results import Results, Row
from .systems import BASELINE, QUOKKA
from .workloads import CAPACITY, SECTIONS, Figure

COLOURS = ("#2f6f9f", "#c9973f", "#a8552f", "#8a8a8a", "#5f8f4f")


def _shown(values: list[float], digits: int) -> str:
    median = f"{statistics.median(values):.{digits}f}"
    if len(values) == 1:
        return median
    return f"{median} ({min(values):.{digits}f}-{max(values):.{digits}f})"


def _cell(row: Row, figure: Figure, system: str) -> str:
    if values := row.values(figure, system):
        return _shown(values, figure.digits) + ("" if row.has_sustained(system) else " †")
    if system in row.failures:
        return "failed"
    return "absent" if row.rounds.get(system) else "not run"


def _ratio_cell(row: Row, figure: Figure, peers: list[str]) -> str:
    ratios = row.ratios(figure, peers)
    return _shown(ratios, 2 if min(ratios) < 2 else 1) if ratios else ""


def _markdown(header: list[str], lines: list[list[str]]) -> str:
    texts = [f"| {' | '.join(cells)} |\n" for cells in (header, *lines)]
    return texts[0] + "|" + "---|" * len(header) + "\n" + "".join(texts[1:])


def _notes(row: Row) -> list[str]:
    notes = [f"{system} failed: {why.splitlines()[0]}" for system, why in row.failures.items()]
    if row.fell_behind:
        notes.append(f"{row.fell_behind} fell behind at {2 * row.rate:,} records/s.")
    if not all(map(row.has_sustained, row.rounds)):
        notes.append("† This system fell behind the rate in at least one round.")
    if row.still_warming:
        notes.append(f"The warm-up of {' and '.join(row.still_warming)} reached its time limit.")
    return notes


def section(results: Results, rows: list[Row]) -> str:
    """Returns the table of these rows, followed by its notes."""
    groups = [("ratio", results.kafkas)] if results.kafkas else []
    groups += [("ratio to baseline", [BASELINE])] if results.has_baseline else []
    if rows[0].workload.link:
        groups = [("ratio", [MIRROR_MAKER])]
    header = ["workload", "figure", QUOKKA]
    for ratio, peers in groups:
        header += [*peers, ratio]
    lines, notes = [], ""
    for row in rows:
        title = f"`{row.workload.name}`: {results.title(row)}"
        for figure in row.workload.figures:
            cells = [title, figure.label, _cell(row, figure, QUOKKA)]
            for _, peers in groups:
                cells += [_cell(row, figure, peer) for peer in peers]
                cells.append(_ratio_cell(row, figure, peers))
            lines.append(cells)
            title = ""
        if texts := _notes(row):
            notes += f"- `{row.workload.name}`: {' '.join(texts)}\n"
    return _markdown(header, lines) + (f"\n{notes}" if notes else "")


def tables(results: Results, conditions: dict[str, str]) -> str:
    text = _markdown(["condition", "value"], [list(each) for each in conditions.items()])
    for name in SECTIONS:
        if rows := [row for row in results.rows if row.workload.section == name]:
            text += f"\n### {name}\n\n{section(results, rows)}"
    return text


def plot(results: Results) -> str:
    """Draws a bar for each figure and system, scaled to the largest value in its row."""
    systems = [QUOKKA, *results.kafkas, *([BASELINE] if results.has_baseline else [])]
    systems += [MIRROR_MAKER] if any(MIRROR_MAKER in row.rounds for row in results.rows) else []
    colours = {system: COLOURS[number % len(COLOURS)] for number, system in enumerate(systems)}
    parts, y = [], 40
    for number, (system, colour) in enumerate(colours.items()):
        x = 310 + 110 * number
        parts.append(f'<rect x="{x}" y="10" width="12" height="12" fill="{colour}"/>')
        parts.append(f'<text x="{x + 18}" y="20">{html.escape(system)}</text>')
    for row in results.rows:
        title = html.escape(results.title(row))
        parts.append(f'<text x="10" y="{y + 12}" font-weight="bold">{title}</text>')
        y += 20
        for figure in row.workload.figures:
            medians = {
                system: statistics.median(values)
                for system in systems
                if (values := row.values(figure, system))
            }
            if not medians:
                continue
            label = html.escape(figure.label)
            parts.append(f'<text x="510" y="{y + 12}" text-anchor="end">{label}</text>')
            for system, median in medians.items():
                width = round(1 + 300 * median / (max(medians.values()) or 1))
                parts.append(
                    f'<rect x="520" y="{y}" width="{width}" height="14" fill="{colours[system]}"/>'
                    f'<text x="{526 + width}" y="{y + 12}">{median:.{figure.digits}f}</text>'
                )
                y += 16
            y += 6
    style = "font-family:sans-serif;font-size:12px;background:white"
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="900" height="{y + 10}" style="{style}">\n'
        + "\n".join(parts)
        + "\n</svg>\n"
    )


def write_results(results: Results, conditions: dict[str, str], directory: Path) -> None:
    if shares := results.foreign_shares:
        conditions = conditions | {
            "other programs": f"used {100 * statistics.median(shares):.0f}% of the CPUs in the "
            f"median measurement, and {100 * max(shares):.0f}% at most"
        }
    rows = {row.workload.name: row for row in results.rows}
    everything = {
        **conditions,
        "rounds": {name: row.rounds for name, row in rows.items()},
        "rates": {name: row.rate for name, row in rows.items() if row.rate},
        "warm_up_seconds": {name: row.warm_up_seconds for name, row in rows.items()},
        "failures": {name: row.failures for name, row in rows.items() if row.failures},
    }
    (directory / "results.md").write_text(tables(results, conditions))
    (directory / "results.json").write_text(json.dumps(everything, indent=1) + "\n")
    (directory / "results.svg").write_text(plot(results))
    if curves := [row for row in results.rows if row.workload.section == CAPACITY]:
        colours = dict(zip([QUOKKA, *results.kafkas], COLOURS, strict=False))
        (directory / "results.capacity.svg").write_text(capacity_plot.plot(curves, colours))
