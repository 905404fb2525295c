/** Runs `ringwatch start` for the duration of a restore. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { BrokerApi, EXIT, Failure, tryParseJson } from '@ringwatch/operator-client';

/** The line that `ringwatch start --json` prints. */
interface Summary {
  readonly brokers: readonly { readonly url: string }[];
  readonly secrets?: { readonly certificates: string; readonly tokenFile: string };
}

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Starts the server, calls `use`, and stops the server. The launcher's messages go to standard error.
 * @param command the program and the arguments of `ringwatch start`.
 * @param onInterrupt is called before a signal ends this process.
 */
export async function withLaunchedServer<T>(
  [program = '', ...args]: readonly string[],
  use: (broker: BrokerApi) => Promise<T>,
  onInterrupt: () => void,
): Promise<T> {
  const launcher = spawn(program, [...args, '--json'], { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(launcher, 'exit');
  const interrupt = (): void => {
    launcher.kill('SIGTERM');
    void exited.then(() => {
      onInterrupt();
      process.exit(EXIT.failed);
    });
  };
  for (const signal of STOP_SIGNALS) process.on(signal, interrupt);
  try {
    const summary = await readSummary(launcher.stdout);
    if (summary === undefined) {
      const [code] = (await exited) as [number | null];
      throw new Failure('the server did not start', code || EXIT.failed);
    }
    const broker = summary.brokers.map(({ url }) => url).join(',');
    const { certificates, tokenFile } = summary.secrets ?? {};
    return await use(BrokerApi.of({ broker, certificates, tokenFile }));
  } finally {
    launcher.kill('SIGTERM');
    await exited;
    for (const signal of STOP_SIGNALS) process.off(signal, interrupt);
  }
}

/** Resolves with undefined if the launcher exits first. */
function readSummary(output: Readable): Promise<Summary | undefined> {
  return new Promise((resolve) => {
    const lines = createInterface(output);
    lines.on('line', (line) => {
      const summary = tryParseJson(line) as Partial<Summary> | undefined;
      if (summary?.brokers !== undefined) resolve(summary as Summary);
    });
    lines.on('close', () => resolve(undefined));
  });
}
