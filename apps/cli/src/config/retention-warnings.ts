/** Warns of configuration changes that shorten a retention, also by omitting it. */
import { describeDuration } from '@ringwatch/kernel';
import { Failure, idOf, type ConfigApi, type DocumentId } from '@ringwatch/operator-client';
import { DEFAULT_RETENTION } from '@ringwatch/redis-keyspace';
import { ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { printWarnings } from '../confirm.ts';

const SETTINGS = 'brokers/settings';
const FAMILIES = ['brokers', 'routes'];
const FIELDS = ['historyRetentionMs', 'rawRetentionMs', 'rollupRetentionMs'] as const;
const DEFAULTS = {
  historyRetentionMs: DEFAULT_RETENTION.historyMs,
  rawRetentionMs: DEFAULT_RETENTION.rawMs,
  rollupRetentionMs: ROLLUP_RETENTION_MS,
};

type Field = (typeof FIELDS)[number];
/** The values of documents, by `family/key`. */
type Documents = ReadonlyMap<string, unknown>;

/** The value is validated and normalized. A deletion has none. */
interface Write extends DocumentId {
  readonly value?: unknown;
}

/** Call it before the write. @returns a function that prints the warnings for the written documents. */
export async function prepareRetentionWarnings(
  api: ConfigApi,
  ids: readonly DocumentId[],
): Promise<(writes: readonly Write[]) => void> {
  if (!ids.some(hasRetention)) return () => undefined;
  try {
    const listings = await Promise.all(FAMILIES.map((family) => api.list(family)));
    const before = new Map(
      listings.flatMap(({ documents }) => documents).map((one) => [idOf(one), one.value]),
    );
    return (writes) => printWarnings(listShortened(before, writes.filter(hasRetention)));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return () => printWarnings([`cannot check whether this change shortens a retention: ${error.message}`]);
  }
}

function hasRetention(id: DocumentId): boolean {
  return id.family === 'routes' || idOf(id) === SETTINGS;
}

function listShortened(before: Documents, writes: readonly Write[]): string[] {
  const after = new Map([...before, ...writes.map((write) => [idOf(write), write.value] as const)]);
  const warnings: string[] = [];
  for (const id of writes.map(idOf)) {
    for (const field of FIELDS) {
      const fromMs = findRetention(before, id, field);
      const toMs = findRetention(after, id, field);
      const isRollups = field === 'rollupRetentionMs';
      if (toMs >= fromMs || (isRollups && id !== SETTINGS)) continue;
      const effect = isRollups
        ? 'ringwatch retention apply deletes older rollups'
        : 'new data expires after that time';
      const cause = readField(after, id, field) === undefined ? ', because it is no longer set' : '';
      const undo = `ringwatch config ${before.has(id) ? 'rollback' : 'delete'} ${id}`;
      warnings.push(
        `${field} of ${id} falls from ${describeDuration(fromMs)} to ${describeDuration(toMs)}${cause}; ` +
          `${effect}; to undo the change, run "${undo}"`,
      );
    }
  }
  return warnings;
}

function findRetention(documents: Documents, id: string, field: Field): number {
  return readField(documents, id, field) ?? readField(documents, SETTINGS, field) ?? DEFAULTS[field];
}

function readField(documents: Documents, id: string, field: Field): number | undefined {
  const value = documents.get(id) as Partial<typeof DEFAULTS> | undefined;
  return value?.[field];
}
