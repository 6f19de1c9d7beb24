package main

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A fault in a system. `run` makes it, repairs it, and returns the figures.
type trial struct {
	system system
	run    func(cluster *cluster, leader int, writers *writers) (figures, error)
}

var trials = map[string]trial{
	"etcd-kill":            {etcd{preVote: true}, kill},
	"etcd-pause":           {etcd{preVote: true}, pause},
	"etcd-stop":            {etcd{preVote: true}, stop(2 * time.Second)},
	"etcd-disk":            {etcd{preVote: true}, hangDisk},
	"etcd-slow-tail":       {etcd{preVote: true}, slowTail},
	"etcd-cut":             {etcd{preVote: true, hasProxy: true}, cutWithPreVote},
	"etcd-cut-no-pre-vote": {etcd{hasProxy: true}, cutWithoutPreVote},
	"consul-kill":          {consul{}, kill},
	"nomad-kill":           {nomad{}, kill},
	"vault-kill":           {&vault{}, kill},
	"vault-stop":           {&vault{}, stop(20 * time.Second)},
}

// The trial of this name. It has no `run` if there is no such trial.
func findTrial(name string) trial {
	if trial, ok := trials[name]; ok {
		return trial
	}
	return packetTrial(name)
}

const cutLength = 8 * time.Second

// Makes the fault once, at a random time after the cluster has settled.
func (trial trial) once(cluster *cluster) (figures, error) {
	if _, err := cluster.settle(); err != nil {
		return nil, err
	}
	var writers *writers
	if _, isConsul := trial.system.(consul); !isConsul && !hasNamespaces {
		var err error
		if writers, err = startWriters(cluster); err != nil {
			return nil, err
		}
		defer writers.stop()
	}
	// The random part keeps the fault from being in step with the members' timers.
	warmUp := trial.system.warmUp()
	cluster.sleep(warmUp + rand.N(min(warmUp, 10*time.Second)))
	leader, err := cluster.settle()
	if err != nil {
		return nil, err
	}
	cluster.sleep(rand.N(time.Second))
	found, err := trial.run(cluster, leader, writers)
	return found, errors.Join(err, cluster.ctx.Err())
}

func kill(cluster *cluster, leader int, writers *writers) (figures, error) {
	began := time.Now()
	cluster.kill(leader)
	elected, err := cluster.newLeader(began)
	found := figures{"leader": elected}
	if writers != nil {
		// etcd's patient client needs 7 s, and Vault's election may take longer than that.
		span := max(9*time.Second, time.Since(began)+5*time.Second)
		cluster.sleep(span - time.Since(began))
		found["gap"] = writers.open.gap(began, span)
		if writers.patient != nil {
			found["patient"] = writers.patient.gap(began, span)
		}
	}
	return found, errors.Join(err, cluster.start(leader))
}

func pause(cluster *cluster, leader int, _ *writers) (figures, error) {
	began := time.Now()
	cluster.signal(leader, syscall.SIGSTOP)
	cluster.sleep(3 * time.Second)
	cluster.signal(leader, syscall.SIGCONT)
	elected, err := cluster.newLeader(began)
	return figures{"leader": elected}, err
}

// Stops the leader gracefully, and watches the writes for this long.
func stop(span time.Duration) func(*cluster, int, *writers) (figures, error) {
	return func(cluster *cluster, leader int, writers *writers) (figures, error) {
		began := time.Now()
		cluster.signal(leader, syscall.SIGTERM)
		cluster.sleep(span)
		cluster.kill(leader)
		return figures{"gap": writers.open.gap(began, span)}, cluster.start(leader)
	}
}

func hangDisk(cluster *cluster, leader int, _ *writers) (figures, error) {
	began, err := holdSyncs(cluster, leader, 3*time.Second)
	if err != nil {
		return nil, err
	}
	elected, err := cluster.newLeader(began)
	return figures{"leader": elected}, err
}

// Lets strace hold each fdatasync of a member. Returns when it had attached itself.
func holdSyncs(cluster *cluster, member int, length time.Duration) (began time.Time, err error) {
	strace := exec.Command("strace", "-f", "-o", os.DevNull, "-e", "trace=fdatasync",
		"-e", "inject=fdatasync:delay_enter=60000000", "-p", strconv.Itoa(cluster.processes[member].Process.Pid))
	log, err := strace.StderrPipe()
	if err != nil {
		return began, err
	}
	if err := strace.Start(); err != nil {
		return began, err
	}
	line, _ := bufio.NewReader(log).ReadString('\n')
	began = time.Now()
	cluster.sleep(length)
	_ = strace.Process.Signal(syscall.SIGTERM)
	_ = strace.Wait()
	if !strings.Contains(line, "attached") {
		return began, fmt.Errorf("strace could not attach itself: %s", line)
	}
	return began, nil
}

// Cuts the link between the leader and a follower, and returns when that began and ended.
func cut(cluster *cluster, leader int) (began, ended time.Time) {
	follower := (leader + 1 + rand.N(members-1)) % members
	began = time.Now()
	cluster.proxy.cut.Store(1<<leader | 1<<follower)
	cluster.sleep(cutLength)
	cluster.proxy.cut.Store(0)
	return began, time.Now()
}

func cutWithPreVote(cluster *cluster, leader int, writers *writers) (figures, error) {
	began, _ := cut(cluster, leader)
	cluster.sleep(1500 * time.Millisecond)
	return figures{"failed": writers.open.failures(began, cutLength)}, nil
}

func cutWithoutPreVote(cluster *cluster, leader int, _ *writers) (figures, error) {
	_, ended := cut(cluster, leader)
	elected, err := cluster.newLeader(ended)
	return figures{"leader": elected}, err
}
