package squall

import "fmt"

// Traits are what software declares besides [About]. Write them with field names.
type Traits struct {
	// HidesLog says that it reports only the entries that it applies. Rules about logs are then not observable. If it does not know the
	// term of an entry, it reports term 1 for all.
	HidesLog bool
	// HidesTermAndVote says that it does not report every write of its term and vote. The rule about them is then not observable.
	HidesTermAndVote bool
	// Saves says that it keeps its state with [Effects.Save]. It can't have [About.Files] as well.
	Saves bool
	// StatesContents says that it tells what its messages say, with [Effects.SendStating].
	StatesContents bool
	// DescribesMessages says that the Data of each message begins with a line of text for people. The page of a run shows it.
	DescribesMessages bool
	// DelaysMessages says that the Data of each message ends with four bytes, the lowest first: the
	// milliseconds that it takes longer than usual in the network.
	DelaysMessages bool
	// ShutsDown says that it gets [ShutDown] before a fault stops it in order.
	ShutsDown bool
	// Knobs are its options and fault points that no field of a scenario stands for. Read them with [Boot.Knob].
	Knobs []Knob
	// Rules are those that it judges by itself, with [Effects.Held] and [Effects.Broken]; at most 256.
	Rules []Rule
	// Remarks are lines for the program that loads the module. Reports don't show them.
	Remarks []string

	_ struct{}
}

// Rule is a safety rule that software judges by itself. Reports list it with Squall's rules. Write it with field names.
type Rule struct {
	Name string
	// Demand says what has to hold, in one line.
	Demand string

	_ struct{}
}

// Declare adds traits to the software. Call it once, after [Serve].
func Declare(traits Traits) {
	served.saves = traits.Saves
	served.statesContents = traits.StatesContents
	line := func(holds bool, text string) {
		if holds {
			served.about = append(served.about, text+"\n"...)
		}
	}
	line(traits.HidesLog, "hides log")
	line(traits.HidesTermAndVote, "hides term and vote")
	line(traits.Saves, "files one save")
	line(traits.StatesContents, "states contents")
	line(traits.DescribesMessages, "describes messages")
	line(traits.DelaysMessages, "delays messages")
	line(traits.ShutsDown, "shuts down")
	declareKnobs(traits.Knobs)
	for _, rule := range traits.Rules {
		served.about = fmt.Appendf(served.about, "rule %s\t%s\n", oneLine(rule.Name), oneLine(rule.Demand))
	}
	for _, remark := range traits.Remarks {
		line(true, "remark "+oneLine(remark))
	}
}

// Save writes bytes that replace those of the last save, whole or not at all. It needs [Traits.Saves].
func (out *Effects) Save(data []byte) Write {
	out.u8(tagSave)
	out.data(data)
	return out.next()
}

// Saved returns the last save that was durable when this server started; empty if there was none.
func (out *Effects) Saved() []byte { return served.saved }

// Held reports that the rule at this place in [Traits.Rules] was examined, and held.
func (out *Effects) Held(rule uint8) {
	out.u8(tagHeld)
	out.u8(rule)
}

// Broken reports that the rule at this place in [Traits.Rules] was broken. The message follows the server's name in the report, as in
// "applied entry 7 twice". The server goes on.
func (out *Effects) Broken(rule uint8, message string) {
	out.u8(tagBroken)
	out.u8(rule)
	out.data([]byte(message))
}

// Matched reports that this leader takes a follower to have its log up to this entry. Squall checks that the entry
// was durable there.
func (out *Effects) Matched(follower ID, index uint64) {
	out.u8(tagMatched)
	out.u32(uint32(follower))
	out.u64(index)
}

// Acknowledges reports that this follower tells its leader of having the log up to this entry, in a message that
// waits for the write after. Squall checks that the entry is durable by then. Leave out an answer to the leader of an
// earlier term: its successor may have replaced the entry before it was written.
func (out *Effects) Acknowledges(index uint64, after Write) {
	out.u8(tagAcknowledges)
	out.u64(index)
	out.u64(uint64(after))
}

// Remark passes a text to the observers of the run. It is no part of the digest, and reports don't show it.
func (out *Effects) Remark(text string) {
	out.u8(tagRemark)
	out.data([]byte(text))
}

// Unsupported ends the run without a verdict, because the software does something that its adapter can't
// simulate. The text says what, as in "it opens a socket". Further lines may give help.
func (out *Effects) Unsupported(what string) {
	out.u8(tagUnsupported)
	out.data([]byte(what))
}

// Settle lets all other goroutines run until they are blocked. Only Step and Settled may call it, with [About.Goroutines].
func Settle() { settle() }
