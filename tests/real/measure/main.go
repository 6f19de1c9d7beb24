// Command measure makes faults in real clusters of etcd, Consul, Nomad and Vault on 127.0.0.1, and writes
// down what they cost. Faults of packets are made in network namespaces instead.
//
//	go run . [flags] TRIAL..
//
// Each figure goes to a file of its own in -out, one sample a line. tests/real/mod.rs holds Squall against these files.
package main

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

var (
	etcdProgram   = flag.String("etcd", "etcd", "the etcd `program`")
	consulProgram = flag.String("consul", "consul", "the Consul `program`")
	nomadProgram  = flag.String("nomad", "nomad", "the Nomad `program`")
	vaultProgram  = flag.String("vault", "vault", "the Vault `program`")
	etcdFlags     = flag.String("etcd-flags", "", "further `flags` for each etcd, such as the advised timers")
	repeats       = flag.Int("repeats", 40, "how often each fault is made")
	tailLength    = flag.Duration("tail-length", 20*time.Minute, "how long etcd-slow-tail goes on")
	tailIndex     = flag.Float64("tail-index", 1, "in etcd-slow-tail, hangs twice as long are 2^`n` times as rare")
	firstPort     = flag.Int("port", 23000, "the first of 30 free ports")
	outFolder     = flag.String("out", "..", "the `folder` for the samples")
)

// Samples by the name of their figure.
type figures map[string]float64

func main() {
	flag.Parse()
	names := flag.Args()
	if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return findTrial(name).run == nil }) {
		fmt.Fprintln(os.Stderr, "name some of these trials:", strings.Join(slices.Sorted(maps.Keys(trials)), " "), packetTrialsUsage)
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	for _, name := range names {
		if err := measure(ctx, name); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
			os.Exit(1)
		}
	}
}

// Repeats a trial in one cluster, and adds its figures to the samples. Returns the system's version.
func repeat(ctx context.Context, name string, times int, samples map[string][]float64) (string, error) {
	if packetTrialName.MatchString(name) {
		defer removeNamespaces()
		if err := makeNamespaces(); err != nil {
			return "", err
		}
	}
	trial := findTrial(name)
	cluster, err := startCluster(ctx, trial.system)
	if err != nil {
		return "", err
	}
	defer cluster.close()

	for range times {
		found, err := trial.once(cluster)
		if err != nil {
			return "", err
		}
		fmt.Println(time.Now().Format(time.TimeOnly), name, found)
		for figure, value := range found {
			samples[figure] = append(samples[figure], value)
		}
	}
	return cluster.version, nil
}

// Repeats a trial, and saves its samples.
func measure(ctx context.Context, name string) (err error) {
	// Connections remember lost packets for a long time, so each such fault gets a new cluster.
	clusters, times := 1, *repeats
	if packetTrialName.MatchString(name) {
		clusters, times = *repeats, 1
	}

	var version string
	samples := map[string][]float64{}
	for range clusters {
		if version, err = repeat(ctx, name, times, samples); err != nil {
			return err
		}
	}

	for figure, values := range samples {
		slices.Sort(values)
		text := fmt.Sprintf("# %s\n", version)
		for _, value := range values {
			text += fmt.Sprintf("%.3f\n", value)
		}
		if err := os.WriteFile(filepath.Join(*outFolder, name+"-"+figure+".txt"), []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
