package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"time"
)

const packetTrialsUsage = "{etcd,nomad}-{loss,corruption}-PERCENT {etcd,nomad}-{link,isolation}-SECONDS"

var packetTrialName = regexp.MustCompile(`^(etcd|nomad)-(loss|corruption|link|isolation)-(\d{1,2})$`)

const (
	lossLength      = 14 * time.Second
	writesPerSecond = 25
)

// A fault below TCP.
type packetFault struct {
	// What nftables does to the packets.
	statement string
	length    time.Duration
	// Whether it hits only the link between the leader and one follower, instead of all links of the leader.
	hitsOneLink bool
}

// The trial with a name such as etcd-loss-30. It has no `run` if there is no such trial.
func packetTrial(name string) trial {
	parts := packetTrialName.FindStringSubmatch(name)
	if parts == nil {
		return trial{}
	}
	number, _ := strconv.Atoi(parts[3])
	some := fmt.Sprintf("numgen random mod 100 < %d ", number)
	seconds := time.Duration(number) * time.Second

	faults := map[string]packetFault{
		"loss": {statement: some + "drop", length: lossLength},
		// This overwrites two bytes of data, if a packet has any, and leaves the checksum as it was.
		"corruption": {statement: "meta l4proto tcp " + some + "@th,320,16 set 0xa55a", length: lossLength},
		"link":       {statement: "drop", length: seconds, hitsOneLink: true},
		"isolation":  {statement: "drop", length: seconds},
	}
	systems := map[string]system{"etcd": etcd{preVote: true}, "nomad": nomad{}}
	return trial{systems[parts[1]], faults[parts[2]].run}
}

// Measures the longest gap between writes during the fault, and the time from its end to the first write
// through the affected member.
func (fault packetFault) run(cluster *cluster, leader int, _ *writers) (figures, error) {
	victim, peers := leader, []int{(leader + 1) % members, (leader + 2) % members}
	if fault.hitsOneLink {
		victim, peers = peers[0], []int{leader}
	}

	ctx, stop := context.WithCancel(cluster.ctx)
	defer stop()
	var all, throughVictim writes
	go writeAtRandom(ctx, cluster.system.(writable), func(member int) {
		all.noteSuccess()
		if member == victim {
			throughVictim.noteSuccess()
		}
	})
	cluster.sleep(2 * time.Second)

	for _, peer := range peers {
		if err := filterPackets(victim, peer, fault.statement); err != nil {
			return nil, err
		}
	}
	began := time.Now()
	cluster.sleep(fault.length)
	healed := time.Now()
	if err := removeFilters(); err != nil {
		return nil, err
	}

	rejoin, err := retry(cluster, func() (float64, error) { return throughVictim.firstAfter(healed) })
	return figures{"gap": all.gap(began, fault.length), "rejoin": rejoin}, err
}

// Writes to random members at random times, each time with a timeout of 1 s.
func writeAtRandom(ctx context.Context, system writable, succeeded func(member int)) {
	for ctx.Err() == nil {
		time.Sleep(time.Duration(rand.ExpFloat64() * float64(time.Second) / writesPerSecond))
		go func() {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if member := rand.N(members); system.put(ctx, member) == nil {
				succeeded(member)
			}
		}()
	}
}

func (writes *writes) noteSuccess() {
	writes.mutex.Lock()
	defer writes.mutex.Unlock()
	writes.done = append(writes.done, time.Now())
}

// The seconds from this time to the next successful write.
func (writes *writes) firstAfter(since time.Time) (float64, error) {
	writes.mutex.Lock()
	defer writes.mutex.Unlock()
	for _, done := range writes.done {
		if done.After(since) {
			return done.Sub(since).Seconds(), nil
		}
	}
	return 0, errors.New("no write succeeded")
}
