/**
 * The output folder. Only its owner can read it.
 *
 * 1. `secrets/` is the only state. Its files are synced to disk, and no run deletes one.
 * 2. Every other file is derived from the inventory and the secrets, so the next run repairs it.
 */
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '@ringwatch/kernel/system';

const FOLDER_MODE = 0o700;
const FILE_MODE = 0o600;

/** All paths are relative to the folder. */
export class OutputFolder {
  /** @param onChange is called after each change. */
  constructor(
    readonly root: string,
    private readonly onChange: (path: string) => void,
  ) {}

  resolve(path: string): string {
    return join(this.root, path);
  }

  has(path: string): boolean {
    return existsSync(this.resolve(path));
  }

  read(path: string): string {
    return readFileSync(this.resolve(path), 'utf8');
  }

  list(path: string): string[] {
    return this.has(path) ? readdirSync(this.resolve(path)).sort() : [];
  }

  createFolder(path: string): void {
    mkdirSync(this.resolve(path), { recursive: true, mode: FOLDER_MODE });
  }

  async writeSecret(path: string, text: string): Promise<void> {
    this.createFolder(dirname(path));
    await replaceFile(this.resolve(path), text);
    this.onChange(path);
  }

  /** Returns the secret in the file, which is created if it does not exist. */
  async ensureSecret(path: string, create: () => string): Promise<string> {
    if (!this.has(path)) await this.writeSecret(path, create());
    return this.read(path);
  }

  rename(from: string, to: string): void {
    renameSync(this.resolve(from), this.resolve(to));
    this.onChange(to);
  }

  /** Writes a derived file, unless it has this content. */
  write(path: string, content: string | Buffer): void {
    if (this.has(path) && readFileSync(this.resolve(path)).equals(Buffer.from(content))) return;
    this.#replace(path, (next) => writeFileSync(next, content, { mode: FILE_MODE }));
  }

  /** Makes `path` a hard link to `source`, so that a thousand machines share one tarball. */
  link(path: string, source: string): void {
    const inodeOf = (file: string): bigint => statSync(this.resolve(file), { bigint: true }).ino;
    if (this.has(path) && inodeOf(path) === inodeOf(source)) return;
    this.#replace(path, (next) => linkSync(this.resolve(source), next));
  }

  /**
   * Deletes everything at and below `path` that is neither in `kept` nor a parent of a path in it.
   * @returns the deleted files and folders, without the contents of those folders.
   */
  prune(path: string, kept: Iterable<string>): string[] {
    const files = new Set(kept);
    const folders = new Set<string>();
    for (const file of files) for (let at = dirname(file); at !== '.'; at = dirname(at)) folders.add(at);
    const visit = (at: string): string[] => {
      if (files.has(at) || !this.has(at)) return [];
      if (folders.has(at)) return this.list(at).flatMap((name) => visit(join(at, name)));
      rmSync(this.resolve(at), { recursive: true });
      this.onChange(at);
      return [at];
    };
    return visit(path);
  }

  #replace(path: string, create: (next: string) => void): void {
    const next = this.resolve(`${path}.next`);
    this.createFolder(dirname(path));
    rmSync(next, { force: true });
    create(next);
    this.rename(`${path}.next`, path);
  }
}
