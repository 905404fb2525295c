/** Reads Prometheus rule files, and checks each rule as config-sync would. */
import { readFile, stat } from 'node:fs/promises';
import { documentOf, problemsOf, readsAlerts, type FileRule, type RuleDocument } from '@ringwatch/alerting';
import { DOCUMENT_BYTES_MAX, familySchema, RULE_DOCUMENTS_MAX } from '@ringwatch/config-store';
import { toFault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { parseDuration } from '@ringwatch/promql';
import { parseCount, YamlTree, type Entry, type Fields } from '@ringwatch/yaml-tree';

export interface RuleFiles {
  readonly rules: FileRule[];
  /** `line` is absent if the file cannot be read. */
  readonly errors: { readonly file: string; readonly line?: number; readonly message: string }[];
}

interface Group {
  readonly name: string;
  readonly fields: Fields;
  readonly labels: Fields;
  readonly intervalMs: number;
  readonly limit: number;
  readonly queryOffsetMs: number;
}

const FILE_BYTES_MAX = 16 * 1024 * 1024;
/** Only Thanos reads the last field. The Prometheus Operator ignores it too. */
const GROUP_FIELDS = [
  'name',
  'interval',
  'limit',
  'labels',
  'query_offset',
  'rules',
  'partial_response_strategy',
];
const RULE_FIELDS = ['alert', 'record', 'expr', 'for', 'keep_firing_for', 'labels', 'annotations'];
/** The file's names for the fields of a document, where they differ. */
const FILE_NAMES: Readonly<Record<string, string>> = {
  expression: 'expr',
  forMs: 'for',
  keepFiringForMs: 'keep_firing_for',
  intervalMs: 'interval',
  queryOffsetMs: 'query_offset',
  name: 'alert',
  group: 'name',
};

/** Names a rule as its file does: `alert HighLoad` or `record job:load1:max`. */
export function titleOf({ name, document }: Pick<FileRule, 'name' | 'document'>): string {
  return `${document.record === undefined ? 'alert' : 'record'} ${name}`;
}

class RuleFileParser {
  readonly result: RuleFiles = { rules: [], errors: [] };
  readonly #file: string;
  readonly #tree: YamlTree;

  constructor(file: string, text: string) {
    this.#file = file;
    this.#tree = new YamlTree(text);
    for (const [i, root] of this.#tree.roots.entries()) this.#readDocument(root, i === 0);
    // An error in a group's labels or in an anchor is found once per rule.
    const unique = new Map(this.#tree.errors.map((error) => [`${error.line} ${error.message}`, error]));
    const lines = text.split(/\r\n?|\n/);
    for (const { line, message } of [...unique.values()].sort((a, b) => a.line - b.line)) {
      const note = lines[line - 1]?.includes('\u00A0') ? '; replace the no-break space in this line' : '';
      this.result.errors.push({ file, line, message: message + note });
    }
  }

  #readDocument(root: Entry, isFirst: boolean): void {
    const tree = this.#tree;
    const top = tree.fields(root, 'a rule file');
    if (!top.has('kind')) {
      if (!isFirst) tree.fail(root.line, 'a second YAML document starts here; move it to a file of its own');
      return this.#readGroups(top);
    }
    const isList = tree.text(top.get('kind'), 'kind').endsWith('List');
    for (const resource of isList ? tree.list(top.get('items'), 'items') : [root]) {
      const fields = tree.fields(resource, 'a resource');
      const kind = tree.text(fields.get('kind'), 'kind');
      if (kind === 'PrometheusRule') this.#readGroups(tree.fields(fields.get('spec'), 'spec'));
      else tree.fail(resource.line, `the resource is a ${kind}, and not a PrometheusRule; leave it out`);
    }
  }

  #readGroups(top: Fields): void {
    const tree = this.#tree;
    this.#checkNames(top, ['groups']);
    const names = new Set<string>();
    for (const entry of tree.list(top.get('groups'), 'groups')) {
      const group = this.#readGroup(entry);
      if (group.name === '') tree.fail(entry.line, 'a group needs a name');
      else if (names.has(group.name)) tree.fail(entry.line, `the group name "${group.name}" is repeated`);
      names.add(group.name);
      const rules = tree
        .list(group.fields.get('rules'), 'rules')
        .flatMap((rule) => this.#readRule(rule, group) ?? []);
      // In other groups the order has no effect, so moving a rule changes no document.
      const isOrdered = rules.some(({ document }) => document.record !== undefined || readsAlerts(document));
      for (const [order, rule] of rules.entries())
        this.result.rules.push(isOrdered ? { ...rule, document: { ...rule.document, order } } : rule);
    }
  }

  #readGroup(entry: Entry): Group {
    const tree = this.#tree;
    const fields = tree.fields(entry, 'a group');
    const lineOf = (name: string): number => (fields.get(name) ?? entry).line;
    this.#checkNames(fields, GROUP_FIELDS);

    const limit = tree.text(fields.get('limit'), 'limit');
    // As in Prometheus, a negative limit is no limit.
    const count = /^-\d+$/.test(limit) ? 0 : parseCount(limit);
    if (count === undefined) tree.fail(lineOf('limit'), `limit "${limit}" is not a whole number`);
    return {
      name: tree.text(fields.get('name'), 'name'),
      fields,
      labels: tree.fields(fields.get('labels'), 'labels'),
      intervalMs: this.#duration(fields, 'interval'),
      queryOffsetMs: this.#duration(fields, 'query_offset'),
      limit: count ?? 0,
    };
  }

  #readRule(entry: Entry, group: Group): FileRule | undefined {
    const [tree, place] = [this.#tree, { file: this.#file, line: entry.line }];
    const fields = tree.fields(entry, 'a rule');
    this.#checkNames(fields, RULE_FIELDS);
    const [alert, record] = [
      tree.text(fields.get('alert'), 'alert'),
      tree.text(fields.get('record'), 'record'),
    ];
    if ((alert === '') === (record === '')) {
      tree.fail(entry.line, 'a rule needs either "alert" or "record"');
      return undefined;
    }
    const name = alert || record;
    const labels = new Map([...group.labels, ...tree.fields(fields.get('labels'), 'labels')]);
    const annotations = tree.fields(fields.get('annotations'), 'annotations');
    const texts = (entries: Fields, kind: string): Record<string, string> =>
      Object.fromEntries([...entries].map(([key, value]) => [key, tree.text(value, `${kind} ${key}`)]));
    const document = documentOf({
      key: name,
      name,
      ...(record !== '' && { isRecording: true }),
      group: group.name === '' ? 'default' : group.name,
      // Trailing white space depends only on the style of a YAML block.
      expression: tree.text(fields.get('expr'), 'expr').trimEnd(),
      forMs: this.#duration(fields, 'for'),
      keepFiringForMs: this.#duration(fields, 'keep_firing_for'),
      labels: texts(labels, 'label'),
      annotations: texts(annotations, 'annotation'),
      queryOffsetMs: group.queryOffsetMs,
      // In a rule file, 0 selects the default.
      intervalMs: group.intervalMs > 0 ? group.intervalMs : undefined,
      limit: group.limit > 0 ? group.limit : undefined,
    });
    for (const { path, textLine, detail } of errorsOf(record === '' ? { ...document, name } : document)) {
      const [field = '', key] = path[0] === 'summary' ? ['annotations', 'summary'] : path;
      const fileName = FILE_NAMES[field] ?? field;
      const inner = key === undefined ? undefined : (field === 'labels' ? labels : annotations).get(key);
      const at = inner ?? fields.get(fileName) ?? group.fields.get(fileName) ?? entry;
      const subject = [
        titleOf({ name, document }),
        key === undefined ? fileName : `${fileName}.${key}`,
      ].filter(Boolean);
      tree.fail(
        textLine === undefined ? at.line : tree.lineWithin(at, textLine),
        [...subject, detail].join(': '),
      );
    }
    return { ...place, name, group: group.name, document };
  }

  #checkNames(fields: Fields, known: readonly string[]): void {
    for (const [name, { line }] of fields) {
      if (!known.includes(name))
        this.#tree.fail(line, `unknown field "${name}"; expected ${known.join(', ')}`);
    }
  }

  /** @returns milliseconds; 0 if the field is absent or invalid. */
  #duration(fields: Fields, name: string): number {
    const entry = fields.get(name);
    const text = this.#tree.text(entry, name);
    const durationMs = text === '' || text === '0' ? 0 : parseDuration(text);
    if (durationMs === undefined)
      this.#tree.fail(entry?.line ?? 1, `${name} "${text}" is not a duration, such as 30s, 5m or 1h30m`);
    return durationMs ?? 0;
  }
}

