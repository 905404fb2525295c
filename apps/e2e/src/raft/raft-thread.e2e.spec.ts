/** Tests the Raft worker thread through its public API, including misuse. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Fault } from '@ringwatch/kernel';
import { confStateOf, type ConfChangeType, type Entry } from '@ringwatch/raft';
import {
  RaftThread,
  readSnapshot,
  snapshotOf,
  type StateMachine,
  type ThreadGroup,
} from '@ringwatch/raft-node';
import { afterEach, beforeEach, expect, test } from 'vitest';

class ListMachine implements StateMachine {
  values: string[] = [];
  snapshots = 0;

  apply(entries: readonly Entry[], done: () => void): void {
    for (const { data } of entries) this.values.push(Buffer.from(data).toString());
    done();
  }

  snapshot(done: Parameters<StateMachine['snapshot']>[0]): void {
    this.snapshots++;
    done(snapshotOf(Buffer.from(JSON.stringify(this.values))));
  }

  restore(_index: number, source: Parameters<StateMachine['restore']>[1], done: () => void): void {
    this.values = JSON.parse(readSnapshot(source).toString() || '[]') as string[];
    done();
  }
}

/** The tests run from source, but workers run the built code. */
const workerUrl = new URL('../../../../libs/raft-node/dist/thread/raft-worker.js', import.meta.url);

let folder: string;
let broken: string[];
const warnings: string[] = [];
const threads: RaftThread[] = [];
/** The test's worker hangs while this file exists. */
let hangs: string;
process.on('warning', ({ message }) => warnings.push(message));

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-thread-'));
  hangs = join(folder, 'hangs');
  broken = [];
});

afterEach(async () => {
  rmSync(hangs, { force: true });
  await Promise.all(threads.splice(0).map((thread) => thread.close()));
  expect(broken).toEqual([]);
});

async function start(nodeId: number, options: object = {}): Promise<RaftThread> {
  const onBroken = ({ message }: Error): void => void broken.push(message);
  const clusterId = 'thread-test';
  const own = {
    workerUrl,
    nodeId,
    clusterId,
    folder: join(folder, `${nodeId}`),
    heartbeatMs: 30,
    electionMs: 300,
  };
  const thread = await RaftThread.start({ ...own, ...options, onBroken });
  threads.push(thread);
  return thread;
}

async function until(holds: () => boolean): Promise<void> {
  for (let i = 0; !holds() && i < 1_000; i++) await sleep(10);
  expect(holds()).toBe(true);
}

async function alone(options: object = {}, threadOptions: object = {}) {
  const thread = await start(1, threadOptions);
  const machine = new ListMachine();
  const group = await thread.open({ id: 1, machine, members: confStateOf([1]), ...options });
  await group.campaign();
  await until(() => group.isLeader);
  return { thread, machine, group };
}

const propose = (group: ThreadGroup, value: string): Promise<unknown> => group.propose(Buffer.from(value));

test.each([
  [{ clusterId: '' }, 'invalid_argument'],
  [{ electionMs: 1 }, 'invalid_argument'],
  [{ host: '203.0.113.1' }, 'unavailable'],
])('a start with %j is rejected without damage', async (options, code) => {
  await expect(start(1, options)).rejects.toMatchObject({ name: 'Fault', code });
});

test('a second thread cannot use a directory that is in use, on any port', async () => {
  const { thread, machine, group } = await alone();
  const [, port] = thread.address.split(':').map(Number);
  const inUse = { code: 'failed_precondition', reason: 'store_locked' };
  for (const options of [{}, { port }]) {
    const refused = start(1, options);
    await expect(refused).rejects.toMatchObject(inUse);
    await expect(refused).rejects.toThrow(`in use by process ${process.pid}`);
  }
  await propose(group, 'still here');
  await thread.close();
  // A start that fails on a busy port releases the directory and leaves the log unchanged.
  const other = await start(2);
  const [, taken] = other.address.split(':').map(Number);
  await expect(start(1, { port: taken })).rejects.toMatchObject({ code: 'unavailable' });
  const again = await start(1);
  await (await again.open({ id: 1, machine, members: confStateOf([1]) })).campaign();
  await until(() => machine.values.length > 1);
  expect(machine.values).toEqual(['still here', 'still here']);
});

test('another process cannot use a directory that is in use', async () => {
  await start(1);
  const program = `import { RaftThread } from '@ringwatch/raft-node';
    const options = JSON.parse(process.argv[1]);
    await RaftThread.start({ ...options, onBroken() {} }).catch(({ message }) => console.log(message));`;
  const options = JSON.stringify({ nodeId: 1, clusterId: 'thread-test', folder: join(folder, '1') });
  const args = ['--input-type=module', '--eval', program, options];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toContain(`in use by process ${process.pid}`);
});

