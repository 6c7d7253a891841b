"""Flame graphs as one SVG file that needs nothing else: see draw()."""
import html
from collections.abc import Mapping

WIDTH, ROW, LEAST = 1400, 17, 0.3  # pixels; what is narrower is left out
COLOURS = ("#e8703a", "#ef8f3c", "#f2a83f", "#e5823c", "#eb9b4a", "#f0b556")


class Frame:
    def __init__(self) -> None:
        self.count = 0
        self.inner: dict[str, Frame] = {}


def tree_of(stacks: Mapping[tuple[str, ...], int]) -> Frame:
    root = Frame()
    for stack, count in stacks.items():
        frame = root
        frame.count += count
        for name in stack:
            frame = frame.inner.setdefault(name, Frame())
            frame.count += count
    return root


def depth_of(frame: Frame) -> int:
    return 1 + max((depth_of(inner) for inner in frame.inner.values()), default=0)


def draw(stacks: Mapping[tuple[str, ...], int], title: str) -> str:
    """Of {functions from the outermost to the innermost: samples}; hovering names a function and
    its share."""
    root = tree_of(stacks)
    height = (depth_of(root) + 2) * ROW
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" '
           'font-family="monospace" font-size="11">',
           f'<text x="4" y="13">{html.escape(title)}: {root.count} samples</text>']

    def place(frame: Frame, name: str, left: float, depth: int) -> None:
        width = WIDTH * frame.count / max(1, root.count)
        if width < LEAST:
            return
        top = height - (depth + 1) * ROW
        tooltip = html.escape(f"{name}, {100 * frame.count / root.count:.1f} %")
        shown = html.escape(name[:int(width / 7)]) if width > 30 else ""
        out.append(f'<g><title>{tooltip}</title><rect x="{left:.1f}" y="{top}" width="{width:.1f}" '
                   f'height="{ROW - 1}" fill="{COLOURS[len(name) % len(COLOURS)]}"/>'
                   f'<text x="{left + 2:.1f}" y="{top + 12}">{shown}</text></g>')
        for inner_name, inner in sorted(frame.inner.items()):
            place(inner, inner_name, left, depth + 1)
            left += WIDTH * inner.count / root.count
    place(root, "all", 0, 0)
    return "\n".join(out) + "\n</svg>\n"