function errorsOf(document: RuleDocument): { path: readonly string[]; textLine?: number; detail: string }[] {
  if (Buffer.byteLength(JSON.stringify(document)) > DOCUMENT_BYTES_MAX)
    return [{ path: [], detail: `the rule exceeds the limit of ${DOCUMENT_BYTES_MAX} bytes; shorten it` }];
  const issues = familySchema('alert-rules').safeParse(document).error?.issues ?? [];
  return [
    ...issues
      .filter(({ path }) => path[0] !== 'expression' || document.expression !== '')
      .map(({ path, code, message }) => {
        const unit = String(path[0]).endsWith('Ms') ? ' milliseconds' : '';
        const badName = 'a name has 1 to 128 characters on one line';
        return { path: path.map(String), detail: code === 'invalid_key' ? badName : message + unit };
      }),
    ...problemsOf(document).map(({ path, position, detail }) => ({ path, textLine: position.line, detail })),
  ];
}

export function parseRuleFile(file: string, text: string): RuleFiles {
  return new RuleFileParser(file, text).result;
}

/** Collects the rules and all errors of the files.  */
export async function readRuleFiles(files: readonly string[]): Promise<RuleFiles> {
  const results: RuleFiles[] = [];
  for (const file of files) {
    try {
      const { size } = await stat(file);
      if (size > FILE_BYTES_MAX)
        throw new Error(`its ${size} bytes exceed the limit of ${FILE_BYTES_MAX}; split it`);
      results.push(parseRuleFile(file, decodeText(await readFile(file), { source: file })));
    } catch (error) {
      const errors = [{ file, message: `cannot read the file: ${toFault(error).detail}` }];
      results.push({ rules: [], errors });
    }
  }
  const rules = results.flatMap((result) => result.rules);
  const errors = results.flatMap((result) => result.errors);
  const excess = rules[RULE_DOCUMENTS_MAX];
  if (excess !== undefined && errors.length === 0) {
    const message = `the files have ${rules.length} rules (limit ${RULE_DOCUMENTS_MAX}); remove some`;
    errors.push({ file: excess.file, line: excess.line, message });
  }
  return { rules, errors };
}
