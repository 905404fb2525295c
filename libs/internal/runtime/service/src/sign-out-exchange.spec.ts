import { SignOuts } from '@ringwatch/access';
import { randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { importWithBug, type PlantedBug } from '../../../../../tools/services/planted-bug.mjs';
import * as exchange from './sign-out-exchange.ts';

type Exchange = typeof exchange;

/** Two gateways share only the broker `shared`. Each also knows a hung and a failing broker. */
function startSystem({ respondToExchange, SignOutExchange }: Exchange) {
  const clock = new FakeClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const startBroker = () => {
    const life = new AbortController();
    return { list: new SignOuts(), clock, life, signal: AbortSignal.any([life.signal, stop.signal]) };
  };
  const brokers = { shared: startBroker(), own: startBroker() };
  const counts = { calls: 0, transferred: 0 };
  const startGateway = (peers: readonly string[]) => {
    const list = new SignOuts();
    const link = new SignOutExchange({
      list,
      clock,
      peers: () => ['hung', 'failing', ...peers],
      call: async (peer, request) => {
        if (peer === 'hung') return new Promise(() => undefined);
        if (peer === 'failing') throw new Error('unimplemented');
        counts.calls++;
        const response = await respondToExchange(request, brokers[peer as keyof typeof brokers]);
        counts.transferred += request.signOuts.length + response.signOuts.length;
        return response;
      },
      signal: stop.signal,
    });
    void link.run();
    return { list, link };
  };
  const restart = (name: keyof typeof brokers): void => {
    brokers[name].life.abort();
    brokers[name] = startBroker();
  };
  return { clock, brokers, counts, restart, gateways: [['shared'], ['shared', 'own']].map(startGateway) };
}

async function checkSpreading(subject: Exchange, seed: number): Promise<void> {
  const { clock, brokers, counts, restart, gateways } = startSystem(subject);
  const random = new SeededRandom(seed);
  for (let count = 1; count <= 12; count++) {
    await clock.advance(randomBelow(random, 25_000));
    if (random.next() < 0.3) restart(random.next() < 0.5 ? 'shared' : 'own');
    const { list, link } = gateways[randomBelow(random, gateways.length)]!;
    list.merge(
      [{ tokenId: 't', sessionId: `s${count}`, expiresAtMs: clock.nowMs() + 3_600_000 }],
      clock.nowMs(),
    );
    void link.flush();
    await clock.advance(2_000);
    for (const holder of [...gateways, ...Object.values(brokers)])
      expect(holder.list.entries, `a sign-out is late with seed ${seed}`).toHaveLength(count);
  }
  await clock.advance(2_000);
  Object.assign(counts, { calls: 0, transferred: 0 });
  await clock.advance(60_000);
  expect(counts.transferred).toBe(0);
  expect(counts.calls, 'the exchange does not rest').toBeLessThanOrEqual(9);
}

test.each([1, 2, 3, 4, 5])(
  'sign-outs reach every process within 2 s, and the exchange rests, seed %i',
  (seed) => expect(checkSpreading(exchange, seed)).resolves.toBeUndefined(),
);

test.for<PlantedBug>([
  ['sign-out-exchange.ts', 'while (request.digest === list.digest &&', 'while ('],
  ['sign-out-exchange.ts', 'const request = `${peer} ${list.digest}`', 'const request = peer'],
])('the check finds the planted bug %j', { tags: ['full'] }, async (bug) => {
  const planted = await importWithBug<Exchange>(new URL('.', import.meta.url), bug, 'sign-out-exchange.ts');
  await expect(checkSpreading(planted, 1)).rejects.toThrow(/a sign-out is late/);
});
