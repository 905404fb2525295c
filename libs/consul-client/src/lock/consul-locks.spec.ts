import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EmbeddedConsul } from '../embedded/embedded-consul.ts';
import { serveConsul } from '../embedded/serve-consul.ts';
import { ConsulLocks } from './consul-locks.ts';

test('a lock is freed when a restored Consul lists a holder that has released it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-locks-'));
  const path = join(folder, 'consul');
  let consul = await EmbeddedConsul.open({ path });
  let served = await serveConsul(consul);
  const locks = new ConsulLocks({ url: served.url });
  const held = await locks.acquire('lock');
  copyFileSync(path, join(folder, 'copy'));
  await held.release();
  await served.close();
  await consul.close();

  copyFileSync(join(folder, 'copy'), path);
  consul = await EmbeddedConsul.open({ path });
  served = await serveConsul(consul, Number(new URL(served.url).port));
  const next = await locks.acquire('lock', { signal: AbortSignal.timeout(8_000) });
  expect(next.token).toBeGreaterThan(held.token);

  await locks.close();
  await served.close();
  await consul.close();
  rmSync(folder, { recursive: true });
}, 15_000);
