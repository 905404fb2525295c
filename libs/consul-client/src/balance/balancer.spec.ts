import { Fault } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { beforeEach, expect, test } from 'vitest';
import { Balancer, type ServiceInstance } from '../index.ts';

let clock: FakeClock;
let balancer: Balancer;
/** IDs of the instances that fail every call. */
let dead: Set<string>;
let called: string[];

const instancesOf = (...ids: readonly string[]): readonly ServiceInstance[] =>
  ids.map((id) => ({
    id,
    service: 'web',
    node: 'node',
    address: id,
    port: 80,
    tags: [],
    meta: {},
    dataCenter: 'dc1',
    status: 'passing',
    weight: 1,
  }));

const work = async ({ id }: ServiceInstance): Promise<string> => {
  called.push(id);
  if (dead.has(id)) throw new Error(`${id} does not answer`);
  return id;
};

beforeEach(() => {
  [clock, dead, called] = [new FakeClock(), new Set(), []];
  balancer = new Balancer({ clock, random: new SeededRandom(1), outMs: 1_000 });
  balancer.update(instancesOf('a', 'b', 'c'));
});

async function callMany(count: number): Promise<void> {
  called = [];
  for (let i = 0; i < count; i++) await balancer.call(work);
}

test('a failed call is retried on the next instance, and no call is lost', async () => {
  dead.add('b');
  await callMany(30);
  expect(called.filter((id) => id === 'b')).toHaveLength(3);
});

test('an ejected instance gets no calls until its ejection ends, and then gets one', async () => {
  dead.add('b');
  await callMany(30);
  await callMany(300);
  expect(called).not.toContain('b');
  await clock.advance(1_000);
  await callMany(300);
  expect(called.filter((id) => id === 'b')).toHaveLength(1);
  await clock.advance(1_999);
  await callMany(300);
  expect(called).not.toContain('b');
  dead.delete('b');
  await clock.advance(1);
  await callMany(300);
  expect(called.filter((id) => id === 'b')).toHaveLength(100);
});

test('at most half of the instances are ejected', async () => {
  for (const id of ['a', 'b', 'c']) dead.add(id);
  for (let i = 0; i < 30; i++) await expect(balancer.call(work)).rejects.toThrow('does not answer');
  dead.clear();
  await callMany(30);
  expect(new Set(called).size).toBe(2);
});

test('a non-retryable fault is thrown immediately and does not count against the instance', async () => {
  const refusing = async ({ id }: ServiceInstance): Promise<never> => {
    called.push(id);
    throw new Fault('invalid_argument', 'no such page');
  };
  for (let i = 0; i < 30; i++) await expect(balancer.call(refusing)).rejects.toThrow('no such page');
  expect(called).toHaveLength(30);
  await callMany(3);
  expect(new Set(called).size).toBe(3);
});

test('an aborted call is not retried and does not count against the instance', async () => {
  const end = new AbortController();
  const aborted = async ({ id }: ServiceInstance): Promise<never> => {
    called.push(id);
    end.abort();
    throw new Error('stopped');
  };
  const options = { signal: end.signal };
  for (let i = 0; i < 9; i++) await expect(balancer.call(aborted, options)).rejects.toThrow('stopped');
  expect(called).toHaveLength(9);
  await callMany(3);
  expect(new Set(called).size).toBe(3);
});

test('a call is retried on the new instance when its instance was replaced in flight', async () => {
  balancer.update(instancesOf('old'));
  const answer = balancer.call(async ({ id }) => {
    if (id === 'new') return id;
    balancer.update(instancesOf('new'));
    throw new Error('old is gone');
  });
  expect(await answer).toBe('new');
});

test('an instance with weight 0 gets calls only when there is no other instance', async () => {
  const [a, b] = instancesOf('a', 'b') as [ServiceInstance, ServiceInstance];
  balancer.update([a, { ...b, weight: 0 }]);
  await callMany(10);
  expect(new Set(called)).toEqual(new Set(['a']));
  balancer.update([{ ...b, weight: 0 }]);
  expect(balancer.pick().id).toBe('b');
});

test.each([0, Number.NaN])('%d attempts are refused', async (attempts) => {
  await expect(balancer.call(work, { attempts })).rejects.toMatchObject({ code: 'invalid_argument' });
});

test('an instance keeps its failure state across list updates', async () => {
  dead.add('b');
  await callMany(30);
  balancer.update(instancesOf('b', 'c', 'd'));
  await callMany(30);
  expect(new Set(called)).toEqual(new Set(['c', 'd']));
});

test('in-flight calls count as outstanding', async () => {
  const busy = new Balancer({ strategy: 'least-outstanding', clock, random: new SeededRandom(1) });
  busy.update(instancesOf('a', 'b'));
  let end = (): void => undefined;
  const long = busy.call(({ id }) => new Promise<string>((resolve) => (end = () => resolve(id))));
  const others = [busy.pick().id, busy.pick().id, busy.pick().id];
  end();
  expect(others).not.toContain(await long);
});

test('a call is rejected when there is no instance', async () => {
  balancer.update([]);
  expect(() => balancer.pick()).toThrow(expect.objectContaining({ reason: 'no_instance' }));
  await expect(balancer.call(work)).rejects.toMatchObject({ code: 'unavailable' });
});

test('close leaves no timer', async () => {
  dead.add('b');
  await callMany(30);
  balancer.close();
  expect(clock.pending).toBe(0);
});
