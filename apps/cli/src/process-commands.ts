/** The commands that run ringwatch itself: the whole system, or one of its processes. */
import { fileURLToPath, pathToFileURL } from 'node:url';
import { mainOf, type App } from '@ringwatch/launcher';
import { escapeWrites } from '@ringwatch/operator-client';
import { formatExamples } from './help/format-examples.ts';

interface ProcessCommand {
  readonly description: string;
  /** @param bundle the URL of the folder of the CLI's bundle. */
  readonly run: (args: readonly string[], bundle: URL) => Promise<void>;
}

export const PROCESS_COMMANDS: ReadonlyMap<string, ProcessCommand> = new Map([
  ['start', { description: 'run the whole system on this machine', run: runSystem }],
  ['broker', { description: 'run a broker', run: runnerOf('broker') }],
  ['gateway', { description: 'run a visualization gateway', run: runnerOf('visualization-gateway') }],
  ['config-sync', { description: 'run config-sync', run: runnerOf('config-sync') }],
  ['agent', { description: "run an agent that reports this machine's metrics", run: runnerOf('agent') }],
]);

/** A process exits right after it has printed its help, so the examples follow at the exit. */
export async function appendExamples(name: string): Promise<void> {
  const { EXAMPLES } = await import('./help/examples.ts');
  process.once('exit', (code) => {
    if (code === 0) process.stdout.write(formatExamples(EXAMPLES[name] ?? []));
  });
}

async function runSystem(args: readonly string[], bundle: URL): Promise<void> {
  for (const stream of [process.stdout, process.stderr]) escapeWrites(stream);
  const { launch } = await import('./launcher/launcher.ts');
  await launch({ command: 'ringwatch start', args, bundle });
}

/** The app runs in this process, so that signals, exit codes and the process id are the app's own. */
function runnerOf(app: App): ProcessCommand['run'] {
  return async (args, bundle) => {
    const main = mainOf(fileURLToPath(bundle), app);
    // An app always logs JSON lines, so `--json` changes nothing.
    process.argv.splice(1, Infinity, main, ...args.filter((argument) => argument !== '--json'));
    await import(pathToFileURL(main).href);
  };
}