test('a second open, an invalid change and an invalid group ID change nothing', async () => {
  const { thread, machine, group } = await alone();
  const open = (id: number): Promise<ThreadGroup> => thread.open({ id, machine: new ListMachine() });
  await expect(open(1)).rejects.toMatchObject({ code: 'already_exists' });
  await expect(open(0)).rejects.toMatchObject({ code: 'invalid_argument' });
  const nonsense = [
    { type: 'ConfChangeAddNode', nodeId: 2 },
    { kind: 'v1', type: 'Add', nodeId: 2 },
  ];
  for (const change of nonsense) {
    await expect(group.changeMembers(change as never)).rejects.toMatchObject({ code: 'invalid_argument' });
  }
  await propose(group, 'still here');
  expect(machine.values).toEqual(['still here']);
});

test('a group keeps working after its total traffic exceeds the in-flight limit', async () => {
  const { machine, group } = await alone();
  const word = 'x'.repeat(1024 * 1024);
  for (let i = 0; i < 20; i++) await propose(group, word);
  expect(machine.values).toHaveLength(20);
});

test('without a limit, snapshots are taken only on request', async () => {
  const { machine, group } = await alone({ snapshotEveryBytes: Infinity, retainEntries: Infinity });
  for (let i = 0; i < 20; i++) await propose(group, `${i}`);
  expect(machine.snapshots).toBe(0);
  await group.takeSnapshot();
  await until(() => machine.snapshots === 1);
});

test('every pending call settles when the thread is closed, even repeatedly', async () => {
  const { thread, group } = await alone();
  const proposals = Array.from({ length: 500 }, (_, i) => propose(group, `${i}`));
  await Promise.all([thread.close(), thread.close(), Promise.allSettled(proposals)]);
  expect(group.isLeader).toBe(false);
  await expect(propose(group, 'late')).rejects.toMatchObject({ reason: 'closed' });
});

test('a stopped group can be reopened with its data', async () => {
  const { thread, group } = await alone();
  await propose(group, 'kept');
  await thread.stop(1);
  const machine = new ListMachine();
  const again = await thread.open({ id: 1, machine });
  await again.campaign();
  await until(() => again.isLeader);
  await again.readIndex();
  expect(machine.values).toEqual(['kept']);
  await expect(propose(group, 'by the old handle')).rejects.toMatchObject({ reason: 'group_stopped' });
});

test('a late snapshot of a stopped group is not attributed to its successor', async () => {
  const none = (): void => undefined;
  let late = none;
  class LateMachine extends ListMachine {
    override snapshot(done: Parameters<StateMachine['snapshot']>[0]): void {
      late = () => super.snapshot(done);
    }
  }
  const stale = new LateMachine();
  const { thread, group } = await alone({ machine: stale });
  await propose(group, 'old');
  await group.takeSnapshot();
  await until(() => late !== none);
  await thread.stop(1);
  const again = await thread.open({ id: 1, machine: new LateMachine() });
  const lateOfFirst = late;
  await again.campaign();
  await until(() => again.isLeader);
  await propose(again, 'new');
  await again.takeSnapshot();
  await until(() => late !== lateOfFirst);
  lateOfFirst();
  await sleep(50);
  late();
  await sleep(200);
  await thread.stop(1);
  const machine = new ListMachine();
  const last = await thread.open({ id: 1, machine });
  await last.campaign();
  await until(() => last.isLeader);
  await last.readIndex();
  expect(machine.values).toEqual(['old', 'new']);
});

test('a member that joins by snapshot has everything, and no file is closed twice', async () => {
  const nodes = await Promise.all([1, 2, 3].map((id) => start(id)));
  const addresses = new Map(nodes.map(({ address }, i) => [i + 1, address] as const));
  for (const node of nodes) await node.setPeers(addresses);
  const machines = nodes.map(() => new ListMachine());
  const groups = await Promise.all(
    nodes.map((node, i) => {
      const founded = i < 2 ? { members: confStateOf([1, 2]) } : {};
      return node.open({ id: 1, machine: machines[i] as ListMachine, ...founded });
    }),
  );
  await until(() => groups.slice(0, 2).some(({ isLeader }) => isLeader));
  const leader = groups.find(({ isLeader }) => isLeader) as ThreadGroup;
  for (const value of ['a', 'b', 'c']) await propose(leader, value);
  await leader.takeSnapshot();
  await leader.changeMembers({ kind: 'v1', type: 'ConfChangeAddNode', nodeId: 3 });
  await until(() => machines[2]?.values.join() === 'a,b,c');
  expect(warnings.filter((warning) => warning.includes('descriptor'))).toEqual([]);
});

