"""The adapter for the library in async_raft.py."""

from async_raft import AppendEntries, Raft, Reply, Request, RequestVote

from squall_kit import Entry, means, serve
from squall_kit.aio import AsyncNode, View


class Adapter(AsyncNode):
    async def start(self) -> None:
        self.raft = Raft(self.host.id, self.host.peers, self.call)
        self.raft.term, self.raft.vote = self.host.term, self.host.vote
        self.raft.log += self.host.log
        await self.raft.run()

    async def handle(self, sender: int, message: Request) -> Reply:
        return self.raft.handle(sender, message)

    async def submit(self, command: str) -> None:
        self.raft.submit(command)

    def view(self) -> View:
        raft = self.raft
        return View(raft.role, raft.term, raft.vote, raft.log[1:], raft.commit, raft.leader)

    def entry(self, entry: tuple[int, str]) -> Entry:
        return Entry(*entry)

    def meaning(self, message: Request | Reply, request: Request | None) -> tuple[int, means.Meaning]:
        match message:
            case RequestVote(term, last_index, last_term):
                return term, means.request_vote(last_index, last_term)
            case AppendEntries(term, prev_index, prev_term, entries, commit):
                return term, means.append_entries(prev_index, prev_term, len(entries), commit)
            case Reply(term, success) if isinstance(request, AppendEntries):
                index = request.prev_index + (len(request.entries) if success else 0)
                return term, means.append_entries_reply(success, index)
            case Reply(term, granted):
                return term, means.request_vote_reply(granted)


if __name__ == "__main__":
    serve(Adapter, "async-raft 1")
