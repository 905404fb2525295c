/**
 * The agent's packages in a data folder. A join command has the checksum of one package, so an upgrade keeps
 * the earlier packages in a folder beside the current one.
 */
import { hash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

export const EARLIER_PACKAGES_MAX = 4;
const FOLDER = 'agent-packages';
const ID_DIGITS = 12;

/** Returns the id by which a join command requests the package with this SHA-256. */
export function toPackageId(checksum: string): string {
  return checksum.slice(0, ID_DIGITS);
}

/** Makes `archive` the content of `packageFile`. */
export function storePackage(packageFile: string, archive: Buffer): void {
  const folder = join(dirname(packageFile), FOLDER);
  mkdirSync(folder, { recursive: true });
  const previous = existsSync(packageFile) ? readFileSync(packageFile) : undefined;
  if (previous?.equals(archive)) return;
  if (previous !== undefined) {
    const id = toPackageId(hash('sha256', previous));
    renameSync(packageFile, join(folder, `${id}.tgz`));
  }
  writeFileSync(packageFile, archive);
  const files = readdirSync(folder).map((name) => join(folder, name));
  const newestFirst = files.toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  for (const file of newestFirst.slice(EARLIER_PACKAGES_MAX)) rmSync(file, { recursive: true });
}

/** Returns the file of the earlier package with this id, or else `packageFile`. */
export function findPackage(packageFile: string, id: string | undefined): string {
  if (id === undefined) return packageFile;
  const earlier = join(dirname(packageFile), FOLDER, `${id}.tgz`);
  return /^[\w-]+$/.test(id) && existsSync(earlier) ? earlier : packageFile;
}
