/** Joins the three listings of rules into the rows of one table. */
import type { DisabledRule } from '../rules/alert-rules-api.ts';
import { alertMatches, hasWords, labelPairs } from './active-alerts.ts';
import type { Alert, RuleGroup } from './rules-api.ts';

type Rule = RuleGroup['rules'][number];

export interface RuleRow {
  readonly group: Omit<RuleGroup, 'rules'>;
  readonly rule: Rule;
  readonly isDisabled?: boolean;
}

/** The values of a group's `file` that name no file. */
const NO_FILES = new Set(['built-in', 'alert-rules']);

/**
 * Returns the rules with alerts or errors, then the disabled rules, and then the others. The many rules
 * about ringwatch itself are last. The listings load at different times, so they may disagree about a rule.
 */
export function mergeRows(
  active: readonly RuleGroup[],
  disabled: readonly DisabledRule[],
  all: readonly RuleGroup[],
): RuleRow[] {
  const rows = new Map(rowsOf(active).map((row) => [rowId(row), row]));
  for (const row of disabled.map(disabledRow)) rows.set(rowId(row), row);
  const others = rowsOf(all).toSorted((a, b) => Number(isAboutRingwatch(a)) - Number(isAboutRingwatch(b)));
  for (const row of others) if (!rows.has(rowId(row))) rows.set(rowId(row), row);
  return [...rows.values()];
}

export function rowId({ group, rule }: RuleRow): string {
  return rule.key ?? JSON.stringify([group.file, group.name, rule.name, rule.query, rule.labels]);
}

/** Returns the rule file that owns the row's rule, if one does. */
export function ownerOf({ group: { file } }: RuleRow): string | undefined {
  return file === undefined || NO_FILES.has(file) ? undefined : file;
}

export function rowMatches({ group, rule, isDisabled }: RuleRow, find: string): boolean {
  const name = `${rule.type === 'recording' ? 'record' : 'alertname'}=${rule.name}`;
  const state = isDisabled ? 'disabled' : '';
  return (
    hasWords(find, [group.name, group.file ?? '', name, state, rule.query, ...labelPairs(rule.labels)]) ||
    alertsOf(rule).some((alert) => alertMatches(alert, find))
  );
}

export function alertsOf(rule: Rule): readonly Alert[] {
  return rule.type === 'recording' ? [] : (rule.alerts ?? []);
}

function isAboutRingwatch({ rule }: RuleRow): boolean {
  return rule.name.startsWith('Ringwatch');
}

function rowsOf(groups: readonly RuleGroup[]): RuleRow[] {
  return groups.flatMap((group) => group.rules.map((rule) => ({ group, rule })));
}

function disabledRow({ key, name, group, file, expression, isRecording }: DisabledRule): RuleRow {
  const common = { key, name, query: expression, labels: {}, health: 'unknown' } as const;
  const rule: Rule = isRecording
    ? { ...common, type: 'recording' }
    : { ...common, duration: 0, annotations: {} };
  return { group: { name: group, file }, rule, isDisabled: true };
}
