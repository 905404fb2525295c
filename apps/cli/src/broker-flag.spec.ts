import { DroppingProxy } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test } from 'vitest';
import { clusterAt, ringwatch, serve } from './command-line.suite.ts';
import { createProgram } from './program.ts';

const broker = () => serve(() => clusterAt([]));

test('the default lists every broker that "ringwatch start" can run', () => {
  const ports = [7101, 7111, 7121, 7131, 7141];
  expect(createProgram().opts()['broker']).toBe(ports.map((port) => `http://127.0.0.1:${port}`).join(','));
});

test('a command uses the first broker that responds, and names it on standard error', async () => {
  const [dead, live, spare] = [await broker(), await broker(), await broker()];
  await dead.close();
  const list = `${dead.address}, http://${live.address},${spare.address}`;
  const { stdout, stderr } = await ringwatch('--broker', list, 'members', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ version: 7 });
  expect(stderr).toBe(`warning: using http://${live.address} instead of http://${dead.address}\n`);
  expect(spare.requests).toEqual([]);
});

test('the last of repeated flags is tried first', async () => {
  const [first, last] = [await broker(), await broker()];
  await ringwatch('-b', first.address, '-b', last.address, 'partitions');
  expect(first.requests).toEqual([]);
  await last.close();
  await ringwatch('-b', first.address, '-b', last.address, 'partitions');
  expect(first.requests).toContain('GET /api/v1/cluster');
});

test.each([
  ['a read is retried on another broker', ['partitions'], true],
  ['a write is not retried', ['moves', 'pause'], false],
])('when a broker dies during a request, %s', async (_, words, isRetried) => {
  const dying = await serve(({ pathname }, request) => {
    if (pathname === '/readyz') return {};
    void dying.close();
    request.socket.destroy();
    return {};
  });
  const spare = await broker();
  const { error } = await ringwatch('-b', `${dying.address},${spare.address}`, ...words);
  expect([error === undefined, spare.requests.length > 0]).toEqual([isRetried, isRetried]);
});

const isolatedBroker = () =>
  serve(({ pathname }) =>
    pathname === '/readyz' ? { status: 503, checks: { partitions: { state: 'failed' } } } : clusterAt([]),
  );

test('a write skips an isolated broker', async () => {
  const isolated = await isolatedBroker();
  const spare = await broker();
  await ringwatch('-b', `${isolated.address},${spare.address}`, 'moves', 'pause');
  expect(isolated.requests).toEqual(['GET /readyz']);
  expect(spare.requests).toContain('PUT /api/v1/cluster/moves/paused');
});

test.each([
  [['recover', '--unsafe'], 'POST /api/v1/recovery'],
  [['snapshot', 'verify', 'a'], 'GET /api/v1/snapshots/a'],
])('%j stays with an isolated broker, whose own state it concerns', async (words, request) => {
  const isolated = await isolatedBroker();
  const spare = await broker();
  await ringwatch('-b', `${isolated.address},${spare.address}`, ...words);
  expect(isolated.requests).toContain(request);
  expect(spare.requests).toEqual([]);
});

test('a query leaves a gateway that vanishes before its response', { timeout: 60_000 }, async () => {
  const result = { status: 'success', data: { resultType: 'scalar', result: [1, '42'] } };
  const vanishing = await serve(({ pathname }) => {
    if (pathname !== '/readyz') proxy.dropAll();
    return {};
  });
  const proxy = await DroppingProxy.open(Number(new URL(`http://${vanishing.address}`).port));
  onTestFinished(() => proxy.close());
  const spare = await serve(() => result);
  const { stdout } = await ringwatch(
    'query',
    '42',
    '--json',
    '--gateway',
    `${proxy.address},${spare.address}`,
  );
  expect(vanishing.requests).toContain('POST /prometheus/api/v1/query');
  expect(JSON.parse(stdout)).toEqual(result);
});

test('the error names every address when no broker responds', async () => {
  const [a, b] = [await broker(), await broker()];
  await Promise.all([a.close(), b.close()]);
  const { error } = await ringwatch('-b', `${a.address},${b.address}`, 'members');
  expect(error).toMatchObject({ exitCode: 69 });
  expect(error?.message).toContain(`cannot reach http://${a.address} or http://${b.address}`);
});

test('an empty item of the list is a usage error', async () => {
  const { error } = await ringwatch('-b', `${(await broker()).address},`, 'members');
  expect(error?.message).toContain('is not host:port or a URL');
});
