// Package overview has the console's counts: the last days and hours with their charts, the usage of a month, and the
// switch of the weekly summary. Days and months come from the counter, hours from the history.
package overview
