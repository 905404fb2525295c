/** Formats the difference that a write makes, field by field. An omitted field appears with its default. */
import { isFields, parseFieldPath, readField, type FieldPath } from '@ringwatch/config-store/internal';
import { jsonDiff } from '@ringwatch/kernel/text';
import { idOf, plural, type DocumentId } from '@ringwatch/operator-client';
import { formatDuration } from '@ringwatch/promql/internal/notation';
import { implicitDocument, withDefaults, type DefaultSources } from './document-defaults.ts';

/** A deletion has no `value`, and a creation no `before`. */
export interface DocumentChange extends DocumentId {
  readonly before?: unknown;
  readonly value?: unknown;
}

/** The limit per document after a write. A dry run shows every line. */
const LINES_MAX = 50;
/** The values of the access rules that are shown. All others may be secret, such as hashes and keys. */
const PUBLIC_SECTIONS: readonly unknown[] = ['version', 'roles', 'limits'];
const PUBLIC_TOKEN_FIELDS: readonly unknown[] = ['name', 'role', 'expires', 'revoked', 'generation'];

/** Lists the changed fields, with `-` for an old value and `+` for a new one. */
export function listChanges(change: DocumentChange, sources: DefaultSources, isDryRun: boolean): string[] {
  const before = change.before ?? implicitDocument(change);
  const after = change.value ?? implicitDocument(change);
  const effectiveBefore = withDefaults(change, before, sources);
  const effectiveAfter = withDefaults(change, after, sources);
  const lines = jsonDiff(withParents(before, after), withParents(after, before)).flatMap((field) => {
    const { path } = parseFieldPath(field.path);
    const format = (sign: string, stored: unknown, effective: unknown): string[] => {
      const value = readField(effective, path);
      if (value === undefined) return [];
      const isDefault = readField(stored, path) === undefined;
      const text = isSecret(change, path) ? '(hidden)' : formatValue(path, value, isDefault);
      return [`${sign} ${field.path || 'document'}: ${text}`];
    };
    return [...format('-', change.before, effectiveBefore), ...format('+', change.value, effectiveAfter)];
  });
  if (isDryRun || lines.length <= LINES_MAX) return lines;
  const omitted = plural(lines.length - LINES_MAX, 'more line');
  return [...lines.slice(0, LINES_MAX), `and ${omitted}; see "ringwatch config diff ${idOf(change)}"`];
}

/** Adds the objects that only `other` has, without values, so that each field is a change of its own. */
function withParents(value: unknown, other: unknown): unknown {
  const hasFields = isFields(other) && Object.keys(other).length > 0;
  if (!hasFields || !(value === undefined || isFields(value))) return value;
  const fields = new Map(Object.entries(value ?? {}));
  for (const [name, field] of Object.entries(other)) fields.set(name, withParents(fields.get(name), field));
  return Object.fromEntries([...fields].filter(([, field]) => field !== undefined));
}

function isSecret({ family }: DocumentId, [section, , field]: FieldPath): boolean {
  if (family !== 'access' || PUBLIC_SECTIONS.includes(section)) return false;
  return section !== 'tokens' || !PUBLIC_TOKEN_FIELDS.includes(field);
}

function formatValue(path: FieldPath, value: unknown, isDefault: boolean): string {
  const notes: string[] = [];
  if (typeof value === 'number' && String(path.at(-1)).endsWith('Ms')) notes.push(formatDuration(value));
  if (isDefault) notes.push('default');
  return notes.length === 0 ? JSON.stringify(value) : `${JSON.stringify(value)} (${notes.join(', ')})`;
}
