/** Creates folders, and closes them to other users. */
import { chmodSync, lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The permissions of the group and of other users. As a umask, it makes every new file private. */
export const NON_OWNER_PERMISSIONS = 0o077;
const ALL_PERMISSIONS = 0o7777;
/** Marks a folder for all users, such as /tmp. */
const STICKY = 0o1000;
/** The root of a new file system has this folder. */
export const MOUNT_ENTRY = 'lost+found';
/** The codes of a file system that is read-only, or has no permissions. */
const FIXED_MODE_CODES = ['EPERM', 'EACCES', 'EROFS', 'ENOTSUP', 'ENOSYS'];

/**
 * Creates a folder and any missing parents. Node's recursive `mkdir` loops forever on file systems that do
 * not allow new folders, such as /proc.
 * @throws the error of `mkdirSync`.
 */
export function makeFolder(path: string): void {
  try {
    mkdirSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST' && isFolder(path)) return;
    if (code !== 'ENOENT' || isFolder(dirname(path))) throw error;
    makeFolder(dirname(path));
    makeFolder(path);
  }
}

/**
 * Creates a folder if it is missing, and closes it and the caller's entries to other users. The folder itself
 * stays open if it belongs to another user, as a Kubernetes volume does, or if other users may need another
 * entry in it. The caller must therefore also create new entries as private.
 * @param ownNames the entries that the caller may have created.
 * @throws the error of {@link makeFolder}.
 */
export function makePrivateFolder(folder: string, ownNames: readonly string[] = []): void {
  makeFolder(folder);
  let isShared = (statSync(folder).mode & STICKY) !== 0;
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const entry = lstatSync(path, { throwIfNoEntry: false });
    if (entry === undefined || name === MOUNT_ENTRY) continue;
    const isUsers = entry.uid === process.geteuid?.();
    if (!ownNames.includes(name)) isShared ||= !isUsers || (entry.mode & NON_OWNER_PERMISSIONS) !== 0;
    // A link to a folder moves data to another disk, but a link to a file names a file of the user.
    else if (isUsers && (entry.isFile() || isFolder(path))) makePrivate(path);
  }
  if (!isShared) makePrivate(folder);
}

/** Closes a file or folder to other users, if this user owns it and its file system has permissions. */
export function makePrivate(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined || stats.uid !== process.geteuid?.()) return;
  if ((stats.mode & NON_OWNER_PERMISSIONS) === 0) return;
  try {
    chmodSync(path, stats.mode & ALL_PERMISSIONS & ~NON_OWNER_PERMISSIONS);
  } catch (error) {
    if (!FIXED_MODE_CODES.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}
