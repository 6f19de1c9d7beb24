"""The adapter of a library that uses asyncio."""

import asyncio
import contextlib
import itertools
import random
from abc import abstractmethod
from collections import deque
from collections.abc import Coroutine
from typing import Any, NamedTuple

from .. import means
from ..host import Entry, Host
from ..node import Node, State
from . import patches
from .envelope import Envelope, pickled
from .failures import CHECKS, LOST_MESSAGE, MISTAKES, PATIENCE, Types, leaves
from .loop import Loop
from .mirror import Mirror, View


class _Answer(NamedTuple):
    """What a node has done in one role and term."""

    effects: list[dict[str, object]]
    view: View


class AsyncNode(Node):
    """A node with an event loop of its own. `time` and `random` are simulated while that loop runs.

    The kit looks at `view` before each message and after each step, and syncs what has changed.
    """

    # Whether `submit` is also called on a follower that knows its leader.
    forwards = False
    # The exceptions that a task may leave unhandled.
    tolerated: Types = LOST_MESSAGE
    # The simulated seconds within which a failed task has to be awaited, and `start` has to make the library.
    patience = PATIENCE

    def __init__(self, host: Host) -> None:
        patches.install()
        self.host = host
        self.__loop = Loop(lambda: host.now, self.tolerated, self.patience)
        self.__mirror = Mirror(host, self.entry)
        self.__answers: deque[_Answer] = deque()
        # The last term in which it was leader at the end of a step.
        self.__led_in: int | None = None
        self.__calls: dict[int, asyncio.Future[Any]] = {}
        # A late reply to an earlier life must not answer a call of this one.
        self.__numbers = itertools.count(host.random.getrandbits(48))
        self.__send_error: Exception | None = None
        # `start` may await something before it makes the library. Until then the node takes no input.
        self.__has_library = False
        self.__is_library_demanded = False
        self.__spawn(self.start())

    @abstractmethod
    async def start(self) -> None:
        """Makes the library from `host.term`, `host.vote` and `host.log`, and runs it. It need not return."""

    @abstractmethod
    async def handle(self, sender: int, message: Any) -> Any:
        """Hands a message to the library. The result answers a `call`, unless it is `None`."""

    @abstractmethod
    async def submit(self, command: str) -> None:
        """Hands a client's command to the leader."""

    @abstractmethod
    def view(self) -> View:
        """The library's present state."""

    @abstractmethod
    def entry(self, entry: Any) -> Entry:
        """The term and the command of an entry in `View.log`."""

    @abstractmethod
    def meaning(self, message: Any, request: Any) -> tuple[int, means.Meaning]:
        """The term in a message, and what it says. `request` is the call that it answers, or `None`."""

    def send(self, to: int, message: Any) -> None:
        """Sends a copy of anything that can be pickled."""
        self.__post(to, Envelope("notice", 0, message))

    async def call(self, to: int, message: Any, timeout: float | None = None) -> Any:
        """Sends a message, and returns the reply. Raises `asyncio.TimeoutError` after `timeout` seconds."""
        number = next(self.__numbers)
        reply = self.__calls[number] = self.__loop.create_future()
        try:
            self.__post(to, Envelope("call", number, message))
            return await asyncio.wait_for(reply, timeout)
        finally:
            del self.__calls[number]

    # Inputs only queue work for the loop. It runs in `state`, which ends each step.

    def wake(self) -> None:
        pass

    def receive(self, sender: int, body: str) -> None:
        if self.__is_starting():
            return

        envelope = Envelope.decode(body)
        if envelope.kind != "reply":
            self.__spawn(self.__answer(sender, envelope))
        elif (reply := self.__calls.get(envelope.call)) and not reply.done():
            reply.set_result(envelope.message)

    def propose(self, request: int, command: str) -> None:
        if self.__is_starting():
            self.host.refuse(request)
        else:
            self.__spawn(self.__submit(request, command))

    def state(self) -> State:
        # All nodes of this process share the generator of `random`.
        random.seed(self.host.random.getrandbits(32))
        self.__loop.run_until_idle()
        if self.__send_error:
            raise self.__send_error
        if self.__is_starting():
            return self.__state_while_starting()
        if (now := self.__look()).role == "leader":
            self.__led_in = now.term

        # An answer has one role and term, so those after a change wait for steps of their own.
        self.host.effects, view = self.__answers.popleft()
        wake = self.host.now if self.__answers else self.__loop.next_timer
        return State(view.role, view.term, view.leader, view.commit, wake)

    def _discard(self) -> None:
        self.__loop.discard()

    def __is_starting(self) -> bool:
        """Whether `view` still lacks the fields that `start` sets."""
        if not self.__has_library:
            with contextlib.suppress(AttributeError):
                self.view()
                self.__has_library = True
        return not self.__has_library

    def __state_while_starting(self) -> State:
        wake = self.__loop.next_timer
        if not self.__is_library_demanded:
            self.__is_library_demanded = True
            self.__spawn(self.__demand_library())
            wake = self.host.now
        return State("follower", self.host.term, None, 0, wake)

    async def __demand_library(self) -> None:
        """Raises the error of a `view` that never begins to work."""
        for _ in range(CHECKS):
            await asyncio.sleep(self.patience / CHECKS)
        self.view()

    def __spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Starts a task whose exception ends the node, whatever its type."""
        self.__loop.create_task(work).add_done_callback(lambda task: task.cancelled() or task.result())

    async def __answer(self, sender: int, envelope: Envelope) -> None:
        for request, command in envelope.requests:
            self.__mirror.add_request(request, command)
        reply = await self.handle(sender, envelope.message)
        if envelope.kind == "call" and reply is not None:
            self.__post(sender, Envelope("reply", envelope.call, reply), envelope.message)

    async def __submit(self, request: int, command: str) -> None:
        view = self.__look()
        if view.role == "leader" or (self.forwards and view.leader is not None):
            self.__mirror.add_request(request, command)
            try:
                await self.submit(command)
            except Exception as error:
                # Libraries raise to tell their client that a command has failed.
                if any(isinstance(leaf, MISTAKES) for leaf in leaves(error)):
                    raise
        else:
            self.host.refuse(request)

    def __post(self, to: int, envelope: Envelope, request: Any = None) -> None:
        try:
            self.__transmit(to, envelope, request)
        except Exception as error:
            # Many libraries treat any exception from their transport as a lost message.
            self.__send_error = self.__send_error or error
            raise

    def __transmit(self, to: int, envelope: Envelope, request: Any) -> None:
        # Some libraries count themselves among their peers.
        if to == self.host.id:
            self.__loop.call_soon(self.receive, to, envelope.encode())
            return

        self.__look()
        term, meaning = self.meaning(envelope.message, request)
        if self.forwards and meaning == means.other():
            envelope = envelope._replace(requests=self.__take_requests_in(envelope.message))
        self.host.send(to, term, meaning, envelope.encode())

    def __take_requests_in(self, message: Any) -> tuple[tuple[int, str], ...]:
        content = pickled(message)
        commands = [command for command in self.__mirror.requests if command.encode() in content]
        return tuple((request, it) for it in commands if (request := self.__mirror.take_request(it)))

    def __look(self) -> View:
        """Follows the library. Further effects go to the answer of its present role and term."""
        view = self.view()
        is_same_answer = self.__answers and self.__continues(self.__answers[-1].view, view)
        self.host.effects = self.__answers.pop().effects if is_same_answer else []
        self.__answers.append(_Answer(self.host.effects, view))
        self.__mirror.follow(view)
        return view

    def __continues(self, before: View, now: View) -> bool:
        """Whether the effects since `before` count as made in the role of `now`.

        A library may send the first messages of a role before it notes that role. Only a leader that steps
        down has to keep its own.
        """
        steps_down = before.role == "leader" and before.term == self.__led_in and now.role != "leader"
        return before.term == now.term and not steps_down
