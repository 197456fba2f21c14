package tracking

import "testing"

func TestOwnMailIsListedButNotCounted(t *testing.T) {
	digest, restored := ordinary(2, noon), ordinary(3, noon)
	digest.Own, restored.Own, restored.Restored = true, true, true
	d := newDepot("eu")
	d.putAs(classSmall, mergeSegments([]segment{segmentOf(ordinary(1, noon), digest), segmentOf(restored)}, allMail)[0])
	for name, l := range map[string]*Log{"memory": one(atNoon(), ordinary(1, noon), digest, restored), "store": podOn(atNoon(), d)} {
		found, err := l.Search(t.Context(), Query{Owners: everybody, Count: true})
		if err != nil || len(found.Mail) != 3 || found.Counts[Delivered] != 1 || found.Shown[Delivered] != 1 {
			t.Errorf("%s: %d found, counts %v and %v: %v", name, len(found.Mail), found.Counts, found.Shown, err)
		}
		for _, o := range found.Mail {
			if o.Own != (o.ID != number(1)) || o.Restored != (o.ID == number(3)) {
				t.Errorf("%s: %s is own: %t, restored: %t", name, o.ID, o.Own, o.Restored)
			}
		}
	}
}
