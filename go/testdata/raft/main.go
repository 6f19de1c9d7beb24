// Command raft is a plain Raft with pre-vote that can leave out one check of its role.
package main

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"example.org/squall/go"
)

// With -ldflags=-X=main.mistake=preVoteAsVote a candidate counts a late pre-vote as a vote.
var mistake string

// Each message is three numbers, and perhaps entries.
const (
	preVote      = iota // The term of the election, and the term and index of the last entry.
	preVoteReply        // Whether it is granted, and the term of the election.
	vote
	voteReply
	entries      // The index and term of the entry before these, and the commit index.
	entriesReply // Whether they fit, up to where the logs agree or may agree, and the term of the request.
)

func main() {}

func init() {
	about := squall.About{Package: "plain raft v1", Lacks: map[string]string{}}
	for number, function := range []squall.Function{
		squall.PreVote, squall.PreVoteReply, squall.RequestVote, squall.RequestVoteReply, squall.AppendEntries, squall.AppendEntriesReply,
	} {
		about.Kinds = append(about.Kinds, squall.Kind{Number: uint8(number), Name: string(function), Function: function})
	}
	for _, lack := range []string{
		"snapshot_every", "read: Index", "read: Lease", "read: Local", "check_quorum", "sticky: true", "priorities", "Transfer", "learners",
		"AddLearner, Promote, Remove, Replace",
	} {
		about.Lacks[lack] = "it is a plain Raft"
	}
	squall.Serve(about, boot)
}

type server struct {
	id, leader squall.ID
	options    squall.Options
	rand       *rand.Rand
	out        *squall.Effects
	now        time.Duration
	role       squall.Role
	votes      map[squall.ID]bool
	log        squall.Journal
	durable    squall.Write
	peers      []*peer
}

// A peer, with the last entry that it was sent and the last that it has.
type peer struct {
	id        squall.ID
	sent, has uint64
}

func boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	s := &server{id: boot.ID, options: boot.Options, rand: boot.Rand, out: out, now: boot.Now, log: squall.NewJournal(&boot)}
	for _, id := range boot.Voters {
		if id != boot.ID {
			s.peers = append(s.peers, &peer{id: id})
		}
	}
	s.restartTimer()
	out.Status = s.log.Status(squall.Follower, 0)
	return s, nil
}

func (s *server) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	s.now = now
	switch input := input.(type) {
	case squall.Wake:
		if s.role == squall.Leader {
			s.sendHeartbeats()
		} else {
			s.campaign(s.options.PreVote)
		}
	case squall.Receive:
		s.receive(&input)
	case squall.Persisted:
		s.durable = input.Write
		s.log.Persisted(input.Write)
	case squall.Propose:
		if s.role == squall.Leader {
			s.log.Accept(input, out)
			s.sendEntries()
		} else {
			out.Refuse(input.Request, s.leader)
		}
	}
	s.countVotes()
	if s.role == squall.Leader {
		s.commit()
	}
	out.Status = s.log.Status(s.role, s.leader)
}

func (s *server) majority() int { return (len(s.peers)+1)/2 + 1 }

func (s *server) termAt(index uint64) uint64 {
	if index == 0 {
		return 0
	}
	return s.log.Entries[index-1].Term
}

func (s *server) restartTimer() {
	least, most := s.options.ElectionLeast, s.options.ElectionMost
	s.out.Deadline = s.now + least + time.Duration(s.rand.Int64N(int64(most-least)+1))
}

func (s *server) send(to squall.ID, kind uint8, a, b, c uint64, batch ...squall.Entry) {
	message := squall.Message{To: to, Kind: kind, Term: s.log.Term, GrantsVote: kind == voteReply && a == 1}
	for _, number := range []uint64{a, b, c} {
		message.Data = binary.LittleEndian.AppendUint64(message.Data, number)
	}
	message.Data = squall.EncodeEntries(message.Data, batch)
	if s.role != squall.Leader {
		message.After = s.out.Written()
	}
	s.out.Send(message)
}

func (s *server) campaign(isPreVote bool) {
	term, kind := s.log.Term+1, uint8(preVote)
	s.role, s.leader, s.votes = squall.PreCandidate, 0, map[squall.ID]bool{s.id: true}
	if !isPreVote {
		s.role, kind = squall.Candidate, vote
		s.log.Promise(term, s.id, s.out)
	}
	s.restartTimer()
	for _, peer := range s.peers {
		s.send(peer.id, kind, term, s.termAt(s.log.Last()), s.log.Last())
	}
}

