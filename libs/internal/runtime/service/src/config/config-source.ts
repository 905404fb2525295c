/**
 * Reads raw field values from flags, the environment and a file, in that order of precedence. Errors are
 * collected rather than thrown, so that the user sees all of them at once.
 */
import { parseSize } from '@ringwatch/kernel/text';
import type { ConfigField } from './config-field.ts';

/** The values from the command line and the environment, before validation. */
export interface RawConfig {
  readonly values: Readonly<Record<string, unknown>>;
  /** The file, line and key of each value that came from a file, by field name. */
  readonly origins: ReadonlyMap<string, string>;
  /** One sentence per unknown flag, missing value or stray argument. */
  readonly faults: readonly string[];
  /** True when `--help` or `-h` was given. */
  readonly help: boolean;
}

/** The contents of a configuration file. */
export interface ConfigFile {
  /** Values by field name. `origin` names the file, line and key. */
  readonly entries: ReadonlyMap<string, { readonly texts: readonly string[]; readonly origin: string }>;
  readonly faults: readonly string[];
}

const NUMBER = /^[+-]?\d+(\.\d+)?(e[+-]?\d+)?$/i;

/**
 * Reads `argv` (without node and script) and `env` for `fields`. Environment variables of other programs are
 * ignored.
 */
export function readSources(
  fields: readonly ConfigField[],
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  file?: ConfigFile,
): RawConfig {
  const flags = readFlags(fields, argv);
  const values: Record<string, unknown> = {};
  const origins = new Map<string, string>();
  for (const field of fields) {
    const texts = flags.texts.get(field.name) ?? textsOfEnv(field, env[field.env]);
    const entry = file?.entries.get(field.name);
    if (texts !== undefined) values[field.name] = valueOf(field, texts);
    else if (entry !== undefined) {
      values[field.name] = valueOf(field, entry.texts);
      origins.set(field.name, entry.origin);
    }
  }
  return { values, origins, faults: [...flags.faults, ...(file?.faults ?? [])], help: flags.help };
}

interface Flags {
  readonly texts: ReadonlyMap<string, readonly string[]>;
  readonly faults: readonly string[];
  readonly help: boolean;
}

function readFlags(fields: readonly ConfigField[], argv: readonly string[]): Flags {
  const byFlag = new Map(fields.map((field) => [field.flag, field]));
  const texts = new Map<string, string[]>();
  const faults: string[] = [];
  let help = false;
  for (let at = 0; at < argv.length; at++) {
    const argument = argv[at] as string;
    if (argument === '--help' || argument === '-h') {
      help = true;
      continue;
    }
    const cut = argument.indexOf('=');
    const flag = argument.startsWith('--') && cut > 0 ? argument.slice(0, cut) : argument;
    const negated = flag.startsWith('--no-') ? byFlag.get(`--${flag.slice('--no-'.length)}`) : undefined;
    const field = byFlag.get(flag) ?? (negated?.kind === 'boolean' ? negated : undefined);
    if (field === undefined) {
      faults.push(flag.startsWith('-') ? `unknown flag ${flag}` : `unexpected argument "${flag}"`);
      continue;
    }
    let text = cut > 0 && flag !== argument ? argument.slice(cut + 1) : undefined;
    if (text === undefined && field.kind === 'boolean') text = String(field !== negated);
    if (text === undefined && argv[at + 1]?.startsWith('--') === false) text = argv[++at];
    if (text === undefined) faults.push(`${flag} needs a value`);
    else if (field.kind !== 'list' && texts.has(field.name)) faults.push(`${flag} was given twice`);
    else texts.set(field.name, [...(texts.get(field.name) ?? []), text]);
  }
  return { texts, faults, help };
}

/** An empty variable counts as unset, because compose files and systemd units disable variables that way. */
function textsOfEnv(field: ConfigField, text: string | undefined): readonly string[] | undefined {
  if (text === undefined || text === '') return undefined;
  return field.kind === 'list' ? splitList(text) : [text];
}

/** The name of a number ends in its unit, or in its unit and `Max`. */
export function isSize({ kind, name }: ConfigField): boolean {
  return kind === 'number' && /Bytes(Max)?$/.test(name);
}

export function splitList(text: string): string[] {
  return text.split(',').map((part) => part.trim());
}

/** Text that does not parse as the field's kind stays a string, so that validation reports it. */
function valueOf(field: ConfigField, texts: readonly string[]): unknown {
  const text = texts[0] as string;
  switch (field.kind) {
    case 'number':
      if (NUMBER.test(text)) return Number(text);
      return (isSize(field) ? parseSize(text) : undefined) ?? text;
    case 'boolean':
      return text === 'true' || text === '1' ? true : text === 'false' || text === '0' ? false : text;
    case 'list':
      return texts;
    case 'choice':
    case 'text':
      return text;
  }
}
