import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { profileOf } from '@ringwatch/cluster/fake';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { GreetingClient } from './greeting-protocol.ts';
import { OtherBrokers } from './other-brokers.ts';
import { RollbackGuard } from './rollback-guard.ts';

const clock = new FakeClock();
const newFolder = (): string => mkdtempSync(join(tmpdir(), 'ringwatch-rollback-'));
const open = (dataDir: string, owner = 'c/a'): Promise<RollbackGuard> =>
  RollbackGuard.open({ dataDir, owner, clock, logger: new MemoryLogger() });

test('a restart keeps the generation, so that only a higher one proves a rollback', async () => {
  const folder = newFolder();
  const first = await open(folder);
  first.start(() => undefined);
  await expect.poll(() => first.generation).toBe(1);
  await first.close();
  const second = await open(folder);
  for (const received of [undefined, 0, 1]) second.checkGeneration(received);
  expect(second.isRolledBack).toBe(false);
  second.checkGeneration(2);
  expect(second.isRolledBack).toBe(true);
  await second.close();
});

test('a lost log tail stops the broker once, and the verdict holds until it has a new id', async () => {
  const folder = newFolder();
  const guard = await open(folder);
  let exits = 0;
  guard.start(() => exits++);
  guard.checkFault(new Fault('data_loss', 'another fault', { reason: 'snapshot_damaged' }));
  expect(guard.isRolledBack).toBe(false);
  for (const group of ['1', '2'])
    guard.checkFault(new Fault('data_loss', group, { reason: 'raft_log_lost' }));
  await guard.close();
  await expect.poll(() => exits).toBe(1);
  expect([(await open(folder)).isRolledBack, (await open(folder, 'c/b')).isRolledBack]).toEqual([
    true,
    false,
  ]);
});

test('a member keeps the highest generation of another, whose rollback report is no heartbeat', async () => {
  const self = { nodeId: 1, member: profileOf('a') };
  const guard = await open(newFolder());
  const others = new OtherBrokers({
    clusterId: 'c',
    self,
    guard,
    greeter: {} as GreetingClient,
    peers: () => [],
    clock,
  });
  const sender = { nodeId: 2, member: profileOf('b') };
  for (const generation of [7, 3]) others.asked({ ...sender, generation });
  await clock.advance(1_000);
  others.asked({ ...sender, generation: 3, isRolledBack: true });
  expect([others.generationOf('b'), others.isRolledBack('b'), others.silentMs]).toEqual([
    7,
    true,
    { b: 1_000 },
  ]);
});
