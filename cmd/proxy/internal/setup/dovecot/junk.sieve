require ["fileinto", "mailbox"];
if header :is "X-Spam-Flag" "YES" {
  fileinto :create {{printf "%q" (index .Junk 0)}};
  stop;
}
