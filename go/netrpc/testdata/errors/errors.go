// Package raft lists the errors of net/rpc, of its connections and of gob. Its own test checks the list
// against Go's library on loopback. A test of squall-guests adds this file to the example, and so checks
// the stand-ins.
package raft

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/rpc"
	"os"
	"strings"
	"syscall"
	"time"
)

// Service has a method for each way in which a call can end.
type Service struct{ entered, released chan struct{} }

// Pair is a request or a reply.
type Pair struct{ First, Second int }

// Echo returns its request.
func (*Service) Echo(request Pair, reply *Pair) error {
	*reply = request
	return nil
}

// Fail returns an error together with a reply.
func (*Service) Fail(request Pair, reply *Pair) error {
	*reply = request
	return errors.New("on purpose")
}

// Block returns only when all checks are over.
func (service *Service) Block(Pair, *Pair) error {
	service.entered <- struct{}{}
	<-service.released
	return nil
}

// A server at one address, and the checks that have failed.
type checker struct {
	address    string
	service    *Service
	server     *rpc.Server
	listener   net.Listener
	mismatches []string
}

// Makes all checks with a server at this address, and describes those that fail.
func checkErrors(address string) []string {
	c := &checker{service: &Service{make(chan struct{}), make(chan struct{})}, server: rpc.NewServer()}
	defer close(c.service.released)
	c.checkRegistration()

	c.listen(address)
	c.checkCalls()
	c.checkEncoding()
	c.checkAddresses()
	c.checkEndsOfDials()
	c.checkEndsOfConnections()
	c.checkListener()

	c.listen(c.address)
	c.checkHTTP()
	c.checkFiles()
	return c.mismatches
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		panic(err)
	}
	return value
}

func (c *checker) expect(what string, holds bool) {
	if !holds {
		c.mismatches = append(c.mismatches, what)
	}
}

// Checks that an error has a text with this ending. Its beginning may have a random port.
func (c *checker) expectText(err error, ending string) {
	c.expect(fmt.Sprintf("%v instead of %s", err, ending), strings.HasSuffix(fmt.Sprint(err), ending))
}

func (c *checker) expectKind(err, kind error) {
	c.expect(fmt.Sprintf("%v is no %v", err, kind), errors.Is(err, kind))
}

func (c *checker) listen(address string) {
	c.listener = must(net.Listen("tcp", address))
	c.address = c.listener.Addr().String()
}

// Returns a new client, and both ends of its connection.
func (c *checker) connect() (client *rpc.Client, own, other net.Conn) {
	own = must(net.Dial("tcp", c.address))
	other = must(c.listener.Accept())
	go c.server.ServeConn(other)
	return rpc.NewClient(own), own, other
}

// Returns the error of a call that is interrupted while its handler runs.
func (c *checker) interrupted(client *rpc.Client, interrupt func() error) error {
	call := client.Go("Service.Block", Pair{}, &Pair{}, nil)
	<-c.service.entered
	c.expectText(interrupt(), "<nil>")
	return (<-call.Done).Error
}

func (c *checker) checkRegistration() {
	c.expectText(c.server.Register(c.service), "<nil>")
	c.expectText(c.server.Register(c.service), "rpc: service already defined: Service")
	c.expectText(c.server.Register(c), "rpc.Register: type checker is not exported")
	c.expectText(c.server.Register(&Pair{}), "type Pair has no exported methods of suitable type")
}

func (c *checker) checkCalls() {
	client, _, _ := c.connect()
	reply := Pair{7, 7}
	c.expectText(client.Call("Echo", Pair{}, &reply), "rpc: service/method request ill-formed: Echo")
	c.expectText(client.Call("Other.Echo", Pair{}, &reply), "rpc: can't find service Other.Echo")
	c.expectText(client.Call("Service.Other", Pair{}, &reply), "rpc: can't find method Service.Other")

	c.expectKind(client.Call("Service.Fail", Pair{1, 2}, &reply), rpc.ServerError("on purpose"))
	c.expect("an error comes without a reply", reply == Pair{7, 7})

	var remote rpc.ServerError
	err := client.Call("Service.Echo", "text", &reply)
	c.expect("the server refuses a wrong type", errors.As(err, &remote))

	// A Raft that uses a reply twice relies on this, or trips over it.
	c.expectText(client.Call("Service.Echo", Pair{1, 0}, &reply), "<nil>")
	c.expect("a zero leaves the field of a reply as it is", reply == Pair{1, 7})

	c.expectText(client.Close(), "<nil>")
	c.expectKind(client.Close(), rpc.ErrShutdown)
	c.expectKind(client.Call("Service.Echo", Pair{}, &reply), rpc.ErrShutdown)
}

func (c *checker) checkEncoding() {
	type other struct{ Third int }
	type mistyped struct{ First string }
	type holder struct{ First any }

	client, _, _ := c.connect()
	const noMatch = "type mismatch: no fields matched compiling decoder for "
	c.expectText(client.Call("Service.Echo", other{}, &Pair{}), noMatch+"Pair")
	c.expectText(client.Call("Service.Echo", mistyped{}, &Pair{}), "for received field mistyped.First")
	c.expectText(client.Call("Service.Echo", Pair{}, nil), "<nil>")

	// A reply that can't be read ends the connection.
	c.expectText(client.Call("Service.Echo", Pair{}, &other{}), noMatch+"other")
	time.Sleep(10 * time.Millisecond)
	c.expectKind(client.Call("Service.Echo", Pair{}, &Pair{}), rpc.ErrShutdown)

	client, _, _ = c.connect()
	err := client.Call("Service.Echo", holder{other{}}, nil)
	c.expectText(err, "not registered for interface: raft.other")

	defer func() {
		c.expectText(fmt.Errorf("%v", recover()), "cannot encode nil pointer of type *raft.Pair")
	}()
	client, _, _ = c.connect()
	client.Call("Service.Echo", (*Pair)(nil), &Pair{})
}

