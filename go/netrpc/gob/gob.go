// Package gob stands in for encoding/gob. It gives the standard names to the lab's quicker encoding.
package gob

import (
	"io"

	"example.org/squall/go/lab/labgob"
)

// These are like the standard ones.
type (
	Encoder    = labgob.LabEncoder
	Decoder    = labgob.LabDecoder
	GobEncoder interface{ GobEncode() ([]byte, error) }
	GobDecoder interface{ GobDecode([]byte) error }
)

// NewEncoder returns an encoder that writes to this writer.
func NewEncoder(to io.Writer) *Encoder { return labgob.NewEncoder(to) }

// NewDecoder returns a decoder that reads from this reader.
func NewDecoder(from io.Reader) *Decoder { return labgob.NewDecoder(from) }

// Register lets interfaces hold the type of this value.
func Register(value any) { labgob.Register(value) }

// RegisterName is [Register] with a name for the type.
func RegisterName(name string, value any) { labgob.RegisterName(name, value) }
