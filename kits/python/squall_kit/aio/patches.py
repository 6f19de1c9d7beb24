"""Replaces the functions of the standard library whose results would vary, or would hide an error."""

import asyncio
import functools
import sys
import time
from collections.abc import Awaitable, Callable, Iterable
from typing import Any

from .loop import Loop

# The clocks of `time` at a node's boot, in seconds. Libraries take a time of 0 for "long ago".
AT_BOOT = 1_000_000

_as_completed = asyncio.as_completed
_gather = asyncio.gather


@functools.cache
def install() -> None:
    """Replaces them in all modules, so also where a library has written `from time import monotonic`."""
    replacements: dict[int, object] = {id(_as_completed): _as_completed_in_order}
    replacements[id(time.sleep)] = functools.partial(_sleep, time.sleep)
    replacements[id(_gather)] = _gather_in_task
    for clock in (time.time, time.monotonic, time.perf_counter):
        replacements[id(clock)] = functools.partial(_read, clock, float)
    for clock in (time.time_ns, time.monotonic_ns, time.perf_counter_ns):
        replacements[id(clock)] = functools.partial(_read, clock, lambda seconds: round(seconds * 1e9))

    for module in list(sys.modules.values()):
        names = getattr(module, "__dict__", {})
        for name, value in list(names.items()):
            if id(value) in replacements and names is not globals():
                names[name] = replacements[id(value)]


def _simulated_time() -> float | None:
    """`None` outside the loop of a node."""
    try:
        loop = asyncio.get_running_loop()
    except RuntimeError:
        return None
    return AT_BOOT + loop.time() if isinstance(loop, Loop) else None


def _read(real_clock: Callable[[], float], from_seconds: Callable[[float], float]) -> float:
    now = _simulated_time()
    return real_clock() if now is None else from_seconds(now)


def _sleep(real_sleep: Callable[[float], None], seconds: float) -> None:
    """A step takes no simulated time, so blocking in it would only waste real time."""
    if _simulated_time() is None:
        real_sleep(seconds)


def _as_completed_in_order(awaitables: Iterable[Awaitable[Any]], **options: Any) -> Any:
    """The original starts coroutines in the order of their addresses."""
    return _as_completed([asyncio.ensure_future(it) for it in awaitables], **options)


def _gather_in_task(*awaitables: Awaitable[Any], return_exceptions: bool = False) -> asyncio.Future[Any]:
    """The original moves the exception of a task into a future, where the loop would not see it ignored."""
    gathered = _gather(*awaitables, return_exceptions=return_exceptions)
    if return_exceptions or gathered.done() or _simulated_time() is None:
        return gathered

    async def outcome() -> Any:
        return await gathered

    # A task that is cancelled before its first step has not begun to wait, and so cancels nothing.
    task = asyncio.create_task(outcome())
    task.add_done_callback(lambda _: gathered.cancel())
    return task
