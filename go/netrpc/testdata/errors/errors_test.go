package raft

import "testing"

func TestTheListHasTheErrorsOfTheStandardLibrary(t *testing.T) {
	for _, mismatch := range checkErrors("127.0.0.1:0") {
		t.Error(mismatch)
	}
}
