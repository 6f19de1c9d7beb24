package shim

import "reflect"

// ApplyCh is the address of the channel whose senders are noted; 0 for none.
var ApplyCh uintptr

// The sends on that channel that have not been received. A channel serves its senders in their order.
var senders []Site

// Sending is called before a statement that sends on a channel which may be applyCh.
func Sending(channel any) {
	if ApplyCh != 0 && reflect.ValueOf(channel).Pointer() == ApplyCh {
		senders = append(senders, Here(1))
	}
}

// TakeSender returns the code that has sent the message which was just received on applyCh; nil if that is
// not known, as for a case of a select.
func TakeSender() *Site {
	if len(senders) == 0 {
		return nil
	}
	first := &senders[0]
	senders = senders[1:]
	return first
}
