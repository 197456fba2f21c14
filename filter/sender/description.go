package sender

import "sluice/filter"

// A Description is what the body of a message says about its sender.
type Description struct {
	Clickable   int       // different links that readers can click, unlike pictures and fonts
	Sites       [3]string // the first registered domains of links and pictures
	Reply       bool      // it names and quotes an earlier message
	Home        bool      // one leads to the sender's site
	Relayed     bool      // all do, but another domain has passed the message on
	OwnPicture  bool      // something is loaded from there
	Throwaway   bool      // that domain seems to be made for this mailing
	Demand      bool      // he writes as a lawyer or a creditor does
	Application bool      // or he asks for a job
	Phrased     float64   // the points that rules give for phrases and a lone link, which honest mail has too
}

// Described has an event when the module of package links has judged the message, before that of Placed.
var Described = filter.NewTopic[Description]()
