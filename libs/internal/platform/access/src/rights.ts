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
  /** A host pattern, or a configuration family. */
  readonly scope: string;
}

const SCOPED: ReadonlySet<Right> = new Set(['report', 'read', 'configure']);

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
