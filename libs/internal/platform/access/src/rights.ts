export const RIGHTS = ['report', 'read', 'metrics', 'configure', 'operate'] as const;
/**
 * `report`: send reports. `read`: query reports. `metrics`: scrape the processes' own metrics. `configure`:
 * read and write configuration. `operate`: change the cluster and delete hosts.
 */
export type Right = (typeof RIGHTS)[number];
/** The requirement of an operation: a right, the right to read all hosts, or to configure one family. */
export type Need = Right | 'read:*' | `configure:${string}`;

export interface ScopedRight {
  readonly right: Right;
  /** A host pattern, or a configuration family with an optional `:read`. */
  readonly scope: string;
}

const SCOPED: ReadonlySet<Right> = new Set(['report', 'read', 'configure']);
/** A suffix of the scope, because a process drops a whole role that has an unknown right. */
const READ_ONLY = ':read';

/** Splits a right such as `report:web-*`. The default scope is `*`. */
export function splitRight(text: string): ScopedRight {
  const [right, scope = '*'] = text.split(/:(.*)/s, 2);
  return { right: right as Right, scope };
}

export function isRight(text: unknown): boolean {
  if (typeof text !== 'string') return false;
  const { right } = splitRight(text);
  return RIGHTS.includes(right) && (right === text || SCOPED.has(right));
}

/** Whether the scopes of a role's `configure` rights cover `wanted`: `FAMILY` or `FAMILY:read`. */
export function coversFamily(scopes: ReadonlySet<string>, wanted: string): boolean {
  if (scopes.has('*') || scopes.has(wanted)) return true;
  if (!wanted.endsWith(READ_ONLY)) return false;
  return scopes.has(`*${READ_ONLY}`) || scopes.has(wanted.slice(0, -READ_ONLY.length));
}
