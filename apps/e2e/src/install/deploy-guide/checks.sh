# Runs on the workstation after the guide's commands, and checks the hardened units.

api() {
  curl -sS --fail --cacert authority/ca.pem -H "authorization: Bearer $(cat operator.token)" \
    "https://10.0.0.1:7301/api/v1/$1"
}
# Repeats a command until its output matches a pattern, for at most 60 s.
await() {
  local output deadline=$((SECONDS + 60))
  until output=$("${@:2}" 2>&1) || true; grep -qE "$1" <<< "$output"; do
    if ((SECONDS > deadline)); then echo "expected $1, got: $output" >&2; return 1; fi
    sleep 1
  done
}
devices() {
  api "latest?host=$1" |
    grep -oE '"(filesystem_size_bytes|disk_reads_total|network_receive_bytes_total)\{[^}]*' | sort
}

echo 'check: the services run with a system call filter and without capabilities'
for service in 1:broker 1:config-sync 1:gateway 3:agent; do
  status=$(ssh "root@10.0.0.${service%:*}" \
    "cat /proc/\$(systemctl show -P MainPID ringwatch-${service#*:})/status")
  grep -qP '^Seccomp:\t2' <<< "$status"
  grep -qP '^CapBnd:\t0+$' <<< "$status"
done

echo 'check: the agent reports the same devices as an unconfined agent, and no failing source'
npx ringwatch certs issue agent unconfined --to unconfined
scp -r unconfined root@10.0.0.3:
agent='ringwatch-agent --brokers 10.0.0.1:7102'
ssh root@10.0.0.3 "$agent --host-id unconfined --certificates unconfined --http-port 7402 > /dev/null &"
await 'mount.*/home' devices unconfined
await 'mount.*/home' devices web-1
diff <(devices unconfined) <(devices web-1)
await '^\{"status":"ready"' ssh root@10.0.0.3 'curl -s http://127.0.0.1:7401/readyz'

echo "check: the agent's certificate is refused for another host"
ssh root@10.0.0.3 \
  "$agent --host-id db-1 --certificates /etc/ringwatch/agent --data-dir db-1 --http-port 7403 > db-1.log &"
await 'permission_denied|PERMISSION_DENIED' \
  ssh root@10.0.0.3 'cat db-1.log; curl -s http://127.0.0.1:7403/readyz'
if api hosts/db-1 2> /dev/null; then exit 1; fi

echo "check: the QUIC child starts in the gateway's unit"
ssh root@10.0.0.1 'echo "quic-port: 7302" >> /etc/ringwatch/gateway.yaml; systemctl restart ringwatch-gateway'
await '"name":"webtransport","available":true' api live/capabilities

echo 'check: systemd restarts a killed broker, and a stopped broker exits with 0'
ssh root@10.0.0.2 'systemctl kill --signal=KILL ringwatch-broker'
await '^1$' ssh root@10.0.0.2 'systemctl show -P NRestarts ringwatch-broker'
await '^200$' curl -s -o /dev/null -w '%{http_code}' --cacert authority/ca.pem https://10.0.0.2:7101/readyz
await 'all is well' npx ringwatch health
curl -s -w '\n' --cacert authority/ca.pem https://10.0.0.2:7101/readyz
ssh root@10.0.0.2 'systemctl stop ringwatch-broker
  test "$(systemctl show -P Result ringwatch-broker)" = success'
