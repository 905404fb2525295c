/** An ACL token in a file, which an operator may replace while the process runs. */
import { readFile } from 'node:fs/promises';
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';

const READ_EVERY_MS = 1_000;

export class TokenFile {
  #token = '';
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly path: string,
    private readonly clock: Clock,
  ) {}

  /**
   * Returns the token, cached for at most a second. While the file is being rewritten, returns the previous
   * token.
   * @throws {Fault} `unavailable` if no token has been read yet.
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
    const detail = `cannot read a token from the Consul token file: ${why}`;
    throw new Fault('unavailable', detail, { reason: 'consul_token_missing' });
  }

  /** Sleeps for `durationMs`, or until the file has a token other than `previous`. Never rejects. */
  async sleepUntilChange(
    previous: string | undefined,
    durationMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0 && !signal.aborted; leftMs -= READ_EVERY_MS) {
      await sleep(this.clock, Math.min(leftMs, READ_EVERY_MS), signal);
      const token = await this.read().catch(() => previous);
      if (token !== previous) return;
    }
  }
}
