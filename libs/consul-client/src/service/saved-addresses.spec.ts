import { mkdirSync, mkdtempSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { Consul, EmbeddedConsul, serveConsul, ServiceAddresses } from '../index.ts';
import { SavedAddresses } from './saved-addresses.ts';

function createFile(): { path: string; logger: MemoryLogger } {
  const path = join(mkdtempSync(join(tmpdir(), 'ringwatch-addresses-')), 'web.json');
  return { path, logger: new MemoryLogger() };
}

test('a process that restarts while Consul is empty or down has the last addresses', async () => {
  const embedded = await EmbeddedConsul.open();
  const served = await serveConsul(embedded);
  const options = { consul: { url: served.url }, service: 'web', fallback: [], file: createFile() };
  const listAfterStart = async (): Promise<readonly string[]> => {
    const addresses = await ServiceAddresses.open(options);
    const listed = addresses.list();
    await addresses.close();
    return listed;
  };
  const consul = new Consul(options.consul);
  await consul.services.register({ name: 'web', address: 'web-1', port: 80 });
  expect(await listAfterStart()).toEqual(['web-1:80']);
  await consul.close();
  expect(await listAfterStart()).toEqual(['web-1:80']);
  await served.close();
  await embedded.close();
  expect(await listAfterStart()).toEqual(['web-1:80']);
});

test('the file of format 1 is read only for the Consul that it came from', () => {
  const file = createFile();
  const source = 'ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb';
  writeFileSync(file.path, `{"version":1,"source":"${source}","addresses":["web-1:80"]}`);
  expect(new SavedAddresses('a', file).current).toEqual(['web-1:80']);
  expect(new SavedAddresses('b', file).current).toEqual([]);
});

test.each(['', 'null', '{"version":2,"addresses":[]}', '{"version":1,"addresses":[1]}'])(
  'the unreadable file %j causes a warning and is replaced',
  async (text) => {
    const file = createFile();
    writeFileSync(file.path, text);
    const saved = new SavedAddresses('a', file);
    expect(saved.current).toEqual([]);
    saved.update(['web-1:80']);
    await saved.flush();
    expect(new SavedAddresses('a', file).current).toEqual(['web-1:80']);
    expect(file.logger.lines).toHaveLength(1);
  },
);

test('a failed write is logged once, and repeated with the next update', async () => {
  const file = createFile();
  const saved = new SavedAddresses('a', file);
  mkdirSync(file.path);
  saved.update(['web-1:80']);
  saved.update(['web-1:80']);
  await saved.flush();
  expect(file.logger.lines).toHaveLength(1);
  rmdirSync(file.path);
  saved.update(['web-1:80']);
  await saved.flush();
  expect(new SavedAddresses('a', file).current).toEqual(['web-1:80']);
});
