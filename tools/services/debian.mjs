// Unpacks Debian packages without installing them, so it needs no root and starts no service.
//
// 1. It uses the machine's configured mirror, also for packages of another release. A release that has left
//    the mirror comes from Debian's archive.
// 2. apt keeps its state in a directory of the caller, which `flock` protects from concurrent runs.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';

const run = promisify(execFile);
const COMMAND_TIMEOUT_MS = 600_000;
const RETRY_PAUSES_MS = [2_000, 10_000];
const SOURCES = [
  '/etc/apt/sources.list.d/debian.sources',
  '/etc/apt/sources.list.d/ubuntu.sources',
  '/etc/apt/sources.list',
];
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
const ARCHIVE = `deb [signed-by=${KEYRING}] http://archive.debian.org/debian SUITE main`;
/** The archive has no suite for these names. */
const NEVER_ARCHIVED = ['host', 'sid'];
/** apt's errors for a release that a mirror has removed, in whole or in part. */
const REMOVED = /(?:not have|no longer has) a Release file|\s404\s|Unable to locate package/;
/** The machine's hooks would write to system directories. */
const HOOKS = ['APT::Update::Pre-Invoke', 'APT::Update::Post-Invoke', 'APT::Update::Post-Invoke-Success'];

/** The update of each directory's package lists. It runs once per process, even if it fails. */
const updates = new Map();

/**
 * Downloads `packages` of the release `suite` into `archives`, and unpacks them into `root`. The suite `host`
 * is the machine's own release, and adds the dependencies that the machine lacks.
 * @param origins the file that names the mirror, and the one-line source of the archive
 * @returns the upstream version of the first package
 */
export async function unpackPackages(suite, packages, { state, archives, root }, origins = findOrigins()) {
  const mirror = await readMirror(origins.sourcesFile, suite);
  try {
    await download(suite, packages, mirror, { state, archives });
  } catch (error) {
    if (!isArchived(suite, error)) throw error;
    const archive = { extension: '.list', text: oneLineSource(origins.archive, suite) };
    try {
      await download(suite, packages, archive, { state: `${state}-archive`, archives });
    } catch (cause) {
      throw new Error(`the mirror lacks ${suite}, and in Debian's archive ${cause.message}`, { cause });
    }
  }
  // The C library must match the machine's dynamic loader.
  const files = (await readdir(archives)).filter(
    (file) => file.endsWith('.deb') && !file.startsWith('libc6_'),
  );
  for (const file of files) await run('dpkg', ['-x', join(archives, file), root]);
  const first = files.find((file) => file.startsWith(`${packages[0]}_`));
  if (first === undefined) throw new Error(`apt-get did not download ${packages[0]}`);
  return /_(?:\d+%3a)?([\d.]+)/.exec(first)[1];
}

function findOrigins() {
  const sourcesFile = SOURCES.find((candidate) => existsSync(candidate));
  if (sourcesFile === undefined) throw new Error('not on PATH, and a download needs apt');
  return { sourcesFile, archive: ARCHIVE };
}

/** Returns the source that selects only `suite` on the machine's mirror. */
async function readMirror(path, suite) {
  const text = await readFile(path, 'utf8');
  const selectSuite = path.endsWith('.sources') ? deb822Source : oneLineSource;
  return { extension: extname(path), text: suite === 'host' ? text : selectSuite(text, suite) };
}

function isArchived(suite, error) {
  return !NEVER_ARCHIVED.includes(suite) && REMOVED.test(error.cause?.stderr ?? '');
}

async function download(suite, packages, source, { state, archives }) {
  await configureApt(suite, source, state, archives);
  const apt = (...args) => withRetries(suite, () => runApt(args, state, archives));
  if (!updates.has(state)) updates.set(state, apt('update', '--error-on=any'));
  await updates.get(state);
  const withDependencies = ['install', '--download-only', '--reinstall', '--no-install-recommends', '--yes'];
  await apt(...(suite === 'host' ? withDependencies : ['download']), ...packages);
}

/** Writes a configuration into `archives` that selects only `source` and private directories. */
async function configureApt(suite, source, state, archives) {
  const parts = join(archives, 'sources');
  await rm(parts, { recursive: true, force: true });
  for (const folder of [parts, join(archives, 'partial'), join(state, 'lists', 'partial')])
    await mkdir(folder, { recursive: true });
  await writeFile(join(parts, `suite${source.extension}`), source.text);
  const settings = {
    'Dir::Etc::sourcelist': '/dev/null',
    'Dir::Etc::sourceparts': parts,
    'Dir::State': state,
    'Dir::State::status': suite === 'host' ? '/var/lib/dpkg/status' : '/dev/null',
    'Dir::Cache': state,
    'Dir::Cache::archives': archives,
    'Dir::Cache::pkgcache': 'pkgcache.bin',
    'Dir::Log': state,
    'Debug::NoLocking': 'true',
    // As root, apt would switch to a user that cannot write to these directories.
    'APT::Sandbox::User': 'root',
    'Acquire::Languages': 'none',
  };
  const lines = [
    ...HOOKS.map((hook) => `#clear ${hook};\n`),
    ...Object.entries(settings).map(([name, value]) => `${name} "${value}";\n`),
  ];
  await writeFile(join(archives, 'apt.conf'), lines.join(''));
}

/** The first stanza with its suites replaced; later ones are security updates and other archives. */
export function deb822Source(text, suite) {
  const stanza = text.split(/\n\s*\n/).find((part) => /^URIs:/m.test(part) && /^Suites:/m.test(part));
  if (stanza === undefined) throw new Error('no Debian source is set up');
  return `${stanza.replace(/^Suites:.*$/m, `Suites: ${suite}`)}\n`;
}

/** The first `deb` line with its suite replaced. */
export function oneLineSource(text, suite) {
  const line = text
    .split('\n')
    .find((candidate) => /^deb\s/.test(candidate) && !candidate.includes('security'));
  if (line === undefined) throw new Error('no Debian source is set up');
  return `${line.replace(/^(deb\s+(?:\[[^\]]*\]\s+)?\S+\s+)\S+.*$/, `$1${suite} main`)}\n`;
}

async function runApt(args, state, archives) {
  const command = ['apt-get', '-qq', '-c', join(archives, 'apt.conf'), ...args];
  // The errors must be in English, because they decide about the archive.
  const env = { ...process.env, LC_ALL: 'C' };
  try {
    await run('flock', [state, ...command], { cwd: archives, env, timeout: COMMAND_TIMEOUT_MS });
  } catch (error) {
    const detail = /^E: (.*)/m.exec(error.stderr)?.[1] ?? error.message;
    throw new Error(`apt-get ${args[0]} failed: ${detail}`, { cause: error });
  }
}

/** Retries after each pause, because a mirror rejects requests while it is being updated. */
async function withRetries(suite, attempt) {
  for (const pauseMs of RETRY_PAUSES_MS) {
    try {
      return await attempt();
    } catch (error) {
      if (isArchived(suite, error)) throw error;
      await delay(pauseMs);
    }
  }
  return attempt();
}
