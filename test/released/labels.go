package released

// DoubtSender sets the label that releases up to 0.5.0 have written for a report of spam without a record.
func DoubtSender(labels interface{ SetLabel([]byte, byte) }, tenant, name string) {
	const doubted = 4
	labels.SetLabel([]byte("sender 1 opinion\x00"+tenant+"\x00"+name), doubted)
}

// VouchForSender sets the label that versions up to 0.6.0 have written when somebody released a message.
func VouchForSender(labels interface{ SetLabel([]byte, byte) }, tenant, name string) {
	const vouched = 3
	labels.SetLabel([]byte("sender 1 opinion\x00"+tenant+"\x00"+name), vouched)
}
