import { Fault } from '@ringwatch/kernel';
import { Block, encodeBlock, packValues, schemaOf, type Report } from '@ringwatch/metrics';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import { carriedEntry, controlEntry, reportsEntry, type ControlBodies, type ControlKind } from './entry.ts';
import { latestOf, statusOf } from './host.ts';
import { DeleteStatus, PartitionState, ReportStatus } from './partition-state.ts';
import { SAVED_BYTES } from './timeline.ts';
import { SnapshotReader, writeSnapshot } from './snapshot.ts';

const START_MS = 1_700_000_000_000;
const settings = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 100 };
const schemas = [schemaOf(['load1']), schemaOf(['load1', 'load5'])] as const;

/** A report described by small numbers, so that equal keys and equal content occur often. */
interface Sent {
  readonly host: number;
  readonly second: number;
  readonly value: number;
  readonly schema: 0 | 1;
}
type Step =
  | { readonly kind: 'reports'; readonly sent: readonly Sent[] }
  | { readonly kind: 'trim'; readonly back: number }
  | { readonly kind: 'watermark'; readonly back: number }
  | { readonly kind: 'forget'; readonly host: number; readonly silent: boolean }
  | { readonly kind: 'clock'; readonly byMs: number };

const anySent: fc.Arbitrary<Sent> = fc.record({
  host: fc.nat(2),
  second: fc.nat(12),
  value: fc.nat(1),
  schema: fc.constantFrom(0, 1),
});
const anyStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('reports' as const),
      sent: fc.array(anySent, { maxLength: 4 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('trim' as const), back: fc.nat(4) }) },
  fc.record({ kind: fc.constant('watermark' as const), back: fc.nat(3) }),
  fc.record({ kind: fc.constant('forget' as const), host: fc.nat(2), silent: fc.boolean() }),
  fc.record({ kind: fc.constant('clock' as const), byMs: fc.integer({ min: -5_000, max: 5_000 }) }),
);

function reportOf({ host, second, value, schema }: Sent): Report {
  const { keys } = schemas[schema];
  const values = packValues(keys.map(() => value));
  const timestamp = START_MS / 1_000 + second;
  const labels = { value: String(value) };
  return {
    hostId: `web-${host}`,
    timestamp,
    intervalMs: 1_000,
    labels,
    schema: schemas[schema],
    values,
    late: false,
  };
}

/** Encodes a step as a log entry, based on the leader's state. */
function entryOf(step: Step, state: PartitionState): Buffer {
  const timeMs = START_MS + state.appliedIndex * 1_000;
  const control = <K extends ControlKind>(kind: K, body: ControlBodies[K], atMs = timeMs): Buffer =>
    controlEntry(kind, body, atMs);
  switch (step.kind) {
    case 'reports': {
      const knows = (hash: string): boolean => state.schemas.get(hash) !== undefined;
      return reportsEntry(encodeBlock(step.sent.map(reportOf), knows), timeMs);
    }
    case 'trim':
      return control('trim', { before: state.appliedIndex + 1 - step.back, target: 'redis' });
    case 'watermark': {
      const flushed = Math.max(0, state.appliedIndex - step.back);
      return control('watermark', {
        target: 'redis',
        identity: { server: 's', data: 'd' },
        flushed,
        believed: flushed,
      });
    }
    case 'forget':
      return control('forget', {
        hostIds: [`web-${step.host}`],
        ...(step.silent ? { silentBeforeMs: timeMs - 2_000 } : { by: 'first operator' }),
      });
    case 'clock':
      return control('clock', {}, timeMs + step.byMs);
  }
}

/** A naive reference model: it keeps every accepted report and scans them all for each decision. */
class Model {
  #accepted: { readonly index: number; readonly sent: Sent }[] = [];
  #watermark = Number.POSITIVE_INFINITY;
  #index = 0;
  firstIndex = 1;

