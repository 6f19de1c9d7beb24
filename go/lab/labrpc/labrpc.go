// Package labrpc stands in for the course's network. A solution uses one method of it.
package labrpc

// ClientEnd is the way to one peer.
type ClientEnd struct {
	call func(method string, args, reply any) bool
}

// NewEnd returns an end whose calls go to this function.
func NewEnd(call func(method string, args, reply any) bool) *ClientEnd { return &ClientEnd{call} }

// Call sends a request, and returns whether a reply came.
func (end *ClientEnd) Call(method string, args, reply any) bool { return end.call(method, args, reply) }
