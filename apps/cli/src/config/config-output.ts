/** The text output of `ringwatch config`. Reasons, authors and error details are untrusted text. */
import { abbreviateList } from '@ringwatch/config-store';
import { jsonDiff } from '@ringwatch/kernel/text';
import { asLines, type Consumer, type StoreStatus, type SyncStatus } from '@ringwatch/operator-client';
import { table } from '../cluster-view.ts';

/** The result of a command that writes: `response` for `--json`, and `lines` otherwise. */
export interface Outcome {
  readonly response: object;
  readonly lines: readonly string[];
  /** The lines without the changed fields, if they include any. */
  readonly summary?: readonly string[];
}

export function formatTime(atMs: number | undefined): string {
  const date = new Date(atMs ?? NaN);
  return Number.isNaN(date.getTime()) ? '-' : date.toISOString().replace(/\.\d+Z$/, 'Z');
}

/** Lists the changed fields, with `-` for an old value and `+` for a new one. Undefined means absent. */
export function diffLines(before: unknown, after: unknown): string[] {
  const line = (sign: string, path: string, value: unknown): string[] =>
    value === undefined ? [] : [`${sign} ${path || 'document'}: ${JSON.stringify(value)}`];
  return jsonDiff(before, after).flatMap((change) => [
    ...line('-', change.path, change.before),
    ...line('+', change.path, change.after),
  ]);
}

/** Names the documents that a consumer rejects or has not yet applied. */
export function describeConsumer({ state, behind, rejected, lastSeenMs }: Consumer): string {
  if (state === 'silent') return `last report at ${formatTime(lastSeenMs)}`;
  return [
    ...rejected.map(({ id, detail }) => `rejects ${id}: ${detail}`),
    ...(behind.length === 0 ? [] : [`waiting for ${abbreviateList(behind)}`]),
  ].join('; ');
}

function describeStore({ store, fault, held, unreadable, orphans = [] }: StoreStatus): string {
  const problems = [
    ...(fault === null ? [] : [fault]),
    ...Object.entries({ held, unreadable, 'only in the copy': orphans })
      .filter(([, names]) => names.length > 0)
      .map(([label, names]) => `${label}: ${abbreviateList(names)}`),
  ];
  return `${store}, ${problems.join('; ') || 'ok'}`;
}

export function formatStatus(status: SyncStatus, consumers: readonly Consumer[]): string {
  const { mode, authority, copy, comparisons, mismatches, lagMs, drift } = status;
  const lines = [
    `mode: ${mode}`,
    `source of truth: ${describeStore(authority)}`,
    ...(authority.carryOver === undefined ? [] : [`warning: ${authority.carryOver}`]),
    `copy: ${copy === null ? 'none' : describeStore(copy)}`,
    ...(copy === null ? [] : [`comparisons: ${comparisons}, mismatches: ${mismatches}, lag: ${lagMs} ms`]),
    `drift: ${status.driftTotal === 0 ? 'none' : `${status.driftTotal} since config-sync started`}`,
    ...drift.map(({ atMs, id, what }) => `  ${formatTime(atMs)}  ${id}: ${what}`),
    consumers.length === 0 ? 'consumers: none has reported' : '',
  ];
  const rows = consumers.map((one) => [one.role, one.name, one.state, describeConsumer(one)]);
  return asLines(lines) + (rows.length === 0 ? '' : table([['ROLE', 'NAME', 'STATE', 'DETAIL'], ...rows]));
}