func (c *checker) checkAddresses() {
	_, own, other := c.connect()
	_, second, _ := c.connect()
	same := func(one, other net.Addr) bool { return one.String() == other.String() }
	c.expect("both ends agree on the listener", same(own.RemoteAddr(), other.LocalAddr()))
	c.expect("both ends agree on the dialler", same(own.LocalAddr(), other.RemoteAddr()))
	c.expect("a dial has a port of its own", !same(own.LocalAddr(), second.LocalAddr()))
	c.expect("nobody listens at that port", other.RemoteAddr().String() != c.address)

	_, err := net.Dial("tcp", "7002")
	c.expectText(err, "dial tcp: address 7002: missing port in address")
	_, err = net.Dial("tcp", "")
	c.expectText(err, "dial tcp: missing address")
	_, err = net.Dial("tcp", "127.0.0.1:70020")
	c.expectText(err, "dial tcp: address 70020: invalid port")
	_, err = net.Listen("tcp", "7002")
	c.expectText(err, "listen tcp: address 7002: missing port in address")
}

func (c *checker) checkEndsOfDials() {
	cancelled, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := (&net.Dialer{}).DialContext(cancelled, "tcp", c.address)
	c.expectText(err, "dial tcp "+c.address+": operation was canceled")
	c.expectKind(err, context.Canceled)

	_, err = (&net.Dialer{Deadline: time.Now().Add(-time.Second)}).Dial("tcp", c.address)
	c.expectText(err, "dial tcp "+c.address+": i/o timeout")
	c.expectKind(err, context.DeadlineExceeded)
	c.expect("a late dial is a timeout", os.IsTimeout(err))
}

func (c *checker) checkEndsOfConnections() {
	client, _, _ := c.connect()
	c.expectKind(c.interrupted(client, client.Close), net.ErrClosed)

	client, _, other := c.connect()
	c.expectText(c.interrupted(client, other.Close), "unexpected EOF")
	c.expectKind(client.Call("Service.Echo", Pair{}, &Pair{}), rpc.ErrShutdown)

	client, own, _ := c.connect()
	setDeadline := func() error { return own.SetDeadline(time.Now().Add(time.Millisecond)) }
	c.expectKind(c.interrupted(client, setDeadline), os.ErrDeadlineExceeded)
	c.expectKind(client.Call("Service.Echo", Pair{}, &Pair{}), rpc.ErrShutdown)
}

func (c *checker) checkListener() {
	_, err := net.Listen("tcp", c.address)
	c.expectText(err, "listen tcp "+c.address+": bind: address already in use")

	c.expectText(c.listener.Close(), "<nil>")
	_, err = c.listener.Accept()
	c.expectText(err, "accept tcp "+c.address+": use of closed network connection")

	_, err = rpc.Dial("tcp", c.address)
	c.expectText(err, "dial tcp "+c.address+": connect: connection refused")
	c.expectKind(err, syscall.ECONNREFUSED)
}

func (c *checker) checkHTTP() {
	_, isUsual := http.DefaultTransport.(*http.Transport)
	c.expect("the default transport has its type", isUsual)

	router := http.NewServeMux()
	router.Handle(rpc.DefaultRPCPath, c.server)
	server := &http.Server{Handler: router}
	ended := make(chan error)
	go func() { ended <- server.Serve(c.listener) }()

	_, err := rpc.DialHTTPPath("tcp", c.address, "/other")
	c.expectText(err, "dial-http tcp "+c.address+": unexpected HTTP response: 404 Not Found")

	// The server leaves open the connections that it has handed over.
	client := must(rpc.DialHTTP("tcp", c.address))
	c.expectText(server.Close(), "<nil>")
	c.expectKind(<-ended, http.ErrServerClosed)
	c.expectText(client.Call("Service.Echo", Pair{}, &Pair{}), "<nil>")
}

// An encoder describes each type once, so a file needs as many decoders as it had encoders.
func (c *checker) checkFiles() {
	file := must(os.CreateTemp("", "gob"))
	defer os.Remove(file.Name())
	defer file.Close()

	encoder := gob.NewEncoder(file)
	for _, writer := range []*gob.Encoder{encoder, encoder, gob.NewEncoder(file)} {
		c.expectText(writer.Encode(Pair{1, 2}), "<nil>")
	}
	fromStart := func() *gob.Decoder {
		must(file.Seek(0, io.SeekStart))
		return gob.NewDecoder(file)
	}

	decoder := fromStart()
	for _, ending := range []string{"<nil>", "<nil>", "gob: duplicate type received"} {
		c.expectText(decoder.Decode(&Pair{}), ending)
	}

	// The first decoder has read ahead.
	c.expectText(fromStart().Decode(&Pair{}), "<nil>")
	c.expectKind(gob.NewDecoder(file).Decode(&Pair{}), io.EOF)

	c.expectText(file.Truncate(5), "<nil>")
	c.expectKind(fromStart().Decode(&Pair{}), io.ErrUnexpectedEOF)
}
