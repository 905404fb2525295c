/**
 * Parses a target file in the format of Prometheus' `file_sd_configs`: a list of groups, each with `targets`
 * and optional `labels`. An invalid structure fails the whole file; an invalid target is only skipped.
 * A group can have `checks` instead of `targets`, if the caller accepts checks.
 */
import { parse as parsePath } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { decodeText, findPasteError, parseJson } from '@ringwatch/kernel/text';
import type { Labels } from '@ringwatch/metrics';
import { targetOfAddress, type Discovery, type Target, type TargetDefaults } from '../target.ts';

const EXAMPLE = '[{"targets": ["host:9100"], "labels": {"job": "node"}}]';
/** Enough for one group with 30 labels for each of the most targets that a scraper accepts. */
const JSON_LIMITS = { depthMax: 8, itemsMax: 400_000, containersMax: 40_000, lengthMax: 100_000 };

/** Converts an address of the file or URL `source`. @throws {Fault} to skip the target. */
export type TargetOf<T> = (address: string, labels: Labels, source: string) => T;

/** A group of checks, with keys in lower case. `index` is its position in the file. */
export interface CheckGroup {
  readonly index: number;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** @throws {Fault} `invalid_argument` if the structure of a group is invalid. */
export type ReadChecks<T> = (
  groups: readonly CheckGroup[],
  file: { readonly path: string; readonly text: string },
) => Promise<Discovery<T>>;

/** The reader of checks also receives the likely misspellings of `checks`, to explain the syntax. */
const CHECK_KEY = /^(?:checks?|probes?|module)$/i;

/** The targets of `--scrape-file`. The default job is the file's name without its extension. */
export function fileTargetsOf(defaults: TargetDefaults): TargetOf<Target> {
  return (address, labels, path) => {
    try {
      return targetOfAddress(address, { ...labels, job: labels['job'] || parsePath(path).name }, defaults);
    } catch (error) {
      if (!(error instanceof Fault) || !address.includes('://')) throw error;
      const detail = `${error.detail}. To test that the URL responds, list it under "checks" instead`;
      throw new Fault(error.code, detail, { reason: 'scrape_target_invalid' });
    }
  };
}

/** A `.json` file is JSON, and any other is YAML. @throws {Fault} `invalid_argument`. */
export async function parseTargetFile<T>(
  path: string,
  bytes: Uint8Array,
  targetOf: TargetOf<T>,
  readChecks: ReadChecks<T> = refuseChecks,
): Promise<Discovery<T>> {
  const isJson = parsePath(path).ext.toLowerCase() === '.json';
  const text = decodeText(bytes, { source: path });
  try {
    const [groups = null, ...others] = isJson
      ? [parseJson(text, { source: path, limits: JSON_LIMITS })]
      : await parseYaml(text, path);
    const { scraped, checked } = splitGroups(groups);
    let found = readTargetGroups(scraped, path, targetOf);
    if (checked.length > 0) {
      const { targets, problems } = await readChecks(checked, { path, text });
      found = { targets: [...found.targets, ...targets], problems: [...found.problems, ...problems] };
    }
    if (others.length === 0) return found;
    const problem = `${path}: only the first of several documents is read; merge them into one list`;
    return { ...found, problems: [problem, ...found.problems] };
  } catch (error) {
    const cause = findPasteError(text);
    throw cause === undefined ? error : invalid(`${path}, line ${cause.line}`, cause.remedy);
  }
}

/** @throws {Fault} `invalid_argument`. */
export function readTargetGroups<T>(groups: unknown, path: string, targetOf: TargetOf<T>): Discovery<T> {
  if (groups !== null && !Array.isArray(groups))
    throw invalid(path, `expected a list of target groups, such as ${EXAMPLE}`);
  const targets: T[] = [];
  const problems: string[] = [];
  for (const [i, group] of ((groups ?? []) as unknown[]).entries()) {
    const where = `${path}, group ${i + 1}`;
    const { addresses, labels } = readGroup(group, where);
    for (const address of addresses) {
      try {
        targets.push(targetOf(address, labels, path));
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        problems.push(`${where}: ${error.detail}`);
      }
    }
  }
  return { targets, problems };
}

/** An empty group replaces each group of checks, so that the other groups keep their numbers. */
function splitGroups(groups: unknown): { scraped: unknown; checked: readonly CheckGroup[] } {
  if (!Array.isArray(groups)) return { scraped: groups, checked: [] };
  const scraped: unknown[] = [];
  const checked: CheckGroup[] = [];
  for (const [index, group] of (groups as unknown[]).entries()) {
    const hasChecks = isMapping(group) && Object.keys(group).some((key) => CHECK_KEY.test(key));
    if (hasChecks) checked.push({ index, fields: withLowerCaseKeys(group) });
    scraped.push(hasChecks ? {} : group);
  }
  return { scraped, checked };
}

const refuseChecks: ReadChecks<never> = ([group], { path }) => {
  const key = Object.keys(group?.fields ?? {}).find((name) => CHECK_KEY.test(name));
  const problem = `unknown key ${JSON.stringify(key)}; use "targets" and "labels"`;
  const remedy = 'Checks need a file of --scrape-file (RINGWATCH_SCRAPE_FILE) that no job reads';
  throw invalid(`${path}, group ${(group?.index ?? 0) + 1}`, `${problem}. ${remedy}`);
};

/** Go's JSON decoder ignores the case of field names. */
function withLowerCaseKeys(group: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(group).map(([key, value]) => [key.toLowerCase(), value]));
}

async function parseYaml(text: string, path: string): Promise<unknown[]> {
  const { parseYamlValues } = await import('@ringwatch/yaml-tree');
  const { values, error } = parseYamlValues(text, 'text');
  if (error !== undefined) throw invalid(path, error);
  return values;
}

function readGroup(written: unknown, where: string): { addresses: readonly string[]; labels: Labels } {
  if (!isMapping(written)) throw invalid(where, `expected "targets" and "labels", as in ${EXAMPLE}`);
  const group = withLowerCaseKeys(written);
  const unknown = Object.keys(group).find((key) => key !== 'targets' && key !== 'labels');
  if (unknown !== undefined)
    throw invalid(where, `unknown key ${JSON.stringify(unknown)}; use "targets" and "labels"`);
  const [addresses, labels] = [group['targets'] ?? [], group['labels'] ?? {}];
  if (
    !Array.isArray(addresses) ||
    !addresses.every((address) => address === null || typeof address === 'string')
  )
    throw invalid(where, '"targets" must be a list of strings, such as ["host:9100"]');
  return {
    addresses: addresses.flatMap((address: string | null) => address?.trim() ?? []),
    labels: readLabels(labels, (problem) => invalid(where, problem)),
  };
}

/** @throws the result of `faultOf`. */
export function readLabels(labels: unknown, faultOf: (problem: string) => Fault): Labels {
  if (!isMapping(labels)) throw faultOf('"labels" must be a mapping, such as {"job": "node"}');
  const pairs = Object.entries(labels).map(([name, value]): [string, string] => {
    if (value === null || typeof value === 'string') return [name, value ?? ''];
    throw faultOf(`the label ${JSON.stringify(name)} must be a string; put its value in quotes`);
  });
  return Object.fromEntries(pairs);
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function invalid(where: string, problem: string): Fault {
  return new Fault('invalid_argument', `${where}: ${problem}`, { reason: 'target_file_malformed' });
}
