//go:build !squall_without_http

package rpc

import (
	"net/http"

	"example.org/squall/go/netrpc/tcp"
)

// HandleHTTP is [Server.HandleHTTP] of the default server, at the usual path.
func HandleHTTP() { DefaultServer.HandleHTTP(DefaultRPCPath, DefaultDebugPath) }

// HandleHTTP serves calls at a path of the default HTTP router. There is no page for debugging.
func (server *Server) HandleHTTP(path, _ string) { http.Handle(path, server) }

// ServeHTTP takes the connection of a request over, and serves it.
func (server *Server) ServeHTTP(response http.ResponseWriter, _ *http.Request) {
	if conn, _, err := response.(http.Hijacker).Hijack(); err == nil {
		tcp.Unwrapped(conn).Send(tcp.Message{Payload: []byte(connected)})
		server.ServeConn(conn)
	}
}
