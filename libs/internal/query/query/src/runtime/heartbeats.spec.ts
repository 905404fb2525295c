import { sleep } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withHeartbeats } from './heartbeats.ts';

test('a heartbeat follows each second without an event, and an error ends the stream', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  async function* events(): AsyncGenerator<string> {
    yield 'fast';
    await sleep(systemClock, 2_500);
    yield 'slow';
    throw new Error('the store failed');
  }
  const seen: string[] = [];
  const read = async (): Promise<void> => {
    for await (const event of withHeartbeats(events(), 'heartbeat', systemClock)) seen.push(event);
  };
  await Promise.all([expect(read()).rejects.toThrow('the store failed'), vi.advanceTimersByTimeAsync(5_000)]);
  expect(seen).toEqual(['fast', 'heartbeat', 'heartbeat', 'slow']);
});
