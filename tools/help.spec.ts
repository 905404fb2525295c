import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
/** A fresh clone without dependencies, reduced to the files that these scripts read. */
const clone = mkdtempSync(join(tmpdir(), 'ringwatch-clone-'));

beforeAll(() => {
  for (const path of ['tools', 'apps/cli/src/launcher', 'package.json', 'package-lock.json']) {
    cpSync(join(root, path), join(clone, path), {
      recursive: true,
      filter: (source) => !source.includes('node_modules'),
    });
  }
  // A stub npm that reveals any attempt to install.
  mkdirSync(join(clone, 'bin'));
  writeFileSync(join(clone, 'bin', 'npm'), '#!/bin/sh\necho installed >&2\nexit 1\n', { mode: 0o755 });
});

describe.each(['start', 'test', 'check', 'bench', 'services/main'])(
  'tools/%s.mjs on a fresh clone',
  (script) => {
    test.each(['--help', '-h'])('handles %s immediately, without installing', (flag) => {
      const run = spawnSync('node', ['tools/run.mjs', 'node', `tools/${script}.mjs`, flag], {
        cwd: clone,
        encoding: 'utf8',
        timeout: 10_000,
        // Unset the runner's FORCE_COLOR, because Node.js warns if NO_COLOR is set too.
        env: { ...process.env, FORCE_COLOR: undefined, PATH: `${join(clone, 'bin')}:${process.env['PATH']}` },
      });
      expect(run).toMatchObject({ status: 0, stderr: '' });
      expect(run.stdout).toMatch(/^usage: npm /);
      expect(existsSync(join(clone, 'node_modules'))).toBe(false);
    });
  },
);

test('an unknown flag or phase exits with 64', () => {
  for (const [script, ...args] of [
    ['check', '--nonsense'],
    ['test', 'nonsense'],
    ['services/main', 'nonsense'],
    ['bench', 'nonsense'],
  ]) {
    const { status, stderr } = spawnSync('node', [`tools/${script}.mjs`, ...args], {
      cwd: clone,
      encoding: 'utf8',
      timeout: 10_000,
    });
    expect({ args, status }).toEqual({ args, status: 64 });
    expect(stderr).toContain('usage: npm ');
  }
});
