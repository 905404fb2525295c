import { Fault } from '@ringwatch/kernel';
import { HostScope } from '@ringwatch/access';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import type { FleetView } from './fleet-view.ts';
import { FleetViews, VIEWS_MAX } from './fleet-views.ts';

/** Stub views that are only counted. A header sets the client's host scope. */
function opened() {
  const clock = new FakeClock();
  const open = new Map<string, { viewers: number }>();
  const views = new FleetViews({
    clock,
    access: { identify: ({ host = '*' }) => ({ reads: new HostScope(host.split(',')) }) as never },
    open: ({ key }, signal) => {
      const counts = { viewers: 0, channels: 1, framesEncoded: 0, framesSent: 0 };
      open.set(key, counts);
      signal.addEventListener('abort', () => open.delete(key));
      const hub = { counts, stop: () => undefined };
      return { hub, begun: Promise.resolve(), ended: Promise.resolve() } as unknown as FleetView;
    },
  });
  return { clock, open, views };
}

test('clients with the same host scope share a view', async () => {
  const { views } = opened();
  expect(views.of({})).toBe(views.all);
  expect(views.of({ host: 'a-*,*' })).toBe(views.all);
  expect(views.of({ host: 'a,b' })).toBe(views.of({ host: 'b,a,a' }));
  expect(await views.begun({ host: 'a' })).not.toBe(views.of({ host: 'b' }));
  expect(views.counts.channels).toBe(4);
});

test('a view that no client uses is closed', async () => {
  const { clock, open, views } = opened();
  for (const host of ['seen', 'asked', 'left']) views.of({ host });
  open.set('["seen"]', Object.assign(open.get('["seen"]') as object, { viewers: 1 }));
  await clock.advance(500_000);
  views.of({ host: 'asked' });
  await clock.advance(200_000);
  expect([...open.keys()]).toEqual(['["*"]', '["seen"]', '["asked"]']);
  // A recent viewer may reconnect.
  Object.assign(open.get('["seen"]') as object, { viewers: 0 });
  await clock.advance(500_000);
  expect(open.has('["seen"]')).toBe(true);
  await clock.advance(200_000);
  expect([...open.keys()]).toEqual(['["*"]']);
  await views.close();
  expect(open.size).toBe(0);
});

test('the number of views is limited', () => {
  const { views } = opened();
  for (let i = 1; i < VIEWS_MAX; i++) views.of({ host: String(i) });
  expect(() => views.of({ host: 'one more' })).toThrow(Fault);
  expect(views.of({ host: '1' })).toBeDefined();
});
