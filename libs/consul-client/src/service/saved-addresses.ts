/** The last addresses that Consul listed, kept in a file for a restart during an outage of Consul. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';

export interface AddressFile {
  readonly path: string;
  /** Gets a warning if the file cannot be read or written. Neither failure stops discovery. */
  readonly logger: Logger;
}

const VERSION = 1;
const ADDRESSES_MAX = 1_000;

export class SavedAddresses {
  readonly #file: AddressFile | undefined;
  /** Identifies the Consul, because the addresses of another Consul may belong to another cluster. */
  readonly #source: string;
  #current: readonly string[] = [];
  #written: readonly string[] = [];
  #writing = Promise.resolve();
  #isFailing = false;

  /** Without `file`, the addresses are kept only in memory. */
  constructor(consulUrl: string, file: AddressFile | undefined) {
    this.#file = file;
    this.#source = createHash('sha256').update(consulUrl).digest('hex');
    if (file === undefined) return;
    this.#written = this.#read(file);
    this.#current = this.#written;
  }

  get current(): readonly string[] {
    return this.#current;
  }

  /** Ignores an empty list, which a Consul that has lost its catalog returns too. Retries a failed write. */
  update(addresses: readonly string[]): void {
    if (addresses.length === 0) return;
    this.#current = [...new Set(addresses)].slice(0, ADDRESSES_MAX);
    this.#writing = this.#writing.then(() => this.#write());
  }

  /** Resolves when no write is in flight. */
  flush(): Promise<void> {
    return this.#writing;
  }

  #read({ path, logger }: AddressFile): readonly string[] {
    try {
      const { version, source, addresses } = JSON.parse(readFileSync(path, 'utf8')) as Record<
        string,
        unknown
      >;
      if (version !== VERSION || !isTextList(addresses))
        throw new Error(`expected a list of addresses in format ${VERSION}`);
      return source === this.#source ? addresses.slice(0, ADDRESSES_MAX) : [];
    } catch (error) {
      const { code, message: detail } = error as NodeJS.ErrnoException;
      if (code !== 'ENOENT')
        logger.warn(
          { path, detail },
          'cannot read the saved addresses; the next response of Consul replaces them',
        );
      return [];
    }
  }

  async #write(): Promise<void> {
    const addresses = this.#current;
    if (this.#file === undefined || isDeepStrictEqual(addresses, this.#written)) return;
    const { path, logger } = this.#file;
    try {
      await mkdir(dirname(path), { recursive: true });
      await replaceFile(path, JSON.stringify({ version: VERSION, source: this.#source, addresses }));
      this.#written = addresses;
      this.#isFailing = false;
    } catch (error) {
      const detail = (error as Error).message;
      if (!this.#isFailing)
        logger.warn(
          { path, detail },
          'cannot save the addresses, so a restart needs Consul; make the path writable',
        );
      this.#isFailing = true;
    }
  }
}

function isTextList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string' && item !== '');
}
