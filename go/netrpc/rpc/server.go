package rpc

import (
	"errors"
	"io"
	"net"
	"reflect"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"example.org/squall/go"
	"example.org/squall/go/lab"
)

// Server serves the methods of the values that are registered with it.
type Server struct {
	// The methods of each service, by their names.
	services map[string]map[string]reflect.Value
}

// NewServer returns a server without services.
func NewServer() *Server { return &Server{} }

// DefaultServer is the server of the functions below.
var DefaultServer = NewServer()

// Register is [Server.Register] of the default server.
func Register(receiver any) error { return DefaultServer.Register(receiver) }

// RegisterName is [Server.RegisterName] of the default server.
func RegisterName(name string, receiver any) error { return DefaultServer.RegisterName(name, receiver) }

// Accept is [Server.Accept] of the default server.
func Accept(listener net.Listener) { DefaultServer.Accept(listener) }

// ServeConn is [Server.ServeConn] of the default server.
func ServeConn(conn io.ReadWriteCloser) { DefaultServer.ServeConn(conn) }

// Register serves the methods of a value under the name of its type.
func (server *Server) Register(receiver any) error {
	name := reflect.Indirect(reflect.ValueOf(receiver)).Type().Name()
	if name != "" && !isExported(name) {
		return errors.New("rpc.Register: type " + name + " is not exported")
	}
	return server.RegisterName(name, receiver)
}

// RegisterName serves the methods of a value under this name.
func (server *Server) RegisterName(name string, receiver any) error {
	value := reflect.ValueOf(receiver)
	methods := map[string]reflect.Value{}
	for index := range value.NumMethod() {
		if method := value.Method(index); isHandler(method.Type()) {
			methods[value.Type().Method(index).Name] = method
		}
	}

	switch {
	case name == "":
		return errors.New("rpc.Register: no service name for type " + value.Type().String())
	case len(methods) == 0:
		return errors.New("rpc.Register: type " + name + " has no exported methods of suitable type")
	case server.services[name] != nil:
		return errors.New("rpc: service already defined: " + name)
	}

	if server.services == nil {
		server.services = map[string]map[string]reflect.Value{}
	}
	server.services[name] = methods
	return nil
}

// Whether a method takes arguments and a pointer to a reply, both of public types, and returns an error.
func isHandler(method reflect.Type) bool {
	if method.NumIn() != 2 || method.NumOut() != 1 || method.Out(0) != reflect.TypeFor[error]() {
		return false
	}
	return isPublic(method.In(0)) && isPublic(method.In(1)) && method.In(1).Kind() == reflect.Pointer
}

func isPublic(kind reflect.Type) bool {
	if kind.Kind() == reflect.Pointer {
		return isPublic(kind.Elem())
	}
	return kind.PkgPath() == "" || isExported(kind.Name())
}

func isExported(name string) bool {
	first, _ := utf8.DecodeRuneInString(name)
	return unicode.IsUpper(first)
}

// Accept serves each connection of a listener, until that fails.
func (server *Server) Accept(listener net.Listener) {
	for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
		go server.ServeConn(conn)
	}
}

// ServeConn serves a connection until it ends. Each request gets a goroutine of its own.
func (server *Server) ServeConn(connection io.ReadWriteCloser) {
	codec := newCodec(connection)
	var handlers sync.WaitGroup
	for {
		request, kind, err := codec.read()
		if err != nil {
			break
		}

		call := &lab.IncomingCall{From: codec.conn.Peer(), Kind: kind, Method: request.text}
		err = server.prepare(call, codec)
		handlers.Add(1)
		go func() {
			defer handlers.Done()

			// Requests that arrive together are handled in any order, as with Go's own scheduler.
			squall.Yield()
			answer(codec, request.call, call, err)
		}()
	}

	handlers.Wait()
	codec.conn.Close()
}

// Handles the call with this number unless it has failed already, and sends its reply or its error.
func answer(codec *codec, number uint64, call *lab.IncomingCall, err error) {
	label := squall.Message{Kind: lab.OtherCallKind}
	if err == nil {
		label, err = watcher.Handle(call)
	}

	reply, body := packet{call: number}, any(struct{}{})
	if err != nil && err.Error() != "" {
		reply.text = err.Error()
		label.Data = []byte("error: " + strings.ReplaceAll(reply.text, "\n", " "))
	} else {
		body = call.Reply.Interface()
	}

	// net/rpc closes a connection if it can't encode a reply.
	if codec.write(label, reply, body) != nil && codec.failure == nil {
		codec.conn.Close()
	}
}

// Gives a call its arguments, an empty reply and its handler.
func (server *Server) prepare(call *lab.IncomingCall, codec *codec) error {
	handler, err := server.handlerOf(call.Method)
	if err != nil {
		_ = codec.decode(reflect.Value{})
		return err
	}

	args := reflect.New(handler.Type().In(0))
	if err := codec.decode(args); err != nil {
		return err
	}

	reply := reflect.New(handler.Type().In(1).Elem())
	switch empty := reply.Elem(); empty.Kind() {
	case reflect.Map:
		empty.Set(reflect.MakeMap(empty.Type()))
	case reflect.Slice:
		empty.Set(reflect.MakeSlice(empty.Type(), 0, 0))
	}

	call.Args, call.Reply = args.Elem(), reply
	call.Run = func() error {
		err, _ := handler.Call([]reflect.Value{call.Args, call.Reply})[0].Interface().(error)
		return err
	}
	return nil
}

// Returns the method with a name such as "Raft.RequestVote".
func (server *Server) handlerOf(name string) (handler reflect.Value, _ error) {
	dot := strings.LastIndex(name, ".")
	if dot < 0 {
		return handler, errors.New("rpc: service/method request ill-formed: " + name)
	}

	methods := server.services[name[:dot]]
	if methods == nil {
		return handler, errors.New("rpc: can't find service " + name)
	}
	if handler = methods[name[dot+1:]]; !handler.IsValid() {
		return handler, errors.New("rpc: can't find method " + name)
	}
	return handler, nil
}
