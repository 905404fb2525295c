// Finds a program of the catalog: on PATH, or else in the user's cache, or else by a download.
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { CATALOG } from './catalog.mjs';
import { addToCache, findCached } from './program-cache.mjs';

/**
 * Passes the reasons of missing programs to child processes as JSON, so that a failed download is not
 * repeated.
 */
export const MISSING_VARIABLE = 'TEST_PROGRAMS_MISSING';
const REASON_LENGTH_MAX = 300;

/**
 * Returns `{ path, paths }`: the first command, and all commands by name. The commands are on this process's
 * PATH afterwards. It never throws: an unavailable program yields `{ reason }`, one line that says how to get
 * it.
 */
export async function findProgram(name) {
  const reason = JSON.parse(process.env[MISSING_VARIABLE] ?? '{}')[name];
  if (reason !== undefined) return { reason };
  const entry = CATALOG[name];
  try {
    const paths = findOnPath(entry) ?? (await useCache(name, entry));
    return { path: Object.values(paths)[0], paths };
  } catch (error) {
    const cause = error.message.replaceAll(/\s+/g, ' ').trim().slice(-REASON_LENGTH_MAX);
    const commands = Object.keys(entry.commands).join(', ');
    return { reason: `${name} is unavailable (${cause}): ${entry.remedy}, and put ${commands} on PATH` };
  }
}

/** Returns the version of a command. Debian's VictoriaMetrics prints none, so the cache's key comes first. */
export function readVersion(name, path) {
  const cached = findCached(name, CATALOG[name]);
  return cached?.wrappers === dirname(path) ? cached.version : printedVersion(path);
}

function printedVersion(path) {
  const { stdout, stderr } = spawnSync(path, ['--version'], { encoding: 'utf8' });
  return /\d+\.\d+\.\d+/.exec(`${stdout}${stderr}`)?.[0] ?? '(unknown version)';
}

function findOnPath({ commands, aliases = [], majorMin }) {
  const folders = (process.env.PATH ?? '').split(delimiter);
  const isRecent = (path) => majorMin === undefined || Number.parseInt(printedVersion(path), 10) >= majorMin;
  const paths = {};
  for (const command of Object.keys(commands)) {
    const candidates = [command, ...aliases].flatMap((file) => folders.map((folder) => join(folder, file)));
    paths[command] = candidates.filter(isExecutable).find(isRecent);
    if (paths[command] === undefined) return undefined;
  }
  return paths;
}

async function useCache(name, entry) {
  if ((entry.debian ?? entry.conda) === undefined) throw new Error('not on PATH');
  if (findCached(name, entry) === undefined) {
    if (entry.conda !== undefined && findOnPath({ commands: { micromamba: '' } }) === undefined)
      throw new Error('micromamba is not on PATH');
    console.error(`ringwatch: downloading ${name} (once) …`);
    await addToCache(name, entry);
  }
  const { wrappers } = findCached(name, entry);
  process.env.PATH = `${process.env.PATH}${delimiter}${wrappers}`;
  return Object.fromEntries(Object.keys(entry.commands).map((command) => [command, join(wrappers, command)]));
}

function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
