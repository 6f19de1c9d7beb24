package main

import (
	"context"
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

// Sends a request to a member, with Vault's token if there is one. Reads the answer as JSON, unless
// `answer` is nil.
func send(ctx context.Context, token string, member int, method, path, body string, answer any) error {
	url := "http://" + address(clientPorts, member) + path
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	if token != "" {
		request.Header.Set("X-Vault-Token", token)
	}

	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	if answer == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(answer)
}

// Sends a request that a healthy member answers at once.
func ask(member int, method, path, body string, answer any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	return send(ctx, "", member, method, path, body, answer)
}

type etcd struct {
	preVote bool
	// Whether members reach each other through a proxy, which can cut their links.
	hasProxy bool
}

func (etcd) versionCommand() []string { return []string{*etcdProgram, "--version"} }
func (etcd) victory() string          { return "became leader at term" }
func (etcd) warmUp() time.Duration    { return 2 * time.Second }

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

func (etcd) put(ctx context.Context, member int) error {
	return send(ctx, "", member, "POST", "/v3/kv/put", `{"key": "a2V5", "value": "dmFsdWU="}`, nil)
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

// Followers need two of their timeouts to forget when they started.
func (consul) warmUp() time.Duration { return 10 * time.Second }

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
	leader, err := leaderOfAgents()
	if err != nil {
		return 0, err
	}
	// The write leaves all logs equal.
	return leader, ask(leader, "PUT", "/v1/kv/key", "value", nil)
}

// The leader of Consul or Nomad, once all members are voters and agree on it.
func leaderOfAgents() (int, error) {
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
	return leader, nil
}

type nomad struct{}

func (nomad) versionCommand() []string     { return []string{*nomadProgram, "version"} }
func (nomad) victory() string              { return "entering leader state" }
func (nomad) warmUp() time.Duration        { return 4 * time.Second }
func (nomad) leader(*cluster) (int, error) { return leaderOfAgents() }

func (nomad) command(_ int, folder string) []string {
	return []string{*nomadProgram, "agent", "-config", settingsFile(folder)}
}

// A server that looks for no update and no Consul. It is no client, which would ask the clouds about its
// machine.
func (nomad) settings(member int, folder string) string {
	var others []string
	for other := range members {
		if other != member {
			others = append(others, strconv.Quote(address(otherPorts, other)))
		}
	}
	port := *firstPort + member
	return fmt.Sprintf(`
		name = "s%d"
		data_dir = %q
		bind_addr = %q
		disable_update_check = true
		advertise { http = %[3]q, rpc = %[3]q, serf = %[3]q }
		ports { http = %d, rpc = %d, serf = %d }
		client { enabled = false }
		limits { http_max_conns_per_client = 0 }
		consul { auto_advertise = false, server_auto_join = false, client_auto_join = false }
		autopilot { cleanup_dead_servers = false }
		server {
			enabled = true
			bootstrap_expect = 3
			server_join { retry_join = [%s], retry_interval = "1s" }
		}`, member, folder, host(member), port+clientPorts, port+peerPorts, port+otherPorts, strings.Join(others, ", "))
}

func (nomad) put(ctx context.Context, member int) error {
	return send(ctx, "", member, "PUT", "/v1/var/key", `{"Items": {"key": "value"}}`, nil)
}
