package main

import (
	"context"
	"slices"
	"sync"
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

// Two writers that use etcd's own client with all endpoints.
type writers struct {
	// 25 writes a second, each with a timeout of 1 s.
	open writes
	// One write at a time, with a timeout of 30 s.
	patient writes
	stop    func()
}

func startWriters(parent context.Context) (*writers, error) {
	var endpoints []string
	for member := range members {
		endpoints = append(endpoints, address(clientPorts, member))
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(parent)
	writers := &writers{stop: func() { cancel(); client.Close() }}
	put := func(writes *writes, timeout time.Duration) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		began := time.Now()
		_, err := client.Put(ctx, "key", "value")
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
	go func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			put(&writers.patient, 30*time.Second)
		}
	}()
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
