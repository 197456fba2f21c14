require ["fileinto", "mailbox", "environment", "vnd.dovecot.environment", "variables"];
# Several people can share a copy, as with an alias. X-Sluice-Junk-For names those who have reported such mail.
# The login of a system user has no domain.
set "user" "";
if environment :matches "vnd.dovecot.username" "*" {
  set :quotewildcard "user" "${1}";
}
# Amavis removes X-Spam-Flag, but not X-Spam.
if anyof (header :is ["X-Spam-Flag", "X-Spam"] "YES",
          allof (not string :is "${user}" "", header :matches "X-Sluice-Junk-For" ["${user}", "${user}@*"])) {
  fileinto :create {{printf "%q" (index .Junk 0)}};
  stop;
}
