/** The entry point `join.js` of the agent's package, which the join command runs through `join.sh`. */
import { rmSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import {
  JOIN_USAGE,
  joinMachine,
  parseJoinOptions,
  type JoinedAgent,
  type SavedFlags,
} from '@ringwatch/enrolment/machine';
import { toFault } from '@ringwatch/kernel';
import { systemClock as clock } from '@ringwatch/kernel/system';
import { readConfigFile } from '@ringwatch/service';
import { trustMachineCas } from '@ringwatch/tls';
import { agentConfig, findLabelProblem } from './config.ts';

const EXIT_CODES: Readonly<Record<string, number>> = { invalid_argument: 64, unavailable: 69 };

/** The temporary folder of the running Node program, if `join.sh` has downloaded it. */
const download = process.env['RINGWATCH_JOIN_DOWNLOAD'];

async function readFlags(path: string): Promise<{ flags: SavedFlags; problem: string | undefined }> {
  const file = await readConfigFile(agentConfig, [], { RINGWATCH_CONFIG: path });
  const flags = Object.fromEntries(Array.from(file?.entries ?? [], ([name, { texts }]) => [name, texts]));
  return { flags, problem: file?.faults[0] };
}

async function join(): Promise<JoinedAgent> {
  try {
    const options = parseJoinOptions(process.argv.slice(2), process.env);
    if (options === 'help') return { lines: [JOIN_USAGE], foreground: undefined };
    const node = { path: process.execPath, isDownloaded: download !== undefined };
    return await joinMachine(options, {
      source: import.meta.dirname,
      node,
      clock,
      readFlags,
      findLabelProblem,
    });
  } finally {
    if (download !== undefined) rmSync(download, { recursive: true, force: true });
  }
}

// An HTTPS proxy may have a certificate of the company's CA.
trustMachineCas();
const { lines, foreground } = await join().catch((error: unknown) => {
  const { code, detail } = toFault(error);
  console.error(`ringwatch: cannot join: ${detail}`);
  return process.exit(EXIT_CODES[code] ?? 1);
});
console.log(lines.join('\n'));
if (foreground !== undefined) {
  // The agent runs in this process, so that signals and the exit code are its own.
  Reflect.deleteProperty(process.env, 'RINGWATCH_JOIN_TOKEN');
  Reflect.deleteProperty(process.env, 'RINGWATCH_JOIN_DOWNLOAD');
  // A shell on the server may have the operator's credentials, which would override those of the agent.
  Reflect.deleteProperty(process.env, 'RINGWATCH_CERTIFICATES');
  Reflect.deleteProperty(process.env, 'RINGWATCH_TOKEN_FILE');
  process.argv.splice(1, Infinity, ...foreground);
  await import(pathToFileURL(foreground[0]).href);
}
