"""Connects a Raft in Python to Squall: implement `Node`, and pass it to `serve`.

For a Raft that uses asyncio, implement `squall_kit.aio.AsyncNode` instead.

The guide is docs/processes.md. All times are seconds; those of the clock count from the node's boot.
"""

from . import means
from .host import Entry, Host
from .node import Node, Role, State, serve

__all__ = ["Entry", "Host", "Node", "Role", "State", "means", "serve"]
