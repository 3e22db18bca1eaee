"""Draws the curves of capacity.py as an SVG image."""

import html
import math
import statistics

from . import capacity
from .results import Row

WIDTH, HEIGHT, LEFT, TOP, GAP = 370, 200, 60, 60, 70
RATE_TICKS = (5_000, 20_000, 100_000, 500_000)
RATE_RANGE, MS_RANGE = (4_000, 1_000_000), (1, 1000)


def median_points(row: Row, system: str) -> dict[int, float]:
    """Has the rates that all rounds have reached."""
    rounds = [capacity.points(each) for each in row.rounds.get(system, [])]
    rates = set.intersection(*(set(each) for each in rounds)) if rounds else set()
    return {rate: statistics.median(each[rate] for each in rounds) for rate in sorted(rates)}


def _share(value: float, bounds: tuple[int, int]) -> float:
    least, most = bounds
    return math.log(min(max(value, least), most) / least) / math.log(most / least)


def _panel(row: Row, colours: dict[str, str]) -> list[str]:
    def x(rate: float) -> int:
        return round(WIDTH * _share(rate, RATE_RANGE))

    def y(ms: float) -> int:
        return round(HEIGHT * (1 - _share(ms, MS_RANGE)))

    parts = [f'<text y="-8" font-weight="bold">{html.escape(row.workload.title)}</text>']
    for ms in (1, 10, capacity.P99_MS_MAX, 1000):
        line = (
            'stroke="#444" stroke-dasharray="4"' if ms == capacity.P99_MS_MAX else 'stroke="#ddd"'
        )
        parts.append(f'<path d="M0 {y(ms)}h{WIDTH}" {line}/>')
        parts.append(f'<text x="-6" y="{y(ms) + 4}" text-anchor="end">{ms} ms</text>')
    for rate in RATE_TICKS:
        parts.append(f'<path d="M{x(rate)} 0v{HEIGHT}" stroke="#ddd"/>')
        parts.append(
            f'<text x="{x(rate)}" y="{HEIGHT + 16}" text-anchor="middle">{rate:,}/s</text>'
        )
    for system, colour in colours.items():
        places = " ".join(f"{x(rate)},{y(ms)}" for rate, ms in median_points(row, system).items())
        parts.append(
            f'<polyline points="{places}" fill="none" stroke="{colour}" stroke-width="2"/>'
        )
    return parts


def plot(rows: list[Row], colours: dict[str, str]) -> str:
    """Draws a panel for each row, with a line for each system of `colours`."""
    parts = ['<text x="10" y="22">End-to-end p99 against the offered rate of 1 KiB records</text>']
    for number, (system, colour) in enumerate(colours.items()):
        x = 420 + 120 * number
        parts.append(f'<rect x="{x}" y="12" width="12" height="12" fill="{colour}"/>')
        parts.append(f'<text x="{x + 18}" y="22">{html.escape(system)}</text>')
    for number, row in enumerate(rows):
        place = f"{LEFT + number % 2 * (WIDTH + GAP)} {TOP + number // 2 * (HEIGHT + TOP)}"
        parts += [f'<g transform="translate({place})">', *_panel(row, colours), "</g>"]
    height = (len(rows) + 1) // 2 * (HEIGHT + TOP) + 30
    style = "font-family:sans-serif;font-size:12px;background:white"
    head = f'<svg xmlns="http://www.w3.org/2000/svg" width="900" height="{height}" style="{style}">'
    return "\n".join([head, *parts, "</svg>\n"])
