/** The position of an interrupted import: a file in the current folder, named after its arguments. */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Failure, tryParseJson } from '@ringwatch/operator-client';
import type { ImportPosition, ImportWriter } from '@ringwatch/prometheus-import';

interface Saved {
  readonly position: ImportPosition;
  readonly totals: ImportWriter['totals'];
  readonly expiredHistograms?: readonly string[];
}

export class ImportCheckpoint {
  readonly path: string;

  constructor(identity: readonly unknown[]) {
    this.path = `.ringwatch-import-${hash('sha256', JSON.stringify(identity)).slice(0, 12)}.json`;
  }

  /** An unreadable file counts as absent, because an import can be repeated. */
  load(): Saved | undefined {
    if (!existsSync(this.path)) return undefined;
    const saved = tryParseJson(readFileSync(this.path, 'utf8')) as Partial<Saved> | undefined;
    const { startMs, endMs, doneMs, phase = '' } = saved?.position ?? {};
    const isValid =
      [startMs, endMs, doneMs].every(Number.isSafeInteger) && ['samples', 'rollups'].includes(phase);
    return isValid ? (saved as Saved) : undefined;
  }

  save(saved: Saved): void {
    try {
      writeFileSync(`${this.path}.new`, JSON.stringify(saved));
      renameSync(`${this.path}.new`, this.path);
    } catch (error) {
      throw new Failure(
        `cannot save the position of the import: ${(error as Error).message}; use a writable folder`,
      );
    }
  }

  delete(): void {
    rmSync(this.path, { force: true });
  }
}
