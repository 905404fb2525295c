# Checks the hardened units. It runs last, because it disturbs the cluster.

devices() {
  api "latest?host=$1" |
    grep -oE '"(filesystem_size_bytes|disk_reads_total|network_receive_bytes_total)\{[^}]*' | sort
}

echo 'check: the services run with a system call filter and without capabilities'
for service in 1:broker 3:config-sync 1:gateway 3:agent; do
  status=$(ssh "root@10.0.0.${service%:*}" \
    "cat /proc/\$(systemctl show -P MainPID ringwatch-${service#*:})/status")
  grep -qP '^Seccomp:\t2' <<< "$status"
  grep -qP '^CapBnd:\t0+$' <<< "$status"
done

echo 'check: the agent reports the same devices as an unconfined agent, and no failing source'
npx ringwatch certs issue agent unconfined --authority deployment/secrets/authority --to unconfined
tar -cf - unconfined | ssh root@10.0.0.3 'tar -xf -'
agent='ringwatch-agent --brokers 10.0.0.1:7102'
ssh root@10.0.0.3 "$agent --host-id unconfined --certificates unconfined --http-port 7402 > /dev/null &"
await 'mount.*/home' devices unconfined
await 'mount.*/home' devices m3
diff <(devices unconfined) <(devices m3)
await '^\{"status":"ready"' ssh root@10.0.0.3 'curl -s http://127.0.0.1:7401/readyz'

echo "check: the agent's certificate is refused for another host"
ssh root@10.0.0.3 \
  "$agent --host-id db-1 --certificates /etc/ringwatch/agent --data-dir db-1 --http-port 7403 > db-1.log &"
await 'permission_denied|PERMISSION_DENIED' \
  ssh root@10.0.0.3 'cat db-1.log; curl -s http://127.0.0.1:7403/readyz'
if api hosts/db-1 &> /dev/null; then exit 1; fi

echo "check: a setting restarts only its app, and the QUIC child starts in the gateway's unit"
echo '  gateway: { quic-port: 7302 }' >> inventory.yaml
restarted=$(redeploy)
expect_equal $'m1 gateway: restarted\nm2 gateway: restarted' "$restarted"
await '"name":"webtransport","available":true' api live/capabilities

echo 'check: an invalid setting stops the push at the first broker, and the corrected inventory repairs it'
echo '  broker: { partitions: 1000000 }' >> inventory.yaml
npx ringwatch deploy inventory.yaml > /dev/null
if bash deployment/push.sh; then exit 1; fi
sed -i '$d' inventory.yaml
restarted=$(redeploy)
expect_equal 'm1 broker: restarted' "$restarted"

echo 'check: systemd restarts a killed broker, and a stopped broker exits with 0'
ssh root@10.0.0.2 'systemctl kill --signal=KILL ringwatch-broker'
await '^1$' ssh root@10.0.0.2 'systemctl show -P NRestarts ringwatch-broker'
await '^200$' https -o /dev/null -w '%{http_code}' https://10.0.0.2:7101/readyz
await 'all is well' npx ringwatch health
https -w '\n' https://10.0.0.2:7101/readyz
ssh root@10.0.0.2 'systemctl stop ringwatch-broker
  test "$(systemctl show -P Result ringwatch-broker)" = success'
