package headers

import (
	"io"
	"mime"
	"net/mail"
	"regexp"
)

var (
	// strictParser reads addresses by RFC 5322. Names are not used, so it takes them in any charset.
	strictParser = mail.AddressParser{WordDecoder: &mime.WordDecoder{
		CharsetReader: func(_ string, text io.Reader) (io.Reader, error) { return text, nil },
	}}
	// plainDomain matches a domain in ASCII that is no IP address.
	plainDomain = regexp.MustCompile(`^([[:alnum:]-]+\.)+[[:alpha:]]{2,}$`)
)

// hasDoubtfulReplyTo reports whether an answer may go elsewhere than m.replyTo shows. That is the first address of the
// first field, and is read leniently. So a strict parser has to find the same address in the whole field, and no other.
func (m *message) hasDoubtfulReplyTo() bool {
	if m.count[replyTo] > 1 || m.cut[replyTo] {
		return true
	}
	if len(m.value[replyTo]) == 0 {
		return false
	}
	only, err := strictParser.Parse(string(m.value[replyTo]))
	return err != nil || only.Address != m.replyTo.address() || !plainDomain.Match(m.replyTo.Domain)
}
