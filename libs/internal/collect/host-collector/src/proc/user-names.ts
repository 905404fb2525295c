/** Names users from the machine's `/etc/passwd`. Any other user, as from LDAP, is named by its id. */
import type { Clock } from '@ringwatch/kernel';
import { readDiskFile, readOnThread } from '../read-text.ts';

const FILE_BYTES_MAX = 1024 * 1024;
/** The minimum age at which an unknown id causes the file to be read again. */
const RELOAD_MS = 10_000;
const NAME_LENGTH_MAX = 64;

export class UserNames {
  readonly #path: string;
  readonly #proc: string;
  readonly #clock: Clock;
  #names = new Map<string, string>();
  #loadedMs = Number.NEGATIVE_INFINITY;
  #loading: Promise<void> | undefined;

  constructor(passwdPath: string, proc: string, clock: Clock) {
    this.#path = passwdPath;
    this.#proc = proc;
    this.#clock = clock;
  }

  /** Returns the effective user of a process, or undefined if the process has exited. */
  async findOwner(pid: string): Promise<string | undefined> {
    const status = await readOnThread(`${this.#proc}/${pid}/status`);
    const [, uid] = /^Uid:\t\d+\t(\d+)/m.exec(status ?? '') ?? [];
    if (uid === undefined) return undefined;
    const nowMs = this.#clock.monotonicMs();
    if (!this.#names.has(uid) && nowMs - this.#loadedMs >= RELOAD_MS) {
      this.#loadedMs = nowMs;
      this.#loading = this.#load();
    }
    await this.#loading;
    return this.#names.get(uid) ?? uid;
  }

  async #load(): Promise<void> {
    const text = await readDiskFile(this.#path, FILE_BYTES_MAX).catch(() => '');
    const names = new Map<string, string>();
    for (const [, name = '', uid = ''] of text.matchAll(/^([^:\s#]+):[^:\n]*:(\d+):/gm))
      if (!names.has(uid)) names.set(uid, name.slice(0, NAME_LENGTH_MAX));
    this.#names = names;
  }
}
