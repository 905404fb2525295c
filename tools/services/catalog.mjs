// The external programs of tests and benchmarks. A key is also the Vitest tag of the specs that need the
// program.
//
// commands     each command's name on PATH, and its file in the unpacked packages
// aliases      other names of the command on PATH
// majorMin     a command on PATH with a lower major version is ignored
// debian       packages by Debian release. `host` is the machine's release, whose packages come with their
//              missing dependencies. The Go programs of other releases need only libc. The first package
//              gives the version.
// conda        a package of conda-forge and its version, which micromamba installs
// checkArgs    arguments that verify an unpacked command; default `--version`
// shell        lines of the wrapper script, in which `$root` is the unpacked directory
// files        extra files of that directory
// relocate     an absolute path in the binary that is made relative to that directory
// remedy       how to provide the program without a download

const REDIS_LIBRARIES = ['libatomic1', 'libjemalloc2', 'liblzf1'];
const FONTS = `<fontconfig>
  <dir prefix="relative">usr/share/fonts</dir>
  <cachedir prefix="xdg">ringwatch/fontconfig</cachedir>
  <alias><family>sans-serif</family><prefer><family>DejaVu Sans</family></prefer></alias>
  <alias><family>monospace</family><prefer><family>DejaVu Sans Mono</family></prefer></alias>
</fontconfig>
`;
const ZSH_PATHS = `module_path=($ZDOTDIR/usr/lib/*/zsh/*(/))
fpath=($ZDOTDIR/usr/share/zsh/functions/**/*(/))
`;

