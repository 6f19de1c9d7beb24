package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
)

// Whether each member has a network namespace, so that the kernel can drop its packets. A bridge in this
// program's own namespace joins them.
var hasNamespaces bool

func host(member int) string {
	if !hasNamespaces {
		return "127.0.0.1"
	}
	return fmt.Sprintf("192.0.2.%d", 1+member)
}

func namespace(member int) string { return fmt.Sprintf("squall-measure-%d-%d", os.Getpid(), member) }

// The words that run a command on a member's machine.
func onHost(member int, words ...string) []string {
	if !hasNamespaces {
		return words
	}
	return append([]string{"ip", "netns", "exec", namespace(member)}, words...)
}

func execute(words ...string) error {
	if output, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, output)
	}
	return nil
}

func makeNamespaces() error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, other := range interfaces {
		if other.Flags&net.FlagUp != 0 {
			return errors.New("this trial needs its own network: run it as root under `unshare --net`")
		}
	}
	hasNamespaces = true

	commands := []string{
		"ip link add name switch type bridge",
		"ip address add 192.0.2.254/24 dev switch",
		"ip link set switch up",
	}
	for member := range members {
		name, port := namespace(member), fmt.Sprintf("port%d", member)
		commands = append(commands,
			"ip netns add "+name,
			"ip link add name "+port+" type veth peer name eth0 netns "+name,
			"ip link set "+port+" master switch up",
			"ip -n "+name+" address add "+host(member)+"/24 dev eth0",
			"ip -n "+name+" link set eth0 up",
			"ip -n "+name+" link set lo up",
			// Linux's own default, which some distributions change.
			"ip -n "+name+" route change 192.0.2.0/24 dev eth0 congctl cubic",
			// With offloading, packets would be of any size, and nobody would verify their checksums.
			"ip netns exec "+name+" ethtool -K eth0 tx off rx off tso off gso off",
		)
	}
	for _, command := range commands {
		if err := execute(strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}

func removeNamespaces() {
	if !hasNamespaces {
		return
	}

	// After an error, some of these were never made.
	for member := range members {
		_ = execute("ip", "link", "delete", fmt.Sprintf("port%d", member))
		_ = execute("ip", "netns", "delete", namespace(member))
	}
	_ = execute("ip", "link", "delete", "switch")
	hasNamespaces = false
}

// Applies a statement of nftables to the packets between two members. The receivers do that, because a
// sender's TCP would be told of a packet that its own machine drops.
func filterPackets(one, other int, statement string) error {
	filter := func(from, to int) error {
		rules := fmt.Sprintf(`add table ip fault
			add chain ip fault input { type filter hook input priority 0; }
			add rule ip fault input ip saddr %s %s`, host(from), statement)
		return execute(onHost(to, "nft", rules)...)
	}
	return errors.Join(filter(one, other), filter(other, one))
}

func removeFilters() (err error) {
	for member := range members {
		err = errors.Join(err, execute(onHost(member, "nft", "add table ip fault; delete table ip fault")...))
	}
	return err
}
