import { gunzipSync, gzipSync } from 'node:zlib';
import { randomBelow } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { listBackups, verifyBackups } from './inspect-backups.ts';
import { decodeManifest, encodeManifest, type Manifest } from './manifest.ts';
import { ModelCluster, openMemoryBucket, readBackup } from './model-cluster.suite.ts';
import { deleteBackups, pruneBackups, resolveCluster } from './prune-backups.ts';
import { Repository } from './repository.ts';
import { chooseBackup } from './restore-incremental.ts';
import { writeBackup } from './write-backup.ts';

const ignore = (): void => undefined;

async function createRepository(backups: number) {
  const objects = new Map<string, Buffer>();
  const clock = new FakeClock();
  const repository = new Repository(openMemoryBucket(objects), 'backups', clock);
  const cluster = new ModelCluster(new SeededRandom(7));
  const ids: string[] = [];
  while (ids.length < backups) {
    for (let i = 0; i < 40; i++) await cluster.change();
    ids.push((await writeBackup(repository, cluster, ignore)).id);
    await clock.advance(1_000);
  }
  const newest = `manifests/${ids.at(-1)}.json.gz`;
  const editNewest = (edit: (manifest: Manifest) => Partial<Manifest>): void => {
    const manifest = decodeManifest(objects.get(newest) as Buffer, newest);
    objects.set(newest, encodeManifest({ ...manifest, ...edit(manifest) }));
  };
  return { objects, repository, cluster, ids, newest, editNewest };
}

const addGap = ({ index }: Manifest) => ({
  index: { ...index, lacks: ['the backup lacks the configuration'] },
});

afterEach(() => void vi.restoreAllMocks());

test('a backup reads no block that the destination has', async () => {
  const { repository, cluster } = await createRepository(1);
  vi.spyOn(cluster, 'change').mockResolvedValue();
  await writeBackup(repository, cluster, ignore);
  const read = vi.spyOn(cluster, 'read');
  expect((await writeBackup(repository, cluster, ignore)).blocks).toBeGreaterThan(0);
  expect(read).not.toHaveBeenCalled();
});

test('pruning keeps the newest complete backup and foreign files, and a dry run keeps all', async () => {
  const { objects, repository, ids, editNewest } = await createRepository(3);
  editNewest(addGap);
  objects.set('blocks/notes.txt', Buffer.from('mine'));
  const { size } = objects;
  const planned = await pruneBackups(repository, 1, true);
  expect(objects.size).toBe(size);
  expect(await pruneBackups(repository, 1)).toEqual(planned);
  expect(await verifyBackups(repository, undefined, ignore)).toEqual(
    ids.slice(1).map((id) => ({ id, problems: [] })),
  );
  expect(objects.has('blocks/notes.txt')).toBe(true);
});

test('pruning keeps the newest backup of the whole server', async () => {
  const { repository, cluster, ids, editNewest } = await createRepository(2);
  editNewest(({ index }) => ({ index: { ...index, parts: { ...index.parts!, secrets: [] } } }));
  const { id } = await writeBackup(repository, cluster, ignore);
  await writeBackup(repository, cluster, ignore);
  expect((await pruneBackups(repository, 1)).removed).toEqual([ids[0], id]);
});

test('a deletion by id leaves the other backups intact, and a dry run keeps all', async () => {
  const { objects, repository, ids } = await createRepository(3);
  const named = ids.slice(1);
  const { size } = objects;
  const planned = await deleteBackups(repository, named, true);
  expect(objects.size).toBe(size);
  expect(await deleteBackups(repository, named)).toEqual({ ...planned, removed: named });
  expect(planned.freedBytes).toBeGreaterThan(0);
  expect(await verifyBackups(repository, undefined, ignore)).toEqual([{ id: ids[0], problems: [] }]);
});

test("a deletion by id refuses an unknown id, and a cluster's last complete backup", async () => {
  const { objects, repository, ids, editNewest } = await createRepository(3);
  editNewest(addGap);
  const successor = new ModelCluster(new SeededRandom(8));
  successor.clusterId = 'successor';
  await writeBackup(repository, successor, ignore);
  const { size } = objects;
  await expect(deleteBackups(repository, [ids[0] ?? '', 'absent'])).rejects.toThrow('no backup has the id');
  await expect(deleteBackups(repository, ids.slice(0, 2))).rejects.toThrow('no complete backup left');
  expect(objects.size).toBe(size);
});

test('pruning keeps an intact backup if a part of the newest is truncated', async () => {
  const { objects, repository, ids } = await createRepository(3);
  objects.set(`parts/${ids[2]}_samples-00001.ndjson.gz`, Buffer.of(1));
  await pruneBackups(repository, 1);
  expect(await verifyBackups(repository, undefined, ignore)).toEqual([
    { id: ids[1], problems: [] },
    { id: ids[2], problems: [expect.stringContaining('it is missing or truncated; use another backup')] },
  ]);
});

