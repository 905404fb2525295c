/**
 * Finds misspelt `RINGWATCH_*` environment variables. All ringwatch programs may share one environment, so a
 * variable that any of them reads is known to all of them.
 */
import { APP_VARIABLES } from './app-variables.ts';

const PREFIX = 'RINGWATCH_';
/** Read by the CLI and the launcher, which have no configuration schema. */
const TOOL_VARIABLES = ['RINGWATCH_BROKER', 'RINGWATCH_GATEWAY', 'RINGWATCH_INSTALL_MS'];
const TEST_PREFIX = 'RINGWATCH_TEST_';
/** Kubernetes sets `NAME_SERVICE_HOST`, `NAME_SERVICE_PORT…` and `NAME_PORT…` for each Service. */
const SERVICE_LINK = /^(.+?)_(?:SERVICE_HOST|SERVICE_PORT(?:_.+)?|PORT(?:_\d+_.+)?)$/;

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns one warning for each unknown variable in `env`, with the nearest known name. Values are never
 * included, because they may be secrets. An empty variable counts as unset.
 * @param own the variables of the calling program; they win a tie for the nearest name
 */
export function unknownVariableWarnings(env: Environment, own: readonly string[] = []): readonly string[] {
  const known = [...own, ...APP_VARIABLES, ...TOOL_VARIABLES];
  return Object.keys(env)
    .filter((name) => name.toUpperCase().startsWith(PREFIX) && (env[name] ?? '') !== '')
    .filter((name) => !known.includes(name) && !name.startsWith(TEST_PREFIX) && !isServiceLink(name, env))
    .sort()
    .map((name) => `unknown environment variable ${name} is ignored; did you mean ${nearest(name, known)}?`);
}

function isServiceLink(name: string, env: Environment): boolean {
  const [, service] = SERVICE_LINK.exec(name) ?? [];
  return service !== undefined && env[`${service}_SERVICE_HOST`] !== undefined;
}

function nearest(name: string, known: readonly string[]): string {
  const given = name.slice(PREFIX.length).toUpperCase();
  const distances = known.map((candidate) => nameDistance(given, candidate.slice(PREFIX.length)));
  return known[distances.indexOf(Math.min(...distances))] as string;
}

/** Missing or extra whole words rank between one typo and two: `REDIS` is near `REDIS_URL`, not `PEERS`. */
function nameDistance(a: string, b: string): number {
  const edits = editDistance(a, b);
  const isPart = `_${a}_`.includes(`_${b}_`) || `_${b}_`.includes(`_${a}_`);
  return isPart ? Math.min(edits, 2 - 1 / (edits + 1)) : edits;
}

/** Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) {
      const replace = (row[j] as number) + (a[i] === b[j] ? 0 : 1);
      next.push(Math.min(replace, (row[j + 1] as number) + 1, (next[j] as number) + 1));
    }
    row = next;
  }
  return row[b.length] as number;
}
