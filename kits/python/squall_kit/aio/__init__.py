"""Connects a Raft that uses asyncio: implement `AsyncNode`, and pass it to `serve`."""

from .mirror import View
from .node import AsyncNode

__all__ = ["AsyncNode", "View"]
