import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ringwatch, serve, typeAnswer } from '../command-line.suite.ts';

/** A gateway that returns two hosts per page. `web-2` has been silent for two hours. */
async function startGateway() {
  const state = { ids: ['a/b', 'db-1', 'web-1', 'web-2', 'web-3'], missing: [] as string[], undeletable: '' };
  const hostOf = (hostId: string): object => {
    const lastSeen = Date.now() / 1_000 - (hostId === 'web-2' ? 7_200 : 0);
    return { hostId, status: 'online', lastSeen, labels: { rack: 'r\n1' } };
  };
  const { address, requests } = await serve(({ searchParams: query }, { method }) => {
    const { ids, missing } = state;
    const id = query.get('id');
    if (id === null) {
      const page = ids.filter((each) => each > (query.get('after') ?? '')).slice(0, 2);
      return { hosts: page.map(hostOf), nextAfter: page[1], partial: missing.length > 0, missing };
    }
    if (!ids.includes(id)) return { status: 404, reason: 'host_not_found' };
    if (id === state.undeletable) return { status: 503, detail: 'no leader' };
    if (method === 'DELETE') state.ids = ids.filter((each) => each !== id);
    return hostOf(id);
  });
  return {
    state,
    requests,
    hosts: (...words: string[]) => ringwatch('hosts', ...words, '--gateway', address),
  };
}

test('hosts lists every page, with one line per host', async () => {
  const { state, hosts } = await startGateway();
  const lines = (await hosts()).stdout.trimEnd().split('\n');
  expect(lines.map((line) => line.split(' ')[0])).toEqual(['host', ...state.ids]);
});

test('hosts filters by pattern and silence, and passes labels and status to the gateway', async () => {
  const { requests, hosts } = await startGateway();
  const { stdout } = await hosts(...'web-* --silent-for 1h --label a=b --status late --json'.split(' '));
  expect(JSON.parse(stdout)).toMatchObject({ hosts: [{ hostId: 'web-2' }], partial: false });
  expect(requests[0]).toContain('status=late&label=a%3Db');
});

test('hosts named by id are deleted without confirmation, unless one is unknown', async () => {
  const { state, hosts } = await startGateway();
  expect((await hosts('delete', 'a/b', 'db-7')).error?.message).toContain('no host "db-7"');
  expect(state.ids).toHaveLength(5);
  expect((await hosts('delete', 'a/b', 'db-1')).stdout).toBe('deleted a/b\ndeleted db-1\n');
  expect(state.ids).toEqual(['web-1', 'web-2', 'web-3']);
});

test.each([
  ['web-*', 'pass --yes'],
  ['--status offline', 'pass --yes'],
  ['--silent-for 1h', 'pass --yes'],
  ['--yes', 'needs host ids'],
  ['web-* --dry-run --yes', 'would delete web-1\nwould delete web-2\nwould delete web-3\n'],
  ['db-1 --dry-run', 'would delete db-1\n'],
])('without a terminal, hosts delete %s deletes nothing', async (line, message) => {
  const { state, hosts } = await startGateway();
  typeAnswer(() => 'y\n', false);
  const { stdout, error } = await hosts('delete', ...line.split(' '));
  expect(error?.message ?? stdout).toContain(message);
  expect(state.ids).toHaveLength(5);
});

test.each(['\n', 'no\n', ''])('the answer %j deletes nothing', async (answer) => {
  const { state, hosts } = await startGateway();
  typeAnswer(() => answer);
  expect((await hosts('delete', 'web-*')).stderr).toContain('web-3\nDelete 3 hosts');
  expect(state.ids).toHaveLength(5);
});

test('a confirmation does not cover a host that appeared during the prompt', async () => {
  const { state, hosts } = await startGateway();
  typeAnswer(() => (state.ids.push('web-4'), 'y\n'));
  await hosts('delete', 'web-*');
  expect(state.ids).toEqual(['a/b', 'db-1', 'web-4']);
});

test('a partial listing is a warning for list, and stops delete', async () => {
  const { state, hosts } = await startGateway();
  state.missing = ['partition 3'];
  expect((await hosts()).stderr).toBe('warning: partial response: partition 3\n');
  expect((await hosts('delete', '*', '--yes')).error).toMatchObject({ exitCode: 69 });
  expect(state.ids).toHaveLength(5);
});

test('a failed deletion reports the hosts that were deleted before it', async () => {
  const { state, hosts } = await startGateway();
  state.undeletable = 'web-2';
  const { stdout, error } = await hosts('delete', 'web-*', '--yes', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ deleted: ['web-1'] });
  expect(error?.message).toBe('cannot delete web-2: no leader; 1 of 3 hosts deleted');
});

test('hosts retire checks its selection first, deletes nothing, and warns of an online host', async () => {
  const { state, requests, hosts } = await startGateway();
  typeAnswer(() => 'y\n', false);
  expect((await hosts('retire', 'a/b', 'db-7')).error?.message).toContain('no host "db-7"');
  expect((await hosts('retire', 'web-*')).error?.message).toContain('pass --yes');
  const { stdout, stderr } = await hosts('retire', 'a/b');
  expect(stdout).toBe('retired a/b\n');
  expect(stderr).toContain('a/b is online');
  expect(requests.filter((request) => request.includes('retirement'))).toEqual([
    expect.stringContaining('id=a%2Fb'),
  ]);
  expect(state.ids).toHaveLength(5);
});

test.each([
  { answer: 'n', isTTY: true, flags: [], deletions: 0 },
  { answer: 'y', isTTY: true, flags: [], deletions: 2 },
  { answer: 'n', isTTY: true, flags: ['--yes'], deletions: 2 },
  { answer: 'n', isTTY: false, flags: [], deletions: 2 },
])('deleting a named host warns, and asks on a terminal: %j', async ({ answer, isTTY, flags, deletions }) => {
  const { address, requests } = await serve(() => ({ hostId: 'db-1' }));
  for (const command of ['hosts delete db-1 --gateway', 'forget-host db-1 --broker']) {
    typeAnswer(() => answer, isTTY);
    const { stderr } = await ringwatch(...command.split(' '), address, ...flags);
    expect(stderr).toMatch(/all history of db-1.*store restore.*hosts retire/);
  }
  expect(requests.filter((request) => request.startsWith('DELETE'))).toHaveLength(deletions);
});

test('a terminal on which nobody answers deletes no host', async () => {
  const { address, requests } = await serve(() => ({ hostId: 'db-1' }));
  typeAnswer(() => '');
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(
    Object.assign(new PassThrough(), { isTTY: true }) as never,
  );
  const soon = AbortSignal.timeout(50);
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(soon);
  onTestFinished(() => timeout.mockRestore());
  const { error } = await ringwatch('forget-host', 'db-1', '--broker', address);
  expect(error?.message).toMatch(/not answered.*pass --yes/);
  expect(requests).toEqual([]);
});
