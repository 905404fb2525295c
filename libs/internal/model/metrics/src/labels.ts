import { Fault } from '@ringwatch/kernel';

/** Labels that describe a host, such as `{ os: "linux", rack: "r7" }`. Only own properties count. */
export type Labels = Readonly<Record<string, string>>;

/** Returns true if both have the same names and values, in any order. */
export function sameLabels(a: Labels | undefined, b: Labels | undefined): boolean {
  if (a === b) return true;
  if (a === undefined || b === undefined) return false;
  const names = Object.keys(a);
  if (names.length !== Object.keys(b).length) return false;
  return names.every((name) => Object.hasOwn(b, name) && a[name] === b[name]);
}

const NONE = Buffer.alloc(0);

/** Encodes labels as JSON pairs sorted by name. Undefined labels encode to an empty buffer. */
export function encodeLabels(labels: Labels | undefined): Buffer {
  if (labels === undefined) return NONE;
  return Buffer.from(JSON.stringify(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))));
}

/** Decodes the output of {@link encodeLabels} into a null-prototype object. @throws {Fault} `data_loss`. */
export function decodeLabels(bytes: Buffer): Labels {
  const labels: Record<string, string> = Object.create(null);
  try {
    for (const [name, value] of JSON.parse(bytes.toString()) as [string, string][]) labels[name] = value;
  } catch (error) {
    throw new Fault('data_loss', 'stored labels are corrupt', { cause: error });
  }
  return labels;
}
