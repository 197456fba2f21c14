package assemble

import "testing"

func TestMemoryFollowsTheContainer(t *testing.T) {
	const engine = "antivirus: {engines: [{name: clamav, address: \"127.0.0.1:3310\"}]}\n"
	for _, c := range []struct {
		container int64 // MiB
		settings  string
		keys      int
		want      [4]int64 // MiB for messages, for unpacking, for engines, and missing
	}{
		{0, engine, 0, [4]int64{1024, 512, 256, 0}},
		// This is the chart's default.
		{3072, engine, 9, [4]int64{1024, 512, 256, 0}},
		{1024, engine, 0, [4]int64{320, 160, 80, 0}},
		{512, engine, 0, [4]int64{102, 128, 64, 0}},
		{256, "", 0, [4]int64{102, 128, 0, 102}},
		// A written value stays, even if it is the default.
		{512, "limits: {memory: 1GiB}\n", 0, [4]int64{1024, 512, 0, 0}},
		{512, engine + "limits: {memory: 8MiB}\n", 0, [4]int64{8, 128, 2, 0}},
		// One floor raises no other share, and never exceeds the default.
		{512, "limits: {max_message: 200MiB}\n", 0, [4]int64{402, 128, 0, 146}},
		{512, "", 1, [4]int64{652, 128, 0, 396}},
		{512, "", 9, [4]int64{1024, 128, 0, 768}},
	} {
		l := mustLoad(t, c.settings)
		l.ContainerMemory, l.Ciphers.Files = c.container<<20, make([]KeyFile, c.keys)
		if got := [4]int64{l.MessageMemory() >> 20, l.UnpackMemory() >> 20, l.ScanMemory() >> 20, l.CountMissingMemory() >> 20}; got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
