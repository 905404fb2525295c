#!/bin/bash
# Waits until all ringwatch processes of this machine are ready, or until APP serves requests, even if degraded.
# If APP is the broker, it must also have loaded its recent samples.
#
# usage: bash wait-ready.sh [APP]
set -euo pipefail
only=${1:-}
pattern='^\{"status":"ready"'
if [[ -n $only ]]; then pattern='^\{"status":"(ready|degraded)"'; fi

wait_for() {
  local app=$1 url=$2 seconds_max=$3 response
  local deadline=$((SECONDS + seconds_max))
  while true; do
    response=$(curl -sS --noproxy '*' --max-time 5 --cacert "/etc/ringwatch/$app/ca.pem" "$url" 2>&1) || true
    if [[ $response =~ $pattern ]]; then return; fi
    if systemctl is-failed --quiet "ringwatch-$app"; then
      echo "$app has exited; journalctl -u ringwatch-$app shows the cause" >&2
      return 1
    fi
    if ((SECONDS > deadline)); then
      echo "$app is not ready after $seconds_max s; see journalctl -u ringwatch-$app. $url: $response" >&2
      return 1
    fi
    sleep 1
  done
}

while read -r -u 3 app _ url _; do
  if [[ $url == - || (-n $only && $only != "$app") ]]; then continue; fi
  wait_for "$app" "$url" 120
  if [[ $only == broker ]]; then wait_for "$app" "$url?warm=true" 900; fi
done 3< "$(dirname "$0")/processes.txt"
