import type { Source } from './document-table.ts';

/** The status of a configuration source. */
export interface SourceStatus {
  readonly source: Exclude<Source, 'snapshot'>;
  /** Undefined while the source responds. */
  readonly fault: string | undefined;
  /** The families whose last listing was ignored because it lacked too many documents. */
  readonly held: readonly string[];
  /** One message per unreadable document, most likely the result of a manual edit. */
  readonly unreadable: readonly string[];
  /** The id (`family/key`) for each message of `unreadable`. Absent if there are none. */
  readonly unreadableIds?: readonly string[];
  /** One message per query family that Consul's ACLs deny to a reader of all of ringwatch's own families. */
  readonly denied?: readonly string[];
}

/** The maximum number of names in a message. The rest are counted. */
const NAMES_MAX = 5;

/** Describes a source's problems in one line, or returns undefined if it has none. */
export function describeSourceProblem({
  fault,
  held,
  unreadable,
}: Omit<SourceStatus, 'source'>): string | undefined {
  const problems = [
    ...(fault === undefined ? [] : [fault]),
    ...(held.length === 0 ? [] : [`held until released: ${abbreviateList(held)}`]),
    ...(unreadable.length === 0 ? [] : [abbreviateList(unreadable)]),
  ];
  return problems.length === 0 ? undefined : problems.join('; ');
}

/** Lists the first names, and counts the rest. */
export function abbreviateList(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  return `${names.slice(0, NAMES_MAX).join(', ')}${more}`;
}
