# The functions of the trial's scripts.

# Repeats a command until its output matches a pattern, for at most $await_seconds, or else 60 s.
await() {
  local output deadline=$((SECONDS + ${await_seconds:-60}))
  until output=$("${@:2}" 2>&1) || true; grep -qE "$1" <<< "$output"; do
    if ((SECONDS > deadline)); then echo "expected $1, got: $output" >&2; return 1; fi
    sleep 1
  done
}

expect_equal() {
  if [[ $2 != "$1" ]]; then printf 'expected:\n%s\ngot:\n%s\n' "$1" "$2" >&2; return 1; fi
}

https() { curl -sS --fail-with-body --cacert deployment/secrets/authority/ca.pem "$@"; }

api() { https -H "authorization: Bearer $(cat "$RINGWATCH_TOKEN_FILE")" "$RINGWATCH_GATEWAY/api/v1/$1"; }

# Deploys and pushes the inventory, and prints the processes that were started or restarted.
redeploy() {
  npx ringwatch deploy inventory.yaml > /dev/null
  bash deployment/push.sh | awk '/^== / { machine = $2 } /started$/ { print machine, $0 }'
}
