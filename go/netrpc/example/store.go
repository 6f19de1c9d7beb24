package raft

import (
	"bytes"
	"encoding/gob"
	"io"
	"os"
)

// A file of changes, and the state that they add up to.
type store struct {
	file                *os.File
	term, vote, entries int
}

// The term and the vote, and the log from an index on.
type change struct {
	Term, Vote, From int
	Entries          []Entry
}

// Reads the node's state from a file, and drops a last change that was written only in part.
func (node *Node) restore(name string) error {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_APPEND|os.O_SYNC, 0o600)
	if err != nil {
		return err
	}
	data, err := io.ReadAll(file)
	if err != nil {
		return err
	}

	rest, intact := bytes.NewReader(data), 0
	for {
		var next change
		if gob.NewDecoder(rest).Decode(&next) != nil {
			break
		}
		node.currentTerm, node.votedFor = next.Term, next.Vote
		node.log = append(node.log[:next.From], next.Entries...)
		intact = len(data) - rest.Len()
	}

	node.store = &store{file, node.currentTerm, node.votedFor, len(node.log)}
	return file.Truncate(int64(intact))
}

// Makes the node's state durable. A node whose disk fails can't go on.
func (node *Node) save() {
	saved := node.store
	wanted := store{saved.file, node.currentTerm, node.votedFor, len(node.log)}
	if *saved == wanted {
		return
	}

	var data bytes.Buffer
	next := change{wanted.term, wanted.vote, saved.entries, node.log[saved.entries:]}
	err := gob.NewEncoder(&data).Encode(next)
	if err == nil {
		_, err = saved.file.Write(data.Bytes())
	}
	if err != nil {
		panic(err)
	}
	*saved = wanted
}
