import type { CallHandler, ExecutionContext } from '@nestjs/common';
import { QueryAdmission } from '@ringwatch/query-frontend';
import { Clients } from '@ringwatch/service';
import { from, lastValueFrom } from 'rxjs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FairTurns } from './fair-turns.ts';

const contextOf = (ip: string, host = ip): ExecutionContext => {
  const raw = { headers: { host }, socket: { remoteAddress: ip } };
  return { switchToHttp: () => ({ getRequest: () => ({ raw }) }) } as unknown as ExecutionContext;
};

test("one client's query overtakes hundreds of queued queries of another client", async () => {
  const turns = new FairTurns(new QueryAdmission(new Clients(undefined)));
  const order: string[] = [];
  const ask = (ip: string): Promise<unknown> => {
    const answer = async (): Promise<void> => {
      await new Promise((resolve) => setImmediate(resolve));
      order.push(ip);
    };
    const handler: CallHandler = { handle: () => from(answer()) };
    return lastValueFrom(turns.intercept(contextOf(ip), handler), { defaultValue: undefined });
  };
  await Promise.all([...Array.from({ length: 250 }, () => ask('flood')), ask('other')]);
  expect(order.indexOf('other')).toBeLessThan(70);
  await expect(Promise.all(Array.from({ length: 400 }, () => ask('flood')))).rejects.toMatchObject({
    reason: 'client_queue_full',
  });
});

test('slow queries free their slots, up to a limit per client', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const turns = new FairTurns(new QueryAdmission(new Clients(undefined)));
  const finish: (() => void)[] = [];
  const run = (ip: string, work: () => Promise<unknown>): Promise<unknown> =>
    lastValueFrom(turns.intercept(contextOf(ip), { handle: () => from(work()) }));
  const slow = Array.from({ length: 256 }, () =>
    run('a', () => new Promise<void>((end) => finish.push(end))),
  );
  await vi.advanceTimersByTimeAsync(2_000);
  expect(finish).toHaveLength(256);
  expect(await run('b', async () => 'small')).toBe('small');
  await expect(run('a', async () => 'small')).rejects.toMatchObject({ reason: 'too_many_queries' });
  for (const end of finish) end();
  await Promise.all(slow);
  expect(await run('a', async () => 'small')).toBe('small');
});

test('a role may have a limit of its own', async () => {
  const identify = ({ host = '' }) => ({ id: host, limits: { queries: 2 } });
  const turns = new FairTurns(new QueryAdmission(new Clients({ identify } as never)));
  const answers: (() => void)[] = [];
  const ask = (client: string): Promise<unknown> => {
    const handler: CallHandler = {
      handle: () => from(new Promise<void>((resolve) => answers.push(resolve))),
    };
    return lastValueFrom(turns.intercept(contextOf('::1', client), handler));
  };
  const open = [ask('a'), ask('a'), ask('b')];
  await expect(ask('a')).rejects.toMatchObject({ reason: 'too_many_queries' });
  answers.forEach((end) => end());
  await Promise.all(open);
  const again = ask('a');
  answers.at(-1)?.();
  await again;
});
