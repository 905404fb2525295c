// Finds the programs that tests need. On Debian, as root, it installs the missing ones.
//
// 1. A program on PATH takes precedence, except a Prometheus older than version 3.
// 2. Nothing here throws: an unavailable program yields `{ reason }`, which explains how to install it.
import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { cp, mkdir, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, isAbsolute, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { canInstall, install, unpackFrom } from './debian.mjs';

/**
 * Debian 11 is the last release with a Consul package. It needs only libc, so it runs on later releases as it
 * is.
 */
const CONSUL_SUITE = 'bullseye';
const CONSUL_VERSION = '1.8.7';

/** Debian 12 is the last release with an etcd 3.4; its package needs only libc. */
const ETCD_SUITE = 'bookworm';
const ETCD_VERSION = '3.4';

/**
 * Only Debian's unstable release has Prometheus 3, whose range selectors differ from those of version 2. Its
 * versions change, so tests and benchmarks print them. These Go programs need only libc and run on Debian 12.
 */
const UNSTABLE_SUITE = 'sid';

/**
 * They are unpacked, because installing them would start services. `victoria-metrics` contains vmalert and
 * vmagent.
 */
const UNSTABLE_PACKAGES = ['prometheus', 'promtool', 'victoria-metrics'];
const PROMETHEUS_PROGRAMS = [...UNSTABLE_PACKAGES, 'vmalert', 'vmagent'];

/** Alternative servers that users may run: the newest fork, and an unsupported old version. */
const OTHER_REDIS = {
  'valkey-8.0': {
    suite: 'bookworm-backports',
    packages: ['valkey-server', 'valkey-tools'],
    program: 'valkey-server',
  },
  'redis-6.0': {
    suite: 'bullseye',
    // Name the release, or apt would look for the installed version.
    packages: ['redis-tools', 'libssl1.1', 'liblua5.1-0', 'lua-cjson', 'lua-bitop'].map(
      (name) => `${name}/bullseye`,
    ),
    program: 'redis-check-rdb',
  },
};
const LIBRARIES = process.arch === 'arm64' ? 'aarch64-linux-gnu' : 'x86_64-linux-gnu';

const RETRY_PAUSES_MS = [2_000, 10_000];

export const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'ringwatch');

/** `{ path }` of redis-server, or `{ reason }`. */
export function ensureRedis() {
  const link = join(cache, 'bin', 'redis-server');
  return ensure(
    ['redis-server', link],
    'install redis-server (>= 7), or set RINGWATCH_TEST_REDIS_URL',
    async () => {
      // redis-tools has the server binary under another name. The redis-server package would add a service on
      // port 6379.
      await install(['redis-tools']);
      await mkdir(join(cache, 'bin'), { recursive: true });
      await symlink('/usr/bin/redis-check-rdb', link).catch(ignoreExisting);
      return link;
    },
  );
}

/**
 * Returns `{ path, libraries }` of an alternative Redis-compatible server, or `{ reason }`. `libraries` is
 * the directory of its shared libraries.
 * @param name a key of {@link OTHER_REDIS}
 */
export async function ensureOtherRedis(name) {
  const { suite, packages, program } = OTHER_REDIS[name];
  const folder = join(cache, name);
  const path = join(folder, 'usr', 'bin', 'redis-server');
  const found = await ensure([path], `install ${name}`, async () => {
    await unpackFrom(suite, packages, folder);
    // Debian ships one binary under several names. It acts as the server when called redis-server.
    await symlink(program, path).catch(ignoreExisting);
    return path;
  });
  return { ...found, libraries: join(folder, 'usr', 'lib', LIBRARIES) };
}

/** `{ path }` of consul, or `{ reason }`. */
export function ensureConsul() {
  const folder = join(cache, `consul-${CONSUL_VERSION}`);
  const path = join(folder, 'usr', 'bin', 'consul');
  const remedy = `install consul (${CONSUL_VERSION} or later), or set RINGWATCH_TEST_CONSUL_URL`;
  return ensure(['consul', path], remedy, async () => {
    await unpackFrom(CONSUL_SUITE, ['consul'], folder);
    return path;
  });
}

/** `{ path }` of etcd, or `{ reason }`. */
export function ensureEtcd() {
  const folder = join(cache, `etcd-${ETCD_VERSION}`);
  const path = join(folder, 'usr', 'bin', 'etcd');
  return ensure(['etcd', path], `install etcd-server (${ETCD_VERSION} or later)`, async () => {
    // The package adds a service on ports 2379 and 2380, so it is unpacked.
    await unpackFrom(ETCD_SUITE, ['etcd-server'], folder);
    return path;
  });
}

/**
 * `{ path, version }` of a program of the Prometheus ecosystem, or `{ reason }`.
 * @param name one of {@link PROMETHEUS_PROGRAMS}
 */
export async function ensurePrometheusProgram(name) {
  const folder = join(cache, `prometheus-programs-${UNSTABLE_SUITE}`);
  const path = join(folder, 'usr', 'bin', name);
  const onPath = located(name);
  const isTooOld = onPath !== undefined && name.startsWith('prom') && /^[012]\./.test(versionOf(onPath));
  const remedy = `install ${PROMETHEUS_PROGRAMS.join(', ')} (Prometheus 3 or later)`;
  const found = await ensure(isTooOld ? [path] : [name, path], remedy, async () => {
    await unpackFrom(UNSTABLE_SUITE, UNSTABLE_PACKAGES, folder);
    return path;
  });
  return found.reason === undefined ? { ...found, version: versionOf(found.path) } : found;
}

