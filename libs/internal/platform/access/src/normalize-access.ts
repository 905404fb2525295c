/** Converts unambiguous spellings in access rules to the canonical form, which every release reads. */
import { parseIsoTime } from '@ringwatch/kernel/text';

type Convert = (value: unknown) => unknown;

const toInteger: Convert = (value) =>
  typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value;
const toHex: Convert = (value) => (typeof value === 'string' ? value.trim().toLowerCase() : value);

/** The scope after a colon is case-sensitive and stays as it is. */
const toRight: Convert = (value) =>
  typeof value === 'string' ? value.replace(/^[^:]*/, (right) => right.trim().toLowerCase()) : value;
const toRights: Convert = (value) => {
  const rights = typeof value === 'string' ? [value] : value;
  return Array.isArray(rights) ? rights.map(toRight) : rights;
};

/** Rewrites the ISO 8601 forms that `Date.parse` does not read, such as the offset `+01`. */
const toDate: Convert = (value) => {
  if (typeof value !== 'string' || !Number.isNaN(Date.parse(value))) return value;
  const time = parseIsoTime(value.trim());
  return time === undefined || time.lacksOffset ? value : new Date(time.seconds * 1_000).toISOString();
};

const toToken = fields({ hash: toHex, generation: toInteger, expires: toDate, revoked: toDate });

/** Returns the canonical form of a parsed document. Invalid parts are unchanged, for validation to report. */
export const normalizeAccess: Convert = fields({
  version: toInteger,
  roles: values(toRights),
  tokens: (tokens) => values(toToken)(withLowerCaseIds(tokens)),
  issuers: values(fields({ after: toDate })),
  limits: values(values(toInteger)),
});

/** Converts the named fields of an object, and drops those of them that are null. */
function fields(converters: Readonly<Record<string, Convert>>): Convert {
  return (record) => {
    if (!isRecord(record)) return record;
    const result: Record<string, unknown> = { ...record };
    for (const [name, convert] of Object.entries(converters)) {
      if (result[name] === null) delete result[name];
      else if (name in result) result[name] = convert(result[name]);
    }
    return result;
  };
}

function values(convert: Convert): Convert {
  return (record) =>
    isRecord(record)
      ? Object.fromEntries(Object.entries(record).map(([name, value]) => [name, convert(value)]))
      : record;
}

/** An id that would collide with another keeps its case, so that validation reports it. */
function withLowerCaseIds(tokens: unknown): unknown {
  if (!isRecord(tokens)) return tokens;
  const ids = new Set(Object.keys(tokens));
  const entries = Object.entries(tokens).map(([id, rule]) => {
    const lower = id.toLowerCase();
    if (ids.has(lower)) return [id, rule];
    ids.add(lower);
    return [lower, rule];
  });
  return Object.fromEntries(entries);
}

export function isRecord(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
