import { Fault } from '@ringwatch/kernel';
import { describe, expect, test } from 'vitest';
import type { ThreadGroup } from './thread-group.ts';
import {
  PROPOSALS_MAX,
  PROPOSED_BYTES_MAX,
  READS_MAX,
  WaitingCalls,
  type CallKind,
} from './waiting-calls.ts';

const TIMEOUTS = { propose: 1_000, read: 300, command: 2_000, query: 200, long: Infinity };

function waiting() {
  const calls = new WaitingCalls(TIMEOUTS);
  const results: unknown[] = [];
  const add = (kind: CallKind, bytes = 0, voters?: number[]): number =>
    calls.add(kind, {
      resolve: (result) => void results.push(result),
      reject: (fault) => void results.push(fault),
      group: voters && ({ members: { voters } } as unknown as ThreadGroup),
      data: new Uint8Array(bytes),
    });
  const pass = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 100) calls.tick();
  };
  return { calls, results, add, pass };
}

describe('calls pending on the worker', () => {
  test.each([
    ['propose', 1_000, { code: 'deadline_exceeded', reason: 'proposal_unknown' }],
    ['read', 300, { code: 'unavailable', reason: 'raft_busy' }],
    ['command', 2_000, { code: 'deadline_exceeded', reason: 'raft_stuck' }],
    ['query', 200, { code: 'unavailable', reason: 'raft_stuck' }],
  ] as const)('%s times out once after %i ms, and a late response is ignored', (kind, ms, fault) => {
    const { calls, results, add, pass } = waiting();
    const id = add(kind);
    pass(ms);
    expect(results).toEqual([]);
    pass(100);
    expect(results).toMatchObject([fault]);
    calls.take(id)?.resolve('late');
    pass(10_000);
    expect(results).toHaveLength(1);
  });

  test('a hung worker fails once the proposals that another node can take, and no others', () => {
    const { calls, results, add, pass } = waiting();
    add('propose', 1, [1, 2, 3]);
    const sole = add('propose', 1, [1]);
    calls.expireReplicated();
    calls.expireReplicated();
    calls.take(sole)?.resolve('stored');
    pass(10_000);
    expect(results).toMatchObject([{ reason: 'proposal_unknown' }, 'stored']);
  });

  test('long calls never time out, and each call is resolved by its id', () => {
    const { calls, results, add, pass } = waiting();
    const ids = (['long', 'propose', 'read', 'long'] as const).map((kind) => add(kind));
    pass(60_000);
    results.length = 0;
    for (const [i, id] of ids.entries()) calls.take(id)?.resolve(i);
    expect([results, calls.size]).toEqual([[0, 3], 0]);
  });

  test('timed-out proposals count toward the limit until the worker responds', () => {
    const { calls, add, pass } = waiting();
    const id = add('propose', PROPOSED_BYTES_MAX);
    pass(5_000);
    expect(calls.refusal('propose', 1)).toMatchObject({ code: 'unavailable', reason: 'log_queue_full' });
    calls.take(id);
    expect(calls.refusal('propose', 1)).toBeUndefined();
  });

  test.each([
    ['propose', PROPOSALS_MAX],
    ['read', READS_MAX],
  ] as const)('%s is rejected beyond %i pending calls', (kind, limit) => {
    const { calls, add } = waiting();
    for (let i = 1; i < limit; i++) add(kind);
    expect(calls.refusal(kind, 0)).toBeUndefined();
    add(kind);
    expect(calls.refusal(kind, 0)).toMatchObject({ code: 'unavailable' });
    expect(calls.refusal('command', 0)).toBeUndefined();
  });

  test('all calls are rejected when the worker exits', () => {
    const { calls, results, add, pass } = waiting();
    for (const kind of ['propose', 'read', 'command', 'query', 'long'] as const) add(kind);
    calls.fail(new Fault('unavailable', 'gone'));
    pass(10_000);
    expect(results).toHaveLength(5);
    expect(calls.size).toBe(0);
  });
});
