# Deploys the guide's cluster on the embedded stores. Then adds Consul, adds Redis and replaces a dead machine,
# by the manual's steps. Each change must keep the history, the settings and the dashboards.

await_seconds=180

# Prints the number of reports of each host in the 20 s before $recorded_at.
count_reports() {
  https -H "authorization: Bearer $(cat "$RINGWATCH_TOKEN_FILE")" "$RINGWATCH_GATEWAY/prometheus/api/v1/query" \
    -d 'query=count_over_time(load1[20s])' -d "time=$recorded_at" |
    jq -c '[.warnings, ([.data.result[] | [.metric.instance, .value[1]]] | sort)]'
}

describe_state() {
  count_reports
  npx ringwatch config get brokers/settings | grep historyRetentionMs
  api dashboards/load | grep -o load1
}

expect_unchanged_state() {
  await 'all is well' npx ringwatch health
  expect_equal "$recorded_state" "$(describe_state)"
}

# Returns the section $1 of the guide's inventory to the inventory, and deploys it.
deploy_with() {
  grep "^$1:" ../guide-inventory.yaml >> inventory.yaml
  npx ringwatch deploy inventory.yaml > /dev/null
}

cp inventory.yaml ../guide-inventory.yaml
sed -i -E '/^(redis|consul):/d' inventory.yaml
npm install --prefix . ./ringwatch-[0-9]*.tgz
redeploy
source deployment/workstation.env
for host in m1 m2 m3; do await '"status":"online"' api "hosts/$host"; done
npx ringwatch config set brokers/settings historyRetentionMs=30d --wait
echo '{ "title": "Load", "panels": [{ "type": "timeseries", "targets": [{ "expr": "load1" }] }] }' > load.json
npx ringwatch dashboards import --key load load.json
recorded_at=$(date +%s)
sleep 5
recorded_state=$(describe_state)
echo "$recorded_state"
expect_equal 3 "$(count_reports | jq '.[1] | length')"

echo 'check: config-sync copies its configuration to Consul, although the brokers restart before it'
deploy_with consul
bash deployment/consul/apply.sh
bash deployment/push.sh
npx ringwatch config status
await 2592000000 curl -sS --cacert company-ca.pem -H "x-consul-token: $CONSUL_HTTP_TOKEN" \
  'https://10.0.0.4:8501/v1/kv/ringwatch/config/brokers/settings?raw'
expect_unchanged_state

echo 'check: the history moves to Redis'
deploy_with redis
bash deployment/redis/apply.sh -h 10.0.0.4 --tls --cacert company-ca.pem
bash deployment/push.sh
await 'store move' npx ringwatch status
npx ringwatch store move --from embedded
npx ringwatch store delete-embedded --yes
expect_unchanged_state

echo 'check: a machine at another address replaces a dead machine'
kill -KILL "$(cat "$folder/pid-10.0.0.2")"
sed -i '/^  m2:/s/10.0.0.2/10.0.0.4/' inventory.yaml
npx ringwatch deploy inventory.yaml
source deployment/workstation.env
bash deployment/push.sh m2
await 'm2 +10.0.0.4:7101 +active' npx ringwatch status
old_id=$(npx ringwatch members --json | jq -r '.. | objects | select(.addresses.http? == "10.0.0.2:7101").id')
npx ringwatch leave "$old_id"
await 'all is well' npx ringwatch health
bash deployment/push.sh
expect_unchanged_state