test("the timer of an empty successor warns, and prunes none of the lost cluster's backups", async () => {
  const { repository, ids } = await createRepository(3);
  const successor = new ModelCluster(new SeededRandom(8));
  successor.clusterId = 'successor';
  const lines: string[] = [];
  for (let run = 0; run < 4; run++) {
    ids.push((await writeBackup(repository, successor, (line) => lines.push(line))).id);
    expect(await pruneBackups(repository, 2)).toMatchObject({ otherClusters: { model: 3 } });
  }
  expect(lines.filter((line) => line.startsWith('warning'))).toEqual([expect.stringContaining(ids[2]!)]);
  const intact = (kept: string[]) => kept.map((id) => ({ id, problems: [] }));
  expect(await verifyBackups(repository, undefined, ignore)).toEqual(intact(ids.toSpliced(3, 2)));
  await expect(resolveCluster(repository, '')).rejects.toThrow('expected one of model, successor');
  await pruneBackups(repository, 0, false, await resolveCluster(repository, 'mod'));
  expect(await verifyBackups(repository, undefined, ignore)).toEqual(intact(ids.slice(5)));
});

test('a backup from the future displaces no later backup', async () => {
  const { repository, cluster } = await createRepository(1);
  const ahead = new FakeClock();
  await ahead.advance(365 * 86_400_000);
  await writeBackup(new Repository(repository.bucket, 'backups', ahead), cluster, ignore);
  const { id } = await writeBackup(repository, cluster, ignore);
  await pruneBackups(repository, 1);
  expect(await chooseBackup(repository)).toBe(id);
});

test('a manifest of a later version stops the pruning, but not the listing', async () => {
  const { objects, repository, editNewest } = await createRepository(3);
  editNewest(() => ({ version: 2 }));
  const { size } = objects;
  await expect(pruneBackups(repository, 1)).rejects.toThrow('has version 2, limit 1; upgrade ringwatch');
  expect(objects.size).toBe(size);
  expect(await listBackups(repository)).toMatchObject({ backups: { length: 2 }, problems: { length: 1 } });
});

test.for<[string, (manifest: Manifest) => Partial<Manifest>]>([
  ['the newest backup is incomplete', addGap],
  ['several clusters', () => ({ clusterId: 'empty' })],
  ['a manifest is unreadable', () => ({ version: 0 })],
])('a restore needs an id: %s', async ([cause, edit]) => {
  const { repository, ids, editNewest } = await createRepository(2);
  expect(await chooseBackup(repository)).toBe(ids[1]);
  editNewest(edit);
  await expect(chooseBackup(repository)).rejects.toThrow(cause);
});

/** Replaces one scalar of the JSON with a value of a type that no field has. */
function mistype(manifest: Buffer, random: SeededRandom): Buffer {
  const text = gunzipSync(manifest).toString();
  const scalars = [...text.matchAll(/(?<=":)("[^"]*"|\d+|false)/g)];
  const { index, 0: found } = scalars[randomBelow(random, scalars.length)] as RegExpExecArray;
  const value = ['null', '{}', '[[]]', '1e999'][randomBelow(random, 4)];
  return gzipSync(`${text.slice(0, index)}${value}${text.slice(index + found.length)}`);
}

/** Describes the first corruption that a verification misses. */
async function fuzz(): Promise<string | undefined> {
  const { objects, repository, ids, newest } = await createRepository(1);
  await pruneBackups(repository, 1);
  expect((await readBackup(repository, ids[0] as string)).size).toBeGreaterThan(0);
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const [name, intact] = [...objects][randomBelow(random, objects.size)] as [string, Buffer];
    const at = randomBelow(random, intact.length);
    const flipped = Buffer.from(intact).fill(intact.readUInt8(at) ^ 1, at, at + 1);
    // Some bits of a gzip file do not affect its content.
    const changed = name === newest ? mistype(intact, random) : flipped;
    objects.set(name, random.next() < 0.3 ? intact.subarray(0, at) : changed);
    const results = await verifyBackups(repository, undefined, ignore).catch(String);
    const subject = `seed ${seed}: a corrupt ${name === newest ? 'manifest' : 'object'}`;
    if (typeof results === 'string') return `${subject} crashes the verification: ${results}`;
    const problems = results[0]?.problems.length;
    if (problems !== 1) return `${subject} causes ${problems} problems`;
    objects.set(name, intact);
  }
  return undefined;
}

test('a verification names every corrupt object', async () => {
  expect(await fuzz()).toBeUndefined();
});

test('the fuzzer finds a planted bug: blocks are read without their digest', async () => {
  vi.spyOn(Repository.prototype, 'readBlock').mockImplementation(async function* (
    this: Repository,
    { name, bytes },
  ) {
    yield this.readRange(name, { offset: 0, size: bytes });
  });
  expect(await fuzz()).toMatch('a corrupt object causes 0 problems');
});

test('the fuzzer finds a planted bug: a manifest is not validated', async () => {
  vi.spyOn(Repository.prototype, 'readManifest').mockImplementation(async function (
    this: Repository,
    { name, bytes },
  ) {
    return JSON.parse(
      gunzipSync(await this.readRange(name, { offset: 0, size: bytes })).toString(),
    ) as Manifest;
  });
  expect(await fuzz()).toMatch('a corrupt manifest crashes the verification');
});
