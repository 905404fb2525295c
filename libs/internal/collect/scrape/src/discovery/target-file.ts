/**
 * Parses a target file in the format of Prometheus' `file_sd_configs`: a list of groups, each with `targets`
 * and optional `labels`. An invalid structure fails the whole file; an invalid target is only skipped.
 */
import { parse as parsePath } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { decodeText, findPasteError, parseJson } from '@ringwatch/kernel/internal/text';
import type { Labels } from '@ringwatch/metrics';
import { targetOfAddress, type Discovery, type Target, type TargetDefaults } from '../target.ts';

const EXAMPLE = '[{"targets": ["host:9100"], "labels": {"job": "node"}}]';
/** Enough for one group with 30 labels for each of the most targets that a scraper accepts. */
const JSON_LIMITS = { depthMax: 8, itemsMax: 400_000, containersMax: 40_000, lengthMax: 100_000 };

/** Converts an address of the file or URL `source`. @throws {Fault} to skip the target. */
export type TargetOf<T> = (address: string, labels: Labels, source: string) => T;

/** The targets of `--scrape-file`. The default job is the file's name without its extension. */
export function fileTargetsOf(defaults: TargetDefaults): TargetOf<Target> {
  return (address, labels, path) =>
    targetOfAddress(address, { ...labels, job: labels['job'] || parsePath(path).name }, defaults);
}

/** A `.json` file is JSON, and any other is YAML. @throws {Fault} `invalid_argument`. */
export async function parseTargetFile<T>(
  path: string,
  bytes: Uint8Array,
  targetOf: TargetOf<T>,
): Promise<Discovery<T>> {
  const isJson = parsePath(path).ext.toLowerCase() === '.json';
  const text = isJson ? decodeJson(bytes, path) : decodeText(bytes, { source: path });
  try {
    const [groups = null, ...others] = isJson
      ? [parseJson(text, { source: path, limits: JSON_LIMITS })]
      : await parseYaml(text, path);
    const found = readTargetGroups(groups, path, targetOf);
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

/** As in Go, a byte that is not UTF-8 becomes U+FFFD. */
function decodeJson(bytes: Uint8Array, path: string): string {
  try {
    return decodeText(bytes, { source: path });
  } catch (error) {
    const text = new TextDecoder().decode(bytes);
    if (!/^\s*\[\s*\{/.test(text)) throw error;
    return text;
  }
}

async function parseYaml(text: string, path: string): Promise<unknown[]> {
  const { parseYamlValues } = await import('@ringwatch/yaml-tree');
  const { values, error } = parseYamlValues(text, 'text');
  if (error !== undefined) throw invalid(path, error);
  return values;
}

function readGroup(written: unknown, where: string): { addresses: readonly string[]; labels: Labels } {
  if (!isMapping(written)) throw invalid(where, `expected "targets" and "labels", as in ${EXAMPLE}`);
  // Go's JSON decoder ignores the case of field names.
  const group = Object.fromEntries(Object.entries(written).map(([key, value]) => [key.toLowerCase(), value]));
  const unknown = Object.keys(group).find((key) => key !== 'targets' && key !== 'labels');
  if (unknown !== undefined)
    throw invalid(where, `unknown key ${JSON.stringify(unknown)}; use "targets" and "labels"`);
  const [addresses, labels] = [group['targets'] ?? [], group['labels'] ?? {}];
  if (
    !Array.isArray(addresses) ||
    !addresses.every((address) => address === null || typeof address === 'string')
  )
    throw invalid(where, '"targets" must be a list of strings, such as ["host:9100"]');
  if (!isMapping(labels)) throw invalid(where, '"labels" must be a mapping, such as {"job": "node"}');
  const pairs = Object.entries(labels).map(([name, value]): [string, string] => {
    if (value === null || typeof value === 'string') return [name, value ?? ''];
    throw invalid(where, `the label ${JSON.stringify(name)} must be a string; put its value in quotes`);
  });
  return {
    addresses: addresses.flatMap((address: string | null) => address?.trim() ?? []),
    labels: Object.fromEntries(pairs),
  };
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function invalid(where: string, problem: string): Fault {
  return new Fault('invalid_argument', `${where}: ${problem}`, { reason: 'target_file_malformed' });
}
