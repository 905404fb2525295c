/** The contract of watches: each delivers states in order and converges on Consul's current state. */
import { Consul, type State } from '../index.ts';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import type { ConsulUnderTest } from '../consul-subject.suite.ts';

const soon = { timeout: 5_000 };

export function watchesContract({ name, options, ask, isAgent }: ConsulUnderTest): void {
  describe(`watches of ${name}`, () => {
    const prefix = `watch-${process.pid}/`;
    const consul = new Consul(options);

    afterAll(async () => {
      await ask('DELETE', `/v1/kv/${prefix}?recurse`);
      await consul.close();
    });

    /** Collects the states of a watch as they arrive. */
    const statesOf = <T>(states: AsyncIterable<State<T>>): State<T>[] => {
      const seen: State<T>[] = [];
      void (async () => {
        for await (const state of states) seen.push(state);
      })();
      return seen;
    };
    const inOrder = (states: readonly State<unknown>[]): boolean =>
      states.every(({ version: { generation, index } }, i) => {
        const before = states[i - 1]?.version ?? { generation: -1, index: -1 };
        return generation > before.generation || (generation === before.generation && index > before.index);
      });

    test('a key: missing, written, deleted, written again', async () => {
      const key = `${prefix}key`;
      const seen = statesOf(consul.watches.key(key));
      const values = (): (string | undefined)[] => seen.map(({ value }) => value?.value.toString());
      await expect.poll(values, soon).toEqual([undefined]);
      await consul.kv.put(key, '1');
      await expect.poll(values, soon).toEqual([undefined, '1']);
      await consul.kv.put(`${key}-other`, '1');
      await consul.kv.delete(key);
      await expect.poll(values, soon).toEqual([undefined, '1', undefined]);
      await consul.kv.put(key, '1');
      await expect.poll(values, soon).toEqual([undefined, '1', undefined, '1']);
      expect(inOrder(seen)).toBe(true);
    });

    test('keys lists all keys, one folder level, or nothing', async () => {
      for (const name of ['a b', 'd/1', 'd/2']) await consul.kv.put(`${prefix}keys/${name}`, 'x');
      const below = (keys: readonly string[]): readonly string[] =>
        keys.map((key) => key.slice(`${prefix}keys/`.length));
      expect(below(await consul.kv.keys(`${prefix}keys/`))).toEqual(['a b', 'd/1', 'd/2']);
      expect(below(await consul.kv.keys(`${prefix}keys/`, '/'))).toEqual(['a b', 'd/']);
      expect(await consul.kv.keys(`${prefix}none/`)).toEqual([]);
    });

    test('a reader that joins a shared query never starts with a stale state', async () => {
      const key = `${prefix}joined`;
      const seen = statesOf(consul.watches.key(key));
      for (let i = 0; i < 20; i++) {
        await consul.kv.put(key, String(i));
        const states = consul.watches.key(key);
        expect((await states.next()).value.value.value.toString()).toBe(String(i));
        await states.return?.();
      }
      await expect.poll(() => seen.at(-1)?.value?.value.toString(), soon).toBe('19');
      expect(inOrder(seen)).toBe(true);
    });

    test('a slow reader gets the newest state', async () => {
      const states = consul.watches.prefix(`${prefix}slow/`);
      await states.next();
      for (let i = 0; i <= 20; i++) await consul.kv.put(`${prefix}slow/a`, String(i));
      await delay(1_500);
      const { value } = (await states.next()) as { value: State<readonly { value: Buffer }[]> };
      expect(value.value.map((entry) => entry.value.toString())).toEqual(['20']);
      await states.return?.();
    });

    test('a hot key is delivered about 20 times a second, and its final state arrives', async () => {
      const seen = statesOf(consul.watches.prefix(`${prefix}busy/`));
      const untilMs = performance.now() + 2_000;
      let writes = 0;
      while (performance.now() < untilMs) await consul.kv.put(`${prefix}busy/a`, String(++writes));
      await expect.poll(() => seen.at(-1)?.value[0]?.value.toString(), soon).toBe(String(writes));
      expect(seen.length).toBeLessThan(70);
      expect(inOrder(seen)).toBe(true);
    });

    test('many keys of a folder share a query, and each watch sees only its own changes', async () => {
      const keys = Array.from({ length: 200 }, (_, i) => `${prefix}many/${i}`);
      const seen = keys.map((key) => statesOf(consul.watches.key(key)));
      await expect.poll(() => seen.every(({ length }) => length === 1), soon).toBe(true);
      await consul.kv.put(`${prefix}many/150`, 'new');
      await expect.poll(() => seen[150]?.at(-1)?.value?.value.toString(), soon).toBe('new');
      await delay(200);
      expect(seen.filter(({ length }) => length > 1)).toHaveLength(1);
    });

    test('queries queue when they outnumber sockets, and do not starve requests', async () => {
      const others = new Consul(options);
      const folders = Array.from({ length: 150 }, (_, i) => `${prefix}folder-${i}/`);
      const seen = folders.map((folder) => statesOf(others.watches.prefix(folder)));
      const queued = { timeout: 30_000 };
      await expect.poll(() => seen.map(({ length }) => length), queued).toEqual(folders.map(() => 1));
      const begunMs = performance.now();
      await others.kv.put(`${folders[149]}a`, '1');
      expect(performance.now() - begunMs).toBeLessThan(1_000);
      await expect.poll(() => seen[149]?.length, queued).toBe(2);
      await others.close();
    }, 60_000);

    test('services, their instances, checks and nodes', async () => {
      const name = `web-${process.pid}`;
      const names = statesOf(consul.watches.services());
      const instances = statesOf(consul.watches.service(name));
      const checks = statesOf(consul.watches.checks({ service: name }));
      const nodes = await consul.watches.nodes().next();
      expect(nodes.value.value.length).toBeGreaterThan(0);
      const web = await consul.services.register({ name, port: 80, tags: ['a'] });
      await expect.poll(() => names.at(-1)?.value[name], soon).toEqual(['a']);
      await expect.poll(() => instances.at(-1)?.value.map(({ port }) => port), soon).toEqual([80]);
      await expect.poll(() => checks.at(-1)?.value.map(({ status }) => status), soon).toEqual(['passing']);
      await web.deregister();
      await expect.poll(() => names.at(-1)?.value[name], soon).toBeUndefined();
      await expect.poll(() => instances.at(-1)?.value, soon).toEqual([]);
      for (const seen of [names, instances, checks]) expect(inOrder(seen)).toBe(true);
    });

    test.runIf(isAgent)('user events, each once', async () => {
      const name = `deploy-${process.pid}`;
      await consul.agent.fire(name, 'before');
      const seen: string[] = [];
      void (async () => {
        for await (const { payload } of consul.watches.events(name)) seen.push(payload.toString());
      })();
      await delay(300);
      for (const payload of ['1', '2', '3']) await consul.agent.fire(name, payload);
      await expect.poll(() => seen.toSorted(), soon).toEqual(['1', '2', '3']);
      expect(await consul.agent.events(name)).toHaveLength(4);
    });

    test('a watch ends by its signal, by its reader, and with the client', async () => {
      const end = new AbortController();
      const other = new Consul(options);
      const watches = [
        other.watches.key(`${prefix}end`, { signal: end.signal }),
        other.watches.key(`${prefix}end`),
        other.watches.key(`${prefix}end`),
      ];
      for (const watch of watches) await watch.next();
      const rests = watches.map((watch) => watch.next());
      end.abort();
      expect(await rests[0]).toMatchObject({ done: true });
      await watches[1]?.return?.();
      expect(await rests[1]).toMatchObject({ done: true });
      await other.close();
      expect(await rests[2]).toMatchObject({ done: true });
    });
  });
}
