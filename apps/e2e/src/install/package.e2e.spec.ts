import { cpSync, mkdtempSync, readFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { request } from '../json-request.ts';
import { ROOT } from '../system.ts';
import { awaitQuic, readLatest, sendReport, UserFolder } from './installed-package.ts';

const newFolder = () => mkdtempSync(join(tmpdir(), 'ringwatch-package-'));

/** Copies the package without its manual and source maps, which take npm most of its time to pack. */
function copyPrograms(): string {
  const folder = newFolder();
  const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { files: string[] };
  const filter = (path: string) => !path.endsWith('.map.gz');
  for (const path of ['package.json', ...files.filter((file) => !/\*|^docs/.test(file))])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true, filter });
  return folder;
}

test('the installed package runs', async () => {
  const user = new UserFolder(newFolder());
  // With the workspace's versions, npm needs only its cache. tarball.full.e2e.spec.ts uses the registry.
  cpSync(join(ROOT, 'package-lock.json'), join(user.path, 'package-lock.json'));
  await user.install(copyPrograms());
  const system = await user.start('--brokers', '1');
  onTestFinished(() => system.stop());
  const { gateway, configSync } = system.summary;

  await sendReport(system, { hostId: 'web-1', metrics: { queue_depth: 17 } });
  expect(await request(`${gateway.url}/prometheus/api/v1/query?query=sum(queue_depth)`)).toMatchObject({
    data: { result: [{ value: [expect.any(Number), '17'] }] },
  });
  expect(await readLatest(system, hostname())).toHaveProperty('memory_total_bytes');
  expect(await (await fetch(gateway.url)).text()).toContain('<script');
  // This route loads further chunks of the bundles.
  for (const url of [system.broker, gateway.url, configSync.url])
    expect(await request(`${url}/api/v1/openapi.json`)).toHaveProperty('paths');
  await awaitQuic(system);
});
