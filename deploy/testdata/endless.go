package assemble

import (
	"context"

	"sluice/filter"
)

// TestStuckScanIsReplaced adds this file to the program, by an overlay.
func init() {
	table = append(table, module{
		name: "endless", origins: incoming,
		build: always(func(*builder) filter.Entry { return filter.Entry{Module: endless{}} }),
	})
}

// endless is a module that never returns from a file of a certain name.
type endless struct{}

func (endless) Name() string { return "endless" }

func (m endless) Open(*filter.Session, *filter.Envelope, *filter.Channel) filter.Scanner { return m }

func (endless) OpenPart(p *filter.Part) {
	if len(p.Names) > 0 && p.Names[0] == "endless.txt" {
		select {}
	}
}

func (endless) PartData(*filter.Part, []byte) {}
func (endless) ClosePart(*filter.Part)        {}
func (endless) Write([]byte)                  {}
func (endless) IsReady() bool                 { return true }
func (endless) Finish(context.Context) error  { return nil }
func (endless) Close()                        {}
