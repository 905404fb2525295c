/**
 * Records what has passed, so that `--resume` can omit it. Each step has a file with one line per part: a
 * spec file, a chaos scenario, or the whole step.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** Names the file of the running step. It is unset or empty outside `npm test`. */
export const PROGRESS_VARIABLE = 'TEST_PROGRESS_FILE';

export function readPassed(file = process.env[PROGRESS_VARIABLE]) {
  if (!file || !existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}

export function recordPassed(part, file = process.env[PROGRESS_VARIABLE]) {
  if (file) appendFileSync(file, `${JSON.stringify(part)}\n`);
}

export function discardPassed(file = process.env[PROGRESS_VARIABLE]) {
  if (file) rmSync(file, { force: true });
}

/** Steps with the same command share a file, whichever phases a run selects. */
export function progressFile(folder, command) {
  return resolve(folder, `${digest(command)}.ndjson`);
}

/** Discards the progress of earlier runs. */
export function resetProgress(folder) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'sources'), digestSources());
}

/** Returns whether the folder has the progress of a run on the current sources. */
export function canResume(folder) {
  const file = join(folder, 'sources');
  return existsSync(file) && readFileSync(file, 'utf8') === digestSources();
}

/** Outside a git checkout, all sources have the same digest. */
function digestSources() {
  const untracked = git(['ls-files', '--others', '--exclude-standard']);
  const contents = git(['hash-object', '--stdin-paths'], untracked);
  return digest([git(['rev-parse', 'HEAD']), git(['diff', 'HEAD']), untracked, contents]);
}

function git(args, input = '') {
  const { status, stdout } = spawnSync('git', args, { input, encoding: 'utf8', maxBuffer: Infinity });
  return status === 0 ? stdout : '';
}

function digest(texts) {
  return createHash('sha256').update(texts.join('\0')).digest('hex');
}
