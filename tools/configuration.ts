/**
 * Generates the flags reference from the schemas that validate each process's configuration. The description
 * of an ingest limit comes from the comment on its field.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { importSources } from './import-sources.ts';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

/**
 * One field of a process's configuration, as `describeConfig` in libs/internal/runtime/service returns it.
 */
export interface Field {
  readonly name: string;
  readonly flag: string;
  readonly env: string;
  readonly kind: 'text' | 'number' | 'boolean' | 'choice' | 'list';
  readonly description: string;
  readonly choices: readonly string[];
  readonly default: string | undefined;
  readonly required: boolean;
  readonly secret: boolean;
}

/** One field of the settings document, family `brokers`, key `settings`. */
export interface Setting {
  /** Path in the document: `limits.pastMaxMs`. */
  readonly path: string;
  readonly description: string;
  readonly default: number | string;
  readonly min: number | undefined;
  readonly max: number | undefined;
}

export interface Configuration {
  /** Fields by app, in startup order. */
  readonly apps: ReadonlyMap<string, readonly Field[]>;
  readonly settings: readonly Setting[];
}

/** App → its configuration schema: file and export. */
const APPS = {
  'config-sync': 'configSyncConfig',
  broker: 'brokerConfig',
  'visualization-gateway': 'gatewayConfig',
  agent: 'agentConfig',
} as const;

const FAMILIES = 'libs/config-store/src/families.ts';
const LIMITS = 'libs/internal/model/metrics/src/limits.ts';

/** JSON Schema of an object of numbers, as zod writes it. */
interface NumbersSchema {
  readonly properties: Readonly<
    Record<
      string,
      NumbersSchema & {
        readonly minimum?: number;
        readonly maximum?: number;
        readonly defaultText?: string;
        readonly description?: string;
      }
    >
  >;
}

interface Sources {
  readonly describeConfig: (schema: unknown) => readonly Field[];
  readonly schemas: Readonly<Record<keyof typeof APPS, unknown>>;
  readonly settingsSchema: NumbersSchema;
  /** The default settings. */
  readonly defaults: Readonly<Record<string, number | Readonly<Record<string, number>>>>;
}

/** Reads the configuration of all apps and the settings document. */
export async function readConfiguration(): Promise<Configuration> {
  const { describeConfig, schemas, settingsSchema, defaults } = (await importSources(
    entrySource(),
  )) as Sources;
  const apps = Object.entries(schemas).map(([app, schema]) => [app, describeConfig(schema)] as const);
  return { apps: new Map(apps), settings: settingsOf(settingsSchema, defaults) };
}

function settingsOf(schema: NumbersSchema, defaults: Sources['defaults']): Setting[] {
  const comments = commentsOf(LIMITS);
  const settings: Setting[] = [];
  const add = (
    properties: NumbersSchema['properties'],
    values: Sources['defaults'],
    prefix: string,
  ): void => {
    for (const [name, property] of Object.entries(properties)) {
      const value = values[name] ?? property.defaultText;
      if (typeof value === 'object') add(property.properties, value, `${prefix}${name}.`);
      else if (value === undefined) throw new Error(`configuration: ${prefix}${name} has no default`);
      else {
        const { minimum: min, maximum: max, description = comments.get(name) ?? '' } = property;
        settings.push({ path: prefix + name, description, default: value, min, max });
      }
    }
  };
  add(schema.properties, defaults, '');
  return settings;
}

function entrySource(): string {
  const imports = Object.entries(APPS).map(
    ([app, name]) => `import { ${name} } from './apps/${app}/src/config.ts';`,
  );
  const schemas = Object.entries(APPS).map(([app, name]) => `${JSON.stringify(app)}: ${name}`);
  return `
    import { z } from 'zod';
    import { brokerSettings } from './${FAMILIES}';
    import { SettingsHolder } from './apps/broker/src/settings.ts';
    ${imports.join('\n')}
    export { describeConfig } from './libs/internal/runtime/service/src/config/config-field.ts';
    export const schemas = { ${schemas.join(', ')} };
    export const settingsSchema = z.toJSONSchema(brokerSettings);
    const reader = { documents: [], onChange: () => () => undefined };
    export const defaults = new SettingsHolder(reader).current;
  `;
}

/** Maps each commented field of an interface or object to its comment. */
function commentsOf(path: string): Map<string, string> {
  const tree = ts.createSourceFile(
    path,
    readFileSync(join(root, path), 'utf8'),
    ts.ScriptTarget.ESNext,
    true,
  );
  const comments = new Map<string, string>();
  const visit = (node: ts.Node): void => {
    if ((ts.isPropertySignature(node) || ts.isPropertyAssignment(node)) && ts.isIdentifier(node.name)) {
      const [doc] = ts.getJSDocCommentsAndTags(node);
      const text = ts.getTextOfJSDocComment(doc?.comment)?.replace(/\s+/g, ' ').replace(/\.$/, '');
      if (text !== undefined) comments.set(node.name.text, text);
    }
    node.forEachChild(visit);
  };
  visit(tree);
  return comments;
}

/** The source of the module that lists the environment variables of all apps. */
export function variablesModule({ apps }: Configuration): string {
  const names = new Set([...apps.values()].flat().map(({ env }) => env));
  return [
    '// Generated by `node tools/generate.mjs` from the configuration schemas of the apps; do not edit.',
    'export const APP_VARIABLES: readonly string[] = [',
    ...[...names].sort().map((name) => `  '${name}',`),
    '];',
    '',
  ].join('\n');
}

