/**
 * Dates in access rules. New dates must be ISO 8601. An existing date in another form keeps the meaning that
 * `Date.parse` gives it, because dropping its rule would lock a client out, and causes a warning.
 */
import { Fault } from '@ringwatch/kernel';
import { ISO_TIME_EXAMPLE, parseIsoTime } from '@ringwatch/kernel/text';
import type { AccessDocument } from './rule-format.ts';

/** Returns a warning for each date of a valid document whose meaning is in doubt. */
export function dateWarnings(document: AccessDocument): readonly string[] {
  return [...datesByPath(document)].flatMap(([path, date]) => {
    const time = parseIsoTime(date);
    if (time?.lacksOffset === false) return [];
    const problem = time === undefined ? 'is not a valid ISO 8601 date' : 'has no time zone';
    const reading = new Date(Date.parse(date)).toISOString();
    return [`${path} ${problem} and is read as ${reading}; write it like ${ISO_TIME_EXAMPLE}`];
  });
}

/** @throws {Fault} `invalid_argument` for a date that is not ISO 8601, unless `previous` already has it. */
export function checkNewDates(document: AccessDocument, previous: AccessDocument | undefined): void {
  const existing = previous && datesByPath(previous);
  for (const [path, date] of datesByPath(document)) {
    if (existing?.get(path) === date || parseIsoTime(date) !== undefined) continue;
    const detail = `access rules: ${path} must be a valid ISO 8601 date, such as ${ISO_TIME_EXAMPLE}`;
    throw new Fault('invalid_argument', detail, { reason: 'document_invalid' });
  }
}

function datesByPath({ tokens, issuers = {} }: AccessDocument): ReadonlyMap<string, string> {
  const dates = new Map<string, string>();
  for (const [id, { expires, revoked }] of Object.entries(tokens)) {
    if (expires !== undefined) dates.set(`tokens.${id}.expires`, expires);
    if (revoked !== undefined) dates.set(`tokens.${id}.revoked`, revoked);
  }
  for (const [name, { after }] of Object.entries(issuers)) {
    if (after !== undefined) dates.set(`issuers[${JSON.stringify(name)}].after`, after);
  }
  return dates;
}
