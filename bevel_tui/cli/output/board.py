"""Print a verdict and a board, for `status`, its preview and `diagnose`."""

from __future__ import annotations

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.layout import draw_board, draw_verdict
from bevel_tui.views.board.model import Board

#: In a pipe, nothing is abbreviated, and the verdict is one line of at least this width.
_VERDICT_WIDTH = 80
_UNLIMITED = 1000


def print_board(printer: TextStream, board: Board, *, folds: bool = True) -> None:
    """Print the verdict and, after a blank line, the rows. For `folds`, see `draw_board`."""
    canvas = Canvas(printer.width or _UNLIMITED, unicode=printer.unicode)
    needed = len(f"x {board.verdict.sentence}  {canvas.dot.join(board.verdict.facts)}")
    lines = draw_verdict(board.verdict, Canvas(printer.width or max(needed, _VERDICT_WIDTH), unicode=printer.unicode))
    if board.rows:
        lines += [(), *draw_board(board, canvas, folds=folds).lines]
    for line in lines:
        printer.write_unwrapped(*line)