/** The module against which an inventory's settings are checked. */
export function flagsModule({ apps }: Configuration): string {
  const formatField = ({ flag, kind, choices }: Field): string =>
    `    "${flag.slice(2)}": ${JSON.stringify(kind === 'choice' ? choices : kind)},`;
  return [
    '// Generated by `node tools/generate.mjs` from the configuration schemas of the apps; do not edit.',
    "import type { App } from '../inventory/inventory.ts';",
    '',
    '/** The type of each flag, or its choices. */',
    'export const APP_FLAGS: Readonly<Record<App, Readonly<Record<string, string | readonly string[]>>>> = {',
    ...[...apps].flatMap(([app, fields]) => [
      `  "${app.replace('visualization-', '')}": {`,
      ...fields.map(formatField),
      '  },',
    ]),
    '};',
    '',
  ].join('\n');
}

/** The reference page, Markdown. */
export function configurationPage({ apps, settings }: Configuration): string {
  return `${[
    ...INTRODUCTION,
    ...flagSections(apps),
    ...SETTINGS_INTRODUCTION,
    ...table(
      ['Field', 'Default', 'Minimum', 'Maximum', 'Meaning'],
      settings.map(({ path, ...row }) =>
        [`\`${path}\``, row.default, row.min ?? '', row.max ?? '', row.description].map(String),
      ),
    ),
  ].join('\n')}\n`;
}

/** A flag that is the same in several apps has one row. */
function flagSections(apps: Configuration['apps']): string[] {
  const flags = new Map<string, { readonly cells: string[]; readonly owners: string[] }>();
  for (const [app, fields] of apps) {
    for (const cells of fields.map(fieldRow)) {
      const flag = flags.get(cells.join()) ?? { cells, owners: [] };
      flag.owners.push(app);
      flags.set(cells.join(), flag);
    }
  }
  const head = ['Flag', 'Environment variable', 'Default', 'Meaning'];
  const sharedRows = [...flags.values()]
    .filter(({ owners }) => owners.length > 1)
    .map(({ cells, owners }) => cells.concat(owners.length === apps.size ? 'all' : owners.join(', ')));
  const appSection = (app: string): string[] => {
    const rows = [...flags.values()].filter(({ owners }) => owners.join() === app).map(({ cells }) => cells);
    return [`## ${app}`, '', 'See also the [shared flags](#shared-flags).', '', ...table(head, rows), ''];
  };
  const sharedSection = ['## Shared flags', '', ...table([...head, 'Processes'], sharedRows), ''];
  return [...sharedSection, ...[...apps.keys()].flatMap(appSection)];
}

function fieldRow(field: Field): string[] {
  const notes = [
    ...(field.kind === 'choice' ? [`one of ${field.choices.join(', ')}`] : []),
    ...(field.kind === 'list' ? ['repeatable'] : []),
    ...(field.secret ? ['redacted in logs'] : []),
  ];
  const meaning = [field.description, ...notes].join('; ');
  return [`\`${field.flag}\``, `\`${field.env}\``, defaultOf(field), meaning];
}

function defaultOf(field: Field): string {
  if (field.required) return 'required';
  if (field.default === undefined) return 'none';
  if (field.kind !== 'list' || !field.default.startsWith('[')) return field.default;
  return field.default === '[]' ? 'none' : (JSON.parse(field.default) as string[]).join(', ');
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(head), line(head.map(() => '---')), ...rows.map(line)];
}

const INTRODUCTION = [
  '# Flags and settings',
  '',
  '`node tools/generate.mjs` generates this page from the configuration schemas. Do not edit it.',
  '',
  'For a list, repeat the flag, or separate the values with commas in the variable.',
  '',
  'A size accepts a unit: `150GB` and `150G` are powers of 1,000, and `150GiB` and `150Gi` powers of 1,024.',
  '',
  '## Configuration files',
  '',
  'Each process reads a YAML file with `--config FILE` or `RINGWATCH_CONFIG`. The keys are the flag names',
  'without the leading dashes. The precedence is flag, variable, file, default. Lists from different',
  'sources are not merged.',
  '',
  '```yaml',
  '# ringwatch agent --config agent.yaml',
  'brokers: [10.0.0.1:7102, 10.0.0.2:7102]',
  'data-dir: /var/lib/ringwatch/agent',
  'network-filesystems: true',
  'label:',
  '  env: production',
  '```',
  '',
  '- The file is read once, at start. It is UTF-8, or UTF-16 with a byte order mark, and at most 256 KiB.',
  '- Relative paths are relative to the working directory, as they are for flags. Nothing is expanded.',
  '- `label` is a mapping or a list of `name=value`. `null` selects the default of any key.',
  '- An unknown or repeated key is an error, and so is a key without a value, unless it takes a list.',
  '  Errors never print a value.',
  '- `ringwatch start` [saves its own flags](../operations/install.md#save-the-flags) instead.',
  '',
];

const SETTINGS_INTRODUCTION = [
  '## Runtime settings',
  '',
  'The document `brokers/settings` holds the settings that change without a restart; see',
  '[Change the configuration](../guides/configuration.md). An absent field has its default, and an unknown',
  'field is rejected. Whatever the limits are set to, a request with reports has at most 8 MiB as sent',
  'over HTTP, and 4 MiB over gRPC. [remote_write](ingest-api.md#samples) and',
  '[OTLP](../guides/opentelemetry.md#responses) have',
  'their own, higher limits.',
  '',
];