export const CATALOG = {
  redis: {
    commands: { 'redis-server': 'usr/bin/redis-server', 'redis-cli': 'usr/bin/redis-cli' },
    debian: { host: ['redis-server', 'redis-tools'] },
    remedy: 'install Redis 7 or later',
  },
  // The launcher's services prefer it to Debian's older release.
  'redis-current': {
    commands: { 'redis-server': 'bin/redis-server', 'redis-cli': 'bin/redis-cli' },
    conda: { name: 'redis-server', version: '8.8.0' },
    remedy: 'install micromamba, or install Redis 8',
  },
  'redis-6.0': {
    commands: { 'redis-server-6.0': 'usr/bin/redis-server' },
    debian: {
      bullseye: ['redis-server', 'redis-tools', 'libssl1.1', 'liblua5.1-0', 'lua-cjson', 'lua-bitop'],
      host: REDIS_LIBRARIES,
    },
    remedy: 'install Redis 6.0',
  },
  'valkey-8.0': {
    commands: { 'valkey-server-8.0': 'usr/bin/valkey-server' },
    debian: { 'bookworm-backports': ['valkey-server', 'valkey-tools'], host: REDIS_LIBRARIES },
    remedy: 'install Valkey 8.0',
  },
  consul: {
    commands: { consul: 'usr/bin/consul' },
    // The last release with a Consul package.
    debian: { bullseye: ['consul'] },
    remedy: 'install Consul 1.8.7 or later',
  },
  etcd: {
    commands: { etcd: 'usr/bin/etcd' },
    // The last release with etcd 3.4.
    debian: { bookworm: ['etcd-server'] },
    remedy: 'install etcd 3.4 or later',
  },
  prometheus: {
    commands: { prometheus: 'usr/bin/prometheus', promtool: 'usr/bin/promtool' },
    // The range selectors of version 2 differ, and only sid has version 3.
    majorMin: 3,
    debian: { sid: ['prometheus', 'promtool'] },
    remedy: 'install Prometheus 3 or later',
  },
  'victoria-metrics': {
    commands: {
      'victoria-metrics': 'usr/bin/victoria-metrics',
      vmalert: 'usr/bin/vmalert',
      vmagent: 'usr/bin/vmagent',
    },
    debian: { sid: ['victoria-metrics'] },
    remedy: 'install VictoriaMetrics and its vmutils',
  },
  alertmanager: {
    commands: { alertmanager: 'usr/bin/prometheus-alertmanager' },
    aliases: ['prometheus-alertmanager'],
    debian: { sid: ['prometheus-alertmanager'] },
    // Debian's build reads its templates from this directory, and has no flag for it.
    relocate: '/usr/share/prometheus/alertmanager',
    shell: ['cd "$root"'],
    remedy: 'install Alertmanager',
  },
  'node-exporter': {
    commands: { node_exporter: 'usr/bin/prometheus-node-exporter' },
    aliases: ['prometheus-node-exporter'],
    debian: { sid: ['prometheus-node-exporter'] },
    remedy: 'install node exporter',
  },
  'blackbox-exporter': {
    commands: { blackbox_exporter: 'usr/bin/prometheus-blackbox-exporter' },
    aliases: ['prometheus-blackbox-exporter'],
    debian: { sid: ['prometheus-blackbox-exporter'] },
    remedy: 'install blackbox exporter',
  },
  // Debian has no package of it.
  seaweedfs: {
    commands: { weed: 'bin/weed' },
    conda: { name: 'seaweedfs', version: '4.18' },
    checkArgs: ['version'],
    remedy: 'install micromamba, or install SeaweedFS 4.18 or later',
  },
  chromium: {
    // The headless shell has the browser's engine and network stack, but none of its costly user interface.
    commands: { chromium: 'usr/lib/chromium/chromium-headless-shell' },
    aliases: ['chromium-browser', 'google-chrome'],
    debian: { host: ['chromium-headless-shell', 'chromium-common', 'fonts-dejavu-core'] },
    files: { 'fonts.conf': FONTS },
    // Chromium keeps crash reports and certificates in the home directory, whatever its profile is.
    shell: ['export FONTCONFIG_FILE="$root/fonts.conf"', 'export HOME="$root"'],
    remedy: 'install Chromium or Chrome',
  },
  strace: {
    commands: { strace: 'usr/bin/strace' },
    debian: { host: ['strace'] },
    remedy: 'install strace',
  },
  zsh: {
    commands: { zsh: 'bin/zsh' },
    debian: { host: ['zsh', 'zsh-common'] },
    // No variable sets the directory of the modules.
    files: { '.zshenv': ZSH_PATHS },
    shell: ['export ZDOTDIR="$root"'],
    remedy: 'install zsh',
  },
  fish: {
    commands: { fish: 'usr/bin/fish' },
    debian: { host: ['fish', 'fish-common'] },
    // fish uses the data beside its binary only if this directory exists too.
    shell: ['mkdir -p "$root/usr/etc/fish"'],
    remedy: 'install fish 3.4 or later',
  },
  systemd: {
    commands: { 'systemd-analyze': 'usr/bin/systemd-analyze' },
    debian: { host: ['systemd', 'libsystemd-shared'] },
    shell: ['export SYSTEMD_UNIT_PATH="$root/lib/systemd/system:$root/usr/lib/systemd/system"'],
    // It fails for an ordinary user if the machine has no /run/systemd.
    checkArgs: ['verify', '--man=no', 'paths.target'],
    remedy: 'install systemd',
  },
  // Debian 12's kubectl and docker-compose are too old for the deployment files.
  kubectl: {
    commands: { kubectl: 'usr/bin/kubectl' },
    debian: { trixie: ['kubectl'] },
    checkArgs: ['version', '--client'],
    remedy: 'install kubectl',
  },
  // Debian has no API server.
  kubernetes: {
    commands: { 'kube-apiserver': 'bin/kube-apiserver' },
    conda: { name: 'kubernetes-server', version: '1.34.3' },
    remedy: 'install micromamba, or install kube-apiserver 1.34 or later',
  },
  // Debian 12 and 13 have no package of it.
  helm: {
    commands: { helm: 'bin/helm' },
    conda: { name: 'kubernetes-helm', version: '4.2.0' },
    checkArgs: ['version'],
    remedy: 'install micromamba, or install Helm 3 or later',
  },
  compose: {
    commands: { 'docker-compose': 'usr/libexec/docker/cli-plugins/docker-compose' },
    majorMin: 2,
    debian: { trixie: ['docker-compose'] },
    remedy: 'install Docker Compose 2 or later',
  },
  // Another version would compile the WebAssembly module to other bytes.
  clang: {
    commands: { 'clang++-14': 'usr/lib/llvm-14/bin/clang++', 'wasm-ld-14': 'usr/lib/llvm-14/bin/wasm-ld' },
    debian: { host: ['clang-14', 'lld-14', 'libclang-common-14-dev'] },
    remedy: 'install clang 14 and lld 14',
  },
  // g++ is not unpacked, because it needs the system's headers and linker scripts.
  gxx: {
    commands: { 'g++': 'usr/bin/g++' },
    remedy: 'install g++ 12 or later',
  },
};