  apply(step: Step, statuses: Uint8Array): void {
    const index = ++this.#index;
    if (step.kind === 'watermark') this.#watermark = Math.max(0, index - 1 - step.back);
    if (step.kind === 'trim') {
      const before = Math.min(index - step.back, index, this.#watermark + 1);
      this.firstIndex = Math.max(this.firstIndex, before);
    }
    if (step.kind === 'forget' && statuses[0] === DeleteStatus.forgotten)
      this.#accepted = this.#accepted.filter(({ sent }) => sent.host !== step.host);
    if (step.kind !== 'reports') return;
    expect([...statuses]).toEqual(step.sent.map((sent) => this.#statusOf(sent, index)));
  }

  #statusOf(sent: Sent, index: number): ReportStatus {
    const own = this.#accepted.filter(({ sent: { host } }) => host === sent.host);
    const other = own.find((one) => one.index >= this.firstIndex && one.sent.second === sent.second);
    if (other !== undefined) {
      const isEqual = other.sent.value === sent.value && other.sent.schema === sent.schema;
      return isEqual ? ReportStatus.duplicate : ReportStatus.conflict;
    }
    if (own.some((one) => one.index < this.firstIndex && one.sent.second >= sent.second))
      return ReportStatus.late;
    this.#accepted.push({ index, sent });
    return ReportStatus.accepted;
  }
}

/** Extracts all state that can affect later outcomes. */
function contentOf(state: PartitionState): object {
  const { appliedIndex, firstIndex, timeMs, conflicts, newHosts, deletions } = state;
  const hosts = Array.from(state.hosts.after(''), (host) => {
    host.timeline.forgetBefore(firstIndex, appliedIndex);
    const { timeline, latestSchema, labelBytes: _, ...rest } = host;
    const locations = Buffer.alloc(timeline.length * SAVED_BYTES);
    timeline.save(locations, 0, appliedIndex);
    return {
      ...rest,
      labels: host.labels,
      latest: latestSchema?.hash,
      locations,
      forgotten: timeline.forgotten,
    };
  });
  const known = Array.from(state.schemas.values()).toSorted((a, b) => (a.hash < b.hash ? -1 : 1));
  const [targets, forgotten] = [[...state.targets], [...state.forgotten]];
  const counts = { appliedIndex, firstIndex, timeMs, conflicts, newHosts };
  return { ...counts, hosts, known, targets, forgotten, deletions };
}

test('report outcomes match the model across trims, host deletions and clock changes', async () => {
  const seen = new Set<number>();
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 10, maxLength: 60 }), (steps) => {
      const state = new PartitionState(settings);
      const model = new Model();
      for (const step of steps) {
        const { statuses } = state.apply(state.appliedIndex + 1, entryOf(step, state));
        model.apply(step, statuses);
        expect(state.firstIndex).toBe(model.firstIndex);
        if (step.kind === 'reports') for (const status of statuses) seen.add(status);
      }
    }),
    { numRuns: caseCount(500) },
  );
  expect([...seen].toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3]);
});

test('a replica restored from a snapshot written during other entries matches the original', async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 10, maxLength: 60 }), fc.nat(50), (steps, cut) => {
      const state = new PartitionState(settings);
      const reader = new SnapshotReader();
      let parts: Generator<Buffer, void> | undefined;
      const after: { readonly entry: Buffer; readonly statuses: Uint8Array }[] = [];
      const push = (): void => {
        const next = parts?.next();
        if (next?.done === false) reader.push(next.value);
      };
      for (const [i, step] of steps.entries()) {
        if (i === Math.min(cut, steps.length - 1)) parts = writeSnapshot(state, 1);
        push();
        const entry = entryOf(step, state);
        const { statuses } = state.apply(state.appliedIndex + 1, entry);
        if (parts !== undefined) after.push({ entry, statuses });
      }
      for (const part of parts ?? []) reader.push(part);
      const restored = reader.end();
      for (const { entry, statuses } of after)
        expect(restored.apply(restored.appliedIndex + 1, entry).statuses).toEqual(statuses);
      expect(contentOf(restored)).toEqual(contentOf(state));
    }),
    { numRuns: caseCount(500) },
  );
});