test('a hung disk does not block proposals, status or the leadership flag', { tags: ['full'] }, async () => {
  const program = join(folder, 'hanging-worker.mjs');
  writeFileSync(
    program,
    `import { existsSync } from 'node:fs';
     await import(${JSON.stringify(workerUrl.href)});
     setInterval(() => {
       const cell = new Int32Array(new SharedArrayBuffer(4));
       while (existsSync(${JSON.stringify(hangs)})) Atomics.wait(cell, 0, 0, 10);
     }, 10).unref();`,
  );
  const options = { workerUrl: pathToFileURL(program), proposalTimeoutMs: 500 };
  const { thread, group } = await alone({}, options);
  const none = Buffer.alloc(0);
  await propose(group, 'before');
  writeFileSync(hangs, '');
  await sleep(100);
  const asked = performance.now();
  const reasons = new Map<string, number>();
  const answered = Array.from({ length: 70_000 }, () =>
    group
      .propose(none)
      .catch(({ reason }: Fault) => void reasons.set(reason, (reasons.get(reason) ?? 0) + 1)),
  );
  await until(() => !group.isLeader);
  await expect(group.readIndex()).rejects.toMatchObject({ code: 'unavailable' });
  await Promise.all(answered);
  expect(performance.now() - asked).toBeLessThan(6_000);
  expect([...reasons.keys()].toSorted()).toEqual(['log_queue_full', 'proposal_unknown']);
  expect(reasons.get('log_queue_full')).toBeGreaterThan(4_000);
  await expect(group.status()).rejects.toMatchObject({ code: 'unavailable', reason: 'raft_stuck' });
  await expect(thread.stats()).rejects.toMatchObject({ code: 'unavailable', reason: 'raft_stuck' });
  expect(performance.now() - asked).toBeLessThan(15_000);
  rmSync(hangs);
  await until(() => group.isLeader);
  // Abandoned proposals stay in the worker's memory, and count towards the limit until it consumes them.
  const again = (): Promise<unknown> => propose(group, 'after').catch(() => sleep(20).then(again));
  await again();
});

test('a string, removing the last voter and a no-op change are rejected with a reason', async () => {
  const { group } = await alone();
  await expect(group.propose('text' as never)).rejects.toMatchObject({ reason: 'entry_no_bytes' });
  const change = (type: ConfChangeType, nodeId: number): Promise<unknown> =>
    group.changeMembers({ kind: 'v1', type, nodeId });
  const impossible = { code: 'failed_precondition', reason: 'change_impossible' };
  await expect(change('ConfChangeRemoveNode', 1)).rejects.toMatchObject(impossible);
  await expect(change('ConfChangeRemoveNode', 1)).rejects.toThrow('removed all voters');
  await expect(change('ConfChangeAddLearnerNode', 1)).rejects.toMatchObject(impossible);
});

test('members and status follow each change, and a group that is removed leaves nothing', async () => {
  const seen: unknown[] = [];
  const onMembers = ({ members }: ThreadGroup): void => void seen.push(members?.learners);
  const { thread, machine, group } = await alone({ onMembers });
  await propose(group, 'kept');
  await group.changeMembers({ kind: 'v1', type: 'ConfChangeAddLearnerNode', nodeId: 2 });
  expect([group.members?.learners, seen]).toEqual([[2], [[2]]]);
  const { confState, progress } = await group.status();
  expect([confState.learners, progress.map(({ id }) => id)]).toEqual([[2], [1, 2]]);
  await group.takeSnapshot();
  await until(() => machine.snapshots > 0);
  await thread.remove(1);
  expect(readdirSync(join(folder, '1', 'snapshots'))).toEqual([]);
  await thread.close();
  const empty = new ListMachine();
  const again = await (await start(1)).open({ id: 1, machine: empty, members: confStateOf([1]) });
  await again.campaign();
  await until(() => again.isLeader);
  await again.readIndex();
  expect(empty.values).toEqual([]);
});

test(
  'a leader that is removed hands over first: no election timeout passes',
  { tags: ['full'] },
  async () => {
    const slow = { electionMs: 10_000 };
    const nodes = await Promise.all([1, 2, 3].map((id) => start(id, slow)));
    const addresses = new Map(nodes.map(({ address }, i) => [i + 1, address] as const));
    for (const node of nodes) await node.setPeers(addresses);
    const members = confStateOf([1, 2, 3]);
    const groups = await Promise.all(
      nodes.map((node) => node.open({ id: 1, machine: new ListMachine(), members })),
    );
    await groups[0]?.campaign();
    await until(() => groups.some(({ isLeader }) => isLeader));
    const leader = groups.find(({ isLeader }) => isLeader) as ThreadGroup;
    const nodeId = groups.indexOf(leader) + 1;
    await until(() => groups.every(({ lead }) => lead === nodeId));
    await propose(leader, 'before');
    const beganMs = performance.now();
    await leader.changeMembers({ kind: 'v1', type: 'ConfChangeRemoveNode', nodeId });
    const others = groups.filter((group) => group !== leader);
    await until(() => others.some(({ isLeader }) => isLeader));
    expect(performance.now() - beganMs).toBeLessThan(3_000);
    await propose(others.find(({ isLeader }) => isLeader) as ThreadGroup, 'after');
  },
);
