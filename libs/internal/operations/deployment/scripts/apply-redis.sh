#!/bin/bash
# Creates ringwatch's users on one Redis server, and saves them. It is idempotent. Redis does not replicate users,
# so run it for every primary and replica. REDISCLI_AUTH holds the administrator's password.
#
# usage: bash apply.sh OPTIONS_OF_REDIS_CLI
set -euo pipefail

fail() {
  echo "cannot create the Redis users: $1" >&2
  exit 1
}

# redis-cli exits with 0 after an error reply.
while read -r -u 3 command; do
  reply=$(redis-cli "$@" <<< "$command" 2>&1) || true
  [[ $reply == *OK && $reply != *ERR* ]] || fail "$reply; check the options and REDISCLI_AUTH"
done 3< "$(dirname "$0")/acl.txt"

# A server keeps its users either in an ACL file or in its configuration file.
for command in 'ACL SAVE' 'CONFIG REWRITE'; do
  if [[ $(redis-cli "$@" <<< "$command" 2>&1) == *OK ]]; then
    echo "created the Redis users, and saved them with $command"
    exit
  fi
done
fail 'a restart of Redis would lose them; give Redis a writable aclfile or configuration file, and run this again'
