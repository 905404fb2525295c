/** Runs tools/test.mjs with the real Vitest, in a workspace that has only the specs of each test. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';

const root = dirname(import.meta.dirname);
const PASSES = "test('passes', () => {});";
const isSource = (path: string): boolean => !/(\.spec\.ts|node_modules)$/.test(path);
let workspace: string;

beforeEach(() => {
  workspace = mkdtempSync(join(tmpdir(), 'ringwatch-workspace-'));
  for (const path of ['tools', 'package.json', 'tsconfig.base.json', 'vitest.config.ts', 'vitest.shared.ts'])
    cpSync(join(root, path), join(workspace, path), { recursive: true, filter: isSource });
  for (const folder of ['libs', 'apps', 'bin', 'node_modules']) mkdirSync(join(workspace, folder));
  for (const path of ['node_modules/vitest', 'node_modules/fast-check', 'node_modules/rolldown'])
    symlinkSync(join(root, path), join(workspace, path));
  symlinkSync(process.execPath, join(workspace, 'bin', 'node'));
  writeFileSync(join(workspace, 'tools/build.mjs'), '');
});

function addSpec(project: string, ...lines: string[]): void {
  const folder = join(workspace, 'libs', project);
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
  writeFileSync(
    join(folder, 'one.contract.spec.ts'),
    ["import { test } from 'vitest';", ...lines].join('\n'),
  );
}

/** Runs the command line `words` with only `node` on PATH. */
function runTests(words: string, variables = {}): { status: number | null; lines: string[] } {
  const { NODE_COMPILE_CACHE } = process.env;
  const env = { PATH: join(workspace, 'bin'), TMPDIR: tmpdir(), NODE_COMPILE_CACHE, ...variables };
  const { status, stdout } = spawnSync('node', ['tools/test.mjs', ...words.split(' ')], {
    cwd: workspace,
    env,
    encoding: 'utf8',
  });
  return { status, lines: stdout.trimEnd().split('\n') };
}

test('a crashed worker fails the run, is not rerun, and does not hide another failure', () => {
  addSpec(
    'a',
    "import { appendFileSync } from 'node:fs';",
    "appendFileSync('attempts', 'once');",
    "test('crashes', () => void process.kill(process.pid, 'SIGSEGV'));",
  );
  addSpec('b', "throw new Error('b is broken');");
  addSpec(
    'c',
    "import { beforeAll, describe } from 'vitest';",
    `describe('c', () => { beforeAll(() => Promise.reject(new Error('no set-up'))); ${PASSES} });`,
  );
  const { status, lines } = runTests('contracts');
  expect(status).toBe(1);
  expect(lines).toContain('    c: Error: no set-up');
  expect(lines).toContain('contract: 0 of 3 files, 0 failed');
  expect(lines).toContainEqual(expect.stringMatching(/^FAILED contracts: .* outside of tests$/));
  expect(lines).toContain('FAILED contracts: libs/b/one.contract.spec.ts: b is broken');
  expect(readFileSync(join(workspace, 'attempts'), 'utf8')).toBe('once');
});

test('a suite that ends without a report fails the run, even after a run that passed', () => {
  addSpec('a', PASSES);
  expect(runTests('contracts').status).toBe(0);
  writeFileSync(join(workspace, 'vitest.config.ts'), 'process.exit(0);');
  const { status, lines } = runTests('contracts');
  expect(status).toBe(1);
  expect(lines.at(-1)).toBe('1 passed, 1 failed');
});

test('the static checks run beside the specs with the lowest priority, and can fail the run', () => {
  addSpec('a', PASSES);
  const lint = `
    import { existsSync } from 'node:fs';
    import { getPriority } from 'node:os';
    setInterval(() => existsSync('test-results/contract.json') && process.exit(getPriority()), 1_000);
    setTimeout(() => process.exit(1), 100_000);`;
  writeFileSync(join(workspace, 'tools/lint.mjs'), lint);
  const { status, lines } = runTests('static contracts');
  expect(status).toBe(1);
  expect(lines).toContain('FAILED static: node tools/lint.mjs exited with 19');
});

