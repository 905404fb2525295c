# Runs join.js with this machine's Node.js if that is recent enough, and otherwise with the server's.
# The join command calls this script after it has verified the package.
#
# usage: RINGWATCH_JOIN_RUNTIME=PLATFORM:SHA256 sh join.sh URL [flags of join.js]
set -eu
package=$(dirname "$0")
url=$1
offer=${RINGWATCH_JOIN_RUNTIME:-}
unset RINGWATCH_JOIN_RUNTIME

is_recent='process.exit(parseInt(process.versions.node, 10) >= 26 ? 0 : 1)'
if node -e "$is_recent" > /dev/null 2>&1; then exec node "$package/join.js" "$@"; fi

if version=$(node --version 2> /dev/null); then
  problem="this machine has Node.js $version, which is too old"
else
  problem='this machine has no Node.js'
fi
platform=$(uname -s)-$(uname -m)
install="install Node.js 26 or later for $platform, and run the command again"

# Exits with the status $1, which is one of sysexits.h.
refuse() {
  printf 'ringwatch: cannot join: %s, and %s\n' "$problem" "$2" >&2
  exit "$1"
}

# Names the package of a missing library: $1 on Debian and Ubuntu, and $2 on RPM systems.
refuse_without() {
  refuse 69 "the server's needs a missing library; install the package $1 ($2 on Fedora and RHEL), and run the command again"
}

[ -n "$offer" ] || refuse 69 "the server offers none; $install"
[ "${offer%:*}" = "$platform" ] || refuse 69 "the server's is for ${offer%:*}; $install"

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
trap 'exit 130' HUP INT TERM
echo "$problem; downloading the server's"
# The checksum authenticates the download. A transfer that stalls for a minute fails.
if ! curl -fsSk --connect-timeout 10 --speed-time 60 -o "$folder/node" "$url/api/v1/join/node"; then
  proxy=${https_proxy:-${HTTPS_PROXY:-${all_proxy:-${ALL_PROXY:-}}}}
  refuse 69 "the download of the server's failed; check ${proxy:+the proxy ${proxy##*@} and }the space in $folder"
fi
if ! printf '%s  %s\n' "${offer##*:}" "$folder/node" | sha256sum -c > /dev/null 2>&1; then
  refuse 65 "the server's does not have the command's checksum; get a new command from the server"
fi
chmod 755 "$folder/node"
if ! failure=$(LC_ALL=C "$folder/node" -e "$is_recent" 2>&1); then
  case $failure in
    *'ermission denied'*)
      refuse 69 "programs cannot run in ${folder%/*}; export TMPDIR with a folder that is not mounted noexec" ;;
    # Another copy of Node.js would need the same library.
    *'libatomic.so.1: cannot open'*) refuse_without libatomic1 libatomic ;;
    *'libstdc++.so.6: cannot open'*) refuse_without libstdc++6 libstdc++ ;;
    *'libgcc_s.so.1: cannot open'*) refuse_without libgcc-s1 libgcc ;;
    # The shell reports a missing dynamic loader as a missing program.
    *"$folder/node: "*'not found' | *"$folder/node: No such file or directory")
      cause='it needs another C library' ;;
    *) cause=$(printf '%s\n' "$failure" | head -n 1) ;;
  esac
  refuse 69 "the server's does not run here (${cause#"$folder/node: "}); $install"
fi
# join.js installs the program beside the agent, and deletes the download.
RINGWATCH_JOIN_DOWNLOAD=$folder exec "$folder/node" "$package/join.js" "$@"
