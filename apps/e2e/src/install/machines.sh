# Builds the machines 10.0.0.1 to 10.0.0.4 and a workstation from namespaces, and runs FOLDER/trial.sh on the
# workstation. Outside the namespaces it creates only files in FOLDER, loop devices and a cgroup.
#
# usage: bash machines.sh FOLDER NODE SECONDS_MAX
set -euo pipefail
folder=$1 node=$2 seconds_max=$3

# Creates the cgroup, and enters namespaces whose processes, mounts and links all end with this script.
outside() {
  cgroup=$(findmnt -n -t cgroup2 -o TARGET | head -1)
  cgroup+=$(sed -n 's/^0:://p' /proc/self/cgroup)/ringwatch-trial-$$
  mkdir "$cgroup"
  trap 'find "$cgroup" -depth -type d -exec rmdir {} +' EXIT
  cgroup=$cgroup unshare --net --mount --pid --fork --kill-child --mount-proc \
    bash "$0" "$folder" "$node" "$seconds_max" workstation
}

# Creates a root file system in memory, over this machine's. It has none of this machine's services, and
# /proc/sys and /sys are read-only, so that its systemd cannot change the shared kernel.
create_root() {
  local disk=$folder/disk-$1 root=$folder/disk-$1/root
  mkdir "$disk" && mount -t tmpfs -o mode=755 tmpfs "$disk" && mkdir "$disk"/{upper,work,root}
  mount -t overlay -o "lowerdir=/,upperdir=$disk/upper,workdir=$disk/work" overlay "$root"
  chroot "$root" rm -rf /{etc,usr/lib,usr/local/lib,lib}/systemd/system{,-generators}
  mkdir -p "$root"/etc/systemd/system/service.d
  for target in sysinit basic multi-user network-online shutdown; do
    printf '[Unit]\nDefaultDependencies=no\n' > "$root/etc/systemd/system/$target.target"
  done
  printf '[Service]\nStandardOutput=append:/var/log/services.log\n' \
    > "$root/etc/systemd/system/service.d/log.conf"
  install -D "$node" "$root/usr/local/bin/node"
  for path in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs "$root/$path"; done
  chmod 1777 "$root/tmp"
  mkdir -p "$root$npm_config_cache" && mount --bind "$npm_config_cache" "$root$npm_config_cache"
  cp -a /dev/{null,zero,full,random,urandom,tty} "$root/dev"
  # PrivateDevices= needs /dev/ptmx.
  mkdir "$root"/dev/{pts,shm}
  mount -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
  ln -s pts/ptmx "$root/dev/ptmx"
  # Separate disks, which the agent's unit must not hide.
  for path in home var/tmp; do
    truncate -s 16M "$disk/${path//\//-}.img" && mkfs.ext4 -q "$disk/${path//\//-}.img"
    mount -o loop "$disk/${path//\//-}.img" "$root/$path"
  done
}

# Becomes process 1 of machine $1.
boot() {
  cd "$folder/disk-$1/root"
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  hostname "machine-$1"
  pivot_root . mnt
  umount --lazy /mnt
  mount --make-rshared /
  exec env -i container=ringwatch-trial /lib/systemd/systemd --unit=multi-user.target --log-target=null
}

start_machine() {
  create_root "$1"
  mkdir "$cgroup/$1"
  ip netns add "machine-$1"
  ip link add "port-$1" type veth peer name eth0 netns "machine-$1"
  ip link set "port-$1" master switch up
  ip -n "machine-$1" address add "10.0.0.$1/24" dev eth0
  ip -n "machine-$1" link set eth0 up
  ip -n "machine-$1" link set lo up
  (
    echo 0 > "$cgroup/$1/cgroup.procs"
    exec nsenter --net="/run/netns/machine-$1" unshare --mount --pid --uts --ipc --cgroup --fork \
      bash "$0" "$folder" "$node" "$seconds_max" boot "$1"
  ) &
  until pgrep -P $! -x systemd > "$folder/pid-10.0.0.$1"; do kill -0 $!; sleep 0.2; done
  until ssh "root@10.0.0.$1" 'systemctl is-active --quiet multi-user.target' 2> /dev/null; do
    kill -0 $!
    ((SECONDS < seconds_max))
    sleep 0.2
  done
}

# With a socket as its input, bash would read the .bashrc of the machine that runs the trial.
ssh() {
  nsenter --all --target "$(cat "$folder/pid-${1#root@}")" \
    env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin \
    npm_config_cache="$npm_config_cache" npm_config_offline=true npm_config_registry="$npm_config_registry" \
    bash --norc -c "cd; $2"
}

workstation() {
  mount -t tmpfs tmpfs /run
  ip link set lo up
  ip link add switch type bridge
  ip address add 10.0.0.100/24 dev switch
  ip link set switch up
  npm_config_registry=$(npm config get registry --cache "$folder/npm-output")
  export folder npm_config_registry npm_config_offline=true no_proxy='*' PATH=${node%/*}:$PATH
  export -f ssh
  for n in 1 2 3 4; do start_machine $n; done
  cd "$folder/workstation"
  timeout "$seconds_max" bash ../trial.sh && return
  tail -n 40 "$folder"/disk-*/upper/var/log/services.log
  return 1
}

"${4:-outside}" "${@:5}"
