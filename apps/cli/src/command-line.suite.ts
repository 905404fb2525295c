/** Runs commands in the test's process, against HTTP servers on free loopback ports. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { onTestFinished, vi } from 'vitest';
import type { Command } from 'commander';
import { createProgram } from './program.ts';

export interface Outcome {
  readonly stdout: string;
  readonly stderr: string;
  readonly error?: Error;
}

export function ringwatch(...words: string[]): Promise<Outcome> {
  return runCommand(createProgram(), words);
}

export async function runCommand(program: Command, words: readonly string[]): Promise<Outcome> {
  const output = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk) => {
      output[name] += Buffer.from(chunk).toString();
      return true;
    }),
  );
  try {
    await program.parseAsync(words, { from: 'user' });
    return output;
  } catch (error) {
    return { ...output, error: error as Error };
  } finally {
    for (const spy of spies) spy.mockRestore();
    process.exitCode = undefined;
  }
}

/** Supplies one answer on standard input. With `isTTY`, the command sees a terminal until the test ends. */
export function typeAnswer(answer: () => string, isTTY = true): void {
  const input = new Readable({ read: () => void (input.push(answer()), input.push(null)) });
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Object.assign(input, { isTTY }) as never);
  const wasTTY = process.stderr.isTTY;
  process.stderr.isTTY = isTTY;
  onTestFinished(() => {
    spy.mockRestore();
    process.stderr.isTTY = wasTTY;
  });
}

export interface TestServer {
  /** `host:port`. */
  readonly address: string;
  /** The method and path of each request. */
  readonly requests: string[];
  readonly close: () => Promise<void>;
}

/** Serves the JSON that `respond` returns until the test ends. A numeric `status` is the HTTP status. */
export async function serve(respond: (url: URL, request: IncomingMessage) => object): Promise<TestServer> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    const responding = Promise.resolve(respond(new URL(request.url ?? '', 'http://server'), request));
    void responding.then((body: { status?: unknown }) => {
      response.writeHead(typeof body.status === 'number' ? body.status : 200, { connection: 'close' });
      response.end(JSON.stringify(body));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = (): Promise<void> => new Promise((resolve) => void server.close(() => resolve()));
  onTestFinished(close);
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests, close };
}

/** A healthy cluster with one partition. Member `i` has the id `aaaaaaaa-i`, `bbbbbbbb-i` and so on. */
export function clusterAt(addresses: readonly string[]) {
  const members = addresses.map((http, i) => ({
    id: `${'abcde'.charAt(i).repeat(8)}-${i}`,
    state: 'active',
    sinceMs: 0,
    silentMs: 0,
    zone: '',
    weight: 1,
    version: 7,
    addresses: { http },
  }));
  const voters = members.map(({ id }) => id);
  const partitions = [{ leader: voters[0], replicas: voters, wanted: voters }];
  return { version: 7, leader: voters[0], members, voters, partitions };
}
