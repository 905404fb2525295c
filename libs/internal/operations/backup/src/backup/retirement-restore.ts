/** Retires the hosts of a backup while their history arrives. */
import { BrokerQueries } from '@ringwatch/broker-client';
import type { BrokerApi } from '@ringwatch/operator-client';
import type { Backup } from './backup-folder.ts';
import { readWholePart, type PartStore } from './part-files.ts';
import { restoreRetirements, type BackupRetirement } from './retirement-copy.ts';

/** A host exists from its first restored report on, and must be retired before `HostOffline` fires. */
const PASS_EVERY_MS = 30_000;
const DEADLINE_MS = 60_000;

/** Adds the retirements and their gaps to the result of `restore`, which may start a pass itself. */
export async function withRetirements<Result extends { readonly lacks: readonly string[] }>(
  broker: BrokerApi,
  { backup, store }: { readonly backup: Backup; readonly store: PartStore },
  restore: (retire: () => Promise<unknown>) => Promise<Result>,
): Promise<Result & { readonly retirements?: number }> {
  const retirements = await readWholePart<BackupRetirement>(store, backup.parts?.retirements);
  if (retirements.length === 0) return restore(async () => undefined);
  const link = await broker.link();
  const queries = new BrokerQueries({ ...link, deadlineMs: DEADLINE_MS, triesAllBrokers: true });
  let pass: Promise<unknown> | undefined;
  const timer = setInterval(() => {
    pass ??= restoreRetirements(queries, retirements).finally(() => (pass = undefined));
  }, PASS_EVERY_MS);
  try {
    const restored = await restore(() => restoreRetirements(queries, retirements)).finally(() =>
      clearInterval(timer),
    );
    await pass;
    const { count, gaps } = await restoreRetirements(queries, retirements);
    return { ...restored, retirements: count, lacks: [...restored.lacks, ...gaps] };
  } finally {
    queries.close();
  }
}
