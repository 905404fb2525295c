/** The record, in config-sync's data folder, of the source of truth that has the configuration. */
import { readFile } from 'node:fs/promises';
import { toFault, type Logger } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';

const VERSION = 1;

export interface SourceRecordOptions {
  readonly path: string;
  /** The address of this start's Consul, without credentials. Undefined for the embedded store. */
  readonly consul: string | undefined;
  /** Whether the folder's other files show a run with Consul. A folder may lack the record. */
  readonly showsConsul: boolean;
  readonly logger: Logger;
}

export class SourceRecord {
  #formerConsul: string | undefined;

  private constructor(private readonly path: string) {}

  /** The record only causes a warning, so a failed write does not prevent the start. */
  static async open({ path, consul, showsConsul, logger }: SourceRecordOptions): Promise<SourceRecord> {
    const record = new SourceRecord(path);
    const saved = await readConsul(path);
    const unrecorded = showsConsul ? '' : null;
    const recorded = consul ?? (saved === undefined ? unrecorded : saved);
    if (consul === undefined) record.#formerConsul = recorded ?? undefined;
    if (recorded !== saved)
      await record.#write(recorded).catch((error: unknown) => {
        logger.warn({ path, detail: toFault(error).detail }, 'cannot record the source of truth');
      });
    return record;
  }

  /** The address of the Consul that this start omits, or '' if the address is unknown. */
  get formerConsul(): string | undefined {
    return this.#formerConsul;
  }

  /** Accepts the embedded store as the source of truth. */
  async dismiss(): Promise<void> {
    await this.#write(null);
    this.#formerConsul = undefined;
  }

  #write(consul: string | null): Promise<void> {
    return replaceFile(this.path, `${JSON.stringify({ version: VERSION, consul })}\n`);
  }
}

/** Returns null for the embedded store, and undefined if the file is missing or corrupt. */
async function readConsul(path: string): Promise<string | null | undefined> {
  try {
    const { version, consul } = JSON.parse(await readFile(path, 'utf8')) as Record<string, unknown>;
    return version === VERSION && (typeof consul === 'string' || consul === null) ? consul : undefined;
  } catch {
    return undefined;
  }
}
