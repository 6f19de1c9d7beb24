package raft

import (
	"strings"
	"time"

	etcd "go.etcd.io/etcd/raft/v3"
	"go.etcd.io/etcd/raft/v3/raftpb"
)

// Request is any request of the library.
type Request struct {
	Settled, AfterEpoch, After, Epoch, From uint64
	Pages                                   []*Page
	Image                                   []byte
}

// Reply is any response.
type Reply struct {
	Refused                     bool
	Kind                        raftpb.MessageType
	Epoch, Index, Hint, HintAge uint64
}

var methods = map[raftpb.MessageType]string{
	raftpb.MsgVote:      "Raft.Ballot",
	raftpb.MsgApp:       "Raft.Copy",
	raftpb.MsgHeartbeat: "Raft.Beat",
	raftpb.MsgSnap:      "Raft.Restore",
}

func (rf *Raft) send(message raftpb.Message) {
	request := Request{message.Commit, message.LogTerm, message.Index, message.Term, message.From,
		pages(message.Entries), message.Snapshot.Data}
	if at := message.Snapshot.Metadata; at.Index > 0 {
		request.After, request.AfterEpoch = at.Index, at.Term
	}

	var reply Reply
	ok := rf.call(message, &request, &reply)
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if mistake == "old votes counted" && reply.Kind == raftpb.MsgVoteResp && !reply.Refused {
		reply.Epoch = rf.oath.epoch
	}
	if rf.makesAmongMany("votes not counted") && reply.Kind == raftpb.MsgVoteResp {
		return
	}
	ignoresRefusals := mistake == "refusals ignored" || rf.makesAmongMany("refusals ignored among many")
	if ok && reply.Kind != 0 && !(ignoresRefusals && reply.Refused && reply.Kind == raftpb.MsgAppResp) {
		must(rf.node.Step(raftpb.Message{
			Type:       reply.Kind,
			From:       message.To,
			To:         rf.id,
			Term:       reply.Epoch,
			Index:      reply.Index,
			Reject:     reply.Refused,
			RejectHint: reply.Hint,
			LogTerm:    reply.HintAge,
		}))
	} else if message.Type == raftpb.MsgSnap {
		rf.node.ReportSnapshot(message.To, etcd.SnapshotFailure)
	}
	rf.advance(true)
}

// Lets one call happen at a time, for the mistake that needs it.
var turn = make(chan bool, 1)

func (rf *Raft) call(message raftpb.Message, request *Request, reply *Reply) bool {
	method := methods[message.Type]
	switch mistake {
	case "wrong service":
		method = "raft" + method[len("Raft"):]
	case "timer not reset":
		if message.Type == raftpb.MsgVote {
			// This does no harm to a candidate that waits for its timeout.
			time.Sleep(120 * time.Millisecond)
		}
	case "term taken in office":
		// A commit would break another rule before the crash.
		if rf.makesAmongMany(mistake) && message.Type == raftpb.MsgApp {
			return false
		}
	case "calls in turn":
		turn <- true
		defer func() { <-turn }()
	case "calls with lock":
		rf.mu.Lock()
		defer rf.mu.Unlock()
	case "needs everyone", "commits need everyone":
		needy := raftpb.MsgVote
		if mistake == "commits need everyone" {
			needy = raftpb.MsgApp
		}
		for _, peer := range rf.peers {
			if message.Type == needy && !peer.Call("Raft.Ping", request, &Reply{}) {
				return false
			}
		}
	}
	return rf.peers[message.To-1].Call(method, request, reply)
}

// Ping only answers.
func (rf *Raft) Ping(*Request, *Reply) {}

