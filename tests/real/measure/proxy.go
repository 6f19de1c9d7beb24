package main

import (
	"net"
	"regexp"
	"sync"
	"sync/atomic"
	"time"
)

// The header in which a member of etcd names itself.
var caller = regexp.MustCompile(`X-Server-From: (\w+)`)

// Stands before the peer port of each member. A link that is cut holds its bytes, as TCP does while packets are dropped.
type proxy struct {
	listeners []net.Listener
	// The member for each id.
	ids sync.Map
	// The two ends of the link that is cut, a bit for each member.
	cut atomic.Uint32
}

func startProxy() (*proxy, error) {
	proxy := &proxy{}
	for member := range members {
		listener, err := net.Listen("tcp", address(otherPorts, member))
		if err != nil {
			return proxy, err
		}
		proxy.listeners = append(proxy.listeners, listener)
		go func() {
			for {
				incoming, err := listener.Accept()
				if err != nil {
					return
				}
				go proxy.serve(incoming, member)
			}
		}()
	}
	return proxy, nil
}

func (proxy *proxy) close() {
	proxy.cut.Store(0)
	for _, listener := range proxy.listeners {
		listener.Close()
	}
}

func (proxy *proxy) serve(incoming net.Conn, member int) {
	defer incoming.Close()
	outgoing, err := net.Dial("tcp", address(peerPorts, member))
	if err != nil {
		return
	}
	defer outgoing.Close()
	var id atomic.Value
	pump := func(from, to net.Conn) {
		defer to.Close()
		buffer := make([]byte, 1<<16)
		for {
			length, err := from.Read(buffer)
			if found := caller.FindSubmatch(buffer[:length]); found != nil {
				id.CompareAndSwap(nil, string(found[1]))
			}
			other, isKnown := proxy.ids.Load(id.Load())
			for isKnown && proxy.cut.Load() == 1<<member|1<<other.(int) {
				time.Sleep(10 * time.Millisecond)
			}
			if _, failure := to.Write(buffer[:length]); err != nil || failure != nil {
				return
			}
		}
	}
	go pump(outgoing, incoming)
	pump(incoming, outgoing)
}
