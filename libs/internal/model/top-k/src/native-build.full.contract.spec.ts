/** The committed module against its source, and the same source under the sanitizers. */
// @module-tag gxx
// @module-tag clang
import { execFile, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual, promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { ensureGxx } from '../../../../../tools/services/index.mjs';
import { decodeInTypeScript, hasPlainTimes, randomCases, type Case } from './random-chunks.suite.ts';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const SEED = Number(process.env['SEED'] ?? 2);
const TIMEOUT_MS = 300_000;
const SANITIZERS = ['-fsanitize=address,undefined,float-cast-overflow', '-fno-sanitize-recover=all'];
const run = promisify(execFile);
const cases = randomCases(SEED, 15_000).filter((one) => hasPlainTimes(decodeInTypeScript(one)));

type Bug = readonly [file: string, correct: string, planted: string];

/** @returns the first report of a sanitizer or difference from the TypeScript decoder. */
async function findProblem(bug?: Bug): Promise<string | undefined> {
  const compiler = await ensureGxx();
  if (compiler.reason !== undefined) throw new Error(compiler.reason);
  const cwd = mkdtempSync(join(tmpdir(), 'ringwatch-kernels-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  cpSync(join(ROOT, 'cpp'), cwd, { recursive: true });
  if (bug !== undefined) {
    const source = readFileSync(join(cwd, bug[0]), 'utf8');
    expect(source).toContain(bug[1]);
    writeFileSync(join(cwd, bug[0]), source.replace(bug[1], bug[2]));
  }
  await run(compiler.path, ['-std=c++17', '-ffp-contract=off', ...SANITIZERS, 'sanitized.cc'], { cwd });
  const headOf = ({ bytes, columns }: Case) => Buffer.from(Uint32Array.of(bytes.length, columns).buffer);
  const input = Buffer.concat(cases.flatMap((one) => [headOf(one), one.bytes]));
  // The kernels do not allocate, and the leak detector needs ptrace.
  const env = { ASAN_OPTIONS: 'detect_leaks=0' };
  const { status, stdout, stderr } = spawnSync(join(cwd, 'a.out'), { input, env, maxBuffer: 2 ** 28 });
  if (status !== 0) return `sanitizer: ${stderr.toString()}`;
  const output = new Float64Array(new Uint8Array(stdout).buffer);
  let at = 0;
  for (const one of cases) {
    const rows = output[at++]!;
    const columns = () =>
      Array.from({ length: one.columns + 1 }, () => [...output.subarray(at, (at += rows))]);
    const decoded = rows === -2 ? 'unimplemented' : rows < 0 ? 'data_loss' : columns();
    if (!isDeepStrictEqual(decoded, decodeInTypeScript(one)))
      return `difference: ${one.bytes.toString('hex')}`;
  }
  return undefined;
}

test('the committed module is the result of compiling the C++', { timeout: TIMEOUT_MS }, async () => {
  const { stdout } = await run(process.execPath, [
    join(ROOT, '../../../../tools/compile-kernels.mjs'),
    '--print',
  ]);
  const committed = readFileSync(join(ROOT, 'src/gen/kernel-module.ts'), 'utf8');
  expect(stdout === committed, 'run `npx nx run top-k:compile`').toBe(true);
});

test(
  `a g++ build passes ASan and UBSan and equals TypeScript (seed ${SEED})`,
  { timeout: TIMEOUT_MS },
  async () => {
    expect(await findProblem()).toBeUndefined();
  },
);

test.for<[string, Bug]>([
  ['sanitizer', ['rice.h', '(bits_.at >> 3) + 8 <= length', '(bits_.at >> 3) + 4 <= length']],
  ['sanitizer', ['column.h', 'if (count > rows) from.failed = true;', '']],
  ['sanitizer', ['condense.h', 'if (count_ > 0 && rows_[count_ - 1] == row) return;', '']],
  ['difference', ['column.h', '__builtin_floor(average / 4)', '__builtin_trunc(average / 4)']],
])('the %s check finds planted bug %#', { timeout: TIMEOUT_MS }, async ([kind, bug]) => {
  expect(await findProblem(bug)).toMatch(new RegExp(`^${kind}`));
});
