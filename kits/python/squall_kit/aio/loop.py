"""An event loop in simulated time.

It is asyncio's own loop with another clock and another selector. A loop tells its selector how long it may
sleep. This one stops there instead, and so knows when its next timer is due.
"""

import asyncio
import itertools
import selectors
import time
from collections.abc import Callable, Generator
from typing import Any, NoReturn

# A task that polls with `sleep(0)` never lets the loop sleep. After this many rounds, this much time passes.
MOST_ROUNDS = 200
BUSY_SECONDS = 0.001

# asyncio runs a timer this much before its time.
RESOLUTION = time.get_clock_info("monotonic").resolution

# The exceptions that show a mistake in the code. A library may well let a task end with another one, such as
# a timeout, or look at it later.
MISTAKES = (
    ArithmeticError,
    AssertionError,
    AttributeError,
    ImportError,
    LookupError,
    NameError,
    NotImplementedError,
    RecursionError,
    TypeError,
    ValueError,
    asyncio.InvalidStateError,
)

# The tasks of closed loops that refused to be cancelled. Collecting them would run their code in the step of
# another node.
_survivors: list["_Task"] = []


class Loop(asyncio.SelectorEventLoop):
    """The event loop of one node. `clock` gives the simulated time."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self.next_timer: float | None = None
        self.__clock = clock
        self.__rounds = 0
        self.__numbers = itertools.count()
        self.__tasks: dict[_Task, None] = {}
        self.__ended: list[_Task] = []
        self.__errors: list[BaseException] = []

        super().__init__(_Selector(self.__before_round))
        self.set_task_factory(self.__new_task)

    def run_until_idle(self) -> None:
        """Runs all that is due. Raises the exception of a callback, or a task's mistake that nobody saw."""
        self.__rounds = 0
        self.run_forever()

        ended, self.__ended = self.__ended, []
        for task in ended:
            if not task.is_heeded and not task.cancelled() and isinstance(task.exception(), MISTAKES):
                task.result()
        if self.__errors:
            raise self.__errors[0]

    def discard(self) -> None:
        """Cancels all tasks, and closes the loop."""
        for task in list(self.__tasks):
            task.cancel()
        self.__rounds = 0
        self.run_forever()
        _survivors.extend(self.__tasks)
        self.close()

    def time(self) -> float:
        return self.__clock()

    def create_future(self) -> asyncio.Future[Any]:
        return _Future(next(self.__numbers), loop=self)

    def run_in_executor(  # type: ignore[override]  # The exact type needs Python 3.11.
        self, executor: object, func: Callable[..., Any], *args: Any
    ) -> asyncio.Future[Any]:
        """Runs the function on this thread, since the timing of another one would differ from run to run."""

        async def work() -> Any:
            return func(*args)

        return self.create_task(work())

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        # Reports without a handle come from the garbage collector, at a time that differs between processes.
        if "handle" in context:
            self.__errors.append(context["exception"])

    def __refuse_socket(self, *_args: Any, **_options: Any) -> NoReturn:
        raise NotImplementedError(
            "a simulated node has no sockets: give the library `send` or `call` instead"
        )

    create_connection = create_server = create_datagram_endpoint = __refuse_socket
    create_unix_connection = create_unix_server = sock_connect = getaddrinfo = __refuse_socket

    def __before_round(self, may_sleep: float | None) -> None:
        self.__rounds += 1
        if may_sleep is None or may_sleep > RESOLUTION:
            self.next_timer = None if may_sleep is None else self.time() + may_sleep
            self.stop()
        elif self.__rounds >= MOST_ROUNDS:
            self.next_timer = self.time() + BUSY_SECONDS
            self.stop()

    def __new_task(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> "_Task":
        task = _Task(next(self.__numbers), coroutine, loop=loop, **options)
        self.__tasks[task] = None
        task.add_done_callback(self.__note_end)
        return task

    def __note_end(self, task: "_Task") -> None:
        del self.__tasks[task]
        self.__ended.append(task)


class _Selector(selectors.SelectSelector):
    """Never waits, and never has an event."""

    def __init__(self, instead_of_waiting: Callable[[float | None], None]) -> None:
        super().__init__()
        self.instead_of_waiting = instead_of_waiting

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        self.instead_of_waiting(timeout)
        return []


class _Numbered:
    """Hashes by a number and not by its address, so that the sets of `asyncio.wait` have a fixed order."""

    def __init__(self, number: int, *args: Any, **options: Any) -> None:
        self.number = number
        super().__init__(*args, **options)

    def __hash__(self) -> int:
        return self.number


class _Future(_Numbered, asyncio.Future[Any]):
    pass


class _Task(_Numbered, asyncio.Task[Any]):
    """Knows whether anybody waits for its outcome, or has asked for it."""

    is_heeded = False

    def __await__(self) -> Generator[Any, None, Any]:
        self.is_heeded = True
        return super().__await__()

    def add_done_callback(self, callback: Callable[[Any], object], /, **options: Any) -> None:
        # `gather` and `wait` look at a task only when the others have ended too. A library's own callback
        # mostly just drops its reference.
        self.is_heeded |= (getattr(callback, "__module__", None) or "").startswith("asyncio.")
        super().add_done_callback(callback, **options)

    def result(self) -> Any:
        self.is_heeded = True
        return super().result()

    def exception(self) -> BaseException | None:
        self.is_heeded = True
        return super().exception()
