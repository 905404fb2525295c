/**
 * Runs the examples of a manual page in order, in a temporary directory. The info string of a fenced block
 * selects its treatment:
 *
 *     sh             runs in bash and must succeed; variables carry over to later blocks
 *     sh server      starts one ringwatch process per command, which runs until the end of the page
 *     sh skip        is not run, nor is `sh install`
 *     js file=NAME   is written to the file NAME
 *     json output    must be a subset of the last line, or indented object, that the preceding block prints
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, vi } from 'vitest';
import { ROOT } from '../system.ts';

const WAIT = { timeout: 60_000, interval: 250 };
/** A block that matches this only reads, so it is repeated until the system has caught up. */
const READ_ONLY = /^curl (?![^]* -[dX] )/;

export interface PageOptions {
  /** Replaces the page's addresses and paths with those of the test. */
  readonly localise: (text: string, directory: string) => string;
  readonly env?: Readonly<Record<string, string>>;
}

interface Server {
  readonly child: ChildProcess;
  readonly output: string[];
}

/** @returns the number of `json output` blocks that were checked. */
export async function runPage(page: string, { localise, env }: PageOptions): Promise<number> {
  await using shell = new Shell(env);
  const markdown = localise(readFileSync(join(ROOT, 'docs', page), 'utf8'), shell.directory);
  return await runExamples(shell, markdown);
}

export function listBlocks(markdown: string): { readonly info: string; readonly code: string }[] {
  const matches = markdown.matchAll(/^```(.*)\n([^]*?)^```$/gm);
  return Array.from(matches, ([, info = '', code = '']) => ({ info, code }));
}

/** As {@link runPage}, but the servers run until the shell is disposed of. */
export async function runExamples(shell: Shell, markdown: string): Promise<number> {
  const blocks = listBlocks(markdown);
  let checked = 0;
  for (const [i, { info, code }] of blocks.entries()) {
    const file = / file=(\S+)/.exec(info)?.[1];
    if (file !== undefined) writeFileSync(join(shell.directory, file), code);
    if (info === 'sh server') for (const command of splitCommands(code)) shell.startServer(command);
    if (info !== 'sh') continue;
    const expected = blocks[i + 1]?.info === 'json output' ? blocks[i + 1]?.code : undefined;
    const attempt = async (): Promise<void> => {
      const lines = (await shell.run(code)).trim().split('\n');
      const last = lines.slice(lines.at(-1) === '}' ? lines.lastIndexOf('{') : -1).join('\n');
      if (expected !== undefined) expect(JSON.parse(last)).toMatchObject(JSON.parse(expected));
    };
    await shell.serversListening();
    await (READ_ONLY.test(code) ? vi.waitFor(attempt, WAIT) : attempt());
    if (expected !== undefined) checked++;
  }
  return checked;
}

export function splitCommands(code: string): string[] {
  return code.trim().split(/(?<!\\)\n/);
}

/** A reader's terminal, in which `curl` fails on an HTTP error. */
export class Shell {
  readonly directory = mkdtempSync(join(tmpdir(), 'ringwatch-manual-'));
  readonly #options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv };
  readonly #servers: Server[] = [];

  /** @param programs the folder of the programs that `npx` runs. */
  constructor(env: PageOptions['env'], programs = join(ROOT, 'node_modules/.bin')) {
    const bin = join(this.directory, '.bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'npx'), `#!/bin/sh\nexec "${programs}/$@"\n`, { mode: 0o755 });
    writeFileSync(join(this.directory, '.variables'), '');
    const PATH = `${bin}:${process.env['PATH']}`;
    this.#options = { cwd: this.directory, env: { ...process.env, ...env, PATH } };
  }

  /** @returns the standard output. */
  async run(code: string): Promise<string> {
    const script = [
      'source .variables',
      'set -aeuo pipefail',
      `curl() { command curl --silent --show-error --fail-with-body --noproxy '*' -w '\\n' "$@"; }`,
      code,
      'export -p > .variables',
    ].join('\n');
    const options = { ...this.#options, timeout: WAIT.timeout };
    const { stdout } = await promisify(execFile)('bash', ['-c', script], options).catch(
      (error: Error & { stdout: string }) => {
        throw new Error(`${error.message}\n${error.stdout}`);
      },
    );
    return stdout;
  }

  startServer(code: string): void {
    const child = spawn('bash', ['-c', `exec ${code}`], this.#options);
    const output: string[] = [];
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => output.push(chunk.toString()));
    this.#servers.push({ child, output });
  }

  async serversListening(): Promise<void> {
    for (const { output } of this.#servers)
      await vi.waitFor(() => expect(output.join('')).toContain('"msg":"listening"'), WAIT);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.#servers.toReversed()) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      const closed = once(child, 'close');
      child.kill('SIGTERM');
      await closed;
    }
  }
}
