/**
 * Parses a target file in the format of Prometheus' `file_sd_configs`: a list of groups, each with `targets`
 * and optional `labels`. An invalid group or target is skipped, and the others are used.
 * A group can have `checks` instead of `targets`, if the caller accepts checks.
 */
import { parse as parsePath } from 'node:path';
import { Fault, toFault } from '@ringwatch/kernel';
import { decodeText, findPasteError, parseJson } from '@ringwatch/kernel/text';
import type { Labels } from '@ringwatch/metrics';
import { targetOfAddress, type Discovery, type Target, type TargetDefaults } from '../target.ts';

const EXAMPLE = '[{"targets": ["host:9100"], "labels": {"job": "node"}}]';
/** Enough for one group with 30 labels for each of the most targets that a scraper accepts. */
const JSON_LIMITS = { depthMax: 8, itemsMax: 400_000, containersMax: 40_000, lengthMax: 100_000 };
/** As many as a scraper has targets. */
const RECOVERED_ENTRIES_MAX = 10_000;
const JOINED_PROBLEMS_MAX = 3;

/** Converts an address of the file or URL `source`. @throws {Fault} to skip the target. */
export type TargetOf<T> = (address: string, labels: Labels, source: string) => T;

/** A group of checks, with keys in lower case. `index` is its position in the file. */
export interface CheckGroup {
  readonly index: number;
  readonly fields: Readonly<Record<string, unknown>>;
}

export interface ParsedGroups<T> extends Discovery<T> {
  /** A whole group was skipped, so its targets are unknown. */
  readonly hasInvalidGroup?: true;
}

export type ReadChecks<T> = (
  groups: readonly CheckGroup[],
  file: { readonly path: string; readonly text: string },
) => Promise<ParsedGroups<T>>;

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

/**
 * A `.json` file is JSON, and any other is YAML.
 * @throws {Fault} `invalid_argument` if the file is malformed and yields no target.
 */
export async function parseTargetFile<T>(
  path: string,
  bytes: Uint8Array,
  targetOf: TargetOf<T>,
  readChecks: ReadChecks<T> = refuseChecks,
): Promise<ParsedGroups<T>> {
  const text = decodeText(bytes, { source: path });
  const explainPaste = (): Fault | undefined => {
    const cause = findPasteError(text);
    return cause && invalid(`${path}, line ${cause.line}`, cause.remedy);
  };
  try {
    const { groups, ...syntax } = await parseGroups(text, path);
    const { scraped, checked } = splitGroups(groups);
    const parts: ParsedGroups<T>[] = [syntax, readValidGroups(scraped, path, targetOf)];
    if (checked.length > 0) parts.push(await readChecks(checked, { path, text }));
    const targets = parts.flatMap((part) => part.targets);
    const problems = parts.flatMap((part) => part.problems);
    if (!parts.some(({ hasInvalidGroup }) => hasInvalidGroup)) return { targets, problems };
    if (targets.length === 0) throw malformed(problems.slice(0, JOINED_PROBLEMS_MAX).join('; '));
    return { targets, problems: [explainPaste()?.detail ?? [], problems].flat(), hasInvalidGroup: true };
  } catch (error) {
    throw explainPaste() ?? error;
  }
}

/** Reads a response of HTTP discovery. @throws {Fault} `invalid_argument` if any group is invalid. */
export function readTargetGroups<T>(groups: unknown, path: string, targetOf: TargetOf<T>): Discovery<T> {
  const found = readValidGroups(groups, path, targetOf);
  if (found.hasInvalidGroup) throw malformed(found.problems[0] ?? '');
  return found;
}

function readValidGroups<T>(groups: unknown, path: string, targetOf: TargetOf<T>): ParsedGroups<T> {
  if (groups !== null && !Array.isArray(groups))
    throw invalid(path, `expected a list of target groups, such as ${EXAMPLE}`);
  const targets: T[] = [];
  const problems: string[] = [];
  let hasInvalidGroup = false;
  for (const [i, written] of ((groups ?? []) as unknown[]).entries()) {
    const where = `${path}, group ${i + 1}`;
    let group: ReturnType<typeof readGroup>;
    try {
      group = readGroup(written, where);
    } catch (error) {
      problems.push(toFault(error).detail);
      hasInvalidGroup = true;
      continue;
    }
    for (const address of group.addresses) {
      try {
        targets.push(targetOf(address, group.labels, path));
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        problems.push(`${where}: ${error.detail}`);
      }
    }
  }
  return { targets, problems, ...(hasInvalidGroup && { hasInvalidGroup }) };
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
  const { detail } = invalid(`${path}, group ${(group?.index ?? 0) + 1}`, `${problem}. ${remedy}`);
  return Promise.resolve({ targets: [], problems: [detail], hasInvalidGroup: true });
};

/** Go's JSON decoder ignores the case of field names. */
function withLowerCaseKeys(group: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(group).map(([key, value]) => [key.toLowerCase(), value]));
}

/** After a syntax error in YAML, each entry of the list is parsed alone. An invalid entry becomes empty. */
async function parseGroups(text: string, path: string): Promise<ParsedGroups<never> & { groups: unknown }> {
  if (parsePath(path).ext.toLowerCase() === '.json')
    return { groups: parseJson(text, { source: path, limits: JSON_LIMITS }), targets: [], problems: [] };
  const { parseYamlValues } = await import('@ringwatch/yaml-tree');
  const { values, error } = parseYamlValues(text, 'text');
  if (error === undefined) {
    const problem = `${path}: only the first of several documents is read; merge them into one list`;
    return { groups: values[0] ?? null, targets: [], problems: values.length > 1 ? [problem] : [] };
  }
  const entries = text.split(/^(?=-\s)/m).filter((entry) => /^-\s/.test(entry));
  if (entries.length < 2 || entries.length > RECOVERED_ENTRIES_MAX) throw invalid(path, error);
  const groups = entries.flatMap((entry): unknown => {
    const parsed = parseYamlValues(entry, 'text');
    return parsed.error === undefined ? parsed.values[0] : {};
  });
  return { groups, targets: [], problems: [`${path}: ${error}`], hasInvalidGroup: true };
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
  return malformed(`${where}: ${problem}`);
}

function malformed(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'target_file_malformed' });
}
