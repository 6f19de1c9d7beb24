// Package raft is a skeleton in the style of 2020 that only holds elections, and wrongly: the variable
// SKELETON says how. It is no solution.
package raft

import (
	"log"
	"math/rand"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"../labrpc"
)

var variant = os.Getenv("SKELETON")

// All servers would draw the same timeouts from it.
var dice = rand.New(rand.NewSource(time.Now().Unix()))

func init() {
	file, err := os.OpenFile("debug.log", os.O_CREATE|os.O_WRONLY, 0o644)
	if variant == "reads a file" {
		_, err = os.ReadFile("settings.json")
	}
	if err != nil {
		log.Fatal(err)
	}
	log.SetOutput(file)
	if _, err := net.Listen("tcp", "localhost:0"); err != nil {
		log.Fatal(err)
	}
}

// Persister is never used.
type Persister struct{ state, snapshot []byte }

// ApplyMsg is never sent.
type ApplyMsg struct{ CommandValid bool }

// Raft is one server.
type Raft struct {
	mu    sync.Mutex
	me    int
	round atomic.Int64
	role  string
	heard time.Time
}

// Call is a request or a reply.
type Call struct {
	Round int64
	Yes   bool
}

// GetState is the course's.
func (rf *Raft) GetState() (int, bool) {
	rf.mu.Lock()
	if variant == "keeps its lock" && rf.role == "leader" {
		return int(rf.round.Load()), true
	}
	defer rf.mu.Unlock()
	return int(rf.round.Load()), rf.role == "leader"
}

// Start is not written.
func (rf *Raft) Start(any) (int, int, bool) { return -1, -1, true }

// Ask agrees to whoever is not behind, however often.
func (rf *Raft) Ask(request *Call, reply *Call) {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	if reply.Yes = request.Round >= rf.round.Load(); reply.Yes {
		rf.round.Store(request.Round)
		rf.role, rf.heard = "follower", time.Now()
	}
}

// Make starts a server. Its loop never sleeps.
func Make(peers []*labrpc.ClientEnd, me int, _ *Persister, _ chan ApplyMsg) *Raft {
	rf := &Raft{me: me, heard: time.Now()}
	go func() {
		patience := time.Duration(300+dice.Intn(300)) * time.Millisecond
		for variant != "empty" && (variant != "one candidate" || me == 1) {
			rf.mu.Lock()
			if time.Since(rf.heard) > patience {
				rf.role, rf.heard = "candidate", time.Now()
				round := rf.round.Add(1)
				log.Printf("round %d", round)
				for other, peer := range peers {
					if other != me && variant == "replies passed on" {
						answers := make(chan bool)
						go forward(peer, round, answers)
						go rf.tally(round, answers)
					} else if other != me {
						go rf.ask(peer, round)
					}
				}
			}
			rf.mu.Unlock()
		}
	}()
	return rf
}

// One answer is taken for a majority.
func (rf *Raft) ask(peer *labrpc.ClientEnd, round int64) {
	var reply Call
	if peer.Call("Raft.Ask", &Call{Round: round}, &reply) && reply.Yes {
		rf.mu.Lock()
		defer rf.mu.Unlock()
		if rf.round.Load() == round {
			rf.role = "leader"
		}
	}
}

// This function is not to blame for what becomes of the answer.
func forward(peer *labrpc.ClientEnd, round int64, answers chan bool) {
	var reply Call
	answers <- peer.Call("Raft.Ask", &Call{Round: round}, &reply) && reply.Yes
}

// It has the mistake of ask, and takes no lock.
func (rf *Raft) tally(round int64, answers chan bool) {
	if <-answers && rf.round.Load() == round {
		rf.role = "leader"
	}
}
