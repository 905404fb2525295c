/** The previews and confirmations of `dashboards delete`, `members delete` and `rules delete`. */
import { EXIT } from '@ringwatch/operator-client';
import { describe, expect, test } from 'vitest';
import { clusterAt, ringwatch, serve, typeAnswer } from './command-line.suite.ts';

const RULE = { key: 'mine', version: '1-1', value: { expression: 'up' } };

async function run(line: string) {
  let members = 2;
  const server = await serve(({ pathname }, { method }): object => {
    if (method === 'POST') members = 1;
    if (pathname === '/api/v1/cluster') return clusterAt(Array<string>(members).fill(server.address));
    if (method === 'GET' && pathname.endsWith('/leave'))
      return { changes: [], limits: [], bytes: 0, unmeasured: [] };
    if (pathname.endsWith('/absent')) return { status: 404, reason: 'document_missing', detail: 'absent' };
    return { version: '1-7', value: { title: 'Web' }, documents: [RULE], moves: [], partitions: [] };
  });
  const outcome = await ringwatch('-b', server.address, ...line.replace('@', server.address).split(' '));
  return { ...outcome, writes: server.requests.filter((request) => !request.startsWith('GET')) };
}

describe.each([
  ['dashboards delete web --gateway @', 'DELETE /api/v1/dashboards/web?version=1-7'],
  ['members delete bb', 'POST /api/v1/cluster/members/bbbbbbbb-1/leave'],
])('%s', (line, write) => {
  test('needs --yes without a terminal', async () => {
    typeAnswer(() => 'y\n', false);
    expect(await run(line)).toMatchObject({ error: { exitCode: EXIT.usage }, writes: [] });
    expect((await run(`${line} --yes`)).writes).toEqual([write]);
  });

  test.each([
    ['y', [write]],
    ['n', []],
  ])('shows the preview of --dry-run, and follows the answer %s', async (answer, writes) => {
    const preview = await run(`${line} --dry-run --yes`);
    expect(preview.error).toBeUndefined();
    expect(preview.writes).toEqual([]);
    typeAnswer(() => `${answer}\n`);
    expect(await run(line)).toMatchObject({ stderr: expect.stringContaining(preview.stdout), writes });
  });
});

test('an unknown key stops the deletion of all dashboards', async () => {
  const { error, writes } = await run('dashboards delete web absent --yes --gateway @');
  expect(error?.message).toContain('no saved dashboard has the key "absent"');
  expect(writes).toEqual([]);
});

test('a dry run deletes no rule', async () => {
  const outcome = await run('rules delete mine --dry-run --config-sync @');
  expect(outcome).toMatchObject({ stdout: 'would delete mine\n', writes: [] });
});
