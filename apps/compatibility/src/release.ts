/** The recorded surface of a release: one folder of reports below `releases/`. */
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { formatBehaviour, parseBehaviour, type Behaviour } from './behaviour/outcome.ts';
import { CALLS, replayCalls } from './behaviour/replay.ts';
import type { ExportReports } from './check-exports.ts';
import { readCommandFacts } from './command-facts.ts';
import { PROTO_FOLDER, recordProtobuf } from './protobuf.ts';
import { recordExports } from './record-exports.ts';
import { readServerFacts } from './server-facts.ts';

/** The root of the checkout that holds this project. */
export const CHECKOUT = join(import.meta.dirname, '../../..');
const RELEASES_FOLDER = join(import.meta.dirname, '../releases');
const BEHAVIOUR_FILE = 'behaviour.txt';
const SCOPE = '@ringwatch/';

export interface Release {
  readonly name: string;
  readonly exports: ExportReports;
  readonly commands: readonly string[];
  readonly http: readonly string[];
  readonly metrics: readonly string[];
  readonly protoFolder: string;
  /** Empty for the releases before 0eb16cb. */
  readonly behaviour: Behaviour;
}

/** Records the surface of a built checkout, and replaces an earlier record of the same name. */
export async function recordSurface(name: string, checkout: string): Promise<void> {
  const facts = { commands: await readCommandFacts(checkout), ...(await readServerFacts(checkout)) };
  const files = new Map<string, string>();
  for (const [kind, lines] of Object.entries(facts)) {
    files.set(`${kind}.txt`, `${[...new Set(lines)].toSorted().join('\n')}\n`);
  }
  for (const [specifier, report] of recordExports(checkout)) {
    files.set(`exports/${specifier.slice(SCOPE.length).replaceAll('/', '.')}.txt`, report);
  }
  for (const [path, text] of recordProtobuf(join(checkout, PROTO_FOLDER))) files.set(`proto/${path}`, text);
  rmSync(join(RELEASES_FOLDER, name), { recursive: true, force: true });
  for (const [path, text] of files) {
    mkdirSync(dirname(join(RELEASES_FOLDER, name, path)), { recursive: true });
    writeFileSync(join(RELEASES_FOLDER, name, path), text);
  }
}

/** Records the outcomes of the calls, for a release whose surface is recorded. */
export async function recordBehaviour(name: string, checkout: string): Promise<void> {
  const calls = CALLS.filter(({ absentIn = [] }) => !absentIn.includes(name));
  const behaviour = await replayCalls(checkout, calls);
  writeFileSync(join(RELEASES_FOLDER, name, BEHAVIOUR_FILE), formatBehaviour(behaviour));
}

export function readReleases(): Release[] {
  return readdirSync(RELEASES_FOLDER).map((name) => {
    const folder = join(RELEASES_FOLDER, name);
    const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
    const facts = (kind: string): string[] => read(`${kind}.txt`).trimEnd().split('\n');
    const reports = globSync('exports/*.txt', { cwd: folder }).toSorted();
    return {
      name,
      exports: new Map(
        reports.map((path) => [SCOPE + basename(path, '.txt').replaceAll('.', '/'), read(path)]),
      ),
      commands: facts('commands'),
      http: facts('http'),
      metrics: facts('metrics'),
      protoFolder: join(folder, 'proto'),
      behaviour: existsSync(join(folder, BEHAVIOUR_FILE)) ? parseBehaviour(read(BEHAVIOUR_FILE)) : new Map(),
    };
  });
}
