import { expect, test } from 'vitest';
import { ControlState, type ControlSnapshot } from './control-state.ts';

/** Stored bytes of cluster version 7. If a test fails, fix the code and not these texts. */
const EMPTY_SNAPSHOT =
  '{"version":1,"clusterId":"c","clusterVersion":7,"appliedIndex":0,"nextNodeId":1,"members":[],' +
  '"map":{"epoch":0,"replicas":[]},"places":[],"arePaused":false,"copyBytesPerSecond":0,"changes":[]}';
const ALERTS =
  '[{"labels":{"alertname":"Hot","instance":"a"},"annotations":{"summary":"a is hot"},"value":"+Inf",' +
  '"activeAtMs":1000,"firedAtMs":2000,"keepFiringSinceMs":3000},{"labels":{"alertname":"Hot"},' +
  '"annotations":{},"value":"1","activeAtMs":3000,"previous":{"firedAtMs":1000,"resolvedAtMs":2000}}]';
const HEAD = '{"v":1,"timeMs":3000,"kind":"alerts","rule":"Hot","expression":"t > 80","definition":42';
const SET_ENTRY = Buffer.from(`${HEAD},"base":0,"set":${ALERTS},"remove":[]}`);
const REMOVE_ENTRY = Buffer.from(
  `${HEAD},"base":5,"set":[],"remove":[{"instance":"a","alertname":"Hot"},{"alertname":"Hot"}]}`,
);
const SNAPSHOT = {
  ...(JSON.parse(EMPTY_SNAPSHOT) as ControlSnapshot),
  appliedIndex: 5,
  alerts: JSON.parse(
    `[{"rule":"Hot","revision":5,"expression":"t > 80","definition":42,"alerts":${ALERTS}}]`,
  ) as [],
};

test('a stored entry yields the stored snapshot', () => {
  const state = new ControlState(JSON.parse(EMPTY_SNAPSHOT) as ControlSnapshot);
  expect(state.apply(5, SET_ENTRY)).toBeUndefined();
  expect(state.snapshot()).toEqual(SNAPSHOT);
});

test('a snapshot without alerts has the format of the previous version', () => {
  const state = new ControlState(SNAPSHOT);
  expect(state.apply(6, REMOVE_ENTRY)).toBeUndefined();
  expect(JSON.stringify({ ...state.snapshot(), appliedIndex: 0 })).toBe(EMPTY_SNAPSHOT);
});

test('transitions that were computed from an older revision have no effect', () => {
  const state = new ControlState(SNAPSHOT);
  expect(state.apply(6, SET_ENTRY)?.reason).toBe('stale_alerts');
  expect(state.snapshot().alerts).toEqual(SNAPSHOT.alerts);
});

test('the snapshot keeps the names of the queried texts of a stored entry', () => {
  const alerts =
    '[{"labels":{"alertname":"Hot"},"annotations":{"summary":"3 of 9"},"value":"1","activeAtMs":1000,' +
    '"queried":{"labels":[],"annotations":["summary"]}}]';
  const entry = Buffer.from(`${HEAD},"base":0,"set":${alerts},"remove":[]}`);
  const state = new ControlState({ ...(JSON.parse(EMPTY_SNAPSHOT) as ControlSnapshot), clusterVersion: 8 });
  expect(state.apply(5, entry)).toBeUndefined();
  expect(JSON.stringify(new ControlState(state.snapshot()).snapshot())).toContain(alerts);
});
