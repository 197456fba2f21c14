package impersonation

import (
	"bytes"
	"cmp"

	"sluice/filter/sites"
	"sluice/policy"
	"sluice/stream/mime"
)

// QUIRK: services that share or sign documents write from their own address in their user's name, with the user's address
// in Reply-To. So at a brand's domain that address counts, if From turns out to be authenticated.

// mostReplyAddresses is the most addresses in Reply-To that are read: 4. More count as a stranger's.
const mostReplyAddresses = 4

func (m *Module) isService(f *from) bool {
	return len(f.addresses) == 1 && len(f.domains) == 1 && cmp.Or(m.Sites, sites.Default()).IsBrand(f.domains[0])
}

// A service is what a message from a brand's domain shows.
type service struct {
	words, addresses []string // of From; nil: none waits for the end of the header
	replyTo          []string
}

func (v *service) addField(f mime.Field) {
	if !bytes.EqualFold(f.Name, []byte("Reply-To")) {
		return
	}
	for list := f.Value; len(list) > 0; {
		if len(v.replyTo) == mostReplyAddresses {
			v.replyTo[0] = ""
			return
		}
		var m mime.Mailbox
		m, list = mime.NextMailbox(list)
		if len(m.Domain) > 0 {
			box := policy.Mailbox{Local: string(m.Local), Domain: string(m.Domain)}
			v.replyTo = append(v.replyTo, string(box.AppendTo(nil)))
		}
	}
}

// endHeader judges the name that has waited for Reply-To.
func (s *scanner) endHeader() {
	if v := s.service; v.addresses != nil {
		s.service = service{}
		s.judgeNames(v.words, v.addresses, v.replyTo)
	}
}
