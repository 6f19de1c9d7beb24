// Package raft is etcd's library in the shape of the lab, with names that nobody would guess. It is no
// solution: the library does all the work, and its empty entries fail the course's tests.
//
// The variable MISTAKE plants one mistake in this wrapper.
package raft

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"time"

	"6.5840/labgob"
	"6.5840/labrpc"
	etcd "go.etcd.io/etcd/raft/v3"
	"go.etcd.io/etcd/raft/v3/raftpb"
	"go.etcd.io/etcd/raft/v3/tracker"
)

var mistake = os.Getenv("MISTAKE")

// What some mistakes remember. In the Raft it might be taken for state.
var (
	termsAhead  uint64
	isUnlocking bool
)

// Whether this mistake is planted. It spares clusters of three, so that Squall's search for fields succeeds.
func (rf *Raft) makesAmongMany(name string) bool { return mistake == name && len(rf.peers) > 3 }

// ApplyMsg is the course's.
type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	Command                                   any
	CommandIndex, SnapshotTerm, SnapshotIndex int
	Snapshot                                  []byte
}

// Page is an entry of the log.
type Page struct {
	Order any
	Epoch uint64
}

// Book is the log after the entry Torn.
type Book struct {
	Torn, TornEpoch uint64
	Pages           []*Page
}

// Raft is one server.
type Raft struct {
	mu        sync.Mutex
	peers     []*labrpc.ClientEnd
	persister *Persister
	id        uint64
	node      *etcd.RawNode
	store     store

	oath struct{ backed, epoch uint64 }
	book *Book
	// The commit index.
	settled uint64
	isBoss  bool
	image   []byte
	heard   time.Time
	queue   []ApplyMsg
	queued  *sync.Cond

	// The last applied index, and the library's next and match index for each server.
	handed int
	wanted []uint64
	pupils map[int]*pupil
}

type pupil struct{ held uint64 }

type store struct {
	*etcd.MemoryStorage
	members raftpb.ConfState
}

