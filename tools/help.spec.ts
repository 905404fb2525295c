import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
/** What a clone has before anything was installed, as far as these scripts look. */
const clone = mkdtempSync(join(tmpdir(), 'ringwatch-clone-'));

beforeAll(() => {
  for (const path of ['tools', 'apps/cli/src/launcher', 'package.json', 'package-lock.json']) {
    cpSync(join(root, path), join(clone, path), {
      recursive: true,
      filter: (source) => !source.includes('node_modules'),
    });
  }
  mkdirSync(join(clone, 'libs'));
  // A wrong turn shows: an installer that only says that it was called.
  mkdirSync(join(clone, 'bin'));
  writeFileSync(join(clone, 'bin', 'npm'), '#!/bin/sh\necho installed >&2\nexit 1\n', { mode: 0o755 });
});

describe.each(['start', 'test', 'check', 'bench', 'services/main'])(
  'tools/%s.mjs on a fresh clone',
  (script) => {
    test.each(['--help', '-h'])('answers %s at once, without an installation', (flag) => {
      const run = spawnSync('node', ['tools/run.mjs', 'node', `tools/${script}.mjs`, flag], {
        cwd: clone,
        encoding: 'utf8',
        timeout: 10_000,
        // Without the runner's colour setting, of which Node.js warns where NO_COLOR is set too.
        env: { ...process.env, FORCE_COLOR: undefined, PATH: `${join(clone, 'bin')}:${process.env['PATH']}` },
      });
      expect(run).toMatchObject({ status: 0, stderr: '' });
      expect(run.stdout).toMatch(/^usage: npm /);
      expect(existsSync(join(clone, 'node_modules'))).toBe(false);
    });
  },
);

test('what is no flag or no phase is refused with 64', () => {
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
