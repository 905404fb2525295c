/** Reads the file of `--receivers`. docs/guides/notifications.md describes its format. */
import { stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import {
  compileBuiltInInhibitions,
  equalLabels,
  type InhibitRule,
  type LabelFilter,
  type Receiver,
  type Routing,
} from '@ringwatch/alerting';
import { Fault, toFault } from '@ringwatch/kernel';
import { readHttp, type Finding } from '@ringwatch/scrape/prometheus';
import { YamlTree } from '@ringwatch/yaml-tree';
import { defaultHttpOf } from './post-json.ts';
import { hasMatchers, readMatchers, removeBraces } from './read-matchers.ts';
import { readReceiver, type ReceiverDefaults } from './read-receiver.ts';
import { ReceiverFields, type ReceiversSource } from './receiver-fields.ts';
import { listTemplateFiles, TemplateReader } from './template-reader.ts';
import { readText } from './text-file.ts';
import type { WatchedFiles } from './watched-files.ts';

export interface FileContext extends Pick<ReceiverDefaults, 'externalLabels'> {
  /** The variables of proxies. */
  readonly env: NodeJS.ProcessEnv;
  readonly watched?: WatchedFiles;
}

export interface ReceiversFile extends Required<Routing> {
  /** In the order of their definitions. */
  readonly templateFiles: readonly string[];
  /** The problems that make the file invalid. */
  readonly errors: readonly Finding[];
  /** The problems that a process only logs. */
  readonly warnings: readonly Finding[];
}

const RECEIVERS_MAX = 32;
const INHIBIT_RULES_MAX = 100;
const PATTERNS_MAX = 100;
const ERRORS_MAX = 10;

/** Whether a file has the key `receivers`, which no `prometheus.yml` has. It may be invalid YAML. */
export async function isReceiversFile(path: string): Promise<boolean> {
  // A pipe can be read only once.
  const stats = await stat(path).catch(() => undefined);
  const text = stats?.isFile() ? await readText(path, path).catch(() => '') : '';
  const tree = new YamlTree(text);
  if (tree.errors.length > 0) return /^receivers:/m.test(text);
  return tree.fields(tree.roots[0], 'the file').has('receivers');
}

/** @throws {Fault} `invalid_argument`, reason `receivers_invalid`. */
export async function readReceiversFile(path: string, context?: FileContext): Promise<ReceiversFile> {
  const file = await inspectReceiversFile(path, context);
  if (file.errors.length === 0) return file;
  const lines = file.errors.slice(0, ERRORS_MAX).map(({ line, message }) => `${path}:${line}: ${message}`);
  throw invalid(lines.join('\n'));
}

/** Reads as much of the file as it can. @throws {Fault} only if the file cannot be read as text. */
export async function inspectReceiversFile(
  path: string,
  context: FileContext = { externalLabels: {}, env: {} },
): Promise<ReceiversFile> {
  const text = await readText(path, `the receivers file ${path}`).catch((error: Error) => {
    throw invalid(error.message);
  });
  const tree = new YamlTree(text);
  const templates = new TemplateReader(tree, path);
  const source = { file: resolve(path), env: context.env, templates };
  const root = tree.errors.length === 0 ? openRoot(tree, source) : undefined;
  if (root !== undefined) await loadTemplates(root, source, context);
  const routing = root === undefined ? { receivers: [], inhibitRules: [] } : await readRouting(root, context);
  const errors = tree.errors
    .toSorted((a, b) => a.line - b.line)
    .map(({ line, message }): Finding => ({ file: path, line, verdict: 'refused', setting: '', message }));
  return { ...routing, templateFiles: templates.paths, errors, warnings: templates.findings };
}

async function loadTemplates(
  root: ReceiverFields,
  { file, templates }: ReceiversSource,
  { watched }: FileContext,
): Promise<void> {
  const patterns = (root.optionalTexts('templates') ?? []).map((pattern) => resolve(dirname(file), pattern));
  // Template files are written for Alertmanager, so they select its formats.
  templates.library.hasAlertmanagerFormats = root.flag('alertmanager_formats', patterns.length > 0);
  if (patterns.length > PATTERNS_MAX)
    return root.fail('templates', `templates has ${patterns.length} items, and the limit is ${PATTERNS_MAX}`);
  await watched?.include(async () => (await listTemplateFiles(patterns)).paths);
  await templates.load(patterns, root.lineOf('templates'));
}

function openRoot(tree: YamlTree, source: ReceiversSource): ReceiverFields | undefined {
  const [root, second] = tree.roots;
  if (second !== undefined) tree.fail(second.line, 'a second YAML document starts here; merge the documents');
  const fields = tree.fields(root, 'the file');
  const route = fields.get('route');
  if (route !== undefined)
    tree.fail(
      route.line,
      'routing trees and alertmanager.yml are not supported; give each receiver its matchers',
    );
  else if (root === undefined || fields.get('receivers')?.node === undefined)
    tree.fail(1, 'the file must have the key "receivers", with a list of receivers');
  else return new ReceiverFields(tree, root, source, 'the file');
  return undefined;
}

async function readRouting(
  root: ReceiverFields,
  { externalLabels, env }: FileContext,
): Promise<Required<Routing>> {
  const receivers: Receiver[] = [];
  const defaults = { externalLabels, http: root.section('http_config', readHttp) ?? defaultHttpOf(env) };
  for (const fields of root.mappings('receivers', 'a receiver', RECEIVERS_MAX)) {
    const receiver = await readReceiver(fields, defaults);
    if (receiver === undefined) continue;
    fields.refuseUnknown();
    if (receivers.some(({ name }) => name === receiver.name))
      fields.fail('name', 'another receiver has this name; choose a unique name');
    receivers.push(receiver);
  }
  const own = root.mappings('inhibit_rules', 'an inhibition rule', INHIBIT_RULES_MAX).map(readInhibitRule);
  const builtIn = root.flag('built_in_inhibitions', false) ? compileBuiltInInhibitions() : [];
  root.refuseUnknown();
  return { receivers, inhibitRules: [...own, ...builtIn] };
}

function readInhibitRule(fields: ReceiverFields): InhibitRule {
  const source = readSide(fields, 'source');
  const target = readSide(fields, 'target');
  const keyOf = equalLabels(fields.optionalTexts('equal') ?? []);
  fields.optionalText('name');
  fields.refuseUnknown();
  return { source, target, keyOf };
}

/** Alertmanager still accepts the older fields `*_match` and `*_match_re`. */
function readSide(fields: ReceiverFields, side: 'source' | 'target'): LabelFilter | undefined {
  const field = `${side}_matchers`;
  const toMatchers = (name: string, type: string): string[] =>
    fields.pairs(name).map(([label, value]) => `${JSON.stringify(label)}${type}${JSON.stringify(value)}`);
  const matchers = [
    ...(fields.optionalTexts(field) ?? []).filter(hasMatchers).map(removeBraces),
    ...toMatchers(`${side}_match`, '='),
    ...toMatchers(`${side}_match_re`, '=~'),
  ];
  try {
    return matchers.length === 0 ? undefined : readMatchers(matchers);
  } catch (error) {
    fields.fail(field, toFault(error).detail);
    return undefined;
  }
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'receivers_invalid' });
}
