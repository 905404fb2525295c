#!/bin/bash
# Creates ringwatch's ACL policies and tokens in Consul. It is idempotent. CONSUL_HTTP_TOKEN holds a token with
# acl = "write". If Consul requires a client certificate, set CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY.
#
# usage: bash apply.sh
set -euo pipefail
folder=$(dirname "$0")
url=$(< "$folder/url.txt")

fail() {
  echo "cannot create the Consul policies and tokens at $url: $1" >&2
  exit 1
}

options=(-sS --max-time 30 --write-out '%{http_code}')
if [[ -e $folder/ca.pem ]]; then options+=(--cacert "$folder/ca.pem"); fi
if [[ -n ${CONSUL_CLIENT_CERT:-} ]]; then options+=(--cert "$CONSUL_CLIENT_CERT" --key "$CONSUL_CLIENT_KEY"); fi

# Sets $body, and succeeds on status 200. The token goes through standard input, to stay off the command line.
request() {
  local response
  response=$(curl "${options[@]}" --header @- "${@:2}" "$url/v1/acl/$1" <<< "X-Consul-Token: $CONSUL_HTTP_TOKEN") ||
    fail 'the request failed; check consul.url and consul.ca-file in the inventory'
  body=${response%???}
  [[ $response == *200 ]]
}

# Prints the first value of the field $1 in the JSON text $2.
read_id() { [[ $2 =~ \"$1\":\ *\"([0-9a-f-]+)\" ]] && echo "${BASH_REMATCH[1]}"; }

[[ -n ${CONSUL_HTTP_TOKEN:-} ]] || fail 'CONSUL_HTTP_TOKEN is not set; set it to a token with acl = "write"'
for policy in "$folder"/*.policy.json; do
  name=$(basename "$policy" .policy.json)
  token=$folder/$name.token.json
  path=policy
  if request "policy/name/$name"; then path=policy/$(read_id ID "$body"); fi
  request "$path" --request PUT --data-binary "@$policy" || fail "policy $name: $body"
  # An existing token keeps the policies that an operator has attached to it.
  if ! request "token/$(read_id AccessorID "$(< "$token")")"; then
    request token --request PUT --data-binary "@$token" || fail "token $name: $body"
  fi
  echo "Consul has the policy and the token $name"
done
