# Kills a broker, Redis and Consul in turn. Slack must get one message about each failure, and one resolution.

# An alert fires within three minutes. Its resolution waits for group_interval, which is five minutes.
message_seconds_max=420
# A built-in inhibition outlasts its source by two minutes, and a released alert is sent within 90 s.
quiet_seconds=210

titles() { jq -r '.blocks[0].text.text' ../slack.log; }

await_message() {
  local started=$SECONDS
  await_seconds=$message_seconds_max await "$1" titles
  echo "  after $((SECONDS - started)) s, Slack has:"
  titles | sed 's/^/    /'
}

# Kills the unit $2 on the machine $1, keeps it down until the alert $3 arrives, and starts it again.
fail_and_recover() {
  echo "check: killing $2 on $1 causes one message and one resolution"
  ssh "root@$1" "systemctl kill --signal=KILL $2 && systemctl stop $2"
  await_message "FIRING.*$3"
  ssh "root@$1" "systemctl start $2"
  await_message "RESOLVED.*$3"
  await 'all is well' npx ringwatch health
}

# Only the five test messages have arrived so far.
expect_equal 5 "$(wc -l < ../slack.log)"
: > ../slack.log
control_leader=$(npx ringwatch status | grep 'control leader' | grep -oE '10\.0\.0\.[0-9]')
fail_and_recover "$control_leader" ringwatch-broker RingwatchBrokerDown
fail_and_recover 10.0.0.4 redis RingwatchRedisUnreachable
fail_and_recover 10.0.0.4 consul RingwatchConsulUnreachable
sleep "$quiet_seconds"
expect_equal '[FIRING:1] RingwatchBrokerDown
[RESOLVED:1] RingwatchBrokerDown
[FIRING:1] RingwatchRedisUnreachable
[RESOLVED:1] RingwatchRedisUnreachable
[FIRING:1] RingwatchConsulUnreachable
[RESOLVED:1] RingwatchConsulUnreachable' "$(titles | sed -E 's/^(\[[^]]*\] \w+).*/\1/')"
echo '  Slack has got no other message'
