import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findDashboardFiles } from './dashboard-files.ts';

test('a folder yields its dashboards in UTF-16 too, and YAML files that cannot be decoded', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-dashboards-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const files = {
    LICENSE: 'Apache License',
    program: Buffer.of(0x7f, 0xff, 0x7b),
    mixin: Buffer.from('\uFEFF\n{"panels": []}', 'utf16le'),
    'map.yml': Buffer.from('\uFEFFkind: ConfigMap\ndata:\n  a.json: |\n    {"panels": []}\n', 'utf16le'),
    'other.yml': 'kind: Deployment\n',
    'windows.yml': Buffer.from('# café\n', 'latin1'),
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
  const found = await findDashboardFiles([folder]);
  expect(found.map((file) => basename(file))).toEqual(['map.yml', 'mixin', 'windows.yml']);
});
