/**
 * The log file of one app. A start or a full file begins a new one, and keeps the last with the suffix `.1`.
 *
 * The file is rotated only after the whole system is up, so that a second start on a data folder that is in
 * use does not rotate the first start's log. Until then lines are buffered; after a failed start they are
 * appended.
 *
 * A line that cannot be written, for example to a full disk, is dropped. The failure is reported once.
 */
import { appendFileSync, existsSync, renameSync } from 'node:fs';

const BUFFERED_LINES_MAX = 10_000;
/** Keeps the logs of a long run from filling the disk of the history. */
export const LOG_BYTES_MAX = 32 * 1024 * 1024;

export class AppLog {
  readonly #path: string;
  /** Undefined after the first flush. */
  #buffered: string[] | undefined = [];
  #isFailing = false;
  #bytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  write(line: string): void {
    if (this.#buffered === undefined) this.#append(`${line}\n`);
    else if (this.#buffered.length < BUFFERED_LINES_MAX) this.#buffered.push(line);
  }

  /** Rotates the previous file and starts a new file. */
  begin(): void {
    this.#rotate();
    this.flush();
  }

  /** Appends the buffered lines and ends buffering. */
  flush(): void {
    if (this.#buffered === undefined) return;
    this.#append(this.#buffered.map((line) => `${line}\n`).join(''));
    this.#buffered = undefined;
  }

  #rotate(): void {
    if (existsSync(this.#path)) renameSync(this.#path, `${this.#path}.1`);
    this.#bytes = 0;
  }

  #append(text: string): void {
    try {
      if (this.#bytes >= LOG_BYTES_MAX) this.#rotate();
      appendFileSync(this.#path, text);
      this.#bytes += Buffer.byteLength(text);
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) console.error(`ringwatch: log lines are lost: ${(error as Error).message}`);
      this.#isFailing = true;
    }
  }
}
