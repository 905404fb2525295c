/** Parses the text of a JSON or YAML file, within the same limits for both. */
import { Fault } from '@ringwatch/kernel';
import { DEFAULT_JSON_LIMITS, findPasteError, parseJson } from '@ringwatch/kernel/text';
import { YamlTree, type Entry } from '@ringwatch/yaml-tree';
import { FILE_BYTES_MAX } from '../limits.ts';

const JSON_LIMITS = { ...DEFAULT_JSON_LIMITS, itemsMax: 500_000, containersMax: 150_000 };
/** A key without quotes at the start of a line, which JSON never has. */
const YAML_KEY = /^[ \t]*(apiVersion|kind|title|spec)[ \t]*:/m;

/**
 * Returns the documents of a file.
 * @throws {Fault} `invalid_argument`, which names `source` and the line.
 */
export function parseFile(text: string, source: string): unknown[] {
  const isYaml = !/^\s*[{[]/.test(text) && (YAML_KEY.test(text) || /\.ya?ml$/i.test(source));
  return isYaml ? parseYaml(text, source) : [parseJsonFile(text, source)];
}

/** @throws {Fault} as {@link parseFile}. */
export function parseJsonFile(text: string, source: string): unknown {
  try {
    return parseJson(text, { source, limits: JSON_LIMITS });
  } catch (error) {
    const cause = findPasteError(text);
    throw cause === undefined ? error : syntaxFault(source, cause.line, cause.remedy, 'malformed_json');
  }
}

function parseYaml(text: string, source: string): unknown[] {
  const tree = new YamlTree(text);
  let characters = 0;
  const toValue = (entry: Entry, depth: number): unknown => {
    // An alias can contain itself, or repeat a long text.
    if (depth > JSON_LIMITS.depthMax || characters > FILE_BYTES_MAX) {
      const limits = `${JSON_LIMITS.depthMax} levels or ${FILE_BYTES_MAX} characters`;
      throw syntaxFault(source, entry.line, `the values exceed ${limits}; remove the aliases`);
    }
    const { kind, value } = tree.describe(entry);
    switch (kind) {
      case 'mapping': {
        const fields = [...tree.fields(entry, 'a mapping')];
        for (const [key] of fields) characters += key.length;
        return Object.fromEntries(fields.map(([key, field]) => [key, toValue(field, depth + 1)]));
      }
      case 'list':
        return tree.list(entry, 'a list').map((item) => toValue(item, depth + 1));
      case 'text': {
        const scalar = tree.text(entry, 'a value');
        characters += scalar.length;
        return scalar;
      }
      case 'other':
        return value;
    }
  };
  const documents = tree.roots.map((root) => toValue(root, 0));
  const [error] = tree.errors;
  if (error !== undefined) throw syntaxFault(source, error.line, error.message);
  return documents;
}

function syntaxFault(source: string, line: number, cause: string, reason = 'document_invalid'): Fault {
  return new Fault('invalid_argument', `cannot import ${source}: line ${line}: ${cause}`, { reason });
}
