/** The text of one configuration document: strict JSON or YAML 1.2 as input, and sorted JSON as output. */
import { canonicalJson } from '@ringwatch/config-store';
import { Fault } from '@ringwatch/kernel';
import { decodeText } from '@ringwatch/kernel/text';
import { Failure } from '@ringwatch/operator-client';
import { parseYamlValues } from '@ringwatch/yaml-tree';

export type DocumentFormat = 'json' | 'yaml';

/** Holds the largest document (500 KiB) with indentation, in UTF-16. */
export const FILE_BYTES_MAX = 4 * 1024 * 1024;
/** Lower, because the YAML library's check for duplicate keys takes quadratic time. */
const YAML_CHARS_MAX = 1024 * 1024;
/** A string with the colon that makes it a key, or a brace. */
const JSON_TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|[{}]/g;

/** Remedies for common causes of syntax errors. */
const JSON_HINTS: readonly (readonly [RegExp, string])[] = [
  [/^<{7} /m, 'resolve the merge conflict'],
  [/^```/m, 'remove the Markdown fence'],
  [/[^\S \t\r\n]|\p{Cf}/u, 'remove the non-breaking or zero-width space'],
  [/\/[/*]|#/, 'remove the comments, or use YAML'],
  [/[\u2018\u2019\u201C\u201D']/, 'use straight double quotes'],
  [/,\s*[}\]]/, 'remove the trailing comma'],
  [/\}\s*\{/, 'put each document in a file of its own'],
];

/** Returns the format that a file name implies, if any. */
export function formatOf(name: string): DocumentFormat | undefined {
  if (/\.json$/i.test(name)) return 'json';
  return /\.ya?ml$/i.test(name) ? 'yaml' : undefined;
}

/** Formats a value as an exported file. Equal values give equal text. */
export function formatDocument(value: unknown): string {
  return `${JSON.stringify(JSON.parse(canonicalJson(value)), undefined, 2)}\n`;
}

/**
 * Decodes UTF-8, or UTF-16 with a BOM. Without `format`, text that starts with a brace is JSON.
 * @throws {Failure} with the cause, but not the name of the file.
 */
export function parseDocument(bytes: Uint8Array, format?: DocumentFormat): object {
  try {
    const text = decodeText(bytes, { source: 'the file' }).replaceAll(/\r\n?/g, '\n');
    if (text.trim() === '') throw new Failure('the document is empty; write {} if it has no fields');
    const isJson = format === undefined ? text.trimStart().startsWith('{') : format === 'json';
    const value = isJson ? parseJson(text) : parseYaml(text);
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw new Failure('the document must be one object of fields, not a list or a single value');
    // Rejects values that a request would silently change, such as NaN.
    canonicalJson(value);
    return value;
  } catch (error) {
    throw error instanceof Fault ? new Failure(error.detail) : error;
  }
}

/** Parses the value of one field, as JSON or YAML. @throws {Failure} with the cause. */
export function parseValue(text: string): unknown {
  const value = parseYaml(text);
  if (value === undefined) throw new Failure('the value is empty; "ringwatch config unset" removes a field');
  canonicalJson(value);
  return value;
}

function parseJson(text: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    const cause = (error as Error).message.replaceAll(/\s+/g, ' ');
    throw new Failure(`invalid JSON: ${cause}${hintFor(text)}`);
  }
  checkUniqueKeys(text);
  return value;
}

/** `JSON.parse` keeps the last of two equal keys. `text` must be valid JSON. */
function checkUniqueKeys(text: string): void {
  const objects: Set<string>[] = [];
  for (const { 0: token, 1: quoted = '', 2: colon, index } of text.matchAll(JSON_TOKEN)) {
    if (token === '{') objects.push(new Set());
    if (token === '}') objects.pop();
    if (colon === undefined) continue;
    const [key, keys] = [JSON.parse(quoted) as string, objects.at(-1)];
    if (keys?.has(key) === true)
      throw new Failure(`line ${lineAt(text, index)}: duplicate key "${key}"; remove one of the two`);
    keys?.add(key);
  }
}

function parseYaml(text: string): unknown {
  if (text.length > YAML_CHARS_MAX)
    throw new Failure(`the YAML has ${text.length} characters (limit ${YAML_CHARS_MAX}); use JSON`);
  const { values, error } = parseYamlValues(text, 'typed');
  if (error !== undefined) throw new Failure(error);
  if (values.length > 1)
    throw new Failure(`the file has ${values.length} YAML documents; put each in a file of its own`);
  return values[0];
}

/** Returns the first remedy whose pattern matches outside quoted strings, as a suffix for a message. */
function hintFor(text: string): string {
  const syntax = text.replaceAll(/"[^"\n]*"/g, '""');
  const hint = JSON_HINTS.find(([pattern]) => pattern.test(syntax));
  return hint === undefined ? '' : `; ${hint[1]}`;
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}
