import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { caseCount } from '../../../../../tools/services/seeds.mjs';
import {
  compileFilter,
  CONFLATE_FROM_BYTES,
  LatestTable,
  LiveChannel,
  LiveSession,
  parseServerFrame,
  updateHead,
  type LiveReport,
  type SessionEffect,
} from './index.ts';

const schema = { hash: 'h', keys: ['load1'] };

function report(hostId: string, timestamp: number): LiveReport {
  return { hostId, timestamp, intervalMs: 1_000, labels: {}, schema, values: [timestamp] };
}

const at = (bufferedBytes: number) => ({ bufferedBytes, monotonicMs: 0, wallMs: 1_000 });

/** A model viewer that tracks the newest report of each host and records every report it receives. */
class Reader {
  readonly session = new LiveSession();
  readonly newest = new Map<string, number>();
  readonly sent: string[] = [];
  complete = false;

  read(effects: readonly SessionEffect[], body = ''): void {
    for (const effect of effects) {
      const text = effect.kind === 'send' ? effect.text : updateHead('s') + body;
      const frame = parseServerFrame(text);
      if (frame.type !== 'snapshot' && frame.type !== 'update') continue;
      if (frame.type === 'snapshot' && frame.first) this.newest.clear();
      if (frame.type === 'snapshot') this.complete = frame.complete;
      for (const host of frame.forgotten ?? []) this.newest.delete(host);
      for (const { host, timestamp, older } of frame.reports) {
        this.sent.push(`${host}@${timestamp}${older === true ? ' older' : ''}`);
        if (older !== true || !this.newest.has(host)) this.newest.set(host, timestamp);
      }
    }
  }
}

function begun(latest: readonly LiveReport[]): { channel: LiveChannel; reader: Reader } {
  const channel = new LiveChannel(compileFilter({}));
  const reader = new Reader();
  reader.read(reader.session.begin('s', channel, channel.snapshot(latest), at(0)));
  return { channel, reader };
}

test('a restarted subscription receives its schemas again, because their ids may have changed', () => {
  const { channel, reader } = begun([report('a', 5)]);
  const effects = reader.session.begin('s', channel, channel.snapshot([report('a', 6)]), at(0));
  const frames = effects.map((effect) => parseServerFrame(effect.kind === 'send' ? effect.text : ''));
  expect(frames).toMatchObject([{ type: 'snapshot', first: true, schemas: [{ keys: schema.keys }] }]);
});

test('an out-of-order report is sent in arrival order and marked as older', () => {
  const { channel, reader } = begun([report('a', 5)]);
  const update = channel.update([report('a', 6), { ...report('a', 4), older: true }], 0);
  reader.read(reader.session.offer('s', channel, update ?? expect.unreachable(), at(0)), update?.body);
  expect(reader.sent).toEqual(['a@5', 'a@6', 'a@4 older']);
});

test('an out-of-order report does not replace the pending report of a slow viewer', () => {
  const { channel, reader } = begun([report('a', 5)]);
  for (const each of [report('a', 6), { ...report('a', 4), older: true as const }]) {
    const update = channel.update([each], 0);
    reader.read(reader.session.offer('s', channel, update ?? expect.unreachable(), at(CONFLATE_FROM_BYTES)));
  }
  reader.read(reader.session.drain(at(0)));
  expect(reader.sent).toEqual(['a@5', 'a@6']);
});

test('deletions may span several frames, and a deleted host may return', () => {
  const hosts = Array.from({ length: 2_500 }, (_, i) => report(`h${i}`, 1));
  const { channel, reader } = begun(hosts);
  channel.update(hosts, 0);
  const update = channel.update([report('h2400', 2)], 0, new Set(hosts.map(({ hostId }) => hostId)));
  const slow = at(CONFLATE_FROM_BYTES);
  reader.read(reader.session.offer('s', channel, update ?? expect.unreachable(), slow));
  reader.read(reader.session.drain(at(0)));
  expect([...reader.newest]).toEqual([['h2400', 2]]);
});

test('a viewer of any speed converges to the current hosts after any reports and deletions', async () => {
  const host = fc.constantFrom('a', 'b', 'c');
  const step = fc.oneof(
    fc.record({ kind: fc.constant('report' as const), host, timestamp: fc.integer({ min: 1, max: 9 }) }),
    fc.record({ kind: fc.constant('forget' as const), host }),
    fc.record({ kind: fc.constant('tick' as const), slow: fc.boolean() }),
    fc.record({ kind: fc.constant('begin' as const), slow: fc.boolean() }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const table = new LatestTable();
      const { channel, reader } = begun([]);
      let gathered: LiveReport[] = [];
      let forgotten = new Set<string>();
      const flush = (bufferedBytes: number): void => {
        const update = channel.update(gathered, 0, forgotten);
        gathered = [];
        forgotten = new Set();
        if (update === undefined) return;
        reader.read(reader.session.offer('s', channel, update, at(bufferedBytes)), update.body);
      };
      for (const each of steps) {
        switch (each.kind) {
          case 'report':
            gathered.push(
              ...[table.offer(report(each.host, each.timestamp))].filter((kept) => kept !== undefined),
            );
            break;
          case 'forget':
            if (table.remove(each.host)) forgotten.add(each.host);
            gathered = gathered.filter(({ hostId }) => hostId !== each.host);
            break;
          case 'tick':
            flush(each.slow ? CONFLATE_FROM_BYTES : 0);
            break;
          case 'begin': {
            const bufferedBytes = each.slow ? CONFLATE_FROM_BYTES : 0;
            flush(bufferedBytes);
            const snapshot = channel.snapshot(table.values());
            reader.read(reader.session.begin('s', channel, snapshot, at(bufferedBytes)));
          }
        }
      }
      flush(0);
      reader.read(reader.session.drain(at(0)));
      const there = Array.from(table.values(), ({ hostId, timestamp }) => [hostId, timestamp] as const);
      expect(Object.fromEntries(reader.newest)).toEqual(Object.fromEntries(there));
      expect(reader.complete).toBe(true);
    }),
    { numRuns: caseCount(500) },
  );
});

test('the last frame of a limited snapshot states the retained and total host counts', () => {
  const channel = new LiveChannel(compileFilter({}));
  const session = new LiveSession();
  const hosts = Array.from({ length: 1_500 }, (_, i) => report(`h${i}`, 1));
  const limited = { hosts: 1_500, total: 3_000 };
  const effects = session.begin('s', channel, { ...channel.snapshot(hosts), limited }, at(0));
  const frames = effects.flatMap((effect) => (effect.kind === 'send' ? [parseServerFrame(effect.text)] : []));
  expect(frames).toMatchObject([{ complete: false }, { complete: false, limited }]);
  expect(frames[0]).not.toHaveProperty('limited');
});
