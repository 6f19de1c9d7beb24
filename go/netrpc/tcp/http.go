//go:build !squall_without_http

package tcp

// This file has as much of an HTTP server as net/rpc needs. A client sends the path of its CONNECT request as
// one message, and gets the status as another. The Raft's own handler or router decides that status.

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Ends the run at a request of an HTTP client. The transport keeps its type, since programs tune or clone it.
func init() {
	refuse := func() { Refuse("it sends an HTTP request", onlyRPC) }
	transport := http.DefaultTransport.(*http.Transport)

	// The proxy is chosen in the caller's goroutine, so that the message has its place.
	transport.Proxy = func(*http.Request) (*url.URL, error) {
		refuse()
		return nil, nil
	}
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		refuse()
		return nil, nil
	}
}

// Server stands in for [http.Server]. Only Addr and Handler have an effect: the limits of a real server don't
// apply to a connection that net/rpc has taken over.
type Server struct {
	Addr    string
	Handler http.Handler

	ReadTimeout, ReadHeaderTimeout, WriteTimeout, IdleTimeout time.Duration
	MaxHeaderBytes                                            int
	ErrorLog                                                  *log.Logger
	BaseContext                                               func(net.Listener) context.Context
	ConnState                                                 func(net.Conn, http.ConnState)

	listeners []net.Listener
	isClosed  bool
}

// Serve stands in for [http.Serve].
func Serve(listener net.Listener, handler http.Handler) error {
	return (&Server{Handler: handler}).Serve(listener)
}

// ListenAndServe stands in for [http.ListenAndServe].
func ListenAndServe(address string, handler http.Handler) error {
	return (&Server{Addr: address, Handler: handler}).ListenAndServe()
}

// ListenAndServe stands in for [http.Server.ListenAndServe].
func (server *Server) ListenAndServe() error {
	listener, err := Listen("tcp", cmp.Or(server.Addr, ":80"))
	if err != nil {
		return err
	}
	return server.Serve(listener)
}

// Serve stands in for [http.Server.Serve].
func (server *Server) Serve(listener net.Listener) error {
	defer listener.Close()
	server.listeners = append(server.listeners, listener)

	for !server.isClosed {
		conn, err := listener.Accept()
		if err == nil {
			go server.serve(Unwrapped(conn))
		} else if !server.isClosed {
			return err
		}
	}
	return http.ErrServerClosed
}

// Hands the request of a connection to the handler, and answers it unless that takes the connection over.
func (server *Server) serve(conn *TCPConn) {
	first, _ := conn.Receive()
	path, isRequest := strings.CutPrefix(string(first.Payload), ConnectPrefix)
	if !isRequest {
		conn.Close()
		return
	}

	handler := server.Handler
	if handler == nil {
		handler = http.DefaultServeMux
	}
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Path: path}, Header: http.Header{}}
	answer := &response{conn: conn, status: http.StatusOK}
	handler.ServeHTTP(answer, request)

	if !answer.isHijacked {
		conn.Send(Message{Payload: fmt.Append(nil, answer.status, " ", http.StatusText(answer.status))})
		conn.Close()
	}
}

// Close stands in for [http.Server.Close]. Like that it leaves the connections of net/rpc open.
func (server *Server) Close() error {
	server.isClosed = true
	for _, listener := range server.listeners {
		listener.Close()
	}
	return nil
}

// Shutdown stands in for [http.Server.Shutdown].
func (server *Server) Shutdown(context.Context) error { return server.Close() }

// SetKeepAlivesEnabled has no effect.
func (*Server) SetKeepAlivesEnabled(bool) {}

// An [http.ResponseWriter] and [http.Hijacker] that keeps only the status.
type response struct {
	conn       *TCPConn
	status     int
	isHijacked bool
}

func (*response) Header() http.Header            { return http.Header{} }
func (*response) Write(body []byte) (int, error) { return len(body), nil }
func (answer *response) WriteHeader(status int)  { answer.status = status }

func (answer *response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	answer.isHijacked = true
	return answer.conn, nil, nil
}
