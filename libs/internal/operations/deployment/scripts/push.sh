#!/bin/bash
# Copies each machine's folder over SSH and runs its install.sh, one machine at a time. It stops at the first
# failure, so that a bad change reaches only one broker. Then it waits until all processes are ready.
# With --warm, it continues after a restarted broker only when that broker has loaded its recent samples.
#
# usage: bash push.sh [--warm] [MACHINE...]
set -euo pipefail
warm=
if [[ ${1:-} == --warm ]]; then
  warm=$1
  shift
fi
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

# An upgrade must reach all brokers before the other processes.
for app in broker ''; do
  for machine in "${machines[@]}"; do
    read -r name target <<< "$machine"
    [[ -d machines/$name/$app ]] || continue
    echo "== $name"
    tar -cf - -C "machines/$name" . | ssh "$target" "$install $warm $app" ||
      fail "the installation on $name failed; correct the cause, and run this script again"
  done
done
for machine in "${machines[@]}"; do
  read -r name target <<< "$machine"
  ssh "$target" "$wait_ready" < /dev/null || fail "the files are installed, but a process on $name is not ready"
done
echo 'all processes are ready'