// Takes a request, with the lock held.
func (rf *Raft) take(kind raftpb.MessageType, request *Request, reply *Reply) {
	message := raftpb.Message{
		Type:    kind,
		From:    request.From,
		To:      rf.id,
		Term:    request.Epoch,
		Index:   request.After,
		LogTerm: request.AfterEpoch,
		Commit:  request.Settled,
		Entries: entries(request.After, request.Pages),
	}
	if kind == raftpb.MsgSnap {
		message.Snapshot = rf.snapshot(request.After, request.AfterEpoch, request.Image)
	}
	if mistake == "later leaders ignored" && kind != raftpb.MsgVote && request.Epoch > rf.oath.epoch {
		return
	}
	must(rf.node.Step(message))
	answer := rf.advance(!(mistake == "entries not saved" && kind == raftpb.MsgApp))
	*reply = Reply{answer.Reject || answer.Type == 0, answer.Type, answer.Term, answer.Index,
		answer.RejectHint, answer.LogTerm}
	refusesVote := kind == raftpb.MsgVote && answer.Reject
	if answer.Type != 0 && (!refusesVote || mistake == "refusals reset the timer") {
		rf.heard = time.Now()
	}
}

// Ballot handles a request for a vote.
func (rf *Raft) Ballot(request *Request, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if mistake == "logs not compared" {
		request.AfterEpoch = request.Epoch
	}
	isFree := mistake == "forgotten vote given again" && rf.oath.backed == 0 && request.Epoch == rf.oath.epoch
	rf.take(raftpb.MsgVote, request, reply)
	if isFree {
		reply.Refused = false
	}
	if mistake == "vote erased at once" || mistake == "S0 votes twice" && rf.id != 1 {
		rf.oath.backed = 0
	}
	if rf.makesAmongMany("S0 votes twice") && rf.id == 1 && request.Epoch == rf.oath.epoch {
		reply.Refused = false
	}
}

// Copy handles entries.
func (rf *Raft) Copy(request *Request, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if mistake == "index unchecked" && request.After > rf.book.Torn {
		_ = rf.book.Pages[request.After-rf.book.Torn-1]
	}
	if mistake == "too much work" && request.After > 60 {
		for round := uint64(1); round > 0; round += 2 {
		}
	}
	if mistake == "stale pages searched" && request.After > rf.book.Torn && len(rf.book.Pages) > 0 {
		// This search has an end only as long as terms never fall in a log.
		for at := len(rf.book.Pages) - 1; rf.book.Pages[at].Epoch < rf.book.TornEpoch; at-- {
		}
	}
	sent := uint64(len(request.Pages))
	losesLast := mistake == "last entry not stored" && sent > 1 && request.Pages[sent-1].Order != nil
	if losesLast {
		request.Pages = request.Pages[:sent-1]
	}
	rf.take(raftpb.MsgApp, request, reply)
	if losesLast && !reply.Refused {
		reply.Index = request.After + sent
	}
	if mistake == "appended twice" && !reply.Refused {
		rf.book.Pages = append(rf.book.Pages, request.Pages...)
	}
}

// Beat handles a heartbeat.
func (rf *Raft) Beat(request *Request, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if mistake == "snapshot not subtracted" && request.Settled > 0 {
		_ = rf.book.Pages[request.Settled-1]
	}
	if mistake == "last entry not stored" {
		// The library would notice the mistake and panic, which a solution does not.
		request.Settled = min(request.Settled, rf.book.Torn+uint64(len(rf.book.Pages)))
	}
	rf.take(raftpb.MsgHeartbeat, request, reply)
	if mistake == "forgotten vote given again" {
		rf.oath.backed = 0
	}
	if mistake == "vote forgotten" || mistake == "S0 votes twice" && rf.id != 1 {
		// The library remembers it, so this does no harm.
		rf.oath.backed = 0
	}
}

// Restore handles a snapshot.
func (rf *Raft) Restore(request *Request, reply *Reply) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	old := *rf.book
	rf.take(raftpb.MsgSnap, request, reply)

	covered := int(rf.book.Torn - old.Torn)
	if strings.HasPrefix(mistake, "stale pages") && 0 < covered && covered < len(old.Pages) {
		rf.book.Pages = old.Pages[covered:]
		rf.persist()
	}
}
