#!/bin/bash
# Copies each machine's folder over SSH and runs its install.sh, one machine at a time. It stops at the first
# failure, so that a bad change reaches only one broker. Then it waits until all processes are ready.
# With --together, it first stops all brokers, for an upgrade that cannot roll.
#
# usage: bash push.sh [--together] [MACHINE...]
set -euo pipefail
together=false
while [[ ${1:-} == --* ]]; do
  case $1 in
    --together) together=true ;;
    # The default: after a restart, a broker must load its recent samples before the next one restarts.
    --warm) ;;
    *) break ;;
  esac
  shift
done
cd "$(dirname "$0")"

fail() {
  echo "cannot push the deployment: $1" >&2
  exit 1
}

# These commands run on the machine.
become_root='set -e; sudo=; [ "$(id -u)" = 0 ] || sudo="sudo -n"'
install=$become_root'
  folder=$(mktemp -d)
  trap "rm -rf $folder" EXIT
  tar -xf - -C "$folder" --no-same-owner
  $sudo bash "$folder/install.sh"'
wait_ready=$become_root'; $sudo bash /var/lib/ringwatch-install/wait-ready.sh'
check_node=$become_root'; $sudo node -e "process.exit(Number(parseInt(process.versions.node) < 26))"'
# Without its record, install.sh starts a broker and does not wait for it.
stop_broker=$become_root'
  [ ! -e /etc/systemd/system/ringwatch-broker.service ] || $sudo systemctl stop ringwatch-broker
  $sudo rm -f /var/lib/ringwatch-install/broker.started'

[[ ! -e incomplete ]] || fail 'the last "ringwatch deploy" did not finish; run it again'
machines=()
if (($# == 0)); then
  while read -r line; do machines+=("$line"); done < machines.txt
fi
for name in "$@"; do
  line=$(awk -v name="$name" '$1 == name ""' machines.txt)
  [[ -n $line ]] || fail "the inventory has no machine \"$name\"; machines.txt lists the names"
  machines+=("$line")
done

# A broker must not stop unless all can start again.
for machine in "${machines[@]}"; do
  read -r name target <<< "$machine"
  if ! $together || [[ ! -d machines/$name/broker ]]; then continue; fi
  ssh "$target" "$check_node" < /dev/null || fail "$name is unreachable, or lacks Node.js 26"
done
for machine in "${machines[@]}"; do
  read -r name target <<< "$machine"
  if ! $together || [[ ! -d machines/$name/broker ]]; then continue; fi
  ssh "$target" "$stop_broker" < /dev/null || fail "the broker on $name could not be stopped"
  echo "stopped the broker on $name"
done

# An upgrade must reach all brokers before the other processes.
for app in broker ''; do
  for machine in "${machines[@]}"; do
    read -r name target <<< "$machine"
    [[ -d machines/$name/$app ]] || continue
    echo "== $name"
    tar -cf - -C "machines/$name" . | ssh "$target" "$install $app" ||
      fail "the installation on $name failed; correct the cause, and run this script again"
  done
done
for machine in "${machines[@]}"; do
  read -r name target <<< "$machine"
  ssh "$target" "$wait_ready" < /dev/null || fail "the files are installed, but a process on $name is not ready"
done
echo 'all processes are ready'
