package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

const members = 3

// Each member has three ports.
const (
	clientPorts = 0
	peerPorts   = 10
	otherPorts  = 20
)

func address(ports, member int) string {
	return fmt.Sprintf("%s:%d", host(member), *firstPort+ports+member)
}

// What differs between the systems.
type system interface {
	// The command that prints the version in its first line.
	versionCommand() []string
	command(member int, folder string) []string
	// The words in the log of a member that has won an election.
	victory() string
	// The leader, if all members agree on one.
	leader(*cluster) (int, error)
	// How long after a member's start its timers are as on any other day.
	warmUp() time.Duration
}

// A system that takes its settings from a file.
type configured interface {
	settings(member int, folder string) string
}

func settingsFile(folder string) string { return folder + "/settings.hcl" }

// Three servers, which this program has started.
type cluster struct {
	ctx       context.Context
	system    system
	version   string
	folder    string
	processes [members]*exec.Cmd
	ended     [members]chan struct{}
	proxy     *proxy

	mutex     sync.Mutex
	victories []time.Time
}

func startCluster(ctx context.Context, system system) (*cluster, error) {
	// A port in use would lead to somebody else's server.
	for port := 0; port < 30 && !hasNamespaces; port++ {
		listener, err := net.Listen("tcp", address(port, 0))
		if err != nil {
			return nil, fmt.Errorf("%w; choose other ports with -port", err)
		}
		listener.Close()
	}
	words := system.versionCommand()
	version, err := exec.Command(words[0], words[1:]...).Output()
	if err != nil {
		return nil, err
	}
	cluster := &cluster{ctx: ctx, system: system}
	cluster.version, _, _ = strings.Cut(string(version), "\n")
	if cluster.folder, err = os.MkdirTemp("", "squall-measure-"); err != nil {
		return nil, err
	}
	if etcd, ok := system.(etcd); ok && etcd.hasProxy {
		cluster.proxy, err = startProxy()
	}
	for member := 0; member < members && err == nil; member++ {
		err = cluster.start(member)
		// Servers that start together would tick together.
		cluster.sleep(rand.N(time.Second))
	}
	if err != nil {
		cluster.close()
		return nil, err
	}
	return cluster, nil
}

func (cluster *cluster) start(member int) error {
	folder := fmt.Sprintf("%s/%d", cluster.folder, member)
	if system, ok := cluster.system.(configured); ok {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(settingsFile(folder), []byte(system.settings(member, folder)), 0o600); err != nil {
			return err
		}
	}

	words := onHost(member, cluster.system.command(member, folder)...)
	process := exec.Command(words[0], words[1:]...)
	// Variables would change its settings.
	process.Env = []string{}
	log, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	process.Stderr = process.Stdout
	if err := process.Start(); err != nil {
		return err
	}
	ended := make(chan struct{})
	cluster.processes[member], cluster.ended[member] = process, ended
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(log); lines.Scan(); {
			if strings.Contains(lines.Text(), cluster.system.victory()) {
				cluster.mutex.Lock()
				cluster.victories = append(cluster.victories, time.Now())
				cluster.mutex.Unlock()
			}
		}
		_ = process.Wait()
	}()

	if vault, ok := cluster.system.(*vault); ok {
		return vault.unseal(cluster, member)
	}
	return nil
}

func (cluster *cluster) signal(member int, signal os.Signal) {
	// A process that has ended needs none.
	_ = cluster.processes[member].Process.Signal(signal)
}

func (cluster *cluster) kill(member int) {
	cluster.signal(member, os.Kill)
	<-cluster.ended[member]
}

func (cluster *cluster) close() {
	for member, process := range cluster.processes {
		if process != nil {
			cluster.kill(member)
		}
	}
	if cluster.proxy != nil {
		cluster.proxy.close()
	}
	os.RemoveAll(cluster.folder)
}

func (cluster *cluster) sleep(length time.Duration) {
	select {
	case <-time.After(length):
	case <-cluster.ctx.Done():
	}
}

// Tries something until it works, for at most 90 s.
func retry[T any](cluster *cluster, try func() (T, error)) (T, error) {
	for deadline := time.Now().Add(90 * time.Second); ; cluster.sleep(200 * time.Millisecond) {
		if value, err := try(); err == nil || time.Now().After(deadline) || cluster.ctx.Err() != nil {
			return value, errors.Join(err, cluster.ctx.Err())
		}
	}
}

// Waits until all members agree on a leader.
func (cluster *cluster) settle() (int, error) {
	return retry(cluster, func() (int, error) { return cluster.system.leader(cluster) })
}

// Waits for the first election that is won after this time, and returns the seconds until then.
func (cluster *cluster) newLeader(since time.Time) (float64, error) {
	return retry(cluster, func() (float64, error) {
		cluster.mutex.Lock()
		defer cluster.mutex.Unlock()
		for _, victory := range cluster.victories {
			if victory.After(since) {
				return victory.Sub(since).Seconds(), nil
			}
		}
		return 0, errors.New("no leader was elected")
	})
}
