package background

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/klauspost/compress/zstd"
)

const (
	// clusters is the number of kinds into which real mail is sorted: 24, in so many rounds of k-means.
	clusters, rounds = 24, 8
	// mostOfSender limits the messages of one sender, or they would get a cluster of their own.
	mostOfSender = 3
	// A feature is counted if leastSenders of a cluster have it, so that no count tells of one person's words. A cluster
	// needs leastInCluster senders.
	leastSenders, leastInCluster = 3, 5
	// drawsPerRoot is the number of a cluster's examples, over the root of its senders: rare kinds matter as much.
	drawsPerRoot = 5
)

// Make returns the file for written examples and real mail. It depends on these and their order alone.
func Make(written, public []Mail) (string, error) {
	all := content{Written: written}
	for _, members := range sortIntoClusters(limitSenders(public, mostOfSender)) {
		members = limitSenders(members, 1)
		if len(members) >= leastInCluster {
			all.Clusters = append(all.Clusters, countFeatures(members))
		}
	}
	plain, err := json.Marshal(all)
	if err != nil {
		return "", err
	}
	w, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return "", err
	}
	file := w.EncodeAll(plain, []byte(Magic))
	if len(file) > Size {
		return "", fmt.Errorf("the background takes %d bytes, and background.Size is %d", len(file), Size)
	}
	return string(append(file, make([]byte, Size-len(file))...)), nil
}

func limitSenders(all []Mail, most int) []Mail {
	senders := map[string]int{}
	return slices.DeleteFunc(slices.Clone(all), func(m Mail) bool {
		senders[m.Sender]++
		return senders[m.Sender] > most
	})
}

func (m *Mail) listDistinct() Features {
	f := m.listFeatures()
	slices.Sort(f[0])
	f[0] = slices.Compact(f[0])
	return f
}

// countFeatures returns the cluster of messages whose senders all differ.
func countFeatures(members []Mail) cluster {
	c := cluster{Senders: len(members), Draws: int(drawsPerRoot * math.Sqrt(float64(len(members))))}
	counts := [...]map[uint64]int{{}, {}, {}}
	for _, m := range members {
		for g, list := range m.listDistinct() {
			for _, f := range list {
				counts[g][f]++
			}
		}
	}
	for g := range counts {
		for _, f := range slices.Sorted(maps.Keys(counts[g])) {
			if n := counts[g][f]; n >= leastSenders {
				c.Features[g], c.Counts[g] = append(c.Features[g], f), append(c.Counts[g], n)
			}
		}
	}
	return c
}

// A coordinate is one that is not 0 in a message's vector.
type coordinate struct {
	axis  int
	value float64
}

// makeVectors returns a vector for each message, in which all groups weigh the same, and the number of axes.
func makeVectors(all []Mail) ([][]coordinate, int) {
	vectors, axes := make([][]coordinate, len(all)), map[uint64]int{}
	for i, m := range all {
		for _, list := range m.listDistinct() {
			for _, f := range list {
				if _, has := axes[f]; !has {
					axes[f] = len(axes)
				}
				vectors[i] = append(vectors[i], coordinate{axes[f], 1 / math.Sqrt(float64(len(list)))})
			}
		}
	}
	return vectors, len(axes)
}

// sortIntoClusters does spherical k-means, starting from random messages.
func sortIntoClusters(all []Mail) (sorted [clusters][]Mail) {
	vectors, axes := makeVectors(all)
	home := rand.New(rand.NewPCG(1, 0)).Perm(len(all)) // each message's cluster; at first, most have none
	centres := make([][clusters]float64, axes)
	for range rounds {
		clear(centres)
		var squares [clusters]float64
		for i, k := range home {
			if k >= clusters {
				continue
			}
			for _, c := range vectors[i] {
				squares[k] += c.value * (2*centres[c.axis][k] + c.value)
				centres[c.axis][k] += c.value
			}
		}
		for i, vector := range vectors {
			var nearness [clusters]float64
			for _, c := range vector {
				for k, value := range &centres[c.axis] {
					nearness[k] += c.value * value
				}
			}
			for k := range nearness {
				nearness[k] /= math.Sqrt(max(squares[k], 1))
			}
			home[i] = slices.Index(nearness[:], slices.Max(nearness[:]))
		}
	}
	for i, k := range home {
		sorted[k] = append(sorted[k], all[i])
	}
	return sorted
}
