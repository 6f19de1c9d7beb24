package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// The writes of one of the writers.
type writes struct {
	mutex sync.Mutex
	// When each successful write ended, and when each failed one began.
	done, failed []time.Time
}

// Writers that use all members.
type writers struct {
	// 25 writes a second, each with a timeout of 1 s.
	open writes
	// One write at a time, with a timeout of 30 s. Only etcd has it, whose servers keep a lost write waiting.
	patient *writes
	stop    func()
}

// A system that takes writes over HTTP at any member.
type writable interface {
	put(ctx context.Context, member int) error
}

// Returns a function that writes once, and one that disconnects. etcd's own client gets all endpoints. Other
// systems get the writes at one member after the other, as from a load balancer.
func connect(system system) (write func(context.Context) error, disconnect func(), err error) {
	_, isEtcd := system.(etcd)
	if system, ok := system.(writable); ok && !isEtcd {
		var turn atomic.Int64
		return func(ctx context.Context) error { return system.put(ctx, int(turn.Add(1)%members)) }, func() {}, nil
	}

	var endpoints []string
	for member := range members {
		endpoints = append(endpoints, address(clientPorts, member))
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	write = func(ctx context.Context) error {
		_, err := client.Put(ctx, "key", "value")
		return err
	}
	return write, func() { client.Close() }, err
}

func startWriters(cluster *cluster) (*writers, error) {
	write, disconnect, err := connect(cluster.system)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(cluster.ctx)
	writers := &writers{stop: func() { cancel(); disconnect() }}
	put := func(writes *writes, timeout time.Duration) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		began := time.Now()
		err := write(ctx)
		writes.mutex.Lock()
		defer writes.mutex.Unlock()
		if err == nil {
			writes.done = append(writes.done, time.Now())
		} else {
			writes.failed = append(writes.failed, began)
		}
	}
	go func() {
		for ticks := time.Tick(40 * time.Millisecond); ctx.Err() == nil; <-ticks {
			go put(&writers.open, time.Second)
		}
	}()
	if _, isEtcd := cluster.system.(etcd); isEtcd {
		writers.patient = new(writes)
		go func() {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				put(writers.patient, 30*time.Second)
			}
		}()
	}
	return writers, nil
}

// The most seconds without a successful write in this span.
func (writes *writes) gap(from time.Time, length time.Duration) float64 {
	writes.mutex.Lock()
	defer writes.mutex.Unlock()
	var longest time.Duration
	last, end := from, from.Add(length)
	for _, done := range append(slices.Clone(writes.done), end) {
		if done.After(last) && !done.After(end) {
			longest, last = max(longest, done.Sub(last)), done
		}
	}
	return longest.Seconds()
}

// The number of failed writes that began in this span.
func (writes *writes) failures(from time.Time, length time.Duration) (count float64) {
	writes.mutex.Lock()
	defer writes.mutex.Unlock()
	for _, began := range writes.failed {
		if began.After(from) && began.Sub(from) < length {
			count++
		}
	}
	return count
}
