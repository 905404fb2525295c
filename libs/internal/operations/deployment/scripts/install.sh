#!/bin/bash
# Installs the ringwatch processes of this folder on this machine. It is idempotent, and restarts a process only
# if its package, its unit or a file that it reads only at startup has changed.
#
# usage: bash install.sh [APP]
set -euo pipefail
only=${1:-}
umask 022
cd "$(dirname "$0")"
# Records what is installed. Each record is written after its step, so an interrupted run repeats the step.
state=/var/lib/ringwatch-install

fail() {
  echo "cannot install ringwatch: $1" >&2
  exit 1
}

# Replaces the file $2 atomically with the file $1, unless they are equal. $3 is the group, and $4 the mode.
copy_file() {
  if cmp -s "$1" "$2" && [[ $(stat -c '%U %G %a' "$2") == "root $3 $4" ]]; then return; fi
  install -o root -g "$3" -m "$4" "$1" "$2.next"
  mv "$2.next" "$2"
}

is_recorded() { [[ -f $state/$1 && $(< "$state/$1") == "$2" ]]; }

install_package() {
  local app=$1 package=$2 digest
  digest=$(sha256sum < "packages/$package")
  if is_recorded "$app.package" "$digest"; then return; fi
  npm install --global --no-audit --no-fund --loglevel=error "./packages/$package" > /dev/null
  echo "$digest" > "$state/$app.package"
}

# The process can read its files, but cannot change them. Other processes cannot read them.
install_files() {
  local app=$1 user=ringwatch-$1 file
  install -d -o root -g "$user" -m 750 "/etc/ringwatch/$app"
  for file in "$app"/* "$app".*; do copy_file "$file" "/etc/ringwatch/$file" "$user" 640; done
  for file in "systemd/$user".*; do copy_file "$file" "/etc/systemd/system/${file#systemd/}" root 644; done
  touch "$state/$app.files"
  while read -r file; do
    if [[ ! -e $file ]]; then rm -fv "/etc/ringwatch/$file"; fi
  done < "$state/$app.files"
  printf '%s\n' "$app"/* > "$state/$app.files"
}

# Processes reload their certificates, tokens, passwords, access rules and receivers.
digest_startup_files() {
  local app=$1
  cat "$state/$app.package" "$app".* "systemd/ringwatch-$app".*
  if [[ -e $app/consul-ca.pem ]]; then cat "$app/consul-ca.pem"; fi
}

start_process() {
  local app=$1 unit=ringwatch-$1.service digest was_installed=false
  if [[ $app == backup ]]; then unit=ringwatch-backup.timer; fi
  digest=$(digest_startup_files "$app" | sha256sum)
  if is_recorded "$app.started" "$digest" && systemctl is-active --quiet "$unit"; then
    echo "$app: running"
    return
  fi
  if [[ -f $state/$app.started ]]; then was_installed=true; fi
  systemctl daemon-reload
  systemctl enable --quiet "$unit"
  systemctl restart "$unit"
  echo "$digest" > "$state/$app.started"
  if ! $was_installed; then
    # A new broker cannot serve before its peers are installed.
    echo "$app: started"
    return
  fi
  bash wait-ready.sh "$app"
  echo "$app: restarted"
}

report_removed_processes() {
  local app
  for app in config-sync broker gateway agent backup; do
    if [[ -d $app || ! -f $state/$app.started ]]; then continue; fi
    if systemctl is-active --quiet "ringwatch-$app.service" "ringwatch-$app.timer"; then
      echo "$app: still running, but not in the inventory; ringwatch deploy prints the steps to remove it"
    fi
  done
}

((EUID == 0)) || fail 'run this script as root'
for program in systemctl node npm curl; do
  command -v "$program" > /dev/null || fail "$program is not on the PATH; install it in /usr/bin or /usr/local/bin"
done
node_major=$(node -p 'parseInt(process.versions.node)')
((node_major >= 26)) || fail "this machine has Node.js $node_major; install Node.js 26 or later"
install -d -m 755 /etc/ringwatch "$state"
exec 4> "$state/lock"
flock --nonblock 4 || fail 'another installation is running on this machine; wait until it has ended'
for file in processes.txt wait-ready.sh; do copy_file "$file" "$state/$file" root 644; done

while read -r -u 3 app package _ folder; do
  if [[ -n $only && $only != "$app" ]]; then continue; fi
  user=ringwatch-$app
  id "$user" &> /dev/null || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin "$user"
  if [[ $folder != - && ! -e $folder ]]; then install -d -o "$user" -g "$user" -m 700 "$folder"; fi
  if [[ $folder != - ]] && ! runuser -u "$user" -- test -w "$folder"; then
    fail "the user $user cannot write to $folder; change the folder's owner"
  fi
  install_package "$app" "$package"
  install_files "$app"
  start_process "$app"
done 3< processes.txt
if [[ -z $only ]]; then report_removed_processes; fi