func (s *server) countVotes() {
	switch {
	case len(s.votes) < s.majority():
	case s.role == squall.PreCandidate:
		s.campaign(false)
	case s.role == squall.Candidate && s.durable == s.out.Written():
		s.role, s.leader = squall.Leader, s.id
		for _, peer := range s.peers {
			peer.sent, peer.has = s.log.Last(), 0
		}
		s.log.Follow(s.log.Last(), []squall.Entry{{Term: s.log.Term, Kind: squall.NoOp}}, s.out)
		s.sendHeartbeats()
	}
}

func (s *server) sendHeartbeats() {
	s.out.Deadline = s.now + s.options.Heartbeat
	s.sendEntries()
}

func (s *server) sendEntries() {
	for _, peer := range s.peers {
		s.send(peer.id, entries, peer.sent, s.termAt(peer.sent), s.log.Applied, s.log.Entries[peer.sent:]...)
		peer.sent = s.log.Last()
	}
}

func (s *server) commit() {
	have := []uint64{s.log.Flushed}
	for _, peer := range s.peers {
		have = append(have, peer.has)
	}
	slices.Sort(have)
	if index := have[len(have)-s.majority()]; s.termAt(index) == s.log.Term {
		s.log.Apply(index, s.out)
	}
}

func (s *server) receive(message *squall.Receive) {
	if len(message.Data) < 24 {
		return
	}
	number := func(place int) uint64 { return binary.LittleEndian.Uint64(message.Data[8*place:]) }
	from, a, b, c := message.From, number(0), number(1), number(2)
	if message.Term > s.log.Term {
		if s.role == squall.Leader {
			s.restartTimer()
		}
		s.role, s.leader = squall.Follower, 0
		s.log.Promise(message.Term, 0, s.out)
	}
	isCurrent, lastTerm := message.Term == s.log.Term, s.termAt(s.log.Last())
	isUpToDate := b > lastTerm || b == lastTerm && c >= s.log.Last()
	isVote := message.Kind == voteReply || message.Kind == preVoteReply && mistake == "preVoteAsVote"
	switch kind := message.Kind; {
	case kind == preVote && a > s.log.Term && isUpToDate && s.role != squall.Leader:
		s.send(from, preVoteReply, 1, a, 0)
	case kind == vote && isCurrent && isUpToDate && (s.log.Vote == 0 || s.log.Vote == from):
		s.log.Promise(s.log.Term, from, s.out)
		s.restartTimer()
		s.send(from, voteReply, 1, a, 0)
	case kind == preVote || kind == vote:
		s.send(from, kind+1, 0, a, 0)
	case kind == preVoteReply && s.role == squall.PreCandidate && a == 1 && b == s.log.Term+1,
		isVote && s.role == squall.Candidate && a == 1 && b == s.log.Term:
		s.votes[from] = true
	case kind == entries && isCurrent:
		s.follow(from, a, b, c, squall.DecodeEntries(slices.Clone(message.Data[24:])))
	case kind == entries:
		s.send(from, entriesReply, 0, a, message.Term)
	case kind == entriesReply && s.role == squall.Leader && c == s.log.Term:
		for _, peer := range s.peers {
			if peer.id == from && a == 1 {
				peer.has = max(peer.has, min(b, s.log.Last()))
			} else if peer.id == from {
				peer.sent = max(peer.has, min(b, peer.sent))
			}
		}
	}
}

func (s *server) follow(from squall.ID, before, itsTerm, commit uint64, batch []squall.Entry) {
	s.role, s.leader = squall.Follower, from
	s.restartTimer()
	switch {
	case before > s.log.Last():
		s.send(from, entriesReply, 0, s.log.Last(), s.log.Term)
	case s.termAt(before) != itsTerm:
		s.send(from, entriesReply, 0, s.log.Applied, s.log.Term)
	default:
		agreed := s.log.Follow(before, batch, s.out)
		s.log.Apply(min(agreed, commit), s.out)
		s.send(from, entriesReply, 1, agreed, s.log.Term)
	}
}
