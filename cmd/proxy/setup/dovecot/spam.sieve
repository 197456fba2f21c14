require ["vnd.dovecot.pipe", "copy", "imapsieve", "environment", "variables"];
if allof (environment :is "imap.mailbox" [{{range $i, $name := .Junk}}{{if $i}}, {{end}}{{printf "%q" $name}}{{end}}], environment :matches "imap.user" "*") {
  pipe :copy :try "sluice-report" ["spam", "${1}"];
}
