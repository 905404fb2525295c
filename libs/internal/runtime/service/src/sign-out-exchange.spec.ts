import { SignOuts } from '@ringwatch/access';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { respondToExchange, SignOutExchange } from './sign-out-exchange.ts';

test('a sign-out passes a hung broker, refills a restarted broker, and is not sent again', async () => {
  const clock = new FakeClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  let broker = new SignOuts();
  let transferred = 0;
  const startGateway = (list: SignOuts): SignOutExchange => {
    const exchange = new SignOutExchange({
      list,
      clock,
      peers: () => ['hung', 'old', 'working'],
      call: async (peer, request) => {
        if (peer === 'hung') return new Promise(() => undefined);
        if (peer === 'old') throw new Error('unimplemented');
        const response = respondToExchange(broker, request, clock.nowMs());
        transferred += request.signOuts.length + response.signOuts.length;
        return response;
      },
      signal: stop.signal,
    });
    void exchange.run();
    return exchange;
  };
  const [first, second] = [new SignOuts(), new SignOuts()];
  startGateway(second);
  const signOut = { tokenId: 't', sessionId: 's', expiresAtMs: clock.nowMs() + 60_000 };
  first.merge([signOut], clock.nowMs());
  const flushed = startGateway(first).flush();
  await clock.advance(2_000);
  await flushed;
  expect(second.entries).toEqual([signOut]);
  broker = new SignOuts();
  await clock.advance(2_000);
  expect(broker.entries).toEqual([signOut]);
  transferred = 0;
  await clock.advance(5_000);
  expect(transferred).toBe(0);
});
