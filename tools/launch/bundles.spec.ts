import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ringwatch-bundles-'));
  for (const folder of [
    'apps/agent/src',
    'libs/internal/platform/kernel/src',
    'docker/systemd',
    'tools/launch',
    'node_modules',
    'bin',
  ])
    mkdirSync(join(root, folder), { recursive: true });
  for (const name of [
    'package-lock.json',
    'nx.json',
    'tsconfig.base.json',
    'rolldown.shared.ts',
    'tools/launch/require-node.mjs',
  ])
    writeFileSync(join(root, name), '');
  writeFileSync(join(root, 'libs/internal/platform/kernel/src/index.ts'), '');
  // A slow stub build that logs its start and end.
  const nx = `#!/bin/sh
echo begin >> builds
sleep 0.3
mkdir -p apps/agent/bundle
touch apps/agent/bundle/main.js
echo end >> builds
`;
  writeFileSync(join(root, 'bin', 'nx'), nx, { mode: 0o755 });
});

async function update(): Promise<void> {
  const from = `import { updateBundles } from '${join(import.meta.dirname, 'bundles.mjs')}'`;
  const code = `${from}; await updateBundles('${root}', ['agent'], () => {});`;
  const env = { ...process.env, PATH: `${join(root, 'bin')}${delimiter}${process.env['PATH']}` };
  const child = spawn('node', ['--input-type=module', '-e', code], { env, stdio: 'inherit' });
  expect(await once(child, 'exit')).toEqual([0, null]);
}

const builds = (): string => readFileSync(join(root, 'builds'), 'utf8');

test('one of several concurrent processes builds, and none while nothing changes', async () => {
  await Promise.all([update(), update(), update()]);
  await update();
  expect(builds()).toBe('begin\nend\n');
});

test('a changed README triggers no build', async () => {
  await update();
  writeFileSync(join(root, 'libs/internal/platform/kernel/README.md'), '# kernel');
  await update();
  expect(builds()).toBe('begin\nend\n');
});

test('a changed or deleted source triggers a build', async () => {
  await update();
  appendFileSync(join(root, 'libs/internal/platform/kernel/src/index.ts'), '// more');
  await update();
  expect(builds()).toBe('begin\nend\n'.repeat(2));
  rmSync(join(root, 'libs/internal/platform/kernel/src/index.ts'));
  await update();
  expect(builds()).toBe('begin\nend\n'.repeat(3));
});
