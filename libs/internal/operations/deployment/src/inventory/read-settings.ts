/** Reads a `settings` section, and checks its keys and their types against the apps' flags. */
import { parseSize, SIZE_FORMS } from '@ringwatch/kernel/text';
import { APP_FLAGS } from '../gen/app-flags.ts';
import { APPS, type App, type Settings, type SettingValue } from './inventory.ts';
import type { Mapping } from './mapping.ts';
import { FOLDER, matching, type ValueFormat } from './value-formats.ts';

export type SettingsByApp = ReadonlyMap<App, Settings>;

const ITEMS_MAX = 256;
const VALUE_CHARS_MAX = 4096;

const TEXT: ValueFormat = {
  accepts: (text) => text.length <= VALUE_CHARS_MAX,
  expected: `at most ${VALUE_CHARS_MAX} characters`,
};
const PORT: ValueFormat = {
  accepts: (text) => /^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535,
  expected: 'a port from 1 to 65535',
};
const SIZE: ValueFormat = { accepts: (text) => parseSize(text) !== undefined, expected: SIZE_FORMS };
const FORMATS: Readonly<Record<string, ValueFormat>> = {
  number: matching(/^\d{1,16}(\.\d{1,16})?$/, 'a number without a unit or separators'),
  boolean: matching(/^(true|false|yes|no|on|off)$/i, 'true or false'),
};

/** The flags that the deployment sets, or that would contradict it, each with the remedy. */
const COMMON_MANAGED = {
  config: 'remove it',
  listen: "set the machine's key listen",
  certificates: 'remove it',
  https: 'remove it',
  access: 'edit secrets/access.json in the output folder',
  insecure: 'remove it',
};
const SERVER_MANAGED = {
  ...COMMON_MANAGED,
  advertise: "set the machine's address",
  'consul-url': 'set consul.url',
  'consul-ca-file': 'set consul.ca-file',
  'consul-token': 'remove it',
  'consul-token-file': 'remove it',
  'redis-url': 'set redis.url',
  'process-name': 'rename the machine',
  receivers: 'set the top-level key receivers',
  brokers: 'list the brokers under machines',
};
const MANAGED: Readonly<Record<App, Readonly<Record<string, string>>>> = {
  'config-sync': SERVER_MANAGED,
  broker: {
    ...SERVER_MANAGED,
    peers: SERVER_MANAGED.brokers,
    'bootstrap-expect': SERVER_MANAGED.brokers,
    zone: "set the machine's zone",
  },
  gateway: { ...SERVER_MANAGED, 'session-keys': 'remove it', 'config-sync-token-file': 'remove it' },
  agent: {
    ...COMMON_MANAGED,
    listen: 'remove it',
    brokers: SERVER_MANAGED.brokers,
    'host-id': 'rename the machine',
    'token-file': 'remove it',
    authority: 'remove it',
  },
};

export function readSettings(section: Mapping | undefined): SettingsByApp {
  section?.allowOnly(APPS);
  const settings = new Map<App, Settings>();
  for (const app of APPS) {
    const mapping = section?.child(app);
    if (mapping !== undefined) settings.set(app, readAppSettings(app, mapping));
  }
  return settings;
}

function readAppSettings(app: App, mapping: Mapping): Settings {
  const flags = APP_FLAGS[app];
  const settings = new Map<string, SettingValue>();
  for (const key of mapping.fields.keys()) {
    if (!Object.hasOwn(flags, key)) mapping.fail(key, `unknown flag; ${suggestFlag(app, key)}`);
    else if (Object.hasOwn(MANAGED[app], key))
      mapping.fail(key, `ringwatch deploy controls this flag; ${MANAGED[app][key]}`);
    else settings.set(key, readValue(mapping, key, flags[key] as string | readonly string[]));
  }
  return settings;
}

function suggestFlag(app: App, key: string): string {
  const spelled = key.toLowerCase().replaceAll('_', '-').replace(/^-+/, '');
  if (Object.hasOwn(APP_FLAGS[app], spelled)) return `write it as ${spelled}`;
  return `ringwatch ${app} --help lists the flags`;
}

/** @param kind the flag's type, or its choices. */
function readValue(mapping: Mapping, key: string, kind: string | readonly string[]): SettingValue {
  if (kind !== 'list') return mapping.optional(key, formatOf(key, kind)) ?? '';
  const entry = mapping.fields.get(key);
  const shape = entry && mapping.tree.describe(entry).kind;
  if (shape === 'mapping' && key === 'label') return readLabels(mapping.child(key) as Mapping);
  const items = mapping.list(key, TEXT, ITEMS_MAX);
  // A process splits a single value at its commas, but not the items of a list.
  return shape === 'list' ? items : (items[0] ?? []);
}

function readLabels(labels: Mapping): ReadonlyMap<string, string> {
  return new Map(Array.from(labels.fields.keys(), (name) => [name, labels.optional(name, TEXT) ?? '']));
}

function formatOf(key: string, kind: string | readonly string[]): ValueFormat {
  if (key === 'data-dir') return FOLDER;
  if (key.endsWith('-port')) return PORT;
  if (/-bytes(-max)?$/.test(key)) return SIZE;
  if (typeof kind === 'string') return FORMATS[kind] ?? TEXT;
  return { accepts: (text) => kind.includes(text), expected: `one of ${kind.join(', ')}` };
}
