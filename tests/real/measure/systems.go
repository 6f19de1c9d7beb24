package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

var errNoAgreement = errors.New("the members agree on no leader")

// Asks a member, and reads its answer as JSON.
func ask(member int, method, path, body string, answer any) error {
	request, err := http.NewRequest(method, "http://"+address(clientPorts, member)+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	client := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(answer)
}

type etcd struct {
	preVote bool
	// Whether members reach each other through a proxy, which can cut their links.
	hasProxy bool
}

func (etcd) versionCommand() []string { return []string{*etcdProgram, "--version"} }
func (etcd) victory() string          { return "became leader at term" }

func (etcd etcd) command(member int, folder string) []string {
	advertised := peerPorts
	if etcd.hasProxy {
		advertised = otherPorts
	}
	var all []string
	for other := range members {
		all = append(all, fmt.Sprintf("m%d=http://%s", other, address(advertised, other)))
	}
	return append([]string{
		*etcdProgram,
		fmt.Sprintf("--name=m%d", member),
		"--data-dir=" + folder,
		"--listen-client-urls=http://" + address(clientPorts, member),
		"--advertise-client-urls=http://" + address(clientPorts, member),
		"--listen-peer-urls=http://" + address(peerPorts, member),
		"--initial-advertise-peer-urls=http://" + address(advertised, member),
		"--initial-cluster=" + strings.Join(all, ","),
		fmt.Sprintf("--pre-vote=%t", etcd.preVote),
	}, strings.Fields(*etcdFlags)...)
}

func (etcd) leader(cluster *cluster) (int, error) {
	var ids, leaders []string
	for member := range members {
		var status struct {
			Header struct {
				ID string `json:"member_id"`
			}
			Leader string
		}
		if err := ask(member, "POST", "/v3/maintenance/status", "{}", &status); err != nil {
			return 0, err
		}
		ids, leaders = append(ids, status.Header.ID), append(leaders, status.Leader)
		if id, err := strconv.ParseUint(status.Header.ID, 10, 64); err == nil && cluster.proxy != nil {
			cluster.proxy.ids.Store(strconv.FormatUint(id, 16), member)
		}
	}
	return agreed(leaders, ids)
}

// The member that all name as their leader.
func agreed(leaders, names []string) (int, error) {
	leader := slices.Index(names, leaders[0])
	if leaders[0] == "" || leader < 0 || len(slices.Compact(leaders)) > 1 {
		return 0, errNoAgreement
	}
	return leader, nil
}

type consul struct{}

func (consul) versionCommand() []string { return []string{*consulProgram, "version"} }
func (consul) victory() string          { return "entering leader state" }

func (consul) command(member int, folder string) []string {
	port := *firstPort + member
	words := []string{
		*consulProgram, "agent", "-server", "-bootstrap-expect=3", fmt.Sprintf("-node=s%d", member), "-data-dir=" + folder,
		"-bind=127.0.0.1", "-client=127.0.0.1", "-retry-interval=1s",
		"-hcl=disable_update_check = true",
		// The killed server stays a member, as in the scenario.
		"-hcl=autopilot { cleanup_dead_servers = false }",
		fmt.Sprintf("-hcl=ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }",
			port+clientPorts, port+peerPorts, port+otherPorts),
	}
	for other := range members {
		if other != member {
			words = append(words, "-retry-join="+address(otherPorts, other))
		}
	}
	return words
}

func (consul) leader(*cluster) (int, error) {
	leaders, addresses := make([]string, members), make([]string, members)
	for member := range members {
		addresses[member] = address(peerPorts, member)
		if err := ask(member, "GET", "/v1/status/leader", "", &leaders[member]); err != nil {
			return 0, err
		}
	}
	leader, err := agreed(leaders, addresses)
	if err != nil {
		return 0, err
	}
	var voters []string
	if err := ask(leader, "GET", "/v1/status/peers", "", &voters); err != nil || len(voters) < members {
		return 0, errors.Join(err, errNoAgreement)
	}
	// The write leaves all logs equal.
	return leader, ask(leader, "PUT", "/v1/kv/key", "value", new(bool))
}