/** `{ path, version }` of node exporter, or `{ reason }`. Its package would start a service. */
export async function ensureNodeExporter() {
  const name = 'prometheus-node-exporter';
  const folder = join(cache, `node-exporter-${UNSTABLE_SUITE}`);
  const path = join(folder, 'usr', 'bin', name);
  const found = await ensure(['node_exporter', name, path], `install ${name}`, async () => {
    await unpackFrom(UNSTABLE_SUITE, [name], folder);
    return path;
  });
  return found.reason === undefined ? { ...found, version: versionOf(found.path) } : found;
}

/** `{ path }` of Alertmanager, or `{ reason }`. Its package would start a service, so it is unpacked. */
export function ensureAlertmanager() {
  const folder = join(cache, `alertmanager-${UNSTABLE_SUITE}`);
  const path = join(folder, 'usr', 'bin', 'prometheus-alertmanager');
  // Debian's build reads its templates from this fixed folder.
  const templates = '/usr/share/prometheus/alertmanager';
  const unpacked = existsSync(join(templates, 'default.tmpl')) ? [path] : [];
  return ensure(
    ['alertmanager', 'prometheus-alertmanager', ...unpacked],
    'install alertmanager',
    async () => {
      await unpackFrom(UNSTABLE_SUITE, ['prometheus-alertmanager'], folder);
      await cp(join(folder, templates), templates, { recursive: true, force: false });
      return path;
    },
  );
}

/**
 * Prometheus 3, promtool, VictoriaMetrics and vmalert as `{ paths, versions }`, or `{ reason }` for the first
 * missing program. `versions` is a line to print.
 */
export async function ensurePrometheusPrograms() {
  const paths = {};
  const versions = [];
  for (const name of PROMETHEUS_PROGRAMS) {
    const program = await ensurePrometheusProgram(name);
    if (program.reason !== undefined) return program;
    paths[name] = program.path;
    versions.push(`${name} ${program.version}`);
  }
  return { paths, versions: versions.join(', ') };
}

/** Debian's build of VictoriaMetrics prints no version, so it is read from the package's changelog. */
function versionOf(path) {
  const { stdout, stderr } = spawnSync(path, ['--version'], { encoding: 'utf8' });
  const changelog = join(path, '..', '..', 'share', 'doc', 'victoria-metrics', 'changelog.Debian.gz');
  const packaged = existsSync(changelog) ? gunzipSync(readFileSync(changelog)).toString() : '';
  return /\d+\.\d+\.\d+/.exec(`${stdout}${stderr}${packaged}`)?.[0] ?? '(unknown version)';
}

/** `{ path }` of a Chromium or Chrome, or `{ reason }`. */
export function ensureChromium() {
  return ensure(['chromium', 'chromium-browser', 'google-chrome'], 'install chromium', async () => {
    await install(['chromium']);
    return '/usr/bin/chromium';
  });
}

/** `{ compiler, linker }` for WebAssembly, or `{ reason }`. Another version would produce other bytes. */
export async function ensureWasmCompiler() {
  const find = (name, debianPackage) =>
    ensure([name], `install ${debianPackage}`, async () => {
      await install([debianPackage]);
      return `/usr/bin/${name}`;
    });
  const [compiler, linker] = [await find('clang++-14', 'clang-14'), await find('wasm-ld-14', 'lld-14')];
  const reason = compiler.reason ?? linker.reason;
  return reason === undefined ? { compiler: compiler.path, linker: linker.path } : { reason };
}

/** `{ path }` of g++, or `{ reason }`. */
export function ensureGxx() {
  return ensure(['g++'], 'install g++ (12 or later)', async () => {
    await install(['g++']);
    return '/usr/bin/g++';
  });
}

/** `{ path }` of strace, or `{ reason }`. */
export function ensureStrace() {
  return ensure(['strace'], 'install strace', async () => {
    await install(['strace']);
    return '/usr/bin/strace';
  });
}

/**
 * Returns the first of `names` that exists (on PATH, or as the absolute path of an earlier fetch), or else
 * runs `fetch`.
 */
async function ensure(names, remedy, fetch) {
  const found = names.map(located).find((path) => path !== undefined);
  if (found !== undefined) return { path: found };
  if (!canInstall()) return { reason: `${names[0]} is not on PATH: ${remedy}` };
  try {
    console.error(`ringwatch: installing ${names[0]} (once) …`);
    const path = await withRetries(fetch);
    accessSync(path, constants.X_OK);
    return { path };
  } catch (error) {
    return { reason: `cannot install ${names[0]} (${error.message}): ${remedy}` };
  }
}

/** Runs `fetch` and retries after each pause, because a mirror rejects requests while it is being updated. */
async function withRetries(fetch, [pauseMs, ...later] = RETRY_PAUSES_MS) {
  try {
    return await fetch();
  } catch (error) {
    if (pauseMs === undefined) throw error;
    console.error(`ringwatch: ${error.message}: retrying in ${pauseMs / 1_000} s`);
  }
  await delay(pauseMs);
  return withRetries(fetch, later);
}

function located(name) {
  const folders = isAbsolute(name) ? [''] : (process.env.PATH ?? '').split(delimiter);
  for (const folder of folders) {
    const path = join(folder, name);
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      // Try the next directory.
    }
  }
  return undefined;
}

function ignoreExisting(error) {
  if (error.code !== 'EEXIST') throw error;
}