describe('an entry', () => {
  const one: Sent = { host: 1, second: 1, value: 1, schema: 0 };
  const entry = (reports: readonly Report[], knows = false): Buffer =>
    reportsEntry(
      encodeBlock(reports, () => knows),
      START_MS,
    );

  test('with an unknown schema is applied, but its reports are rejected', () => {
    const state = new PartitionState(settings);
    const { statuses } = state.apply(1, entry([reportOf(one)], true));
    expect([...statuses]).toEqual([ReportStatus.schemaLost]);
    expect([...state.apply(2, entry([reportOf(one)])).statuses]).toEqual([ReportStatus.accepted]);
  });

  test('that is corrupt is rejected and leaves the state unchanged', () => {
    const state = new PartitionState(settings);
    const good = entry([reportOf(one)]);
    expect(() => state.apply(1, good.subarray(0, -1))).toThrow(
      expect.objectContaining({ code: 'data_loss' }),
    );
    const other = Buffer.from(good);
    other[0] = 9;
    expect(() => state.apply(1, other)).toThrow(expect.objectContaining({ code: 'unimplemented' }));
    expect([...state.apply(1, good).statuses]).toEqual([ReportStatus.accepted]);
  });

  test('is subject to the hourly quotas for new hosts and new schemas', () => {
    const state = new PartitionState({ newHostsPerHourMax: 2, newSchemasPerHostHourMax: 1 });
    const hosts = [0, 1, 2].map((host) => reportOf({ ...one, host }));
    expect([...state.apply(1, entry(hosts)).statuses]).toEqual([0, 0, ReportStatus.hostQuota]);
    const others = ['a', 'b', 'c'].map((key, i): Report => {
      return { ...reportOf({ ...one, second: 2 + i }), schema: schemaOf([key]) };
    });
    expect([...state.apply(2, entry(others)).statuses]).toEqual([
      0,
      ReportStatus.schemaQuota,
      ReportStatus.schemaQuota,
    ]);
    const later = reportsEntry(
      encodeBlock([...others.slice(1, 2), hosts[2] as Report]),
      START_MS + 3_600_000,
    );
    expect([...state.apply(3, later).statuses]).toEqual([0, 0]);
  });

  test('can use the reserve of new hosts that a stored settings entry of cluster version 9 has', () => {
    const state = new PartitionState(settings);
    const body = '{"newHostsPerHourMax":2,"newSchemasPerHostHourMax":1,"newHostsReserve":0.5}';
    state.apply(1, Buffer.concat([Buffer.from('0201'.padEnd(32, '0'), 'hex'), Buffer.from(body)]));
    const hosts = [0, 1, 2, 3].map((host) => ({ ...reportOf(one), hostId: `h${host}` }));
    expect([...state.apply(2, entry(hosts)).statuses]).toEqual([0, 0, 0, ReportStatus.hostQuota]);
  });
});

test('a schema stays known while a retained entry or the latest report of a host references it', () => {
  const state = new PartitionState(settings);
  const apply = (step: Step): unknown => state.apply(state.appliedIndex + 1, entryOf(step, state));
  const report = (second: number, schema: 0 | 1): Step => {
    return { kind: 'reports', sent: [{ host: 1, second, value: 0, schema }] };
  };
  apply(report(1, 0));
  apply({ kind: 'trim', back: 0 });
  expect(state.schemas.get(schemas[0].hash)).toBeDefined(); // The latest report uses it.
  apply(report(2, 1));
  apply({ kind: 'trim', back: 0 });
  expect(state.schemas.get(schemas[0].hash)).toBeUndefined();
  expect(state.schemas.size).toBe(1);
});

test('a host reflects its latest report and records that its clock went back', () => {
  const state = new PartitionState(settings);
  const apply = (second: number, timeMs: number): unknown => {
    const report = reportOf({ host: 1, second, value: second % 2, schema: 0 });
    return state.apply(state.appliedIndex + 1, reportsEntry(encodeBlock([report]), timeMs));
  };
  apply(240, START_MS);
  apply(1, START_MS + 1_000);
  const host = state.hosts.get('web-1');
  if (host === undefined) throw new Fault('internal', 'the host is missing');
  expect(latestOf(host)).toMatchObject({ timestamp: START_MS / 1_000 + 1, labels: { value: '1' } });
  expect(host.clockWentBackFrom).toBe(START_MS / 1_000 + 240);
  expect([1_400, 2_000, 5_000].map((ms) => statusOf(host, START_MS + 1_000 + ms))).toEqual([
    'online',
    'late',
    'offline',
  ]);
});

