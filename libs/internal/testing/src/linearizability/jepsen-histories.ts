/**
 * A directory of Jepsen register logs with independently obtained results, used to validate the checker. It
 * holds `*.log` files and an `expected.json` that states whether each is linearizable.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Fault, type Clock } from '@ringwatch/kernel';
import { casRegister } from './cas-register.ts';
import { checkLinearizability, describeResult } from './check-linearizability.ts';
import { parseJepsenLog } from './jepsen-log.ts';

/** Names the directory that contains `jepsen-etcd`. A relative path starts at the workspace root. */
const VARIABLE = 'LINEARIZABILITY_DIR';
const WORKSPACE = fileURLToPath(new URL('../../../../../', import.meta.url));
/** Hundreds of times the duration of a check of a few hundred operations. */
const BUDGET_MS = 20_000;

/** A log and its expected result. */
export interface JepsenHistory {
  readonly name: string;
  readonly path: string;
  readonly linearizable: boolean;
}

/** The location of the histories, or the reason why there are none. */
export type JepsenFolder =
  | { readonly available: true; readonly folder: string }
  | { readonly available: false; readonly reason: string };

/** Returns the directory that the environment names. It may not exist. */
export function jepsenFolder(): JepsenFolder {
  const parent = process.env[VARIABLE];
  if (parent === undefined || parent === '') {
    return { available: false, reason: `no histories: set ${VARIABLE} to a folder with jepsen-etcd in it` };
  }
  return { available: true, folder: join(resolve(WORKSPACE, parent), 'jepsen-etcd') };
}

/**
 * Lists a directory's histories by name.
 * @throws {Fault} `not_found` if the directory or its `expected.json` is missing; `failed_precondition` if
 * the two list different logs or none, so that missing data cannot pass.
 */
export function listJepsenHistories(folder: string): readonly JepsenHistory[] {
  const expectedPath = join(folder, 'expected.json');
  if (!existsSync(expectedPath)) throw new Fault('not_found', `no ${expectedPath}`);
  const expected = new Map(Object.entries(JSON.parse(readFileSync(expectedPath, 'utf8')) as object));
  const logs = readdirSync(folder).filter((name) => name.endsWith('.log'));
  const names = [...new Set([...expected.keys(), ...logs])].sort();
  if (names.length === 0) throw new Fault('failed_precondition', `${folder} has no histories`);
  return names.map((name) => {
    const linearizable: unknown = expected.get(name);
    if (typeof linearizable !== 'boolean' || !logs.includes(name)) {
      throw new Fault('failed_precondition', `${join(folder, name)} needs a log and an expected result`);
    }
    return { name, path: join(folder, name), linearizable };
  });
}

/** Checks one history. Returns an error description, or undefined if the result is as expected. */
export function checkJepsenHistory(
  { name, path, linearizable }: JepsenHistory,
  clock: Pick<Clock, 'monotonicMs'>,
): string | undefined {
  const operations = parseJepsenLog(readFileSync(path, 'utf8'));
  const result = checkLinearizability(casRegister, operations, { clock, budgetMs: BUDGET_MS });
  const expected = linearizable ? 'linearizable' : 'not-linearizable';
  if (result.outcome === expected) return undefined;
  return `${name}: expected ${expected}, found ${describeResult(result)}`;
}
