package raft

import (
	"errors"
	"net"
	"net/rpc"
	"sync"
	"sync/atomic"
	"time"
)

const dialTimeout = 2 * time.Second

// Another node.
type peer struct {
	address string
	// Nil while there is no connection.
	client atomic.Pointer[rpc.Client]
	// Held during a dial.
	dialling sync.Mutex

	// The node's own mutex guards these.
	hasVoted              bool
	nextIndex, matchIndex int
	// Signals new entries.
	wake chan struct{}
}

// Makes a call. After an error, the next call dials again.
func (other *peer) call(method string, request, reply any) error {
	client, err := other.connect()
	if err != nil {
		return err
	}

	if err = client.Call(method, request, reply); err != nil {
		other.client.CompareAndSwap(client, nil)
		client.Close()
	}
	return err
}

func (other *peer) connect() (*rpc.Client, error) {
	if client := other.client.Load(); client != nil {
		return client, nil
	}
	if !other.dialling.TryLock() {
		return nil, errors.New("another call is dialling")
	}
	defer other.dialling.Unlock()

	conn, err := net.DialTimeout("tcp", other.address, dialTimeout)
	if err != nil {
		return nil, err
	}
	client := rpc.NewClient(conn)
	other.client.Store(client)
	return client, nil
}
