/** An ACL token in a file, which an operator may replace while the process runs. */
import { readFile } from 'node:fs/promises';
import { Fault, type Clock } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/internal/text';

const READ_EVERY_MS = 1_000;

export class TokenFile {
  #token = '';
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly path: string,
    private readonly clock: Clock,
  ) {}

  /**
   * At most a second old; the one before while the file is being written.
   * @throws {Fault} `unavailable` when there was none yet.
   */
  async read(): Promise<string> {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#readAtMs < READ_EVERY_MS) return this.#token;
    let why = this.path;
    const text = await readFile(this.path)
      .then((bytes) => decodeText(bytes, { source: this.path }))
      .catch((error: unknown) => {
        why = String(error);
        return '';
      });
    const token = text.trim();
    if (token !== '') [this.#token, this.#readAtMs] = [token, nowMs];
    if (this.#token !== '') return this.#token;
    const detail = `the file with the token of Consul has none: ${why}`;
    throw new Fault('unavailable', detail, { reason: 'consul_token_missing' });
  }
}
