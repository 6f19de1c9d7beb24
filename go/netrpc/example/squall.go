package raft

// SquallStart starts node me, at each boot. It is all that Squall needs of this package.
func SquallStart(me int, addresses []string, apply func(string)) (raft any, submit func(string)) {
	node, err := Start(me, addresses, "raft.log", apply)
	if err != nil {
		panic(err)
	}
	return node, func(command string) { node.Submit(command) }
}
