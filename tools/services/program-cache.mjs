// Unpacks programs into the user's cache, one directory `NAME@VERSION` each.
//
// 1. It needs no root, and writes nothing outside the cache.
// 2. A directory appears atomically after all its commands have run once, so concurrent runs are safe.
import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir, machine } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { unpackPackages } from './debian.mjs';

const run = promisify(execFile);
const COMMAND_TIMEOUT_MS = 300_000;
const WRAPPERS = 'wrappers';
const LIBRARIES = `lib/${machine()}-linux-gnu`;
/**
 * Binaries find the private libraries of PulseAudio and systemd by an absolute path, so they are listed too.
 */
const LIBRARY_FOLDERS = [
  LIBRARIES,
  `usr/${LIBRARIES}`,
  `usr/${LIBRARIES}/pulseaudio`,
  `usr/${LIBRARIES}/systemd`,
];

const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'ringwatch');
const programs = join(cache, 'programs');

/** Returns `{ wrappers, version }` of the newest cached version that has all commands, or undefined. */
export function findCached(name, { commands }) {
  const folders = existsSync(programs) ? readdirSync(programs) : [];
  return folders
    .filter((folder) => folder.startsWith(`${name}@`))
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    .map((folder) => ({ wrappers: join(programs, folder, WRAPPERS), version: folder.slice(name.length + 1) }))
    .find(({ wrappers }) => Object.keys(commands).every((command) => existsSync(join(wrappers, command))));
}

/** Downloads, unpacks and verifies an entry of the catalog. */
export async function addToCache(name, entry) {
  await mkdir(programs, { recursive: true });
  const work = await mkdtemp(join(programs, '.unpacking-'));
  const root = join(work, 'root');
  try {
    const version = await unpack(entry, work, root);
    for (const command of Object.keys(entry.commands)) {
      const args = entry.checkArgs ?? ['--version'];
      await run(join(root, WRAPPERS, command), args, { timeout: COMMAND_TIMEOUT_MS });
    }
    await rename(root, join(programs, `${name}@${version}`)).catch((error) => {
      // A concurrent run may have unpacked the same version.
      if (findCached(name, entry) === undefined) throw error;
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/** Returns the unpacked version. */
function unpack(entry, work, root) {
  if (entry.conda !== undefined) return unpackFromConda(entry, work, root);
  return unpackFromDebian(entry, work, root);
}

/** The environment is renamed afterwards, so the program must not depend on its absolute path. */
async function unpackFromConda({ conda, commands }, work, root) {
  const channel = ['--override-channels', '--channel=conda-forge'];
  const args = [
    'create',
    '--yes',
    '--quiet',
    `--prefix=${root}`,
    ...channel,
    `${conda.name}=${conda.version}`,
  ];
  // micromamba records each environment in the home directory.
  const env = { ...process.env, HOME: work, MAMBA_ROOT_PREFIX: join(work, 'mamba') };
  await run('micromamba', args, { env, timeout: COMMAND_TIMEOUT_MS });
  await linkCommands(commands, root);
  return conda.version;
}

async function linkCommands(commands, root) {
  await mkdir(join(root, WRAPPERS));
  for (const [command, file] of Object.entries(commands))
    await symlink(join('..', file), join(root, WRAPPERS, command));
}

async function unpackFromDebian({ debian, commands, files = {}, shell = [], relocate }, work, root) {
  const versions = [];
  for (const [suite, packages] of Object.entries(debian)) {
    const folders = { state: join(cache, 'apt', suite), archives: join(work, suite), root };
    versions.push(await unpackPackages(suite, packages, folders));
  }
  for (const [file, text] of Object.entries(files)) await writeFile(join(root, file), text);
  await mkdir(join(root, WRAPPERS));
  for (const [command, file] of Object.entries(commands)) {
    if (relocate !== undefined) await makeRelative(join(root, file), relocate);
    await writeFile(join(root, WRAPPERS, command), wrapperScript(file, shell), { mode: 0o755 });
  }
  return versions[0];
}

/** The script uses `exec`, so that a test signals the program itself. */
function wrapperScript(file, shell) {
  const libraries = LIBRARY_FOLDERS.map((folder) => `$root/${folder}`).join(':');
  return [
    '#!/bin/sh',
    `root="\${0%/${WRAPPERS}/*}"`,
    `export LD_LIBRARY_PATH="${libraries}"`,
    ...shell,
    `exec "$root/${file}" "$@"\n`,
  ].join('\n');
}

/** Replaces `/a/b` in a binary with the relative path `a//b`, which has the same length. */
async function makeRelative(binary, path) {
  const relative = path.slice(1).replace('/', '//');
  const bytes = await readFile(binary, 'latin1');
  await writeFile(binary, bytes.replaceAll(path, relative), 'latin1');
}
