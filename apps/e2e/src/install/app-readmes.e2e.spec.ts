/** The READMEs of the servers, with the bundles that their tarballs contain. app-tarballs installs those. */
// @module-tag redis
// @module-tag consul
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'vitest';
import { appMain, ROOT } from '../system.ts';
import { listFindings, readReadmes, SERVERS, startSystem, STORES, tryExamples, WAIT } from './app-readmes.ts';

function linkPrograms(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-programs-'));
  for (const app of SERVERS) {
    const script = `#!/bin/sh\nexec "${process.execPath}" "${appMain(app)}" "$@"\n`;
    writeFileSync(join(folder, `ringwatch-${app}`), script, { mode: 0o755 });
  }
  return folder;
}

test.concurrent.for(STORES)(
  'the READMEs form one system on %s, which follows changes',
  async (stores, { expect }) => {
    const readmes = readReadmes(join(ROOT, 'apps'));
    await using system = await startSystem(readmes, stores, linkPrograms());
    expect(await tryExamples(readmes, system)).toEqual([2, 2, 1]);
    await expect.poll(() => listFindings(system), WAIT).toEqual([]);
  },
);
