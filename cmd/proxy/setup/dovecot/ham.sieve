require ["vnd.dovecot.pipe", "copy", "imapsieve", "environment", "variables"];
# Any folder but the inbox may be some mail client's trash.
if allof (environment :is "imap.mailbox" "INBOX", environment :matches "imap.user" "*") {
  pipe :copy :try "sluice-report" ["ham", "${1}"];
}
