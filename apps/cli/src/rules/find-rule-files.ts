/** Expands the arguments of `ringwatch rules`, and gives each file the name under which it owns rules. */
import { execFile } from 'node:child_process';
import { stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { EXIT, Failure } from '@ringwatch/operator-client';
import { globFiles } from '../glob-files.ts';

/** `rules sync` names a file `rule_files:CONFIGURATION:FILE`. */
export const SYNC_PREFIX = 'rule_files:';
const FILES_MAX = 10_000;
const GIT_TIMEOUT_MS = 10_000;
const GLOB_SYNTAX = /[*?[{(]/;
const RULE_FILE = /\.(yml|yaml|rules)$/i;

/** A file that is named twice is listed once. A missing file is listed, so that reading it fails. */
export async function findRuleFiles(args: readonly string[]): Promise<string[]> {
  const files = new Map<string, string>();
  for (const arg of args) for (const file of await expand(arg)) files.set(resolve(file), file);
  if (files.size <= FILES_MAX) return [...files.values()];
  throw new Failure(
    `cannot read ${files.size} rule files: the limit is ${FILES_MAX}; name fewer directories`,
  );
}

async function expand(arg: string): Promise<string[]> {
  const kind = await stat(arg).catch(() => undefined);
  if (kind === undefined ? !GLOB_SYNTAX.test(arg) : !kind.isDirectory()) return [arg];
  const files = kind === undefined ? await globFiles(arg) : await findInFolder(arg);
  if (files.length === 0)
    throw new Failure(
      `found no rule file in ${arg}; check the path, or add an empty file to prune all rules`,
    );
  return files;
}

async function findInFolder(folder: string): Promise<string[]> {
  const names = await globFiles('**/*', folder);
  return names.filter((name) => RULE_FILE.test(name)).map((name) => join(folder, name));
}

/**
 * A file in a Git repository is named by the repository's origin and its path in it, so that all clones
 * agree. Any other file is named by its absolute path.
 */
export class OwnerNames {
  readonly #byDirectory = new Map<string, string>();

  /** @param alias replaces the name of the only argument. */
  constructor(
    private readonly args: readonly string[],
    private readonly alias: string | undefined,
  ) {
    if (alias !== undefined && (alias === '' || args.length > 1 || args.some((arg) => arg.includes('*'))))
      throw new Failure('--as needs a name, and exactly one file or directory', EXIT.usage);
  }

  get isNamedByPath(): boolean {
    return this.alias === undefined;
  }

  async ofFile(file: string): Promise<string> {
    if (this.alias !== undefined) return join(this.alias, relative(this.args[0] as string, file));
    return join(await this.#ofDirectory(dirname(file)), basename(file));
  }

  /** The prefix of the files in each argument that is a directory, including the files that were deleted. */
  async prefixes(): Promise<string[]> {
    const prefixes: string[] = [];
    for (const arg of this.args) {
      const kind = await stat(arg).catch(() => undefined);
      if (kind?.isDirectory() === true)
        prefixes.push(join(this.alias ?? (await this.#ofDirectory(arg)), '/'));
    }
    return prefixes;
  }

  async #ofDirectory(directory: string): Promise<string> {
    const name =
      this.#byDirectory.get(directory) ?? (await nameInRepository(directory)) ?? resolve(directory);
    this.#byDirectory.set(directory, name);
    return name;
  }
}

/** Returns the owner names whose rule file or prometheus.yml is an absolute path without a file. */
export async function findVanished(names: readonly string[]): Promise<Set<string>> {
  const vanished = new Set<string>();
  for (const name of new Set(names)) {
    const paths = listOwnerPaths(name).filter((path) => isAbsolute(path));
    const missing = await Promise.all(paths.map(isMissing));
    if (paths.length > 0 && missing.every(Boolean)) vanished.add(name);
  }
  return vanished;
}

/** A path may contain colons, so the configuration's path can end at any colon of the name. */
function listOwnerPaths(name: string): string[] {
  if (!name.startsWith(SYNC_PREFIX)) return [name];
  const paths = name.slice(SYNC_PREFIX.length);
  return Array.from(paths.matchAll(/:/g), ({ index }) => paths.slice(0, index));
}

/** An unreadable directory proves nothing. */
async function isMissing(path: string): Promise<boolean> {
  try {
    await stat(path);
    return false;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ENOTDIR';
  }
}

async function nameInRepository(cwd: string): Promise<string | undefined> {
  const git = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)('git', args, { cwd, timeout: GIT_TIMEOUT_MS })).stdout.trim();
  try {
    const origin = await git('config', '--local', '--get', 'remote.origin.url');
    // The credentials, the host and the protocol differ between clones.
    const repository = origin.replace(/^\w+:\/\/[^/]*\/|^[^/]*:/, '').replace(/(?:\.git)?\/*$/, '');
    return join(repository, await git('rev-parse', '--show-prefix'));
  } catch {
    return undefined;
  }
}
