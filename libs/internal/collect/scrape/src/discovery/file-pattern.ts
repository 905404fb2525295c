/**
 * Expands the patterns of Go's `filepath.Glob`: `*`, `?`, `[a-z]`, `[^a-z]`, and `\` before a literal.
 * Glob libraries have another syntax, and report an unreadable folder as empty.
 *
 * There are two extensions: a segment also matches its own text, and a folder `**` matches any depth.
 */
import { readdir, realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

const TERM = /\[(\^?)((?:\\.|[^\\\]])+)\]|\\?(.)/gsu;
const RANGE = /\\?(.)(?:-\\?(.))?/gsu;

export function isPattern(path: string): boolean {
  return /[*?[\\]/.test(path);
}

export function isMissingFile(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ENOTDIR';
}

/**
 * Returns the matching paths in order. A path without wildcards is returned even if it does not exist.
 * @throws if a folder cannot be listed, or if the folder before the first wildcard does not exist.
 */
export async function expandPattern(pattern: string): Promise<string[]> {
  if (!isPattern(pattern)) return [pattern];
  if (basename(pattern) === '**') return expandPattern(join(pattern, '*'));
  const parent = dirname(pattern);
  const isRecursive = basename(parent) === '**';
  const matches = compileSegment(basename(pattern));
  const folders = await expandPattern(isRecursive ? dirname(parent) : parent);
  const paths: string[] = [];
  for (const folder of folders) {
    const entries = await readdir(folder, { withFileTypes: true }).catch((error: unknown) => {
      if (folder !== parent && isMissingFile(error)) return [];
      throw error;
    });
    for (const entry of entries) {
      const path = join(folder, entry.name);
      if (matches(entry.name)) paths.push(path);
      const isFolder = entry.isDirectory() || entry.isSymbolicLink();
      if (isRecursive && isFolder && !entry.name.startsWith('.') && !(await isCycle(path)))
        folders.push(path);
    }
  }
  return paths.sort();
}

/** Whether {@link expandPattern} would list `path` if it existed. Both arguments are absolute. */
export function matchesPattern(pattern: string, path: string): boolean {
  if (pattern === path) return true;
  if (!isPattern(pattern) || dirname(path) === path) return false;
  if (basename(pattern) === '**')
    return matchesPattern(dirname(pattern), path) || matchesPattern(pattern, dirname(path));
  const matches = compileSegment(basename(pattern));
  return matches(basename(path)) && matchesPattern(dirname(pattern), dirname(path));
}

/** Whether a wildcard of `pattern` has matched the leading dot of a file or folder in `path`. */
export function isHiddenMatch(pattern: string, path: string): boolean {
  return path.split('/.').length > pattern.split('/.').length;
}

/** Whether a link leads back to a folder of its own path. */
async function isCycle(path: string): Promise<boolean> {
  const target = await realpath(path).catch(() => undefined);
  for (let child = path; dirname(child) !== child; child = dirname(child))
    if ((await realpath(dirname(child))) === target) return true;
  return false;
}

function compileSegment(segment: string): (name: string) => boolean {
  const terms = Array.from(segment.matchAll(TERM), compileTerm);
  return (name) => {
    const points = Array.from(name, codePointOf);
    // Element i is true if the terms so far match the first i characters.
    let matched = [true, ...points.map(() => false)];
    for (const term of terms) {
      const previous = matched;
      const first = previous.indexOf(true);
      if (first < 0) break;
      if (term === '*') matched = previous.map((_, i) => i >= first);
      else matched = [false, ...points.map((point, i) => previous[i] === true && term(point))];
    }
    return matched.at(-1) === true || name === segment;
  };
}

function compileTerm([text, negation, members, literal = '']: RegExpExecArray):
  | '*'
  | ((point: number) => boolean) {
  if (text === '*') return '*';
  if (text === '?') return () => true;
  if (members === undefined) return (point) => point === codePointOf(literal);
  const ranges = [...members.matchAll(RANGE)];
  return (point) => {
    const isMember = ranges.some(
      ([, low = '', high = low]) => point >= codePointOf(low) && point <= codePointOf(high),
    );
    return negation === '' ? isMember : !isMember;
  };
}

function codePointOf(char: string): number {
  return char.codePointAt(0) ?? 0;
}
