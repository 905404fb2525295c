/** Reads the checks of a target file. An invalid group or URL is skipped. */
import { X509Certificate } from 'node:crypto';
import { dirname, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Fault } from '@ringwatch/kernel';
import type { Labels } from '@ringwatch/metrics';
import { readContent } from '../discovery/file-discovery.ts';
import { readLabels, type CheckGroup, type ParsedGroups } from '../discovery/target-file.ts';
import { redactUrl, type Check, type Target, type TargetDefaults } from '../target.ts';
import { BLACKBOX_REMEDY, isBlackboxKind, targetOfCheck } from './check-target.ts';

export interface FileCheckOptions extends TargetDefaults {
  /** Whether an unusable `ca_file` is a problem of the file. Otherwise it fails the check until it exists. */
  readonly verifiesCaFiles?: boolean;
}

interface TargetFile {
  readonly path: string;
  readonly text: string;
}

/** A problem, at a key of a group or at an item of the key's list. */
interface Finding {
  readonly group: number;
  readonly key: string;
  readonly item?: number;
  readonly problem: string;
}

const KEYS = new Set(['checks', 'labels', 'status', 'contains', 'ca_file']);
const EXAMPLE = 'checks: ["https://example.com", "tcp://db-7:5432"]';
const TEXT_LENGTH_MAX = 1_000;

class InvalidGroup extends Fault {
  constructor(
    readonly key: string,
    problem: string,
  ) {
    super('invalid_argument', problem);
  }
}

export async function readCheckGroups(
  groups: readonly CheckGroup[],
  file: TargetFile,
  options: FileCheckOptions,
): Promise<ParsedGroups<Target>> {
  const targets = new Map<string, Target>();
  const findings: Finding[] = [];
  let hasInvalidGroup = false;
  for (const group of groups) {
    let read: Group;
    try {
      read = readGroup(group.fields, dirname(file.path));
    } catch (error) {
      if (!(error instanceof InvalidGroup)) throw error;
      findings.push({ group: group.index, key: error.key, problem: error.detail });
      hasInvalidGroup = true;
      continue;
    }
    const { urls, labels, check } = read;
    const caProblem = options.verifiesCaFiles === true ? await findCaProblem(check.caFile) : undefined;
    if (caProblem !== undefined) findings.push({ group: group.index, key: 'ca_file', problem: caProblem });
    for (const [item, url] of urls.entries()) {
      if (url === null) continue;
      try {
        addTarget(targets, targetOfCheck(url.trim(), labels, check, options));
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        findings.push({ group: group.index, key: 'checks', item, problem: error.detail });
      }
    }
  }
  const problems = await formatFindings(findings, file);
  return { targets: [...targets.values()], problems, ...(hasInvalidGroup && { hasInvalidGroup }) };
}

function addTarget(targets: Map<string, Target>, target: Target): void {
  const earlier = targets.get(target.id) ?? target;
  if (!isDeepStrictEqual(earlier, target)) {
    const problem = `the check of ${redactUrl(target.url)} has the same labels as an earlier check`;
    throw new Fault('invalid_argument', `${problem}; give it a group with another job or instance`);
  }
  targets.set(target.id, target);
}

interface Group {
  readonly urls: readonly (string | null)[];
  readonly labels: Labels;
  readonly check: Check;
}

function readGroup(fields: CheckGroup['fields'], folder: string): Group {
  checkKeys(fields);
  const urls: unknown[] = [fields['checks'] ?? []].flat();
  if (!urls.every((url): url is string | null => url === null || typeof url === 'string'))
    throw new InvalidGroup('checks', `"checks" must be a list of URLs, as in ${EXAMPLE}`);
  const labels = readLabels(fields['labels'] ?? {}, (problem) => new InvalidGroup('labels', problem));
  const caFile = readText(fields, 'ca_file');
  const check = {
    statuses: [fields['status'] ?? []].flat().map(readStatus),
    text: readText(fields, 'contains'),
    caFile: caFile === undefined ? undefined : resolve(folder, caFile),
  };
  return { urls, labels, check };
}

function checkKeys(fields: CheckGroup['fields']): void {
  const unknown = Object.keys(fields).filter((key) => !KEYS.has(key));
  for (const key of unknown) {
    const value = fields[key];
    if (typeof value === 'string' && isBlackboxKind(value)) throw new InvalidGroup(key, BLACKBOX_REMEDY);
  }
  const key = unknown.find((name) => name !== 'targets');
  if (key !== undefined) {
    const remedy =
      'checks' in fields
        ? 'use "checks", "labels", "status", "contains" and "ca_file"'
        : `list the URLs in a group with ${EXAMPLE}`;
    throw new InvalidGroup(key, `unknown key ${JSON.stringify(key)}; ${remedy}`);
  }
  if (unknown.length > 0)
    throw new InvalidGroup(
      'checks',
      'a group has both "targets" and "checks"; start another with "- checks:"',
    );
}

function readStatus(value: unknown): number {
  const text = typeof value === 'string' || typeof value === 'number' ? String(value).trim() : '';
  if (/^[2-5]\d\d$/.test(text)) return Number(text);
  const remedy = 'use a number from 200 to 599, or a list such as [200, 401]';
  throw new InvalidGroup('status', `"status" is ${JSON.stringify(value)}; ${remedy}`);
}

function readText(fields: CheckGroup['fields'], key: string): string | undefined {
  const value = fields[key];
  if (value === undefined) return undefined;
  if (typeof value === 'string' && value !== '' && value.length <= TEXT_LENGTH_MAX) return value;
  throw new InvalidGroup(
    key,
    `"${key}" must be a text of 1 to ${TEXT_LENGTH_MAX} characters; put it in quotes`,
  );
}

async function findCaProblem(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined;
  const content = await readContent(path);
  if (!Buffer.isBuffer(content)) return `cannot read the ca_file ${path}; correct its path or permissions`;
  try {
    // As a string, a certificate in DER format is refused.
    // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the constructor validates
    void new X509Certificate(content.toString());
    return undefined;
  } catch {
    return `the ca_file ${path} has no certificate; use the PEM format`;
  }
}

/** JSON is YAML too, so one parser finds the lines of both formats. It loads only if there is a finding. */
async function formatFindings(findings: readonly Finding[], { path, text }: TargetFile): Promise<string[]> {
  if (findings.length === 0) return [];
  const { YamlTree } = await import('@ringwatch/yaml-tree');
  const tree = new YamlTree(text);
  const groups = tree.list(tree.roots[0], 'the file');
  const linesByKey = new Map<string, readonly number[]>();
  /** Returns the line of the key, and then the lines of its items. */
  const readLines = (group: number, key: string): readonly number[] => {
    const fields = [...tree.fields(groups[group], 'a group')];
    const [, entry] = fields.find(([name]) => name.toLowerCase() === key) ?? [];
    return entry === undefined ? [] : [entry, ...tree.list(entry, key)].map(({ line }) => line);
  };
  return findings.map(({ group, key, item = -1, problem }) => {
    const lines = linesByKey.getOrInsertComputed(`${group} ${key}`, () => readLines(group, key));
    const line = lines[item + 1] ?? lines[0];
    return `${path}, ${line === undefined ? `group ${group + 1}` : `line ${line}`}: ${problem}`;
  });
}
