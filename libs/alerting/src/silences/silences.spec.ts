import { HostScope } from '@ringwatch/access';
import { ControlState, versionFor } from '@ringwatch/cluster';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ControlModel } from '../evaluation/control-model.suite.ts';
import { SilenceAdmin } from './silence-admin.ts';
import { SilenceIndex } from './silence-index.ts';

const HOUR = 3_600_000;

function setUp() {
  const clock = new FakeClock();
  const group = new ControlModel(clock);
  const admin = new SilenceAdmin(group, clock);
  const index = new SilenceIndex(() => group.state.silences, clock, { site: 'west' });
  const add = (id: string, matchers: string, more = {}) =>
    admin.create(
      {
        id,
        matchers,
        hosts: ['*'],
        startsAtMs: 0,
        endsAtMs: clock.nowMs() + HOUR,
        author: 'ops',
        comment: 'repair',
        ...more,
      },
      'ops',
    );
  const isSilenced = async (labels: object, more = {}) =>
    (await index.findSilenced([{ labels: { alertname: 'Down', ...labels }, ...more }])).size === 1;
  return { clock, group, admin, index, add, isSilenced };
}

test('a silence applies from its start to its end, and sees external labels', async () => {
  const { clock, add, isSilenced } = setUp();
  await add('a', 'site=west instance=~web-.*', { startsAtMs: clock.nowMs() + HOUR / 2 });
  expect(await isSilenced({ instance: 'web-1' })).toBe(false);
  await clock.advance(HOUR / 2);
  expect(await isSilenced({ instance: 'web-1' })).toBe(true);
  expect(await isSilenced({ instance: 'web-1', site: 'east' })).toBe(false);
  await clock.advance(HOUR / 2);
  expect(await isSilenced({ instance: 'web-1' })).toBe(false);
});

test('a limited caller silences, lists and expires only within its hosts', async () => {
  const { admin, add, isSilenced } = setUp();
  const web = new HostScope(['web-*']);
  await add('own', 'team=a', { hosts: web.patterns });
  await add('other', 'team=b');
  expect(await isSilenced({ team: 'a', instance: 'web-1' })).toBe(true);
  expect(await isSilenced({ team: 'a', instance: 'db-1' })).toBe(false);
  expect(await isSilenced({ team: 'a' })).toBe(false);
  expect(await isSilenced({ team: 'a', instance: 'web-1' }, { queried: { labels: ['team'] } })).toBe(false);
  expect(admin.list(web)).toMatchObject([{ id: 'own' }]);
  await expect(admin.expire('other', web, 'web')).rejects.toMatchObject({ reason: 'silence_unknown' });
  await admin.expire('own', web, 'web');
  expect(await isSilenced({ team: 'a', instance: 'web-1' })).toBe(false);
});

test.each([
  [{ matchers: 'a!=b' }, 'must require a label'],
  [{ comment: ' ' }, 'comment is empty'],
  [{ endsAtMs: 1 }, 'in the future'],
  [{ endsAtMs: 1e14 }, '366 days'],
  [{ author: 'x'.repeat(257) }, 'limit is 256'],
])('an invalid silence is refused (%#)', async (fields, cause) => {
  await expect(setUp().add('a', 'a=b', fields)).rejects.toThrow(cause);
});

test('the table is bounded and idempotent, is in snapshots, and needs cluster version 8', async () => {
  const { clock, group, add } = setUp();
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 1_000; i++) await add(`${round} ${i}`, 'a=b');
    await add(`${round} 0`, 'a=b');
    await expect(add('more', 'a=b')).rejects.toMatchObject({ reason: 'too_many_silences' });
    await clock.advance(HOUR);
  }
  const { silences } = new ControlState(group.state.snapshot());
  expect(silences).toHaveLength(2_000);
  expect(versionFor({ kind: 'silence', silence: silences[0]!, atMs: 0 })).toBe(8);
});
