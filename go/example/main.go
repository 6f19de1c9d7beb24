// Command example is a primary with backups, a protocol that people write before they have heard of majorities: it works until somebody pulls
// a cable.
//
// The primary of term t is server t mod 1000. It sends what clients want to all backups, and takes it for committed when all have it whom it
// has heard of lately. A backup that hears nothing for an election timeout makes itself the primary. Nobody asks a majority.
package main

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"example.org/squall/go"
)

const (
	entries = 1 // From the primary: how many entries come before these, how many are committed, and they.
	have    = 2 // A backup's answer: how many entries it has.
)

func main() {}

func init() {
	squall.Serve(squall.About{
		Package: "example v1",
		Kinds: []squall.Kind{
			{Number: entries, Name: "Entries", Function: squall.AppendEntries},
			{Number: have, Name: "Have", Function: squall.AppendEntriesReply},
		},
		// What a plain Raft lacks, too. Remove a line once yours has it.
		Lacks: map[string]string{
			"snapshot_every":                       "it takes no snapshots",
			"read: Index":                          "reads go through the log",
			"read: Lease":                          "reads go through the log",
			"read: Local":                          "reads go through the log",
			"pre_vote":                             "it has no pre-vote",
			"check_quorum":                         "a leader never steps down by itself",
			"sticky: true":                         "any later term deposes a leader",
			"priorities":                           "it has no priorities",
			"Transfer":                             "leadership is not handed over",
			"learners":                             "every member votes",
			"AddLearner, Promote, Remove, Replace": "the members never change",
		},
	}, boot)
}

type server struct {
	id      squall.ID
	options squall.Options
	rand    *rand.Rand
	primary squall.ID
	log     squall.Journal
	backups []*backup
}

type backup struct {
	id    squall.ID
	has   uint64
	heard time.Duration
}

func boot(boot squall.Boot, out *squall.Effects) (squall.Node, error) {
	server := &server{id: boot.ID, options: boot.Options, rand: boot.Rand, log: squall.NewJournal(&boot)}
	for _, id := range boot.Voters {
		if id != boot.ID {
			server.backups = append(server.backups, &backup{id: id})
		}
	}
	out.Deadline = boot.Now + server.timeout()
	if boot.IsFirst {
		out.Deadline = boot.Now + 1
	}
	out.Status = server.log.Status(squall.Follower, 0)
	return server, nil
}

func (server *server) timeout() time.Duration {
	least, most := server.options.ElectionLeast, server.options.ElectionMost
	return least + time.Duration(server.rand.Int64N(int64(most-least)+1))
}

func (server *server) leads() bool { return server.primary == server.id }

func (server *server) Step(now time.Duration, input squall.Input, out *squall.Effects) {
	switch input := input.(type) {
	case squall.Wake, squall.Campaign:
		if !server.leads() {
			server.takeOver(now, out)
		}
		server.sendAll(now, out)
	case squall.Receive:
		if input.Kind == entries {
			server.follow(&input, now, out)
		} else {
			server.heard(&input, now)
		}
	case squall.Persisted:
		server.log.Persisted(input.Write)
	case squall.Propose:
		if server.leads() {
			server.log.Accept(input, out)
			server.sendAll(now, out)
		} else {
			out.Refuse(input.Request, server.primary)
		}
	}
	role := squall.Follower
	if server.leads() {
		role = squall.Leader
		server.commit(now, out)
	}
	out.Status = server.log.Status(role, server.primary)
}

// Nobody is asked: this is the mistake.
func (server *server) takeOver(now time.Duration, out *squall.Effects) {
	server.primary = server.id
	server.log.Promise((server.log.Term/1000+1)*1000+uint64(server.id), server.id, out)
	for _, backup := range server.backups {
		backup.has, backup.heard = 0, now
	}
}

// Sends each backup all that it lacks.
func (server *server) sendAll(now time.Duration, out *squall.Effects) {
	out.Deadline = now + server.options.Heartbeat
	for _, backup := range server.backups {
		data := binary.LittleEndian.AppendUint64(nil, backup.has)
		data = binary.LittleEndian.AppendUint64(data, server.log.Applied)
		data = squall.EncodeEntries(data, server.log.Entries[backup.has:])
		out.Send(squall.Message{To: backup.id, Kind: entries, Term: server.log.Term, Data: data, After: out.Written()})
	}
}

func (server *server) follow(message *squall.Receive, now time.Duration, out *squall.Effects) {
	if message.Term < server.log.Term || len(message.Data) < 16 {
		return
	}
	before, committed := binary.LittleEndian.Uint64(message.Data), binary.LittleEndian.Uint64(message.Data[8:])
	server.primary = message.From
	server.log.Promise(message.Term, message.From, out)
	out.Deadline = now + server.timeout()
	// The log keeps them longer than the message lasts.
	has := server.log.Follow(before, squall.DecodeEntries(slices.Clone(message.Data[16:])), out)
	server.log.Apply(min(has, committed), out)
	data := binary.LittleEndian.AppendUint64(nil, has)
	out.Send(squall.Message{To: message.From, Kind: have, Term: message.Term, Data: data, After: out.Written()})
}

func (server *server) heard(message *squall.Receive, now time.Duration) {
	for _, backup := range server.backups {
		if backup.id == message.From && message.Term == server.log.Term && len(message.Data) == 8 {
			backup.has, backup.heard = min(binary.LittleEndian.Uint64(message.Data), server.log.Last()), now
		}
	}
}

// Committed is what all have who were heard of within an election timeout, however few they are.
func (server *server) commit(now time.Duration, out *squall.Effects) {
	committed := server.log.Flushed
	for _, backup := range server.backups {
		if now-backup.heard < server.options.ElectionLeast {
			committed = min(committed, backup.has)
		}
	}
	server.log.Apply(committed, out)
}
