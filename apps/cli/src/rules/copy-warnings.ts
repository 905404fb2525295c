/** A copy of a rule file owns separate rules, so both versions of each rule would run. */
import type { ImportPlan, StoredRule } from '@ringwatch/alerting';
import { quoteShell } from '@ringwatch/kernel/text';
import { SYNC_PREFIX } from './find-rule-files.ts';

type Rule = Pick<StoredRule, 'key' | 'value'>;

interface Overlap {
  readonly file: string;
  /** The name of the other file. */
  readonly owner: string;
  /** The other file's rules that `file` repeats. */
  readonly keys: Set<string>;
}

export interface CopyScope {
  readonly isImported: (owner: string) => boolean;
  /** False if `--as` or a prometheus.yml names the imported files. */
  readonly isNamedByPath: boolean;
}

/** Warns once for each pair of files in which a created rule has the group and name of a stored rule. */
export function listCopyWarnings(
  plan: ImportPlan,
  stored: readonly StoredRule[],
  scope: CopyScope,
): string[] {
  const replaced = new Set(plan.rules.map(({ key }) => key));
  const namesakes = new Map<string, { key: string; owner: string }[]>();
  for (const rule of stored) {
    const owner = rule.value.file;
    if (owner === undefined || scope.isImported(owner) || replaced.has(rule.key)) continue;
    namesakes.getOrInsert(identify(rule), []).push({ key: rule.key, owner });
  }
  const overlaps = new Map<string, Overlap>();
  for (const rule of plan.rules.filter(({ action }) => action === 'created')) {
    const { file } = rule.source;
    for (const { key, owner } of namesakes.get(identify(rule)) ?? []) {
      const pair = JSON.stringify([file, owner]);
      const overlap = overlaps.getOrInsertComputed(pair, () => ({ file, owner, keys: new Set() }));
      overlap.keys.add(key);
    }
  }
  return Array.from(overlaps.values(), (overlap) => formatWarning(overlap, scope));
}

function identify({ key, value }: Rule): string {
  return JSON.stringify([value.group, value.record ?? value.name ?? key]);
}

function formatWarning({ file, owner, keys }: Overlap, { isNamedByPath }: CopyScope): string {
  const canTakeName = isNamedByPath && !owner.startsWith(SYNC_PREFIX);
  const words = canTakeName ? ['import', file, '--as', owner, '--prune'] : ['delete', ...keys];
  const command = `ringwatch rules ${words.map(quoteShell).join(' ')}`;
  return `${file} repeats rules of ${owner}, and both versions run; to replace that file, run: ${command}`;
}
