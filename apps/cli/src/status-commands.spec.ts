import { expect, test } from 'vitest';
import { clusterAt, ringwatch, serve } from './command-line.suite.ts';

/** Returns a function that runs a command against three brokers, of which two are silent for `silentMs`. */
async function setUp(fields: object, silentMs: number) {
  const broker = await serve(({ pathname }, { headers: { host = '' } }) => {
    if (pathname !== '/api/v1/cluster') return { settings: { historyRetentionMs: 86_400_000 } };
    const cluster = clusterAt([host, host, host]);
    for (const member of cluster.members.slice(1)) member.silentMs = silentMs;
    return { ...cluster, ...fields };
  });
  return async (...words: string[]) => (await ringwatch('--broker', broker.address, ...words)).stdout;
}

test.each(['health', 'status', 'members'])('%s says that a new cluster is forming', async (command) => {
  const run = await setUp({ isForming: true }, 5_000);
  const output = await run(command);
  expect(output).toMatch(/the cluster is forming: it waits for bbbbbbbb \(.*\), cccccccc /);
  expect(output).not.toMatch(/quorum|recover/);
});

test.each([
  [{ isForming: true }, 5_000, false, 'the cluster is forming'],
  [{ isForming: true, voters: [] }, 0, false, 'the cluster is forming: its brokers are starting'],
  [{ isForming: true }, 0, true, 'all is well'],
  [{}, 5_000, false, 'run ringwatch recover'],
])('with %j and a silence of %i ms, health is %s', async (fields, silentMs, healthy, text) => {
  const run = await setUp(fields, silentMs);
  expect(await run('health')).toContain(text);
  expect(JSON.parse(await run('health', '--json'))).toMatchObject({ healthy });
});