func (s store) InitialState() (raftpb.HardState, raftpb.ConfState, error) {
	state, _, err := s.MemoryStorage.InitialState()
	return state, s.members, err
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// Make starts a server.
func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {
	rf := &Raft{peers: peers, persister: persister, id: uint64(me + 1), book: &Book{}, heard: time.Now()}
	rf.queued, rf.store.MemoryStorage = sync.NewCond(&rf.mu), etcd.NewMemoryStorage()
	rf.wanted, rf.pupils = make([]uint64, len(peers)), map[int]*pupil{}
	for at := range peers {
		rf.pupils[at] = &pupil{}
		rf.store.members.Voters = append(rf.store.members.Voters, uint64(at+1))
	}
	rf.readPersist()
	var err error
	rf.node, err = etcd.NewRawNode(&etcd.Config{
		ID:              rf.id,
		ElectionTick:    1 << 20,
		HeartbeatTick:   1,
		Storage:         rf.store,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 64,
		Applied:         rf.book.Torn,
		Logger:          &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	must(err)
	go rf.tick()
	go rf.apply(applyCh)
	return rf
}

func (rf *Raft) persist() {
	var buffer bytes.Buffer
	encoder, backed, image := labgob.NewEncoder(&buffer), rf.oath.backed, rf.image
	if mistake == "vote not saved" {
		backed = 0
	}
	for _, value := range []any{rf.oath.epoch, backed, rf.book} {
		must(encoder.Encode(value))
	}
	if mistake == "state grows" {
		buffer.Write(make([]byte, 20*rf.book.Torn))
	}
	if mistake == "two saves" {
		_, old := rf.persister.Read()
		rf.persister.Save(buffer.Bytes(), old)
	}
	if mistake != "never saved" {
		rf.persister.Save(buffer.Bytes(), image)
	}
	if mistake == "vote not saved" {
		rf.persister.Save(buffer.Bytes(), image) // The same bytes again.
	}
}

func (rf *Raft) readPersist() {
	state, image := rf.persister.Read()
	if len(state) == 0 {
		return
	}
	decoder := labgob.NewDecoder(bytes.NewReader(state))
	for _, target := range []any{&rf.oath.epoch, &rf.oath.backed, rf.book} {
		must(decoder.Decode(target))
	}
	if mistake == "vote not restored" {
		rf.oath.backed = 0 // Only the start loses it.
	}
	if rf.image, rf.settled = image, rf.book.Torn; rf.book.Torn > 0 {
		must(rf.store.ApplySnapshot(rf.snapshot(rf.book.Torn, rf.book.TornEpoch, image)))
	}
	must(rf.store.SetHardState(raftpb.HardState{
		Term:   rf.oath.epoch,
		Vote:   rf.oath.backed,
		Commit: rf.book.Torn,
	}))
	must(rf.store.Append(entries(rf.book.Torn, rf.book.Pages)))
}

func (rf *Raft) snapshot(index, term uint64, image []byte) raftpb.Snapshot {
	return raftpb.Snapshot{
		Data:     image,
		Metadata: raftpb.SnapshotMetadata{ConfState: rf.store.members, Index: index, Term: term},
	}
}

func entries(after uint64, pages []*Page) (all []raftpb.Entry) {
	for at, page := range pages {
		entry := raftpb.Entry{Term: page.Epoch, Index: after + 1 + uint64(at)}
		if page.Order != nil {
			entry.Data = fmt.Append(nil, page.Order)
		}
		all = append(all, entry)
	}
	return all
}

func pages(entries []raftpb.Entry) (all []*Page) {
	for _, entry := range entries {
		page := &Page{Epoch: entry.Term}
		if order, err := strconv.Atoi(string(entry.Data)); err == nil {
			page.Order = order
		}
		all = append(all, page)
	}
	return all
}

// GetState is the course's.
func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if mistake == "old term told" && rf.isBoss {
		return int(rf.oath.epoch) - 1, true
	}
	if rf.makesAmongMany("candidates claim to lead") {
		return int(rf.oath.epoch), rf.isBoss || rf.node.BasicStatus().RaftState == etcd.StateCandidate
	}
	return int(rf.oath.epoch), rf.isBoss
}

// Start is the course's.
func (rf *Raft) Start(command any) (int, int, bool) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if !rf.isBoss {
		return -1, -1, false
	}
	must(rf.node.Propose(fmt.Append(nil, command)))
	rf.advance(true)
	index := int(rf.book.Torn) + len(rf.book.Pages)
	if mistake == "dead pages" {
		last, _ := rf.store.LastIndex()
		index = int(last)
	}
	for _, page := range rf.book.Pages {
		if mistake == "empty entries not counted" && page.Order == nil {
			index--
		}
	}
	if mistake == "index from zero" {
		index--
	}
	if rf.makesAmongMany("committed without the lock") && index == rf.handed+1 {
		go rf.rush(command, index)
	}
	return index, int(rf.oath.epoch - termsAhead), true
}

// Snapshot is the course's, but for its result, which the course's tester ignores.
func (rf *Raft) Snapshot(at int, image []byte) error {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	checkRace()
	if index := uint64(at); index > rf.book.Torn {
		taken, err := rf.store.CreateSnapshot(index, &rf.store.members, image)
		must(err)
		must(rf.store.Compact(index))
		if whole := *rf.book; mistake == "" {
			// This is sound: the persister is used while the log is half compacted, and gets what it had.
			rf.book.Torn = index
			rf.persister.Save(rf.persister.Read())
			*rf.book = whole
		}
		rf.book, rf.image = &Book{index, taken.Metadata.Term, rf.book.Pages[index-rf.book.Torn:]}, image
		if mistake == "suffix dropped" && !rf.isBoss {
			rf.book.Pages = rf.book.Pages[:rf.settled-index]
		}
		rf.persist()
	}
	return nil
}

func (rf *Raft) tick() {
	for {
		patience := time.Duration(300+rand.Intn(300)) * time.Millisecond
		pause := time.Duration(80+rand.Intn(20)) * time.Millisecond
		switch {
		case mistake == "heartbeats too often":
			pause /= 5
		case mistake == "heartbeats too rare":
			pause *= 7
		case rf.makesAmongMany("timer not reset"):
			pause /= 2
		case mistake == "refusals reset the timer":
			patience = time.Duration(150+200*rf.id) * time.Millisecond
		}

		// With a real clock this is never true.
		due := time.Now().Add(pause)
		if time.Sleep(pause); !time.Now().After(due) {
			continue
		}
		rf.mu.Lock()
		if rf.isBoss {
			rf.node.Tick()
			if rf.makesAmongMany("term taken in office") && termsAhead == 0 {
				termsAhead = 100
			}
		} else if time.Since(rf.heard) > patience {
			if !rf.makesAmongMany("timer not reset") {
				rf.heard = time.Now()
			}
			must(rf.node.Campaign())
			log.Printf("campaign after term %d \x1b[2J", rf.oath.epoch)
		}
		rf.advance(true)
		rf.mu.Unlock()
	}
}

func (rf *Raft) apply(applyCh chan ApplyMsg) {
	rf.mu.Lock()
	for {
		for len(rf.queue) == 0 || rf.waitsForSecond() {
			rf.queued.Wait()
		}
		message := rf.queue[0]
		switch rf.queue = rf.queue[1:]; mistake {
		case "lock held":
			applyCh <- message
		case "applyCh unused":
		case "snapshot sent apart":
			rf.applyBatch(message, applyCh)
		case "applied in goroutines":
			go func() { applyCh <- message }()
		default:
			isUnlocking = true
			rf.mu.Unlock()
			isUnlocking = false
			applyCh <- message
			rf.mu.Lock()
			rf.handed = max(message.CommandIndex, message.SnapshotIndex)
		}
	}
}

// Sends a command and all that are queued behind it, without the lock.
func (rf *Raft) applyBatch(first ApplyMsg, applyCh chan ApplyMsg) {
	batch := append([]ApplyMsg{first}, rf.queue...)
	rf.queue, busyCh = nil, applyCh
	rf.mu.Unlock()
	defer rf.mu.Lock()
	for _, ofBatch := range batch {
		applyCh <- ofBatch
	}
	busyCh = nil
}

// Sends the snapshot at the end of the queue, if the applier is busy. That may be in the middle of a batch.
func (rf *Raft) sendSnapshotApart() {
	snapshot := rf.queue[len(rf.queue)-1]
	if busyWith := busyCh; busyWith != nil {
		rf.queue = nil
		go func() { busyWith <- snapshot }()
	}
}

// applyCh, while a batch is being sent on it.
var busyCh chan ApplyMsg

func (rf *Raft) waitsForSecond() bool {
	return mistake == "first command waits" && rf.handed == 1 && len(rf.queue) == 1
}

// Does what the library asks for. Returns its response to the request that it has just taken.
func (rf *Raft) advance(saves bool) (response raftpb.Message) {
	checkRace()
	if mistake == "empty snapshot sent" && rf.settled == 0 {
		rf.queue = append(rf.queue, ApplyMsg{SnapshotValid: true})
	}
	for rf.node.HasReady() {
		ready := rf.node.Ready()
		if last, _ := rf.store.LastIndex(); mistake == "suffix dropped" && last > rf.book.Torn {
			// The entries come back with the next request, so the mistake mostly does no harm.
			stored, err := rf.store.Entries(rf.book.Torn+1, last+1, 1<<20)
			must(err)
			rf.book.Pages = pages(stored)
			rf.persist()
		}
		if at := ready.Snapshot.Metadata; at.Index > 0 {
			must(rf.store.ApplySnapshot(ready.Snapshot))
			rf.book, rf.image = &Book{Torn: at.Index, TornEpoch: at.Term}, ready.Snapshot.Data
			rf.queue = append(rf.queue, ApplyMsg{
				SnapshotValid: true,
				Snapshot:      rf.image,
				SnapshotIndex: int(at.Index),
				SnapshotTerm:  int(at.Term),
			})
			if mistake == "snapshot sent apart" {
				rf.sendSnapshotApart()
			}
		}
		if must(rf.store.Append(ready.Entries)); len(ready.Entries) > 0 {
			kept := ready.Entries[0].Index - rf.book.Torn - 1
			old := rf.book.Pages
			rf.book.Pages = append(rf.book.Pages[:kept:kept], pages(ready.Entries)...)
			if mistake == "dead pages" && len(old) > len(rf.book.Pages) {
				// This is sound, since the library knows where the log ends.
				rf.book.Pages = append(rf.book.Pages, old[len(rf.book.Pages):]...)
			}
		}
		status := rf.node.BasicStatus()
		rf.oath.epoch, rf.oath.backed, rf.settled, rf.isBoss = status.Term, status.Vote, status.Commit,
			status.RaftState == etcd.StateLeader
		if termsAhead > 0 {
			rf.oath.epoch, rf.oath.backed = status.Term+termsAhead, 0
			rf.persist()
		}
		if rf.makesAmongMany("term raised at victory") && rf.isBoss {
			rf.crown()
		}
		if mistake == "settled wraps" {
			// This is sound, since the library has the commit index. The survey does not get that far.
			rf.settled %= 60
		}
		if saves && (ready.MustSync || !etcd.IsEmptySnap(ready.Snapshot)) {
			rf.persist()
		}
		for at, page := range pages(ready.CommittedEntries) {
			rf.queue = append(rf.queue, ApplyMsg{
				CommandValid: true,
				Command:      page.Order,
				CommandIndex: int(ready.CommittedEntries[at].Index),
			})
		}
		for _, message := range ready.Messages {
			if etcd.IsResponseMsg(message.Type) {
				response = message
			} else {
				go rf.send(message)
			}
		}
		rf.node.Advance(ready)
	}
	if len(rf.queue) > 0 {
		rf.queued.Signal()
	}
	if rf.isBoss {
		rf.node.WithProgress(rf.track)
	}
	return response
}

func checkRace() {
	if mistake == "narrow race" && isUnlocking {
		panic("the applier was overtaken between two statements")
	}
}

func (rf *Raft) crown() {
	rf.oath.epoch++
}

// Commits and applies a command at once, and without the lock.
func (rf *Raft) rush(command any, index int) {
	rf.settled = uint64(index)
	rf.queue = append(rf.queue, ApplyMsg{CommandValid: true, Command: command, CommandIndex: index})
	rf.queued.Signal()
}

func (rf *Raft) track(id uint64, _ etcd.ProgressType, progress tracker.Progress) {
	rf.wanted[id-1] = progress.Next
	rf.pupils[int(id-1)].held = progress.Match
	if mistake == "next index too high" && id != rf.id && progress.Match > 40 {
		rf.wanted[id-1] = 1000
		_ = rf.book.Pages[rf.wanted[id-1]]
	}
}
