package demo

import (
	"math/rand/v2"
	"testing"

	"sluice/fingerprint"
	"sluice/test/smtptest"
)

// Each run of the demo has another seed, which decides what sample of a text is compared. A variant with a whole
// new greeting is, under one seed in 350, taken for another message above the same footer.
func TestVariantIsKnownUnderManySeeds(t *testing.T) {
	smtptest.Unraced(t, "there is one goroutine")
	seeds := rand.NewChaCha8([32]byte{})
	for range 2000 {
		var seed fingerprint.Seed
		_, _ = seeds.Read(seed[:]) // it cannot fail
		c, err := fingerprint.New(fingerprint.Config{Memory: fingerprint.LeastMemory, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		offer := sketchText(c, demoOffer)
		c.Set(offer.ID(), c.Distinct(offer), fingerprint.Refuse, fingerprint.Facts{Operator: true})
		if len(c.Find(sketchText(c, demoVariant.Replace(demoOffer)))) != 1 {
			t.Errorf("seed %x: the variant does not belong to the offer's campaign", seed)
		}
		c.Close()
	}
}

func sketchText(c *fingerprint.Catalogue, text string) *fingerprint.Sketch {
	b := c.Builder()
	defer b.Close()
	b.Text([]byte(text), false)
	return b.Finish()
}
