/** `ringwatch config merge`: compares the former embedded store with Consul, and copies documents from it. */
import { planRecovery } from '@ringwatch/config-store/internal';
import { asLines, EXIT, Failure, idOf, parseId, plural, type ConfigApi } from '@ringwatch/operator-client';
import { diffLines, type Outcome } from './config-output.ts';
import { formatItems, type CheckedItem } from './recovery-output.ts';
import {
  confirmRestore,
  isWritten,
  summarizeItems,
  validateItems,
  withoutValues,
  writeItems,
  type RestoreFlags,
} from './restore-items.ts';

export interface MergeFlags extends RestoreFlags {
  /** Documents as `family/key`. */
  readonly overwrite?: readonly string[];
  readonly dismiss?: boolean;
}

const DELETION_NOTE =
  'A document that was deleted in Consul over a day ago also appears as "create". --dismiss copies nothing.';

export async function merge(api: ConfigApi, flags: MergeFlags): Promise<Outcome> {
  const { include = [], overwrite = [], dryRun = false } = flags;
  if (flags.dismiss === true) {
    await api.dismissEmbedded();
    // A token may have the right to dismiss, and not to read the status.
    const status = await api.status().catch(() => undefined);
    const subject = status?.authority.store === 'embedded' ? 'the former Consul' : 'the embedded documents';
    return { response: { dismissed: true }, lines: [`dismissed ${subject}; nothing was copied`] };
  }
  const { stored, embedded } = await api.mergeSources();
  const sources = [{ name: 'embedded', ...embedded }];
  const planned = planRecovery(sources, stored, { include, includeStale: true });
  const items = await validateItems(api, markOverwritten(planned, overwrite));
  const preview = formatItems(items, Date.now()) + asLines(describeDifferences(items));
  const count = items.filter(isWritten).length;
  const isAsked = !dryRun && flags.yes !== true && preview.trim() !== '';
  if (isAsked) await confirmRestore(preview, `Write ${plural(count, 'document')}, and end the warning?`);
  if (!dryRun) {
    await writeItems(api, items, flags.reason ?? 'merged from the embedded store');
    await api.dismissEmbedded();
  }
  const shown = isAsked || preview.trim() === '' ? [] : preview.split('\n');
  return {
    response: { dryRun, documents: withoutValues(items) },
    lines: [...shown, summarizeItems(items, dryRun)],
  };
}

/** @throws {Failure} if a name is not a document of the embedded store. */
function markOverwritten(items: readonly CheckedItem[], names: readonly string[]): readonly CheckedItem[] {
  const named = new Set(names.map((name) => idOf(parseId(name))));
  const live = new Set(items.filter(({ value }) => value !== undefined).map(idOf));
  const unknown = [...named].find((id) => !live.has(id));
  if (unknown !== undefined)
    throw new Failure(`--overwrite ${unknown}: the embedded store has no such document`, EXIT.usage);
  return items.map((item) => {
    const isReplaceable = item.value !== undefined && ['differs', 'deleted'].includes(item.verdict);
    return isReplaceable && named.has(idOf(item)) ? { ...item, verdict: 'overwrite' } : item;
  });
}

function describeDifferences(items: readonly CheckedItem[]): string[] {
  const differing = items.filter(
    ({ verdict, stored }) => stored !== undefined && (verdict === 'differs' || verdict === 'overwrite'),
  );
  const lines = differing.flatMap((item) => [
    '',
    `${idOf(item)} (- Consul, + embedded)`,
    ...diffLines(item.stored?.value, item.value),
  ]);
  if (differing.some(({ verdict }) => verdict === 'differs'))
    lines.push('', '--overwrite FAMILY/KEY replaces the document in Consul with the embedded one.');
  if (items.some(({ verdict }) => verdict === 'restore')) lines.push('', DELETION_NOTE);
  return lines;
}
