import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { confStateOf } from '@ringwatch/raft';
import { expect, test } from 'vitest';
import { MultiRaft } from '../multi-raft.ts';
import { MemoryHub } from '../peers/memory-transport.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import { Wal } from '../wal/wal.ts';
import { SnapshotFiles } from './snapshot-files.ts';

const PROPOSAL_TIMEOUT_MS = 2_000;

test('rejections and timeouts do not wait for a hung state machine', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-slow-'));
  const clock = new FakeClock();
  const shared = { clock, random: new SeededRandom(1), onBroken: () => undefined };
  const defer = (run: () => void): void => void clock.after(0, run);
  const wal = Wal.open({ ...shared, disk: nodeLogDisk, folder: join(folder, 'wal') });
  const raft = new MultiRaft({
    ...shared,
    defer,
    wal,
    nodeId: 1,
    snapshots: new SnapshotFiles(nodeLogDisk, join(folder, 'snapshots')),
    transport: new MemoryHub(defer).join(1),
    proposalTimeoutMs: PROPOSAL_TIMEOUT_MS,
  });
  const begun: number[] = [];
  const machine = {
    apply: (entries: readonly unknown[]) => void begun.push(entries.length),
    snapshot: () => undefined,
    restore: () => undefined,
  };
  const group = raft.open({ id: 1, machine, members: confStateOf([1]) });
  group.campaign();
  await clock.advance(100);
  const outcome = (bytes: number): Promise<unknown> =>
    group.propose(Buffer.alloc(bytes, 1)).catch(({ reason }: { reason: string }) => reason);
  const slow = outcome(1);
  await clock.advance(100);
  expect(begun).toEqual([1]);
  const behind = outcome(1);
  expect(await outcome(wal.group(1).entryBytesMax + 1)).toBe('entry_too_large');
  await clock.advance(PROPOSAL_TIMEOUT_MS + 100);
  expect(await Promise.all([slow, behind])).toEqual(['proposal_unknown', 'proposal_unknown']);
  await raft.close();
});
