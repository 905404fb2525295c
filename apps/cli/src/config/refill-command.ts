/** `ringwatch config refill`: restores a lost source of truth from the copies that survive it. */
import { findEpochAhead, planRecovery, type SavedSource } from '@ringwatch/config-store/internal';
import { asLines, plural, type ConfigApi } from '@ringwatch/operator-client';
import type { Outcome } from './config-output.ts';
import { formatItems, formatSources } from './recovery-output.ts';
import {
  confirmRestore,
  isWritten,
  summarizeItems,
  validateItems,
  withoutValues,
  writeItems,
  type RestoreFlags,
} from './restore-items.ts';
import { collectProcesses, isAvailable, listOwnSources, type SourceFlags } from './saved-sources.ts';

export interface RefillFlags extends RestoreFlags, SourceFlags {
  readonly includeStale?: boolean;
}

export async function refill(api: ConfigApi, flags: RefillFlags): Promise<Outcome> {
  const { include = [], includeStale = false, dryRun = false } = flags;
  const processes = await collectProcesses(flags);
  const own = await api.refillSources();
  const sources = [...listOwnSources(own), ...processes];
  const available = sources.filter(isAvailable);
  const planned = planRecovery(available, own.stored, { include, includeStale });
  const items = await validateItems(api, planned);
  const unrecoverable = listUnrecoverable([own.stored, ...available]);
  const preview = [
    formatSources(sources),
    formatItems(items, Date.now()),
    asLines(['No source has:', ...unrecoverable.map((line) => `  ${line}`)]),
  ]
    .filter((part) => part !== '')
    .join('\n');
  const count = items.filter(isWritten).length;
  const isAsked = !dryRun && count > 0 && flags.yes !== true;
  if (isAsked) await confirmRestore(preview, `Write ${plural(count, 'document')}?`);
  if (!dryRun) {
    const epochAhead = findEpochAhead(planned);
    if (epochAhead >= own.epoch && epochAhead > 0) await api.raiseEpoch(epochAhead);
    await writeItems(api, items, flags.reason ?? 'refilled from saved documents');
  }
  const listed = sources.map((source) =>
    isAvailable(source)
      ? { name: source.name, ageMs: source.ageMs, documents: source.documents.length }
      : source,
  );
  return {
    response: { dryRun, sources: listed, documents: withoutValues(items), unrecoverable },
    lines: [...(isAsked ? [] : preview.split('\n')), summarizeItems(items, dryRun)],
  };
}

function listUnrecoverable(sources: readonly SavedSource[]): string[] {
  const families = new Set(sources.flatMap(({ documents }) => documents.map(({ family }) => family)));
  const dashboards =
    'dashboards, if there were any: restore them with "ringwatch store restore --only dashboards"';
  return [
    'the earlier versions of documents, and their authors',
    'the read mode, which is now "dual" unless it was set again',
    ...(families.has('dashboards') ? [] : [dashboards]),
    ...(families.has('access') ? [] : ['access rules, if the configuration had any']),
  ];
}
