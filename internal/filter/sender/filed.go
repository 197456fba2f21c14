package sender

import "strings"

// File records that the folders of a tenant have good mail of a sender, or mail to him. The tenant "" stands for all.
// Like WrittenTo, it outweighs neither a report nor stopped mail.
func (k *Known) File(tenant, name string) {
	if k != nil && name != "" {
		k.Memory.SetLabel(subjectOf(filedBy(tenant), name), seen) // KeepLabel would keep what Unfile has left
	}
}

// Unfile takes File back, and reports whether there was anything to take back.
func (k *Known) Unfile(tenant, name string) bool {
	if k == nil || name == "" {
		return false
	}
	subject := subjectOf(filedBy(tenant), name)
	values, _ := k.Memory.Labels(subject)
	if values[0] != withdrawn {
		k.Memory.SetLabel(subject, withdrawn)
	}
	return values[0] != withdrawn
}

// Pass records that a message of a sender has passed Vetting.
func (k *Known) Pass(name string) { k.keep(name, "passed", seen) }

func filedBy(tenant string) string { return "filed\x00" + strings.ToLower(tenant) }
