// Package stats counts mail by tenant and day, and adds up the counts of all pods. It knows no address.
// Days and months are those of UTC.
//
// The counts of one process for one day are a series of numbered batches, each of which never changes. A
// stored sum, of a day or a month, says up to which number it covers each series. So whoever adds sums
// and batches knows which he has, and no restart, repeated write or concurrent compaction counts one twice.
package stats
