import { FakeClock } from '@ringwatch/kernel/fake';
import { ElectionWait } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { ringwatch, serve } from './command-line.suite.ts';

test.each([
  ['no_leader', 2],
  ['leadership_lost', 1],
])('a write that fails with %s is sent %i times', async (reason, count) => {
  const responses = [{ status: 503, reason }];
  const broker = await serve(() => responses.shift() ?? {});
  await ringwatch('--broker', broker.address, 'moves', 'pause');
  expect(broker.requests.filter((request) => request.startsWith('PUT'))).toHaveLength(count);
});

test('a lost quorum delays only the first request', async () => {
  const clock = new FakeClock();
  const election = new ElectionWait(clock);
  let requests = 0;
  const request = async (): Promise<number> => ++requests;
  const first = election.run(request, () => true);
  for (let i = 0; i < 50; i++) await clock.advance(250);
  const attempts = await first;
  expect(attempts).toBeGreaterThan(1);
  expect(await election.run(request, () => true)).toBe(attempts + 1);
});
