package lab

// The files package*.go watch a Raft that is no solution of the lab, but any package on net/rpc. It has no
// GetState and may have global variables, so three of its nodes can't share a module as in the survey. Squall
// therefore loads the module several times, and the setting `stage` says what for:
//
//   - trial: each node follows a schedule, and reports samples of itself (packagetrial.go). If several
//     fields fit, a second trial finds out which one the Raft goes by (packagerivals.go).
//   - inference: the module labels these samples, and finds the fields as for the lab (packageinfer.go).
//   - test: each node reads these fields, and reports them to Squall (packagenode.go, packagelog.go).

import (
	"reflect"
	"strings"
	"time"

	"example.org/squall/go"
	"example.org/squall/go/lab/shim"
)

// PackageOptions are what the user has declared beside SquallStart.
type PackageOptions struct {
	// Fields name where the state is, as the lab's option --field does.
	Fields map[string]string
	// SetAside are the names of rules that are not to be judged.
	SetAside []string
}

// Watcher follows one life of a node.
type Watcher interface {
	squall.Node
	squall.Settler
	CallWatcher
	// Started takes the results of SquallStart.
	Started(raft any, submit func(command string))
	// Apply takes a command that the Raft has applied.
	Apply(command string)
}

// CallWatcher sees the calls of a node. It gives each request and each reply a label: a message that says
// what it means to Raft, and whose Data describes it.
type CallWatcher interface {
	// Request labels a request that is about to be sent.
	Request(method string, args reflect.Value) squall.Message
	// Handle runs a handler, and labels its reply.
	Handle(*IncomingCall) (squall.Message, error)
	// Reply takes the reply to one of the node's own calls.
	Reply(method string, reply reflect.Value)
}

// IncomingCall is a request that is ready to be handled.
type IncomingCall struct {
	From int
	// Kind is that of its label.
	Kind        uint8
	Method      string
	Args, Reply reflect.Value
	// Run calls the handler.
	Run func() error
}

// The kinds of the messages that mean nothing to Raft, or nothing that is known.
const (
	OtherCallKind  = 62
	ConnectionKind = 127
)

// ResentKind is added to the kind of a call's message when its connection sends it again.
const ResentKind = 64

// ServePackage does the work of the stage that the environment names. boot starts a node with its watcher.
func ServePackage(options PackageOptions, boot func(squall.Boot, *squall.Effects, Watcher) squall.Node) {
	all := environment()
	for what, field := range options.Fields {
		all["field."+what] = field
	}

	var watch func(squall.Boot, *squall.Effects) Watcher
	traits := squall.Traits{HidesLog: true, HidesTermAndVote: true, DescribesMessages: true}
	switch all["stage"] {
	case "trial":
		watch = func(boot squall.Boot, out *squall.Effects) Watcher {
			node := newTrialNode(boot, out, time.Duration(all.number("phase")))
			node.isGentle = all.has("gentle")
			if all.has("rivals") {
				return &probingNode{trialNode: node, rivals: strings.Fields(all["rivals"])}
			}
			return node
		}
	case "inference":
		traits.Remarks = inferFromTrial(all).lines()
		for what, field := range options.Fields {
			traits.Remarks = append(traits.Remarks, "named."+what+"="+field)
		}
	default:
		shared := newPackageSetup(decodeFindings(all["findings"]), options, all.has("compacts"))
		watch = shared.watch
		traits.HidesLog = !shared.layout.showsLog()
		traits.Rules = packageRules
		for _, rule := range options.SetAside {
			traits.Remarks = append(traits.Remarks, "aside="+rule)
		}
	}

	shim.Contended = map[uint64]*shim.Lock{}
	squall.Serve(aboutPackage(), func(start squall.Boot, out *squall.Effects) (squall.Node, error) {
		shuffleRuntime(start.Rand)
		watcher, naps := watch(start, out), &naps{chance: start.Rand}
		shim.OnBegin, shim.Nap, shim.Clock = squall.Yield, naps.take, start.Now
		return nappingNode{boot(start, out, watcher), watcher, naps}, nil
	})
	squall.Declare(traits)
	enlargeStacks()
}

func aboutPackage() squall.About {
	about := squall.About{Goroutines: true, Files: squall.Journaled, Lacks: map[string]string{}}

	// `squall explain` knows the harness's own messages by names that begin with TCP.
	other := squall.Kind{
		Number: OtherCallKind, Name: "OtherCall", Function: squall.Other, PromisesNothing: true,
	}
	for _, kind := range append(kinds(), other) {
		resent := kind
		resent.Number, resent.Name = kind.Number+ResentKind, "TCP resend of "+kind.Name
		about.Kinds = append(about.Kinds, kind, resent)
	}
	about.Kinds = append(about.Kinds,
		squall.Kind{Number: ConnectionKind, Name: "TCP", Function: squall.Other, PromisesNothing: true})

	lack := func(why string, features ...string) {
		for _, feature := range features {
			about.Lacks[feature] = why
		}
	}
	lack("a Go package gets only commands", "read: Index", "read: Lease", "read: Local", "follower_reads",
		"Transfer", "learners", "AddLearner, Promote, Remove, Replace")
	lack("a Go package has its own settings", "pre_vote", "check_quorum", "sticky: true", "priorities",
		"eager_votes: true", "max_inflight", "max_inflight_bytes", "max_uncommitted_bytes", "max_early_bytes")
	lack("a Go package has its own files", "snapshot_every", "logs")
	lack("a Go package has its own connections", "rpc.breaker", "rpc.send_queue", "rpc.serial")
	return about
}
