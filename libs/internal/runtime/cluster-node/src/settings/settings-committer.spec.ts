import { ControlState, encodeControl, type ControlEntry } from '@ringwatch/cluster';
import {
  ConfigReader,
  ConfigWriter,
  MemoryCopy,
  SourceOfTruth,
  type ConfigReaderOptions,
} from '@ringwatch/config-store';
import { EmbeddedConsul } from '@ringwatch/consul-client';
import { silentLogger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test } from 'vitest';
import { SettingsCommitter } from './settings-committer.ts';
import { SettingsHolder } from './settings-holder.ts';

const DAY_MS = 86_400_000;
const PATIENCE = { timeout: 20_000 };

/** A control group whose brokers share one state. */
class Control {
  readonly entries: ControlEntry[] = [];
  readonly #listeners: (() => void)[] = [];
  readonly state: ControlState;
  leader: SettingsHolder | undefined;

  constructor() {
    const founded = ControlState.founded({ clusterId: 'c', partitions: 1, members: [], replicas: [[]] });
    this.state = founded;
  }

  async start(sources: ConfigReaderOptions): Promise<SettingsHolder> {
    const reader = new ConfigReader(sources);
    if (sources.kv ?? sources.copy) await reader.start();
    const settings = new SettingsHolder(reader);
    const isLeading = (): boolean => this.leader === settings;
    const control = {
      state: this.state,
      get leaderTerm() {
        return isLeading() ? 1 : undefined;
      },
      group: { readIndex: () => Promise.resolve() },
      onChange: (listener: () => void) => this.#listeners.push(listener),
      proposeHere: (entry: ControlEntry) => this.append(entry),
    };
    settings.inForce.follow(control);
    const sourceOfTruth = sources.kv && new SourceOfTruth(sources.kv);
    const options = { control, sourceOfTruth, clock: systemClock, logger: silentLogger };
    const end = new AbortController();
    const running = new SettingsCommitter({ ...options, documents: settings.inForce }).run(end.signal);
    onTestFinished(async () => {
      end.abort();
      await Promise.all([running, reader.close()]);
    });
    return settings;
  }

  append(entry: ControlEntry): Promise<void> {
    const refusal = this.state.apply(this.entries.push(entry), encodeControl(entry, 0));
    for (const listener of this.#listeners) listener();
    return refusal === undefined ? Promise.resolve() : Promise.reject(refusal);
  }
}

async function openConsul(): Promise<{ kv: EmbeddedConsul; copy: MemoryCopy; writer: ConfigWriter }> {
  const [kv, copy] = [await EmbeddedConsul.open({}), new MemoryCopy()];
  onTestFinished(() => kv.close());
  return { kv, copy, writer: new ConfigWriter({ authority: new SourceOfTruth(kv), copy }) };
}

const keep = (writer: ConfigWriter, days: number): Promise<unknown> =>
  writer.put('brokers', 'settings', { historyRetentionMs: days * DAY_MS });
const daysOf = (settings: SettingsHolder): number => settings.current.historyRetentionMs / DAY_MS;

test('a broker without a source applies the settings at the committed position', async () => {
  const [control, { kv, writer }] = [new Control(), await openConsul()];
  control.leader = await control.start({ kv });
  const follower = await control.start({});
  await keep(writer, 30);
  await expect.poll(() => daysOf(follower), PATIENCE).toBe(30);
  expect(follower.describe()).toMatchObject({ position: 1, source: 'log' });
  expect(control.leader.describe()).toMatchObject({ position: 1, source: 'authority' });
  await writer.delete('brokers', 'settings');
  await expect.poll(() => follower.describe(), PATIENCE).toMatchObject({ position: 2 });
  expect(follower.current).toEqual(new SettingsHolder(new ConfigReader({})).current);
});

test('a change that a follower has read waits for its commit', async () => {
  const [control, { kv, writer }] = [new Control(), await openConsul()];
  await keep(writer, 30);
  const broker = (control.leader = await control.start({ kv }));
  await expect.poll(() => broker.inForce.position, PATIENCE).toBe(1);
  broker.inForce.endStartup();
  control.leader = undefined;
  await keep(writer, 40);
  await expect.poll(() => broker.inForce.uncommitted, PATIENCE).toEqual(['brokers/settings']);
  expect(daysOf(broker)).toBe(30);
  expect(broker.inForce.running.map(({ text }) => text)).toEqual([`{"historyRetentionMs":${30 * DAY_MS}}`]);
  // A starting broker cannot know whether its log is complete, so it prefers the later version.
  expect(daysOf(await control.start({ kv }))).toBe(40);
  control.leader = broker;
  await expect.poll(() => daysOf(broker), PATIENCE).toBe(40);
});

test('a rebuilt Consul takes effect with lower versions, and its missing documents stay', async () => {
  const [control, old, rebuilt] = [new Control(), await openConsul(), await openConsul()];
  await old.writer.put('routes', 'ci', { hosts: 'ci-*', storageCluster: 'main' });
  for (const days of [10, 20, 30]) await keep(old.writer, days);
  control.leader = await control.start({ kv: old.kv });
  const follower = await control.start({});
  await expect.poll(() => daysOf(follower), PATIENCE).toBe(30);
  await keep(rebuilt.writer, 5);
  control.leader = await control.start({ kv: rebuilt.kv });
  await expect.poll(() => daysOf(follower), PATIENCE).toBe(5);
  expect(follower.documents).toEqual(['brokers/settings', 'routes/ci']);
});

test('a held family commits a deletion, but no other change', async () => {
  const [control, { kv, writer }] = [new Control(), await openConsul()];
  const route = { hosts: 'ci-*', storageCluster: 'main' };
  for (const key of ['a', 'b', 'c', 'd', 'e']) await writer.put('routes', key, route);
  control.leader = await control.start({ kv });
  const follower = await control.start({});
  await expect.poll(() => follower.documents, PATIENCE).toHaveLength(5);
  await kv.transact([{ kind: 'delete-tree', prefix: 'ringwatch/config/routes/' }]);
  await writer.put('routes', 'new', route);
  await writer.deleteMissing('routes', 'a');
  await expect
    .poll(() => follower.documents, PATIENCE)
    .toEqual(['routes/b', 'routes/c', 'routes/d', 'routes/e']);
});

test('a leader with a stale Redis copy commits only its later documents', async () => {
  const [control, { kv, copy, writer }] = [new Control(), await openConsul()];
  await keep(writer, 10);
  await keep(new ConfigWriter({ authority: new SourceOfTruth(kv), copy: new MemoryCopy() }), 30);
  control.leader = await control.start({ kv });
  const follower = await control.start({});
  await expect.poll(() => daysOf(follower), PATIENCE).toBe(30);
  control.leader = await control.start({ copy });
  await writer.put('routes', 'ci', { hosts: 'ci-*', storageCluster: 'main' });
  await expect.poll(() => follower.documents, PATIENCE).toContain('routes/ci');
  expect(daysOf(follower)).toBe(30);
  expect(control.entries.at(-1)).toMatchObject({ set: [{ id: 'routes/ci' }] });
});
