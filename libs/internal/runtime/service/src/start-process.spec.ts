import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Fault } from '@ringwatch/kernel';
import { MemoryLogger } from '@ringwatch/kernel/fake';
import { Lifecycle } from './lifecycle.ts';
import { Readiness } from './readiness.ts';
import { EXIT_UNAVAILABLE, runService } from './start-process.ts';

const LOADER = new URL('../../../../../tools/load-sources.ts', import.meta.url);
const SOURCE_FLAGS = [`--import=${LOADER.href}`, '--conditions=@ringwatch/source'];

const EXAMPLE = fileURLToPath(new URL('../testdata/example-process.ts', import.meta.url));

interface Line {
  readonly msg: string;
  readonly level: string;
  readonly http?: string;
}

/** Runs the example process. `onLine` may act on the process. */
async function run(
  argv: readonly string[],
  env: Record<string, string>,
  onLine: (line: Line, kill: () => void) => void,
) {
  const child = spawn(process.execPath, [...SOURCE_FLAGS, EXAMPLE, ...argv], {
    env: { PATH: process.env['PATH'], NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...env },
  });
  const lines: Line[] = [];
  let errors = '';
  let rest = '';
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
  child.stdout.on('data', (chunk: Buffer) => {
    const parts = (rest + chunk.toString()).split('\n');
    rest = parts.pop() ?? '';
    for (const part of parts) {
      const line = JSON.parse(part) as Line;
      lines.push(line);
      onLine(line, () => child.kill('SIGTERM'));
    }
  });
  const code = await new Promise<number | null>((resolve) => child.on('close', resolve));
  return { code, errors, lines, messages: lines.map((line) => line.msg) };
}

test('a process logs its configuration and ports, and exits with 0 on SIGTERM', async () => {
  const argv = ['--http-port', '0', '--data-dir', '/d'];
  const { code, lines, messages } = await run(argv, {}, (line, kill) => {
    if (line.msg === 'listening') kill();
  });
  expect(messages).toEqual(['configuration', 'listening', 'shutting down', 'stopped']);
  expect(lines[1]?.http).toMatch(/^http:\/\/127\.0\.0\.1:[1-9]\d*$/);
  expect(code).toBe(0);
});

test('an unknown RINGWATCH_ variable is named in the log and in a configuration error', async () => {
  const env = { RINGWATCH_ACESS: 'rules.json', RINGWATCH_DATADIR: '/d', RINGWATCH_PEERS: 'a:1' };
  const { lines } = await run(['--http-port', '0', '--data-dir', '/d'], env, (line, kill) => {
    if (line.msg === 'listening') kill();
  });
  expect(lines.filter(({ level }) => level === 'warn').map(({ msg }) => msg)).toEqual([
    expect.stringMatching(/RINGWATCH_ACESS .* RINGWATCH_ACCESS\?/),
    expect.stringMatching(/RINGWATCH_DATADIR .* RINGWATCH_DATA_DIR\?/),
  ]);
  expect((await run([], env, () => undefined)).errors).toContain('did you mean RINGWATCH_DATA_DIR?');
});

test('an invalid configuration is printed to stderr only, with exit code 78', async () => {
  const { code, errors, lines } = await run(['--bogus'], { RINGWATCH_HTTP_PORT: 'abc' }, () => undefined);
  expect([code, lines]).toEqual([78, []]);
  for (const word of ['--bogus', '--http-port', '--data-dir']) expect(errors).toContain(word);
});

test('a non-loopback listener needs all security flags or --insecure', async () => {
  const argv = ['--http-port', '0', '--data-dir', '/d', '--listen', '0.0.0.0'];
  const refused = await run(argv, {}, () => undefined);
  // The final flush may overtake lines in flight.
  expect([refused.code, refused.messages.toSorted()]).toEqual([78, ['cannot start', 'configuration']]);
  const { lines } = await run([...argv, '--insecure'], {}, (line, kill) => {
    if (line.msg === 'listening') kill();
  });
  const warning = '--listen 0.0.0.0 is open to the network without --access, --certificates, --https';
  expect(lines.find((line) => line.level === 'warn')?.msg).toContain(warning);
});

test('an uncaught error is logged once and exits with 1, and no log line is lost', async () => {
  const argv = ['--http-port', '0', '--data-dir', '/d'];
  const { code, messages } = await run(argv, { BUG: '1' }, () => undefined);
  expect(messages).toEqual(['configuration', 'listening', 'uncaught: this is a bug']);
  expect(code).toBe(1);
});

test('an unusable data folder is reported before anything is opened', async () => {
  const logger = new MemoryLogger();
  const exits: number[] = [];
  const lifecycle = new Lifecycle({ logger, readiness: new Readiness(), exit: (code) => exits.push(code) });
  let opened = false;
  const service = { logger: logger as never, lifecycle, config: { dataDir: '/proc/nope' } };
  await runService(service, async () => void (opened = true));
  expect({ opened, exits }).toEqual({ opened: false, exits: [69] });
  expect(logger.lines.find(({ level }) => level === 'error')?.fields).toMatchObject({
    reason: 'data_folder_unusable',
  });
});

test('a failed start logs one line, releases its resources, and exits with 69', async () => {
  const logger = new MemoryLogger();
  const exits: number[] = [];
  const lifecycle = new Lifecycle({ logger, readiness: new Readiness(), exit: (code) => exits.push(code) });
  const closed: string[] = [];
  await runService({ logger: logger as never, lifecycle }, async () => {
    lifecycle.on('close', 'lock', () => void closed.push('lock'));
    lifecycle.on('close', 'store', () => void closed.push('store'));
    throw new Fault('failed_precondition', 'the folder is in use', { reason: 'folder_locked' });
  });
  const errors = logger.lines.filter(({ level }) => level === 'error');
  expect(errors).toMatchObject([
    { message: 'cannot start', fields: { reason: 'folder_locked', detail: 'the folder is in use' } },
  ]);
  expect([closed, exits]).toEqual([['store', 'lock'], [EXIT_UNAVAILABLE]]);
});

test('a successful start does not shut down', async () => {
  const logger = new MemoryLogger();
  const lifecycle = new Lifecycle({ logger, readiness: new Readiness(), exit: () => undefined });
  await runService({ logger: logger as never, lifecycle }, async () => 'running');
  expect([logger.lines, lifecycle.signal.aborted]).toEqual([[], false]);
});
