import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { AccessLog, CLIENTS_MAX } from './access-log.ts';

function opened() {
  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  return { clock, log: new AccessLog(clock, logger), said: () => logger.lines.map(({ fields }) => fields) };
}

test("one minute of a client's events is logged as one line per kind", async () => {
  const { clock, log, said } = opened();
  const ada = { tokenId: '3f9a0c2e71d4', name: 'ada', address: '10.0.0.1' };
  for (const reason of ['right_missing', 'right_missing', 'token_revoked']) log.refused(ada, reason);
  log.signedIn(ada);
  await clock.advance(59_999);
  expect(said()).toEqual([]);
  await clock.advance(1);
  expect(said()).toEqual([
    { ...ada, count: 3, reasons: { right_missing: 2, token_revoked: 1 } },
    { ...ada, count: 1 },
  ]);
  expect(clock.pending).toBe(0);
});

test('refusals from many addresses are all counted, in a bounded number of lines', async () => {
  const { clock, log, said } = opened();
  for (let i = 0; i < 1_000; i++) log.refused({ address: `2001:db8::${i}` }, 'token_unknown');
  await clock.advance(60_000);
  expect(said()).toHaveLength(CLIENTS_MAX + 1);
  expect(said().at(-1)).toMatchObject({ name: 'all others', count: 1_000 - CLIENTS_MAX });
});
