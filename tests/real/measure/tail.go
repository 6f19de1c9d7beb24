package main

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"
)

// The lines of a scrape that the forecast of `squall diagnose` needs.
var wanted = regexp.MustCompile(`(?m)^(etcd_disk_wal_fsync_duration_seconds_bucket|etcd_network_peer_round_trip_time_seconds_bucket|` +
	`etcd_server_(id|proposals_committed_total|leader_changes_seen_total)|process_start_time_seconds)\b.*\n`)

// Lets the disk of each member hang now and then, and counts the elections. It saves a scrape of each member from before and after.
func slowTail(cluster *cluster, _ int, _ *writers) (figures, error) {
	before, err := scrapeAll()
	if err != nil {
		return nil, err
	}
	began := time.Now()
	var group sync.WaitGroup
	failures := make([]error, members)
	for member := range members {
		group.Add(1)
		go func() {
			defer group.Done()
			failures[member] = hangNowAndThen(cluster, member, began.Add(*tailLength))
		}()
	}
	group.Wait()
	_, unsettled := cluster.settle()
	after, err := scrapeAll()
	if err := errors.Join(append(failures, unsettled, err)...); err != nil {
		return nil, err
	}
	elections := 0.0
	cluster.mutex.Lock()
	defer cluster.mutex.Unlock()
	for _, victory := range cluster.victories {
		if victory.After(began) {
			elections++
		}
	}
	err = os.WriteFile(filepath.Join(*outFolder, "etcd-slow-tail.prom"), []byte(before+after), 0o644)
	return figures{"elections": elections}, err
}

// Hangs come at random times, on average 15 s after the last one. They take 0.6 to 10 s, with a Pareto distribution.
func hangNowAndThen(cluster *cluster, member int, end time.Time) error {
	for cluster.ctx.Err() == nil {
		cluster.sleep(min(time.Duration(rand.ExpFloat64()*float64(15*time.Second)), time.Until(end)))
		if time.Now().After(end) {
			break
		}
		seconds := min(0.6*math.Pow(1-rand.Float64(), -1 / *tailIndex), 10)
		if _, err := holdSyncs(cluster, member, time.Duration(seconds*float64(time.Second))); err != nil {
			return err
		}
	}
	return nil
}

// The metrics of all members, each after the header with its time.
func scrapeAll() (string, error) {
	var text strings.Builder
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for member := range members {
		response, err := client.Get("http://" + address(clientPorts, member) + "/metrics")
		if err != nil {
			return "", err
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&text, "Date: %s\n%s", response.Header.Get("Date"), strings.Join(wanted.FindAllString(string(body), -1), ""))
	}
	return text.String(), nil
}
