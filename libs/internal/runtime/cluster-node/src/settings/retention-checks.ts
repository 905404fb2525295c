/** Confirms the settings and the date, before a retention is applied to stored history. */
import { abbreviateList, SETTINGS_KEY } from '@ringwatch/config-store';
import { familyOfId } from '@ringwatch/config-store/internal';
import { Fault } from '@ringwatch/kernel';
import type { SettingsDocuments } from './settings-documents.ts';

const RETENTION_FAMILIES: ReadonlySet<string> = new Set(['brokers', 'routes']);
/** A leader's time may be this far ahead of the time by which data expires. */
const UNCONFIRMED_MS_MAX = 600_000;

/** @throws {Fault} if a default or an outdated document may stand in for the configured retention. */
export function checkRetentionSettings(documents: SettingsDocuments): void {
  const problem = findSettingsProblem(documents);
  if (problem === undefined) return;
  throw new Fault('failed_precondition', `cannot apply the retention: ${problem}`, {
    reason: 'settings_unconfirmed',
  });
}

/** @throws {Fault} during a hold on deletion, because a preview by a wrong date would hide deletions. */
export function checkRetentionDate(leaderMs: number, guardedMs: number): void {
  if (leaderMs - guardedMs <= UNCONFIRMED_MS_MAX) return;
  const detail =
    `cannot apply the retention: a broker's time of ${new Date(leaderMs).toISOString()} is not confirmed; ` +
    'correct its clock, or run ringwatch clock confirm';
  throw new Fault('failed_precondition', detail, { reason: 'date_unconfirmed' });
}

export function findSettingsProblem({
  reader,
  uncommitted,
  position,
}: SettingsDocuments): string | undefined {
  const { sources } = reader;
  const setsRetention = (id: string): boolean => RETENTION_FAMILIES.has(familyOfId(id));
  const unreadable = sources.flatMap(({ unreadableIds = [] }) => unreadableIds).filter(setsRetention);
  const held = sources.flatMap((source) => source.held).filter((family) => RETENTION_FAMILIES.has(family));
  const waiting = uncommitted.filter(setsRetention);
  const hasRead = Number.isFinite(reader.get('brokers', SETTINGS_KEY).ageMs);
  if (!hasRead || sources.every(({ fault }) => fault !== undefined))
    return (
      'a broker cannot read the configuration; check ringwatch health and ' +
      '--consul-url (RINGWATCH_CONSUL_URL)'
    );
  if (unreadable.length > 0)
    return `${abbreviateList(unreadable)} cannot be read; repair it with ringwatch config put`;
  if (held.length > 0)
    return `too many documents of ${abbreviateList(held)} have disappeared; check ringwatch health`;
  if (waiting.length > 0) return `${abbreviateList(waiting)} is not in force yet; retry in a few seconds`;
  // An empty configuration may be a lost one.
  if (position === undefined)
    return 'the cluster has no settings in force; set historyRetentionMs in brokers/settings, and retry';
  return undefined;
}