describe('--resume', () => {
  const FS = "import { appendFileSync, existsSync, readFileSync, readdirSync } from 'node:fs';";

  test(
    'omits the files that passed before an interruption, and counts their tests',
    { tags: ['full'] },
    () => {
      addSpec('a', FS, "appendFileSync('attempts', 'once');", PASSES, "test.skip('is skipped', () => {});");
      addSpec(
        'b',
        FS,
        "test('interrupts the first run', async ({ expect }) => {",
        "  if (existsSync('interrupted')) return;",
        "  appendFileSync('interrupted', '');",
        "  const read = (name) => readFileSync('test-results/progress-full/' + name);",
        "  const readAll = () => readdirSync('test-results/progress-full').map(read).join();",
        "  await expect.poll(readAll).toContain('libs/a');",
        "  for (const pid of [process.ppid, process.pid]) process.kill(pid, 'SIGKILL');",
        '});',
      );
      expect(runTests('--full contracts').status).toBe(1);
      const summary = ['1 skipped', '3 passed, 0 failed'];
      expect(runTests('--full --resume contracts').lines.slice(-2)).toEqual(summary);
      expect(runTests('--full --resume contracts').lines.slice(-2)).toEqual(summary);
      expect(readFileSync(join(workspace, 'attempts'), 'utf8')).toBe('once');
    },
  );

  test.for([
    ['a failed test', "test('fails', () => Promise.reject(new Error('failed')));"],
    ['an error outside a test', "test('leaks', () => void Promise.reject(new Error('leaked')));"],
  ] as const)('does not hide %s', { tags: ['full'] }, ([, line]) => {
    addSpec('a', line, PASSES);
    expect(runTests('contracts').status).toBe(1);
    expect(runTests('--resume contracts').status).toBe(1);
  });

  test('is refused after a source has changed', { tags: ['full'] }, () => {
    const withGit = { PATH: process.env['PATH'] };
    spawnSync('git', ['init'], { cwd: workspace });
    writeFileSync(join(workspace, '.gitignore'), 'bin\nnode_modules\ntest-results\n');
    addSpec('a', PASSES);
    runTests('contracts', withGit);
    expect(runTests('--resume contracts', withGit).status).toBe(0);
    writeFileSync(join(workspace, 'libs/a/one.contract.spec.ts'), '');
    expect(runTests('--resume contracts', withGit).status).toBe(64);
  });
});

test('--subject runs only the named project, and refuses an unknown name', { tags: ['full'] }, () => {
  mkdirSync(join(workspace, 'apps/e2e/src'), { recursive: true });
  addSpec('a', PASSES);
  addSpec('b', "throw new Error('b is broken');");
  expect(runTests('--full --subject a contracts e2e chaos').lines.at(-1)).toBe('2 passed, 0 failed');
  expect(runTests('--subject c').status).toBe(64);
});

test('an invalid shard is refused', () => {
  expect(runTests('--shard 3/2').status).toBe(64);
});

describe('a missing program', () => {
  const REASON = 'gxx is unavailable (not on PATH): install g++ 12 or later, and put g++ on PATH';

  beforeEach(() => {
    addSpec(
      'a',
      PASSES,
      "test('compiles', { tags: ['gxx'] }, () => {});",
      "test('is slow', { tags: ['full'] }, () => {});",
    );
  });

  test('skips its tests with one line, and tests of the full suite do not count as skipped', () => {
    const { status, lines } = runTests('contracts');
    expect(status).toBe(0);
    expect(lines.filter((line) => line.includes('g++'))).toEqual([`SKIPPED ${REASON}`]);
    expect(lines.slice(-2)).toEqual(['1 skipped', '2 passed, 0 failed']);
  });

  test('fails the run in CI', () => {
    const { status, lines } = runTests('contracts', { CI: 'true' });
    expect(status).toBe(1);
    expect(lines).toContain(`FAILED programs: ${REASON}`);
  });

  test('does not fail a phase that does not need it', () => {
    expect(runTests('simulation', { CI: 'true' }).status).toBe(0);
  });
});
