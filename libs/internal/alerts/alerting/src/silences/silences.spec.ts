import { HostScope } from '@ringwatch/access';
import { ControlState } from '@ringwatch/cluster';
import { TimeSlices } from '@ringwatch/kernel';
import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ControlModel } from '../evaluation/control-model.suite.ts';
import { SilenceAdmin, type SilenceLog } from './silence-admin.ts';
import { SilenceIndex } from './silence-index.ts';

const HOUR = 3_600_000;

function setUp() {
  const clock = new FakeClock();
  const group = new ControlModel(clock);
  const log: SilenceLog = {
    get state() {
      return { silences: group.state.silences };
    },
    proposeHere: (entry) => Promise.resolve().then(() => group.proposeHere(entry)),
  };
  const admin = new SilenceAdmin(log, clock);
  const index = new SilenceIndex(() => group.state.silences, clock, { site: 'west' });
  const add = (id: string, matchers: string, more = {}, client = 'ops') =>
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
      client,
    );
  const isSilenced = async (labels: object, more = {}) =>
    (await index.findSilenced([{ labels: { alertname: 'Down', ...labels }, ...more }])).size === 1;
  return { clock, log, group, admin, index, add, isSilenced };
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
  [{ matchers: `a=~"${'(.?){1000}'.repeat(300)}"` }, 'limit 50000'],
  [{ comment: ' ' }, 'comment is empty'],
  [{ endsAtMs: 1 }, 'in the future'],
  [{ endsAtMs: 1e14 }, '366 days'],
  [{ author: 'x'.repeat(257) }, 'limit is 256'],
])('an invalid silence is refused (%#)', async (fields, cause) => {
  await expect(setUp().add('a', 'a=b', fields)).rejects.toThrow(cause);
});

test('the table is bounded and idempotent, and is in snapshots', async () => {
  const { clock, group, add } = setUp();
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 1_000; i++) await add(`${round} ${i}`, 'a=b');
    await add(`${round} 0`, 'a=b');
    await expect(add('more', 'a=b')).rejects.toMatchObject({ reason: 'too_many_silences' });
    await clock.advance(HOUR);
  }
  const { silences } = new ControlState(group.state.snapshot());
  expect(silences).toHaveLength(2_000);
});

test("a client's concurrent requests reach the limit, and leave the reserve to others", async () => {
  const { group, add } = setUp();
  const flood = (client: string, length: number) =>
    Promise.allSettled(Array.from({ length }, (_, i) => add(`${client} ${i}`, 'a=b', {}, client)));
  await flood('web', 1_300);
  expect(group.state.silences).toHaveLength(1_000);
  await flood('db', 300);
  expect(await add('own', 'a=b')).toMatchObject({ client: 'ops' });
  await expect(add('long', 'a=b', { comment: 'x'.repeat(1_000) })).rejects.toThrow('shorten it');
});

test.each([
  ['silences', 20, 'p=~".*a.{4}b.*"'],
  ['matchers', 1, Array(20).fill('p=~".*a.{4}a.*"').join()],
])('matching pauses between the regular expressions of 20 %s', async (_kind, count, matchers) => {
  const { add, isSilenced } = setUp();
  for (let i = 0; i < count; i++) await add(`${i}`, matchers);
  await isSilenced({}); // Builds the index.
  const pause = vi.spyOn(TimeSlices.prototype, 'pause');
  onTestFinished(() => pause.mockRestore());
  await isSilenced({ p: 'a'.repeat(200) });
  expect(pause.mock.calls.length).toBeGreaterThanOrEqual(20);
});

test('a clock that is a year ahead removes no silence, even from a full table', async () => {
  const { clock, log, group, add, isSilenced } = setUp();
  const first = await add('first', 'team=a', { endsAtMs: clock.nowMs() + HOUR / 2 });
  for (let i = 0; i < 1_000; i++) await add(`s${i}`, 'team=b', {}, `client${i}`);
  const guarded = new SilenceAdmin(log, clock, { nowMs: () => first.startsAtMs });
  clock.jumpWall(8_760 * HOUR);
  await guarded.create({ ...first, id: 'future', endsAtMs: clock.nowMs() + HOUR }, 'ops');
  clock.jumpWall(-8_760 * HOUR);
  expect(group.state.silences).toHaveLength(1_002);
  expect(await isSilenced({ team: 'a' })).toBe(true);
});
