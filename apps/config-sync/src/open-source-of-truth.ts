/** Opens Consul or the embedded store, and handles a change from one to the other. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  CarryOver,
  CarryOverFile,
  readEmbeddedFile,
  readSavedDocuments,
  returnToEmbedded,
  SourceRecord,
} from '@ringwatch/config-store/internal';
import { ConsulKv, EmbeddedConsul, type KvStore } from '@ringwatch/consul-client';
import { withoutCredentials } from '@ringwatch/health';
import { SingleFlight, type Logger } from '@ringwatch/kernel';
import { systemClock as clock } from '@ringwatch/kernel/system';
import type { ConsulLogin } from '@ringwatch/service';

export interface OpenSourceOfTruth {
  readonly kv: KvStore;
  /** Set if Consul is not used. */
  readonly embedded: EmbeddedConsul | undefined;
  /** Set if Consul is used. */
  readonly carryOver: CarryOver | undefined;
  readonly sourceRecord: SourceRecord;
  readonly close: () => Promise<void>;
}

interface SourceOptions {
  readonly dataDir: string;
  readonly snapshotPath: string;
  readonly login: ConsulLogin | undefined;
  readonly logger: Logger;
}

/** @throws {Fault} `failed_precondition` or `data_loss` if the embedded store cannot be opened. */
export async function openSourceOfTruth(options: SourceOptions): Promise<OpenSourceOfTruth> {
  const { dataDir, snapshotPath, login, logger } = options;
  const path = join(dataDir, 'kv');
  const record = new CarryOverFile(join(dataDir, 'carry-over.json'));
  const snapshot = await readSavedDocuments(snapshotPath);
  const sourceRecord = await SourceRecord.open({
    path: join(dataDir, 'source.json'),
    consul: login && withoutCredentials(login.url),
    showsConsul: (await record.read()) !== undefined || (existsSync(snapshotPath) && !existsSync(path)),
    logger,
  });
  if (login === undefined) {
    const embedded = await EmbeddedConsul.open({ path });
    await returnToEmbedded({ embedded, snapshot, record, clock, logger });
    return { kv: embedded, embedded, carryOver: undefined, sourceRecord, close: () => embedded.close() };
  }
  // An earlier state would look like a rollback, and a write that restores it would count as unchanged.
  const consul = new ConsulKv({ ...login, consistentReads: true });
  // The file has a lock, so concurrent requests share a read.
  const reads = new SingleFlight<Awaited<ReturnType<typeof readEmbeddedFile>>>();
  const readEmbedded = (): ReturnType<typeof readEmbeddedFile> =>
    reads.run(path, () => readEmbeddedFile(path));
  const carryOver = new CarryOver({ consul, readEmbedded, snapshot, record, clock, logger });
  const end = new AbortController();
  const running = carryOver.run(end.signal);
  const close = async (): Promise<void> => {
    end.abort();
    consul.close();
    await running;
  };
  return { kv: carryOver.kv, embedded: undefined, carryOver, sourceRecord, close };
}
