import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runReadmeExamples } from '../../../tools/services/index.mjs';
import { Consul, EmbeddedConsul, serveConsul } from './index.ts';

const README = new URL('../README.md', import.meta.url);

/** The examples run from the Markdown. `testdata` has identical copies, which `typecheck` compiles. */
test.each([
  { position: 0, name: 'config', prints: ['Welcome'] },
  { position: 1, name: 'service', prints: [['8080 is passing']] },
  { position: 2, name: 'call', prints: ['a page'] },
  { position: 3, name: 'lock', prints: ['the report'] },
  { position: 4, name: 'embedded', prints: ['Welcome'] },
])('the README example $name prints the expected output', async ({ position, name, prints }) => {
  const copy = readFileSync(new URL(`../testdata/${name}.ts`, import.meta.url), 'utf8');
  expect(readFileSync(README, 'utf8')).toContain(`\`\`\`ts\n${copy}\`\`\``);
  const embedded = await EmbeddedConsul.open();
  const served = await serveConsul(embedded);
  const consul = new Consul({ url: served.url });
  const shop = createServer((_, response) => void response.end('a page'));
  await new Promise<void>((resolve) => shop.listen(0, '127.0.0.1', resolve));
  const folder = mkdtempSync(join(tmpdir(), 'readme-'));
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(async () => {
    log.mockRestore();
    rmSync(folder, { recursive: true });
    shop.close();
    await consul.close();
    await served.close();
    await embedded.close();
  });
  if (name === 'call') {
    const { port } = shop.address() as AddressInfo;
    await consul.services.register({ name: 'shop', id: 'alive', port });
    await consul.services.register({ name: 'shop', id: 'dead', port: 1 });
  }
  await runReadmeExamples(README, {
    only: [position],
    replace: { 'http://127.0.0.1:8500': served.url, "'data/consul'": JSON.stringify(join(folder, 'consul')) },
  });
  expect(log.mock.calls).toEqual(prints.map((print) => [print]));
});