test('writing one snapshot part visits only the hosts in that part', () => {
  const state = new PartitionState(settings);
  const reports = Array.from({ length: 500 }, (_, host) =>
    reportOf({ host, second: 0, value: 0, schema: 0 }),
  );
  state.apply(1, reportsEntry(encodeBlock(reports), START_MS));
  const hosts = state.hosts.values();
  let seen = 0;
  state.hosts.values = function* () {
    for (const host of hosts) {
      seen++;
      yield host;
    }
  };
  const parts = writeSnapshot(state, 1_000);
  for (let part = 1; part <= 10; part++) expect(parts.next().value?.length).toBeLessThan(2_000);
  expect(seen).toBeLessThan(50);
});

test('a conflicting report does not replace the latest report after that report was trimmed', () => {
  const state = new PartitionState(settings);
  const send = (value: number): Uint8Array => {
    const sent = encodeBlock([reportOf({ host: 0, second: 0, value, schema: 0 })]);
    return state.apply(state.appliedIndex + 1, reportsEntry(sent, START_MS)).statuses;
  };
  send(0);
  state.apply(2, controlEntry('clock', {}, START_MS));
  state.apply(3, controlEntry('trim', { before: 2 }, START_MS));
  expect([...send(1)]).toEqual([ReportStatus.late]);
  expect(latestOf(state.hosts.get('web-0') as never)?.values).toEqual(packValues([0]));
});

test('a trim does not expire routes by age while the time may be wrong', () => {
  const state = new PartitionState(settings);
  const route = (index: number, clusters: readonly string[]): unknown => {
    const storage = { routes: clusters.map((cluster) => ({ hosts: 'db-*', cluster })), historyMs: 1_000 };
    return state.apply(index, controlEntry('settings', { ...settings, storage }, START_MS));
  };
  route(1, ['second']);
  route(2, []);
  const later = START_MS + 10_000;
  state.apply(3, controlEntry('trim', { before: 3, keepsRoutes: true }, later));
  expect(state.routes.clustersOf('db-1')).toContain('second');
  state.apply(4, controlEntry('trim', { before: 4 }, later));
  expect(state.routes.clustersOf('db-1')).toEqual(['main']);
});

test('recent host deletions are recorded with the name of the client', () => {
  const state = new PartitionState(settings);
  const reports = [0, 1].map((host) => reportOf({ host, second: 0, value: 1, schema: 0 }));
  state.apply(1, reportsEntry(encodeBlock(reports), START_MS));
  const asked = { hostIds: ['web-0', 'unknown'], by: 'first operator' };
  state.apply(2, controlEntry('forget', asked, START_MS));
  state.apply(3, controlEntry('forget', { hostIds: ['web-1'] }, START_MS));
  expect(state.deletions).toEqual([{ hostId: 'web-0', by: 'first operator', timeMs: START_MS }]);
});

test('a re-logged report is ignored if its host was deleted and recreated since', () => {
  const state = new PartitionState(settings);
  const blockAt = (second: number): Buffer =>
    encodeBlock([reportOf({ host: 0, second, value: 1, schema: 0 })]);
  state.apply(1, reportsEntry(blockAt(0), START_MS));
  state.apply(2, controlEntry('forget', { hostIds: ['web-0'] }, START_MS));
  state.apply(3, reportsEntry(blockAt(1), START_MS));
  const block = new Block(blockAt(0));
  const carried = carriedEntry([{ block, schemas: [schemas[0]], records: [block.start] }], 1, START_MS);
  expect([...state.apply(4, carried).statuses]).toEqual([ReportStatus.duplicate]);
});

test('a snapshot that is truncated or has an unknown version is rejected', () => {
  const state = new PartitionState(settings);
  const bytes = Buffer.concat([...writeSnapshot(state)]);
  const read = (part: Buffer) => (): PartitionState => {
    const reader = new SnapshotReader();
    reader.push(part);
    return reader.end();
  };
  expect(read(bytes)().appliedIndex).toBe(0);
  expect(read(bytes.subarray(0, -1))).toThrow(/is incomplete/);
  expect(read(Buffer.from(bytes.toString('latin1').replace('"version":2', '"version":7'), 'latin1'))).toThrow(
    /version 7/,
  );
});
