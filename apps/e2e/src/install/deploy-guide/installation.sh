# Runs on the workstation after the guide's commands, and checks what they have installed.

echo 'check: every broker and gateway has sent a test message, and every agent reports'
expect_equal 5 "$(wc -l < ../slack.log)"
for host in m1 m2 m3; do await '"status":"online"' api "hosts/$host"; done
expect_equal production "$(api hosts/m3 | jq -r .labels.env)"

echo 'check: the brokers use Redis as their own user, and are registered in Consul'
await 'user=ringwatch-broker' redis-cli -h 10.0.0.4 --tls --cacert company-ca.pem client list
expect_equal 3 "$(curl -sS --cacert company-ca.pem -H "x-consul-token: $CONSUL_HTTP_TOKEN" \
  https://10.0.0.4:8501/v1/catalog/service/ringwatch-broker | jq length)"

echo "check: each app runs from its own package, and cannot read another app's key"
expect_equal 'agent broker visualization-gateway' "$(ssh root@10.0.0.1 'echo $(ls "$(npm root -g)/@ringwatch")')"
ssh root@10.0.0.1 'set -e
  test ! -e "$(npm root -g)/ringwatch"
  runuser -u ringwatch-broker -- test -r /etc/ringwatch/broker/key.pem
  runuser -u ringwatch-gateway -- test ! -r /etc/ringwatch/broker/key.pem'

echo 'check: a session of one gateway creates an alert at the other'
json=(-H 'content-type: application/json')
session=$(jq -n --rawfile token "$RINGWATCH_TOKEN_FILE" '{ token: $token | rtrimstr("\n") }' |
  https "${json[@]}" -H 'origin: https://10.0.0.1:7301' -d @- -D - -o /dev/null https://10.0.0.1:7301/api/v1/session |
  sed -n 's/^set-cookie: \([^;]*\).*/\1/p')
https "${json[@]}" -H "cookie: $session" -H 'origin: https://10.0.0.2:7301' -w '\n' \
  -d '{ "key": "busy", "value": { "expression": "load1 > 10000", "severity": "info" } }' \
  https://10.0.0.2:7301/api/v1/alert-rules
await 'load1 > 10000' npx ringwatch config get alert-rules/busy

echo 'check: the backup job is scheduled, and completes'
ssh root@10.0.0.3 'set -e
  systemctl is-active --quiet ringwatch-backup.timer
  systemctl start ringwatch-backup
  ringwatch store backups verify /var/backups/ringwatch'

echo 'check: a second run with a new token and renewed certificates restarts nothing'
npx ringwatch access token grafana --role viewer -f deployment/secrets/access.json > ../grafana.token
rm deployment/secrets/certificates/*/certificate.pem
restarted=$(redeploy)
expect_equal '' "$restarted"
bash deployment/redis/apply.sh -h 10.0.0.4 --tls --cacert company-ca.pem
bash deployment/consul/apply.sh
RINGWATCH_TOKEN_FILE=../grafana.token await '"status":"online"' api hosts/m1
