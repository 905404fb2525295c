import { controlEntry, PartitionState, type RetentionEntry } from '@ringwatch/partition';
import { RetentionHistory } from '@ringwatch/query';
import { expect, test } from 'vitest';
import { RetentionLengthener } from './retention-lengthener.ts';

const DAY_MS = 86_400_000;

function start(...hostIds: string[]) {
  const state = new PartitionState({ newHostsPerHourMax: 1, newSchemasPerHostHourMax: 1 });
  const hosts = { values: () => hostIds.map((hostId) => ({ hostId })) } as never;
  const replica = { state: { appliedRetentions: state.appliedRetentions, hosts }, nowMs: 1_000 * DAY_MS };
  const history = new RetentionHistory([], async () => undefined);
  const settings = {
    retentionRules: [] as { hosts: string; historyMs: number; rawMs: number }[],
    shortRollupMs: undefined as number | undefined,
  };
  const lengthener = new RetentionLengthener({ history, settings });
  const append = (entry: RetentionEntry) => {
    state.apply(state.appliedIndex + 1, controlEntry('retention', entry, replica.nowMs));
    replica.state.appliedRetentions = state.appliedRetentions;
  };
  /** Returns the number of entries that the change causes. */
  const setDays = (daysByHosts: Record<string, number>) => {
    replica.nowMs += DAY_MS;
    const rules = Object.entries(daysByHosts).map(([glob, days]) => ({ hosts: glob, keptMs: days * DAY_MS }));
    settings.retentionRules = rules.map((rule) => ({ hosts: rule.hosts, historyMs: rule.keptMs, rawMs: 1 }));
    history.observe(rules, replica.nowMs, replica.nowMs);
    let count = 0;
    for (let entry; count < 3 && (entry = lengthener.plan(replica)); count++) append(entry);
    return count;
  };
  return { settings, append, setDays };
}

test('each longer retention causes one entry, also below an earlier one', () => {
  const { setDays } = start('web-1');
  const counts = [15, 90, 90, 3, 10, 2].map((days) => setDays({ '*': days }));
  expect(counts).toEqual([0, 1, 0, 0, 1, 0]);
});

test('a route causes an entry only in the partitions of its hosts, and so does its removal', () => {
  for (const [hostId, expected] of [
    ['db-1', 1],
    ['web-1', 0],
  ] as const) {
    const { setDays } = start(hostId);
    setDays({ '*': 15 });
    expect(setDays({ 'db-*': 90, '*': 15 })).toBe(expected);
    expect(setDays({ 'db-*': 1, '*': 15 })).toBe(0);
    expect(setDays({ '*': 15 })).toBe(expected);
  }
});

test('a raised retention of rollups ends the applied one', () => {
  const { settings, append, setDays } = start('web-1');
  settings.shortRollupMs = 40 * DAY_MS;
  expect(setDays({ '*': 15 })).toBe(0);
  append({ kind: 'apply', id: 'a', by: '', rules: settings.retentionRules, rollupMs: 40 * DAY_MS });
  expect(setDays({ '*': 15 })).toBe(0);
  settings.shortRollupMs = undefined;
  expect(setDays({ '*': 15 })).toBe(1);
});
